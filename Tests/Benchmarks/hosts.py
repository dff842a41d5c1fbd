"""Runs OpenSIPS servers with agents for Tests/Benchmarks/agent. Each host has a network namespace of its own."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Container, Iterator
from pathlib import Path
from typing import Any

# The host number of the phones, and the node id of the agents' row.
PHONES, ROW = 200, 201
MODULES = "proto_udp proto_bin httpd mi_http signaling sl tm clusterer usrloc registrar".split()


def address(node: int) -> str:
    return f"10.83.0.{node}"


def shell(command: str) -> str:
    return subprocess.run(["sh", "-ec", command], check=True, stdout=subprocess.PIPE, text=True).stdout


def enter_network() -> None:
    """Starts this program again in namespaces of its own, whose bridge has the address of the phones."""
    if "BENCHMARK_NETWORK" not in os.environ:
        command = ["unshare", "--net", "--mount", sys.executable, *sys.argv]
        os.execvpe("unshare", command, {**os.environ, "BENCHMARK_NETWORK": "1"})
    shell("mkdir -p /run/netns; mount -t tmpfs none /run/netns; ip link set lo up; ip link add hosts up type bridge")
    shell(f"ip address add {address(PHONES)}/24 dev hosts")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))


def wait(what: str, holds: Callable[[], object], seconds: float = 600, pause: float = 0.2) -> float:
    """Returns the time until a condition holds. One that cannot be checked yet does not."""
    start = time.monotonic()
    while time.monotonic() < start + seconds:
        with contextlib.suppress(OSError):
            if holds():
                return time.monotonic() - start
        time.sleep(pause)
    sys.exit(f"not within {seconds} s: {what}")


def fetch(url: str, body: bytes | None, headers: dict[str, str]) -> bytes:
    request = urllib.request.Request(url, body, headers)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return bytes(answer.read())


class Program:
    """A process and its children."""

    def __init__(self, command: list[str], log: Path) -> None:
        with log.open("w") as output:
            self.process = subprocess.Popen(command, stdout=output, stderr=output, start_new_session=True)

    def stop(self) -> None:
        if self.process.returncode is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def texts(self, name: str) -> list[str]:
        own = self.process.pid
        children = Path(f"/proc/{own}/task/{own}/children").read_text().split()
        return [Path(f"/proc/{pid}/{name}").read_text() for pid in [own, *children]]

    def seconds(self) -> float:
        ticks = sum(int(number) for text in self.texts("stat") for number in text.rpartition(")")[2].split()[11:13])
        return ticks / os.sysconf("SC_CLK_TCK")

    def megabytes(self, file: str = "smaps_rollup", line: str = "Pss") -> float:
        """By default, shared memory counts once."""
        return sum(int(text.partition(f"\n{line}:")[2].split()[0]) for text in self.texts(file)) / 1024


class Host:
    server: Program
    agent: Program

    def __init__(self, node: int, tool: str, folder: Path, ends: contextlib.ExitStack) -> None:
        self.node, self.tool, self.folder, self.ends = node, tool, folder / f"host{node}", ends
        self.folder.mkdir()
        self.inside = ["ip", "netns", "exec", f"host{node}"]
        self.interface = f"http://{address(node)}:8888/mi"
        shell(
            f"ip netns add host{node}; ip link add to{node} up master hosts type veth peer eth0 netns host{node};"
            f"ip -n host{node} address add {address(node)}/24 dev eth0;"
            f"ip -n host{node} link set eth0 up; ip -n host{node} link set lo up")
        count = "th sport 5581 counter; th dport 5581 counter"
        self.filter(f"table ip count {{ chain in {{ type filter hook input priority 0; {count}; }}; }}")

    def filter(self, command: str) -> bytes:
        return subprocess.run([*self.inside, "nft", "--json", command], check=True, stdout=subprocess.PIPE).stdout

    def start(self, name: str, command: list[str]) -> Program:
        program = Program([*self.inside, *command], self.folder / f"{name}.log")
        self.ends.callback(program.stop)
        return program

    # The server

    def start_server(self, checkout: str, nodes: range, phones: int) -> None:
        urls = {other: f"bin:{address(other)}:5555" for other in nodes} | {ROW: "bin:127.0.0.1:5566"}
        own = urls.pop(self.node)
        parameters = [
            ("httpd", "ip", address(self.node)), ("httpd", "port", 8888), ("httpd", "buf_size", 200 << 20),
            ("clusterer", "db_mode", 0), ("clusterer", "my_node_id", self.node),
            ("clusterer", "my_node_info", f"cluster_id=1, url={own}" + ", flags=seed" * (self.node == 1)),
            *(("clusterer", "neighbor_node_info", f"cluster_id=1, node_id={n}, url={url}") for n, url in urls.items()),
            ("usrloc", "working_mode_preset", "full-sharing-cluster"), ("usrloc", "location_cluster", 1),
            ("usrloc", "use_domain", 0), ("usrloc", "hash_size", 16),
        ]
        lines = [
            "log_level=-2", "stderror_enabled=yes", "syslog_enabled=no",
            f"socket=udp:{address(self.node)}:5060 tag sip", f"socket={own}", f'mpath="{checkout}/modules/"',
            *(f'loadmodule "{module}.so"' for module in MODULES),
            *(f"modparam({json.dumps(parameter)[1:-1]})" for parameter in parameters),
            'route { save("location"); }',
        ]
        file = self.folder / "opensips.cfg"
        file.write_text("\n".join(lines) + "\n")
        memory = ["-m", str(256 + phones // 400), "-M", "1024"]
        self.server = self.start("server", [f"{checkout}/opensips", "-F", "-f", str(file), *memory])

    def ask(self, method: str, **parameters: object) -> Any:
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
        return json.loads(fetch(self.interface, body.encode(), {"Content-Type": "application/json"}))["result"]

    def contacts(self) -> int:
        return int(self.ask("get_statistics", statistics=["location-contacts"])["usrloc:location-contacts"])

    def is_ready(self, nodes: Container[int]) -> bool:
        """Returns whether the server is synced, and has links to some nodes. It frees those that are stuck (CL-90)."""
        (links,), (own,) = self.ask("clusterer_list")["Clusters"], self.ask("clusterer_list_cap")["Clusters"]
        missing = [peer for peer in links["Nodes"] if peer["node_id"] in nodes and peer["link_state"] != "Up"]
        for peer in missing:
            for status in (0, 1):
                self.ask("clusterer_set_status", cluster_id=1, node_id=peer["node_id"], status=status)
        return not missing and all(item["state"] == "Ok" for item in own["Capabilities"])

    def link_only(self, nodes: list[int]) -> None:
        """Refuses the server's connections to all other servers, until ``link_all``."""
        allowed = ", ".join(["127.0.0.1", *map(address, nodes)])
        rule = f"tcp dport 5555 ip daddr != {{ {allowed} }} reject with tcp reset"
        self.filter(f"table ip ring {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}")

    def link_all(self) -> None:
        self.filter("delete table ip ring")

    @contextlib.contextmanager
    def cut(self) -> Iterator[None]:
        """Cuts the server and its agent off from the others. What they send meanwhile is lost."""
        rules = "tcp flags & rst == 0 reject with tcp reset", "udp dport 5581 drop"
        chains = "".join(
            f"chain {hook} {{ type filter hook {hook} priority 0;"
            + "".join(f'{side} "eth0" ip {peer} != {address(PHONES)} {rule};' for rule in rules) + "};"
            for hook, side, peer in [("input", "iifname", "saddr"), ("output", "oifname", "daddr")])
        self.filter(f"table ip cut {{ {chains} }}")
        yield
        self.filter("delete table ip cut")

    # The agent

    def start_agent(self, cores: list[int], has_mirror: bool = False) -> None:
        agent = {"http": f"{address(self.node)}:5580", "key-file": "../key", "token-file": "../key"}
        agent["row"] = f"{ROW}=bin:127.0.0.1:5566"
        file = self.folder / "config.yaml"
        mirror = {"mirror": f"{self.folder}/mirror.db"} if has_mirror else {}
        programs = {"programs": {"publish": True}}
        file.write_text(json.dumps({"mi": self.interface, "heal": "on", "agent": agent, **mirror, **programs}))
        command = [self.tool, "agent", "--config", str(file), "--state", f"{self.folder}/state"]
        # This is the CPUWeight of the packaged service. Linux may share the time among sessions first.
        self.agent = self.start("agent", ["taskset", "-c", ",".join(map(str, cores)), "nice", "-n", "6", *command])
        if (share := Path(f"/proc/{self.agent.process.pid}/autogroup")).exists():
            share.write_text("6")

    def get(self, path: str, body: bytes | None = None) -> bytes:
        token = (self.folder.parent / "key").read_text()
        return fetch(f"http://{address(self.node)}:5580{path}", body, {"Authorization": f"Bearer {token}"})

    def metric(self, name: str) -> float:
        return float(self.get("/metrics").decode().partition(f"\nbin_agent_{name} ")[2].partition("\n")[0] or "nan")

    def syncs(self) -> int:
        lines = self.get("/metrics").decode().splitlines()
        return sum(int(line.split()[-1]) for line in lines if line.startswith("bin_agent_syncs") and "usrloc" in line)

    def is_settled(self) -> bool:
        """Returns whether the agent heals, and has found the phones of all servers equal."""
        parts = json.loads(self.get("/v1/findings"))["ledger"]
        proofs = {part["proof"] for part in parts if part["subject"].startswith("phones on node")}
        return self.metric("heal_ready") == 1 and proofs == {"data"}

    def received(self) -> int:
        """Returns the bytes that the other agents have sent to this one, with all headers."""
        rules = [item["rule"] for item in json.loads(self.filter("list table ip count"))["nftables"] if "rule" in item]
        return sum(rule["expr"][-1]["counter"]["bytes"] for rule in rules)

    def stored(self) -> int:
        return sum(file.stat().st_size for file in (self.folder / "state").iterdir())
