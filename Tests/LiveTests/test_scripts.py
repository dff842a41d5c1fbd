"""Plays the scripts of the simulated agents with real servers, so that the simulation stays true.

Tests/Agent/WholeAgentTests/ScriptTests.swift explains their lines.
"""

import contextlib
import json
import signal
import socket
import time

import pytest
from harness import ROOT
from harness.agents import get, wait_for_health
from harness.configuration import WITHOUT_MEMBER, edited, parameters, replacing, without
from harness.faults import close_connections
from harness.network import ROW, address, fetch, shell
from harness.server import CAPABILITY
from harness.stores import rows
from harness.waiting import wait

SCRIPTS = ROOT / "Tests/Agent/WholeAgentTests/Scripts"
QUICK = ("twins", "lost-changes")


def scripts():
    for file in sorted(SCRIPTS.glob("*.txt")):
        lines = [line.split() for line in file.read_text().splitlines() if not line.startswith("#")]
        given = lines.pop(0) if lines[0][0] == "given" else []
        size = next((int(word) for word in given if word.isdigit()), 3)
        # The servers share one machine, so a capture would also show the rows of the other hosts.
        options = pytest.mark.cluster(size=size, calls=True, auto_sync=True, row=True, may_capture=False)
        yield pytest.param(given, lines, id=file.stem, marks=[options, *[pytest.mark.quick] * (file.stem in QUICK)])


def with_own_tag(text, server):
    """Lets each of three servers serve its own calls, as simulated ones do. Agents remove no call from its owner."""
    third = parameters("clusterer", sharing_tag=f"host3/1={'active' if server.node == 3 else 'backup'}")
    return edited(text, server, third, replacing('_tag("host1")', f'_tag("host{server.node}")'))


class Player:
    def __init__(self, cluster, given):
        self.cluster, self.hides_files = cluster, "hidden" in given
        self.agents, self.byes, self.syncs, self.spare = {}, {}, {}, None
        twins = [parameters("usrloc", matching_mode=1)] * ("twins" in given)
        own_tags = [with_own_tag] * (len(cluster.nodes) > 2)
        self.phones = cluster.start(WITHOUT_MEMBER, without('"nathelper'), *own_tags, *twins)
        shell("nft 'table ip cut { chain in { type filter hook input priority 0; }; }'")

    def play(self, words):
        numbers, names = [int(word) for word in words if word.isdigit()], words[1:-2]
        match words:
            case ["agents"]:
                for node in self.cluster.nodes:
                    self.start_agent(node)
                self.agree()
            case ["register" | "unregister" as verb, *_]:
                for name in names:
                    expires = f"Expires: {3600 * (verb == 'register')}"
                    self.phones.request(numbers[0], "REGISTER", name.split("-")[0], expires, call_id=name)
            case ["call", *_]:
                for name in names:
                    self.byes[name] = self.phones.call(numbers[0])
            case ["end", *_]:
                for name in names:
                    self.phones.request(numbers[0], *self.byes[name][1:])
            case ["cut", _]:
                self.cut(numbers[0])
            case ["mend"]:
                shell("nft flush chain ip cut in")
            case ["reset", *_]:
                for one, other in (numbers, numbers[::-1]):
                    close_connections("src", address(one), "dst", f"{address(other)}:5555")
            case ["spare", *_]:
                self.spare = socket.create_connection((address(numbers[1]), 5555), 5, (address(numbers[0]), 0))
            case ["close", "spare"]:
                self.spare.close()
            case ["wait", _]:
                time.sleep(numbers[0])
            case ["expect", *_]:
                self.expect(names, numbers[0])
            case ["agree"]:
                self.agree()
            case ["syncs", _]:
                counts = self.take_sync_counts()
                assert max(counts) <= numbers[0], f"the servers have given {counts} syncs"
            case [verb, program, _]:
                self.control(verb, program, numbers[0])
        # Real servers need a moment to pass a change on.
        time.sleep(0.2)

    def control(self, verb, program, node):
        match verb, program:
            case "kill", "server":
                self.cluster.servers[node - 1].kill()
            case "start", "server":
                self.cluster.servers[node - 1].start(seed=False)
            case "start", "agent":
                self.start_agent(node)
            case "kill" | "stop", "agent":
                self.agents[node].stop(signal.SIGKILL if verb == "kill" else signal.SIGTERM)
            case "suspend" | "resume", "agent":
                self.agents[node].send_signal(signal.SIGSTOP if verb == "suspend" else signal.SIGCONT)
            case _:
                pytest.fail("unknown line")

    def mirror(self, node):
        return self.cluster.directory / f"mirror{node}.db"

    def start_agent(self, node):
        self.agents[node] = self.cluster.agent(node, f"heal: on\nmirror: {self.mirror(node)}")
        if self.hides_files:
            self.cluster.servers[node - 1].file.unlink()

    def cut(self, node):
        others = "{" + ",".join(address(other) for other in self.cluster.nodes if other != node) + "}"
        for source, destination in ((address(node), others), (others, address(node))):
            shell(f"nft 'add rule ip cut in ip saddr {source} ip daddr {destination} drop'")

    def take_sync_counts(self):
        counts = []
        for server in self.cluster.servers:
            total = server.log().count(f"sync request for capability '{CAPABILITY}' from node {ROW}")
            counts.append(total - self.syncs.get(server.node, 0))
            self.syncs[server.node] = total
        return counts

    @staticmethod
    def records(server):
        return sorted([*(contact[2] for contact in server.contacts()), *server.calls()])

    def expect(self, names, seconds):
        def held():
            return [self.records(server) for server in self.cluster.running()]

        wanted = sorted(self.byes[name][2] if name in self.byes else name for name in names)
        wait(f"each server has {wanted}", lambda: all(one == wanted for one in held()), seconds, explain=held)

    def copies(self, server):
        """Returns the Call-IDs that each reader of an agent has; None for one that is stale."""
        node, kinds = server.node, ("contact", "dialog")
        found = {"server": self.records(server), "page": None, "API": None}
        pages = {kind: get(node, f"/v1/{kind}s?limit=1000") for kind in kinds}
        if not any(page["stale"] for page in pages.values()):
            shown = [one for kind, page in pages.items() for one in page[f"{kind}s"] if node in one["nodes"]]
            found["page"] = sorted(map(call_id, shown))
        with contextlib.suppress(OSError):
            lines = "".join(fetch(f"http://{address(node)}:5580/v1/records?kind={kind}") for kind in kinds)
            found["API"] = sorted(call_id(json.loads(line)) for line in lines.splitlines())
        stored = rows(self.mirror(node), "SELECT callid FROM location UNION ALL SELECT callid FROM dialog")
        return {**found, "mirror": sorted(name for name, in stored)}

    def agree(self):
        def copies():
            return [self.copies(server) for server in self.cluster.servers]

        wait_for_health(self.cluster)
        wanted = self.records(self.cluster.servers[0])
        wait("all copies agree", lambda: all(one == wanted for host in copies() for one in host.values()), 3, copies)


def call_id(record):
    return record["callid"] if "callid" in record else record.get("contact", record.get("dialog"))["callid"]


@pytest.mark.parametrize(("given", "lines"), scripts())
def test_agents_do_what_the_script_expects(cluster, given, lines):
    player = Player(cluster, given)
    for words in [*lines, ["agree"]]:
        print(time.strftime("%T"), *words)
        player.play(words)
