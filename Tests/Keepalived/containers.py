"""The example for Compose, in namespaces. An agent has only its program, the libraries that it links, and a shell."""

import re
import secrets
import subprocess
import time
from pathlib import Path

import yaml  # type: ignore[import-untyped]
from machines import shell, wait
from phone import PATIENCE, Phone

EXAMPLE = Path(__file__).resolve().parents[2] / "Examples/containers"
FLOATING = "10.5.0.100"
ISOLATED = "unshare --mount --ipc --pid --fork --kill-child"


class Agent:
    def __init__(self, name: str, folder: Path, program: Path, key: str) -> None:
        services = yaml.safe_load((EXAMPLE / "compose.yaml").read_text())["services"]
        service = services[name]
        host = services[service.get("network_mode", name).removeprefix("service:")]
        self.name, self.root, self.user = name, folder / name, service.get("user", "65532")
        self.environment = {**service["environment"], "OPENSIPS_BIN_GOSSIP_KEYS": key, "STATE_DIRECTORY": "/data",
                            "PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/bin"}
        libraries = " ".join(set(re.findall(r"(/\S+) \(0x", shell(f"ldd {program} /bin/sh"))))
        shell(f"""mkdir {self.root}; cd {self.root}; mkdir -p proc dev etc usr/local/bin; mkdir -m 777 data tmp
            cp -L --parents {libraries} /bin/sh .; cp {program} usr/local/bin; cp -r {EXAMPLE} etc/opensips
            ip netns add {name}; ip link add {name} master cluster up type veth peer name eth0 netns {name}
            ip -n {name} address add {host["networks"]["cluster"]["ipv4_address"]}/24 dev eth0
            ip -n {name} link set eth0 up; ip -n {name} link set lo up
            ip netns exec {name} sysctl net.ipv4.ip_nonlocal_bind=1""")
        self.process = self.run("agent")

    def run(self, arguments: str, stdout: int | None = None) -> "subprocess.Popen[str]":
        script = (f"cd {self.root}; mount -t proc proc proc; mount --rbind /dev dev; "
                  f"exec chroot --userspec {self.user}:{self.user} . opensips-bin {arguments}")
        command = ["nsenter", f"--net=/run/netns/{self.name}", *ISOLATED.split(), "sh", "-ec", script]
        return subprocess.Popen(command, env=self.environment, stdout=stdout, text=True)

    def says(self, arguments: str) -> str:
        return self.run(arguments, subprocess.PIPE).communicate()[0]

    def has_address(self) -> bool:
        return f" {FLOATING}/" in shell(f"ip -n {self.name} -o address")


def containers(folder: Path, image: Path, tree: Path) -> list[str]:
    """Waits for the status `healthy`, and kills the agent of the owner."""
    shell(f"""mount -t tmpfs tmpfs /run; ip link add cluster up type bridge; ip address add 10.5.0.1/24 dev cluster
        mkdir -p {folder}/changes/opensips {folder}/work
        mount -t overlay overlay -o lowerdir=/etc,upperdir={folder}/changes,workdir={folder}/work /etc
        cp -p {EXAMPLE}/*.cfg /etc/opensips; sed -i 's|mpath=.*|mpath="{tree}/modules/"|' /etc/opensips/common.cfg""")
    key = secrets.token_hex(32)
    *agents, _ = [Agent(name, folder, image / "usr/bin/opensips-bin", key) for name in ("agent1", "agent2", "witness")]
    time.sleep(2)
    for node, agent in enumerate(agents, 1):
        subprocess.Popen(["nsenter", f"--net=/run/netns/{agent.name}", *ISOLATED.split(), "--mount-proc",
                          tree / "opensips", "-F", "-f", f"/etc/opensips/sip{node}.cfg"])
    statuses = [agent.says("status --wait") for agent in agents]
    if not all(status.startswith("healthy") for status in statuses):
        return statuses
    backup, owner = sorted(agents, key=Agent.has_address)
    phone, start = Phone([FLOATING]), time.monotonic()
    owner.process.kill()
    wait("only the backup has the address", lambda: backup.has_address() and not owner.has_address(), 12)
    wait("the dead agent is reported", lambda: "silent-agent" in backup.says("status"), 15)
    return [f"the address was silent for {last - first:.2f} s"
            for first, last in phone.outages(start, time.monotonic() - PATIENCE) if last - first > 1]
