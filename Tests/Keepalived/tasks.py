"""The tasks of the manual, with its files and commands, while users register and call."""

import re
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from machines import TrialError, shell, wait
from network import ROUTER, SHARED, Host, build_switches
from pair import ask
from phone import PATIENCE, Phone
from users import Users

GUIDES = Path(__file__).resolve().parents[2] / "Guides"
DATABASE = "/var/lib/opensips/opensips.db"
CONFIG = "/etc/opensips-bin/config.yaml"
FLOATING = SHARED.addresses[0]


def block(page: str, text: str) -> str:
    """Returns the indented or fenced block of a guide that contains a text."""
    blocks = re.findall(r"^```\w*\n(.*?)^```|((?:^    [^\n]+\n)+)", (GUIDES / page).read_text(), re.S | re.M)
    found: str = next(one for parts in blocks for one in parts if text in one)
    return re.sub(r"^ *sudo ", "", found, flags=re.M)


class Site:
    """Two servers with a file of the manual, and a witness. Must be made in namespaces of its own."""

    def __init__(self, folder: Path, image: Path, tree: Path, script: str) -> None:
        shell("mount -t tmpfs tmpfs /run")
        build_switches(SHARED)
        self.script, self.tree = (GUIDES / "servers" / script).read_text(), tree
        self.hosts = [Host(node, SHARED, folder, image, tree) for node in (1, 2, 3, 4)]
        self.first, self.second, self.witness, self.new = self.hosts
        self.servers = [self.first, self.second]
        for host in self.hosts:
            host.power_on()
        for host in self.hosts:
            host.await_boot()
        for host in self.servers:
            self.install(host)
            host.run(f"sqlite3 {DATABASE} <<'END'\n{block('install.md', 'INSERT INTO')}END\nsystemctl start opensips")

    def install(self, host: Host) -> None:
        def change(line: re.Match[str]) -> str:
            return re.sub(r"(10\.0\.0\.|_id\", |node)1", rf"\g<1>{host.node}", line[0])

        script = re.sub(r"^.*# CHANGE$", change, self.script, flags=re.M)
        host.write("/etc/opensips/opensips.cfg", re.sub("mpath=.*", 'mpath="/checkout/modules/"', script))
        host.run(f"""install -d -o opensips /var/lib/opensips; cd /checkout/scripts/sqlite
            cat standard-create.sql clusterer-create.sql | sqlite3 {DATABASE}; chown opensips {DATABASE}""")

    def set_up(self, options: str) -> None:
        printed = re.search(r"sudo (opensips-bin agent setup --key-file .*)", self.first.run(
            f"opensips-bin agent setup {options} --yes"))
        assert printed
        for host in (self.second, self.witness) if options else (self.second,):
            self.copy_key(host)
            host.run(f"cd /root; {printed[1]} --yes")
        time.sleep(10)
        self.first.run("opensips-bin agent add-node", check=False)
        self.second.run("opensips-bin agent add-node")

    def copy_key(self, host: Host) -> None:
        host.write("/root/gossip.keys", self.first.run("cat /etc/opensips-bin/gossip.keys").strip())
        host.run("chmod 600 /root/gossip.keys")

    def await_health(self) -> None:
        for host in self.servers:
            host.run("opensips-bin status --wait --timeout 80 && opensips-bin doctor")

    def owner(self) -> Host:
        return next(host for host in self.servers if host.has(FLOATING))


class Traffic:
    def __init__(self, address: str) -> None:
        self.users = Users(f"{SHARED.prefix}{ROUTER}", address)
        self.phone, self.start = Phone([address]), time.monotonic()
        time.sleep(5)

    def losses(self, servers: list[Host]) -> list[str]:
        outages = self.phone.outages(self.start, time.monotonic() - PATIENCE)
        self.users.end()
        time.sleep(1)
        print(f"{len(self.users.phones)} phones have registered, and {len(self.users.calls)} calls are going on")
        return [*(f"the address was silent for {last - first:.2f} s" for first, last in outages),
                *(f"{request} has failed" for request in self.users.failures),
                *(record for server in servers for record in self.users.lost_records(server))]


def start_pair(folder: Path, image: Path, tree: Path) -> Site:
    site = Site(folder, image, tree, "pair.cfg")
    site.set_up(f"--tag vip --address {FLOATING}/24 --witness-ip 10.0.0.3")
    site.await_health()
    return site


def grow(folder: Path, image: Path, tree: Path) -> list[str]:
    """Adds a third server to the pair, and retires it again."""
    site = start_pair(folder, image, tree)
    owner, traffic, former = site.owner(), Traffic(FLOATING), list(site.servers)
    # A server of 4.0 loses only a sync with many calls.
    time.sleep(40)
    site.install(site.new)
    site.new.write("/root/rows", site.first.run(f"sqlite3 {DATABASE} '.dump --data-only clusterer'"))
    site.new.run(f"sqlite3 {DATABASE} </root/rows")
    site.servers.append(site.new)
    for host in site.servers:
        host.run(f"sqlite3 {DATABASE} <<'END'\n{block('operate.md', 'INSERT INTO')}END")
    site.first.run(block("operate.md", "add-node --reload"))
    site.new.run("systemctl start opensips")
    site.copy_key(site.new)
    setup = block("operate.md", "--preference 1,2,4").strip()
    site.new.run(f"cd /root; {setup} --key-file gossip.keys --yes")
    for host in (*former, site.witness):
        host.run(f"{setup} --yes")
    site.new.run("opensips-bin agent add-node")
    site.await_health()
    joined = traffic.losses(site.servers)

    traffic.users.resume()
    site.new.run("opensips-bin failover drain --reason retired; systemctl disable --now opensips opensips-bin")
    site.servers = former
    for host in (*former, site.witness):
        host.run(f"{setup.replace('1,2,4', '1,2')} --yes")
    for host in sorted(former, key=lambda host: host is owner):
        host.run(f"sqlite3 {DATABASE} 'DELETE FROM clusterer WHERE node_id = 4'")
        ask(host, "clusterer_reload" if "clusterer_reload" in ask(host, "which") else "clusterer:reload")
    site.first.run("opensips-bin agent add-node; opensips-bin failover resume 4 --force")
    site.await_health()
    # The former voter must not keep the owner from serving beside a drained backup.
    backup = former[2 - owner.node]
    backup.run("opensips-bin failover drain --reason test")
    for host in (site.witness, backup):
        host.run("systemctl stop opensips-bin")
    time.sleep(5)
    return joined + traffic.losses(former) + ["the address has moved"] * (site.owner() != owner)


def active(folder: Path, image: Path, tree: Path) -> list[str]:
    """Sets up two active servers, and stops one."""
    site = Site(folder, image, tree, "active.cfg")
    site.set_up("")
    site.copy_key(site.witness)
    site.witness.run("cp /root/gossip.keys /etc/opensips-bin")
    for host in site.hosts[:3]:
        host.run(f"cat >>{CONFIG} <<'END'\n{block('install.md', 'name: node1')}END\nsystemctl restart opensips-bin")
    site.await_health()
    traffic = Traffic("10.0.0.1")
    site.second.run("opensips-bin failover drain --reason test; systemctl restart opensips")
    site.second.run("opensips-bin failover resume")
    site.await_health()
    return traffic.losses(site.servers)


def balance(folder: Path, image: Path, tree: Path) -> list[str]:
    """Lets HAProxy follow the owner, and the command of last resort stop a server."""
    site = start_pair(folder, image, tree)
    owner, traffic = site.owner(), Traffic(FLOATING)
    for host in site.servers:
        host.run(f"""sed -i '/token-for/d; /^agent:/a\\  http: 10.0.0.{host.node}:5580' {CONFIG}
            opensips-bin agent reload --restart""")
    site.await_health()
    problems = traffic.losses(site.servers) + ["new settings have moved the address"] * (site.owner() != owner)

    file = folder / "haproxy.cfg"
    file.write_text("defaults\n mode tcp\n timeout connect 1s\n timeout client 1m\n timeout server 1m\n"
                    "frontend page\n mode http\n bind 127.0.0.1:8404\n stats enable\n stats uri /\n"
                    + block("failover.md", "option httpchk"))

    def chosen() -> list[str]:
        table = urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:8404/;csv").read()
        rows = [line.split(",") for line in table.decode().splitlines()]
        return [row[1] for row in rows if row[17] == "UP" and row[1] != "BACKEND"]

    with subprocess.Popen(["haproxy", "-f", file]) as haproxy:
        try:
            time.sleep(4)
            wait("HAProxy has only the owner", lambda: chosen() == [owner.name], 10)
            resort = re.search(r"last-resort: >-\s+(.*)", block("failover.md", "last-resort: "))
            assert resort
            other, start = site.servers[2 - owner.node], ask(owner, "ps")["Processes"][0]["PID"]
            owner.run(f"""sed -i '/^\\(failover\\|  witnesses\\):/d' {CONFIG}; cat >>{CONFIG} <<'END'
failover: {{witnesses: [{{id: 3, ip: 10.0.0.3}}]}}
notify: >-
  {resort[1]}
END
                opensips-bin agent reload --restart; opensips-bin agent notify""")
            wait("the command stops the server", lambda: "No such" in owner.run(f"ls /proc/{start}/stat", False), 10)
            wait("HAProxy has only the next owner", lambda: chosen() == [other.name], 10)
        except TrialError as error:
            problems.append(str(error))
        haproxy.terminate()
    return problems


TASKS: dict[str, Callable[[Path, Path, Path], list[str]]] = {"grow": grow, "active": active, "balance": balance}
