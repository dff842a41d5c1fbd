"""Installs the package, and does what Guides/install.md says. `boot` runs this as root in a throwaway machine."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

CHECKOUT = sys.argv[1] if len(sys.argv) > 1 else None
CONFIG = Path("/etc/opensips-bin/config.yaml")
STAND_IN = """[Service]
User=opensips
RuntimeDirectory=opensips
RuntimeDirectoryMode=775
ExecStart=/usr/bin/python3 /test/stand_in.py
"""


def run(command, status=0):
    result = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=120)
    assert status in (None, result.returncode), f"{command}: {result.returncode}\n{result.stdout}{result.stderr}"
    return result.stdout


def wait(description, condition, seconds=90):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"not within {seconds} s: {description}"
        time.sleep(0.3)
    print("ok:", description)


def step(name):
    steps = map(json.loads, run("opensips-bin agent check --json", None).splitlines())
    return next((step for step in steps if step["name"] == name), {"active": False})


def unit(name, key):
    return run(f"systemctl show --value --property {key} {name}").strip()


def configure(text):
    CONFIG.write_text(CONFIG.read_text() + text + "\n")
    run("systemctl restart opensips-bin")


def prepare_servers():
    """Installs the unit of server 1, and starts server 2 beside it."""
    run("id opensips || useradd --system opensips")
    if not CHECKOUT:
        return Path("/etc/systemd/system/opensips.service").write_text(STAND_IN)
    run(f"mkdir -p /etc/opensips; ln -sf {CHECKOUT}/opensips /usr/sbin; ip address add 10.9.0.1/32 dev lo;"
        f"ip address add 10.9.0.2/32 dev lo; cp {CHECKOUT}/packaging/debian/opensips.service /etc/systemd/system")
    modules = "proto_udp proto_bin signaling sl tm clusterer usrloc registrar mi_fifo".split()
    for node, name, fifo in ((1, "opensips", "/run/opensips/opensips_fifo"), (2, "second", "/run/second")):
        parameters = [
            ("mi_fifo", "fifo_name", fifo), ("mi_fifo", "fifo_mode", 0o666), ("clusterer", "my_node_id", node),
            ("clusterer", "db_mode", 0), ("clusterer", "sharing_tag", "vip/1=backup"),
            ("clusterer", "my_node_info", f"cluster_id=1, url=bin:10.9.0.{node}:5555, flags=seed"),
            ("clusterer", "neighbor_node_info", f"cluster_id=1, node_id={3 - node}, url=bin:10.9.0.{3 - node}:5555"),
            ("usrloc", "working_mode_preset", "full-sharing-cluster"), ("usrloc", "location_cluster", 1)]
        lines = [f"socket=udp:10.9.0.{node}:5060", f"socket=bin:10.9.0.{node}:5555", f'mpath="{CHECKOUT}/modules/"']
        lines += [f'loadmodule "{module}.so"' for module in modules]
        lines += [f"modparam({json.dumps(parameter)[1:-1]})" for parameter in parameters]
        Path(f"/etc/opensips/{name}.cfg").write_text("\n".join([*lines, 'route { save("location"); }', ""]))
    run("systemd-run --property Type=forking /usr/sbin/opensips -f /etc/opensips/second.cfg")


def reloads(name):
    process = unit(name, "MainPID")
    run(f"systemctl reload {name}")
    time.sleep(2)
    wait(f"{name} survives a reload", lambda: unit(name, "MainPID") == process != "0", 0)


def check_order():
    """Stops and starts both units together, as a reboot does."""
    def moment(name, event):
        return int(unit(name, f"{event}TimestampMonotonic"))

    # systemd forgets the times of a stopped unit unless another unit refers to it, as the agent's does.
    run("systemctl stop opensips opensips-bin")
    wait("the agent stops after its server",
         lambda: 0 < moment("opensips", "InactiveEnter") <= moment("opensips-bin", "ActiveExit"), 0)
    run("systemctl start opensips-bin opensips")
    wait("the agent starts before its server",
         lambda: moment("opensips-bin", "ActiveEnter") <= moment("opensips", "InactiveExit"), 0)
    wait("the agent finds its server again", lambda: step("server")["active"])


def may_speak_as_agent(user):
    program = "import socket; socket.create_connection(('10.9.0.1', 5555), 5, ('127.0.0.1', 0)); print(1)"
    return bool(run(f'setpriv --reuid {user} /usr/bin/python3 -c "{program}"', None))


def has_tag():
    return any(json.loads(line)["node"] == 1 for line in run("opensips-bin tag --local --json", None).splitlines())


def follow_guide():
    prepare_servers()
    run("dpkg --install /test/package.deb")
    wait("the package starts nothing", lambda: unit("opensips-bin", "ActiveState") == "inactive", 0)
    run("systemctl enable --now opensips-bin")
    wait("the agent waits for its server", lambda: "silent-server" in run("opensips-bin status", None))
    run("systemctl start opensips")
    wait("the agent finds its server", lambda: step("server")["active"])
    check_order()
    assert run(f"ps -o uid= -p {unit('opensips-bin', 'MainPID')}").strip() != "0"
    reloads("opensips-bin")
    run("systemctl enable --now opensips-bin-console")
    reloads("opensips-bin-console")

    for command in step("key")["next"][1:]:
        run(command.removeprefix("sudo "))
    wait("the agent has the key", lambda: step("key").get("state", "").startswith("node 2 is unknown"))
    operate()
    set_up_beside_closed_files()
    CONFIG.write_text(CONFIG.read_text().replace("token-for: writes", "http: 0.0.0.0:5580").replace("heal: report", ""))
    configure("")
    wait("root reads the token", lambda: step("server")["active"])
    run("setpriv --reuid 65534 opensips-bin status", 1)
    if CHECKOUT:
        with_real_servers()
    assert unit("opensips-bin", "NRestarts") == "0"
    run("dpkg --purge opensips-bin")
    left = run("pgrep -ax opensips-bin; ls -d /var/lib/opensips-bin* /etc/systemd/system/opensips-bin*;"
               "nft list tables | grep opensips", None)
    assert not left, f"the purge has left {left}"


def keep_a_password():
    """The service refuses a webhook that all users can read, and gets a private file from systemd."""
    former = CONFIG.read_text()
    CONFIG.write_text(former + "notify: curl https://chat.example.org/hooks/sip\n")
    run("opensips-bin agent reload", 1)
    CONFIG.chmod(0o600)
    assert "changes of notify" in run("opensips-bin agent reload")
    run("systemctl restart opensips-bin")
    wait("the agent runs with a private file", lambda: run("opensips-bin agent keys --json", None))
    CONFIG.write_text(former)
    CONFIG.chmod(0o644)
    run("systemctl reload opensips-bin")


def operate():
    """Does what Guides/operate.md says, as far as one host can."""
    run("opensips-bin agent setup --yes")
    wait("the set-up adds a token", lambda: step("token")["active"])
    # The stand-in has no link, from which the agent would learn the address of its host.
    run("ip address replace 10.9.0.1/32 dev lo")
    CONFIG.write_text(CONFIG.read_text().replace("token-for: writes", "token-for: writes\n  listen: bin:10.9.0.1:5581"))
    configure("")
    wait("the agent listens for other agents", lambda: run("opensips-bin agent keys --json", None))
    run("setpriv --reuid 65534 opensips-bin failover drain --for 1m", 1)
    keep_a_password()
    process, good = unit("opensips-bin", "MainPID"), CONFIG.read_text()
    for line in ("miror: a.db", "state: on"):
        CONFIG.write_text(good + line)
        run("systemctl reload opensips-bin", 1)
    CONFIG.write_text(good + "notify: cat >/var/lib/opensips-bin/notified\n")
    run("openssl rand -hex 32 >>/etc/opensips-bin/gossip.keys")
    run("systemctl reload opensips-bin; opensips-bin agent notify")
    wait("a reload applies the file", lambda: '"event":"test"' in run("cat /var/lib/opensips-bin/notified"), 0)
    wait("a reload applies the keys", lambda: len(json.loads(run("opensips-bin agent keys --json"))["keys"]) == 2, 0)
    assert unit("opensips-bin", "MainPID") == process
    errors = run("journalctl -q -o cat -p err..err -u opensips-bin -t opensips-bin").splitlines()
    assert errors and all("nothing is changed" in line for line in errors), errors
    wait("findings have their priority", lambda: "found: " in run("journalctl -q -p warning -u opensips-bin"))
    run("cd /usr/share/doc/opensips-bin; ls Guides/operate.md Monitoring/alerts.yml Monitoring/dashboard.json")
    CONFIG.write_text(good)
    survive_full_disk_and_typo()
    CONFIG.write_text(good)


def survive_full_disk_and_typo():
    """The agent of a tag dies while its file has a mistake. Before that, its disk is full."""
    state = "/var/lib/private/opensips-bin"
    run(f"systemctl stop opensips-bin; mount -t tmpfs -o size=1m none {state}; ip link add d0 up type veth")
    configure("tags: [{name: vip, preference: [1], address: 192.0.2.50, interface: d0}]")
    wait("the agent votes", lambda: "vip" in run("opensips-bin failover status", None))
    run(f"cat /dev/zero >{state}/filler; opensips-bin silence clocks-differ --reason test --for 1m", 1)
    wait("a full disk is a finding", lambda: "storage-failure" in run("opensips-bin status", None))
    run(f"rm {state}/filler")
    wait("the finding ends with its cause", lambda: "storage-failure" not in run("opensips-bin status", None))
    run("systemctl stop opensips; ip address add 192.0.2.50 dev d0; echo 'miror: a' >>/etc/opensips-bin/config.yaml")
    run("systemctl kill --signal KILL --kill-whom main opensips-bin")
    wait("fencing removes the address", lambda: "192.0.2.50" not in run("ip address"), 20)
    run(f"systemctl stop opensips-bin; umount {state}; systemctl start opensips")


def set_up_beside_closed_files():
    """The server has files that only its group may use. Root can use them, but the service needs rights."""
    script = Path("/etc/opensips/opensips.cfg")
    script.parent.mkdir(exist_ok=True)
    least = 'loadmodule "clusterer.so"\nmodparam("clusterer", "my_node_id", 1)\nroute {}'
    former = script.read_text() if CHECKOUT else least

    def restart(**settings):
        """Restarts the server with settings of mi_fifo, and the agent without further rights."""
        lines = "".join(f'modparam("mi_fifo", "{name}", {json.dumps(value)})\n' for name, value in settings.items())
        script.write_text(former.replace("route {", lines + "route {"))
        run("rm -f /etc/systemd/system/opensips-bin.service.d/server.conf; systemctl daemon-reload;"
            "systemctl reset-failed; systemctl restart opensips-bin opensips")
        wait("root can ask the server", lambda: run("opensips-bin tag --local >/dev/null && echo yes", None))

    def has_remedy(name):
        return (step(name).get("next") or [""])[-1] == "sudo opensips-bin agent setup"

    def mend(name, subject):
        wait(f"{subject} has a remedy", lambda: has_remedy(name))
        assert "Done" in run("opensips-bin agent setup --yes")
        wait("the set-up grants the right", lambda: step(name)["active"], 0)
        assert "Nothing needs a change" in run("opensips-bin agent setup")

    restart(fifo_mode=0o600)
    answer = run("opensips-bin agent setup --yes 2>&1", 1)
    wait("the set-up fails for a FIFO that only its owner may use",
         lambda: "fifo_mode" in answer and "Done" not in answer, 0)

    restart(reply_dir="/run/opensips/")
    mend("server", "a folder for replies in /run")
    run("systemctl stop opensips")
    wait("the agent misses its server", lambda: has_remedy("server"))
    run("systemctl start opensips")
    wait("the right outlasts the folder", lambda: step("server")["active"])

    # Only root's file for opensips-cli names this folder.
    run("install -d -o opensips -g opensips -m 770 /srv/replies")
    Path("/root/.opensips-cli.cfg").write_text("[default]\nfifo_reply_dir: /srv/replies\n")
    os.environ["HOME"], settings = "/root", CONFIG.read_text()
    restart(fifo_mode=0o660, reply_dir="/srv/replies/")
    mend("server", "a folder for replies outside of /run")
    CONFIG.write_text(settings)
    run("rm /root/.opensips-cli.cfg")

    run(f"chown -R opensips: {script.parent}; chmod 750 {script.parent}; chmod 640 {script}")
    restart()
    mend("settings", "a configuration with the modes of the official RPM")


def with_real_servers():
    run("systemctl enable --now opensips-bin-mirror")
    reloads("opensips-bin-mirror")
    wait("the agent is a member of its server", lambda: step("row")["active"])
    wait("other users cannot speak as the agent", lambda: may_speak_as_agent(0) and not may_speak_as_agent(65534), 0)
    wait("the agent reads the configuration of its server", lambda: "another node" in run("opensips-bin status", None))
    configure("heal: {mode: on, readers: [2]}")
    wait("the agent heals, and saves its log", lambda: step("heal")["active"])
    run("ls /var/lib/opensips-bin/agent-1-1.db")
    configure("tags: [{name: vip, preference: [1]}]")
    wait("the server gets its tag", has_tag)
    run("systemctl kill --signal STOP --kill-whom main opensips-bin")
    wait("the server loses the tag when its agent hangs", lambda: not has_tag(), 5)
    wait("the server gets the tag again", has_tag)
    run("systemctl disable --now opensips-bin opensips-bin-mirror opensips-bin-console")
    start_members()


def start_members():
    """Starts the relay, which introduces itself, and failover, whose member the server must know."""
    run("ip address add 10.9.0.9/32 dev lo")
    nodes = [{"id": node, "url": f"bin:10.9.0.{node}:5555"} for node in (1, 2)]
    CONFIG.write_text(json.dumps({"cluster": 1, "id": 19, "listen": "bin:10.9.0.9:5555", "nodes": nodes}))
    run("systemctl enable --now opensips-bin-relay")
    reloads("opensips-bin-relay")
    config = Path("/etc/opensips/opensips.cfg")
    row = 'modparam("clusterer", "neighbor_node_info", "cluster_id=1, node_id=11, url=bin:10.9.0.1:5556")'
    config.write_text(config.read_text().replace("route {", row + "\nroute {"))
    run("systemctl restart opensips")
    server = {"id": 1, "bin": "bin:10.9.0.1:5555", "mi": "fifo:/run/opensips/opensips_fifo", "ip": "10.9.0.1"}
    plan = {"cluster": 1, "tags": [{"name": "vip", "preference": [1]}],
            "nodes": [server | {"member": 11, "member-port": 5556, "sip": "none"}]}
    CONFIG.with_name("failover.yaml").write_text(json.dumps(plan))
    run("echo NODE=1 >>/etc/default/opensips-bin-failover; systemctl enable --now opensips-bin-failover")
    wait("failover gives the server its tag", has_tag)
    reloads("opensips-bin-failover")


try:
    follow_guide()
except BaseException:
    print(run("opensips-bin agent check; opensips-bin status; journalctl --no-pager -n 60 -u 'opensips*'", None))
    raise
