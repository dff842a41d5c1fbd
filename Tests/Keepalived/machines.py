"""Throwaway copies of this machine, which boot under systemd in namespaces of their own."""

import os
import re
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

# systemd needs a control group for each machine: in one hierarchy, or in two on a host with the former controllers.
CGROUPS = [path for name in ("systemd", "unified") if (path := Path("/sys/fs/cgroup", name)).is_dir()]
CGROUPS = CGROUPS or [Path("/sys/fs/cgroup")]
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "HOME": "/root", "LANG": "C.UTF-8"}
NAMESPACES = "setpriv --pdeathsig KILL unshare --net --mount --ipc --pid --fork --mount-proc --kill-child".split()
UNWANTED_UNITS = "systemd-networkd-wait-online systemd-logind console-getty ldconfig timers.target"


class TrialError(Exception):
    """A scene cannot be set."""


def shell(script: str, *prefix: str, check: bool = True) -> str:
    result = subprocess.run([*prefix, "sh", "-ec", script], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, errors="replace", env=ENVIRONMENT)
    if check and result.returncode:
        raise TrialError(f"'{script}' has failed: {result.stdout}")
    return result.stdout


def wait(what: str, condition: Callable[[], object], seconds: float = 60, pause: float = 0.2) -> None:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TrialError(f"not within {seconds} s: {what}")
        time.sleep(pause)


@contextmanager
def priority() -> Iterator[None]:
    """Lets the hosts run before other work. A nice value alone counts only within a session, and each unit has one."""
    os.nice(-10)
    own = re.search(r":cpu(?:,cpuacct)?:/(.*)", Path("/proc/self/cgroup").read_text())
    if not own:
        yield
        return
    parent, name = Path("/sys/fs/cgroup/cpu", own[1]), f"trial-{os.getpid()}"
    shell(f"cd {parent}; mkdir {name}; echo 10240 >{name}/cpu.shares; echo {os.getpid()} >{name}/cgroup.procs")
    try:
        yield
    finally:
        (parent / "cgroup.procs").write_text(str(os.getpid()))
        shell(f"rmdir {parent / name}", check=False)


@contextmanager
def workplace() -> Iterator[Path]:
    """Provides a folder in memory. The control groups of the machines have its name."""
    with tempfile.TemporaryDirectory(prefix="trial-") as name:
        folder = Path(name)
        shell(f"mount -t tmpfs tmpfs {folder}")
        try:
            yield folder
        finally:
            groups = " ".join(str(root / folder.name) for root in CGROUPS)
            shell(f"umount --lazy {folder}; sleep 2; find {groups} -depth -type d -delete", check=False)


def build_image(folder: Path, package: Path, tree: Path) -> None:
    """Fills `folder`/image with the files in which all machines differ from this one."""
    shell(f"""cd {folder}; mkdir image work root
        mount -t overlay overlay -o lowerdir=/,upperdir=image,workdir=work root; cd root
        rm -rf usr/sbin/policy-rc.d etc/systemd/system/*.wants; mkdir -p var/log/journal
        cp '{tree}/packaging/debian/opensips.service' etc/systemd/system; ln -sf /checkout/opensips usr/sbin
        cp '{package}' package.deb; chroot . dpkg --install package.deb; rm package.deb
        chroot . sh -c 'id opensips || useradd --system opensips'
        systemctl --root=. mask {UNWANTED_UNITS}""", "unshare", "--mount")


class Machine:
    """A machine whose disk outlasts its boots. It uses the network namespace that has its name."""

    def __init__(self, name: str, folder: Path, image: Path, tree: Path) -> None:
        self.name, self.tree, self.disk, self.root = name, tree, folder / name, folder / name / "root"
        self.cgroups = [root / image.parent.name / folder.name / name for root in CGROUPS]
        self.nspawn: subprocess.Popen[bytes] | None = None
        self.init = ""
        self.is_running = False
        shell(f"""mkdir {self.disk}; mount -t tmpfs tmpfs {self.disk}; cd {self.disk}; mkdir changes work root
            mount -t overlay overlay -o lowerdir={image}:/,upperdir=changes,workdir=work root""")
        self.write("/etc/hostname", name)
        self.write("/etc/machine-id", uuid.uuid4().hex)

    def write(self, path: str, text: str) -> None:
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text + "\n")

    def run(self, script: str, check: bool = True) -> str:
        return shell(script, "timeout", "-s", "KILL", "90", "nsenter", "--all", "--target", self.init, check=check)

    def enable(self, unit: str) -> None:
        shell(f"systemctl --root={self.root} enable {unit}")

    def journal(self, since: float) -> str:
        return shell(f"journalctl -q -D {self.root}/var/log/journal -o short-unix --since @{since:.0f}", check=False)

    def start(self) -> None:
        """Returns as soon as systemd runs."""
        join = "".join(f"mkdir -p {group}; echo $$ >{group}/cgroup.procs; " for group in self.cgroups)
        self.nspawn = subprocess.Popen(
            f"""{join} SYSTEMD_NSPAWN_LOCK=0 exec systemd-nspawn --quiet --directory {self.root} --machine {self.name} \
            --register=no --keep-unit --link-journal=no --network-namespace-path=/run/netns/{self.name} \
            --capability=CAP_NET_ADMIN '--bind-ro={self.tree}:/checkout' --boot -- --unit=multi-user.target""",
            shell=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        search = f"pgrep --parent {self.nspawn.pid} --exact systemd"
        wait(f"{self.name} boots", lambda: shell(search, check=False), pause=0.05)
        self.init, self.is_running = shell(search).strip(), True

    def await_boot(self) -> None:
        wait(f"{self.name} has booted", lambda: self.run("systemctl is-active multi-user.target", False) == "active\n")

    def end(self, signal: str) -> None:
        """Sends systemd a signal, and waits for the end of the machine."""
        assert self.nspawn
        self.is_running = False
        shell(f"/bin/kill -s {signal} {self.init}")
        self.nspawn.wait()
        shell(f"find {' '.join(map(str, self.cgroups))} -depth -type d -delete", check=False)

    def freeze(self, frozen: bool) -> None:
        self.is_running = not frozen
        (self.cgroups[-1] / "cgroup.freeze").write_text(str(int(frozen)))
