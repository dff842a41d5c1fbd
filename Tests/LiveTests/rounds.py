#!/usr/bin/env python3
"""Puts a member and an observer through random faults of three servers with default timers. Servers may stay dead.

A copy must never be current while it is wrong, and must be current soon after a fault. ROUNDS is the number of faults
(100), and WITHIN the time for the recovery in seconds (5). The arguments are those of busy.py.
Run it as root, with nft.
"""

import collections
import contextlib
import json
import os
import random
import signal
import sys
import time

import busy
import library
import live
from live import MEMBER, address, url, wait
from phones import Phones

ROUNDS, WITHIN = int(os.environ.get("ROUNDS", 100)), float(os.environ.get("WITHIN", 5))
# The time in which a source must notice a silent cut, and the time that a change or a mark takes through the pipe.
NOTICE, DELAY = 3.5, 1
NODES = (1, 2, 3)


class Server(busy.Server):
    def configuration(self, seed):
        third = f'modparam("clusterer", "neighbor_node_info", "cluster_id=1, node_id=3, url={url(3)}")\n'
        text = super().configuration(seed).replace(f'"host{self.node}")', '"host1")')
        return text.replace("route {", third * (self.node != 3) + "route {", 1)


class Cluster(busy.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in NODES]


class Copy:
    """The contacts and calls in the output of 'watch'."""

    def __init__(self, tool):
        self.tool, self.position, self.records, self.reason = tool, 0, {}, "nothing yet"
        # The latest marks, with the times at which they were read.
        self.marks = collections.deque(maxlen=8)

    def read(self):
        data = os.pread(self.tool.output.fileno(), 1 << 26, self.position)
        data = data[:data.rfind(b"\n") + 1]
        self.position += len(data)
        for change in map(json.loads, data.splitlines()):
            if "kind" not in change:
                self.reason = change.get("reason")
                self.marks.append((time.monotonic(), self.reason or "current"))
            elif change["change"] in ("removed", "expired"):
                del self.records[tuple(change["id"])]
            else:
                record = (*change["id"][1:], change["contact"]["cseq"]) if "contact" in change else change["id"][0]
                self.records[tuple(change["id"])] = record

    def history(self, start):
        return [f"{at - start:.1f} s: {mark[:70]}" for at, mark in self.marks]

    def fault(self, servers):
        """Returns the records that no server has, or that all have and the copy lacks. Servers may differ."""
        states = [{*server.contacts(), *server.calls()} for server in servers]
        self.read()
        own = set(self.records.values())
        return (own - set.union(*states)) | (set.intersection(*states) - own)

    def check(self, servers, context, delay=DELAY):
        """Fails if the copy stays both current and wrong. Returns whether it is current."""
        end = time.monotonic() + delay
        while (fault := self.fault(servers)) and not self.reason:
            surplus = fault & set(self.records.values())
            assert time.monotonic() < end, (
                f"{context}: current after {self.history(end - delay)}, but has {surplus} and lacks {fault - surplus}")
            time.sleep(0.1)
        return not self.reason


@contextlib.contextmanager
def paused(tool):
    tool.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        tool.process.send_signal(signal.SIGCONT)


def replicates(cluster, phones):
    """Returns whether the first server and each other one get each other's registrations."""
    first, *others = cluster.running()
    for server in (first, *others):
        phones.request(server.node, "REGISTER", f"probe{server.node}", "Expires: 3600")
    time.sleep(0.25)

    def probe(server, of):
        return {contact for contact in server.contacts() if contact[0] == f"probe{of.node}"}

    return all(probe(one, first) == probe(first, first) and probe(first, one) == probe(one, one) for one in others)


def rounds(cluster, is_member):
    seed = next(library.SEEDS)
    dice, times = random.Random(seed), collections.defaultdict(list)
    busy.Server.auto_sync = False
    cluster.restart()
    cluster.settle()
    cluster.settle_syncs()
    cluster.phones = phones = Phones()
    named = [word for node in NODES for word in ("--from", f"{node}={url(node)}")]
    copy = Copy(cluster.launch("watch", "--json", "--only", "contact", "--only", "dialog", *named * is_member))
    own = MEMBER if is_member else 1

    def reference():
        return cluster.running() if is_member else cluster.servers[:1]

    def traffic(seconds):
        # The BYE of a call must go to a server that runs.
        nodes = [server.node for server in cluster.running()]
        phones.short_calls = collections.deque(bye for bye in phones.short_calls if bye[0] in nodes)
        library.traffic(phones, dice, seconds, nodes)

    wait("the copy is current", lambda: copy.check(reference(), "at the start"), 60)
    for number in range(ROUNDS):
        dead = [server for server in cluster.servers if not server.process]
        # An observer needs its server and one peer.
        mortal = [server for server in cluster.running() if is_member or server.node != 1]
        faults = ["cut", "reset", "flap", "pause"] + ["kill"] * (len(mortal) > 1) * 2 + ["return"] * len(dead)
        fault, seconds = dice.choice(faults), dice.choice([0.3, 2, 5])
        peer = dice.choice([f"{address(0)}/30", *(address(node) for node in NODES if node != own)])
        context = f"seed {seed}, round {number}, {fault} {seconds} s {peer}, dead {[server.node for server in dead]}"
        if fault == "kill":
            dice.choice(mortal).kill()
        elif fault == "return":
            dice.choice(dead).start(seed=False)
            cluster.settle()
        elif fault == "pause":
            with paused(copy.tool):
                # The longest pause overflows the buffer of a capture.
                traffic(seconds if is_member or seconds < 5 else 8)
        else:
            # A subnet has the management interfaces, too, so the rule names the port.
            action = "reject with tcp reset" if fault == "reset" else "drop"
            rules = "".join(f"ip saddr {a} ip daddr {b} tcp {end} 5555 tcp flags & rst == 0 {action};"
                            for a, b in ((address(own), peer), (peer, address(own))) for end in ("sport", "dport"))
            for _ in range(3 if fault == "flap" else 1):
                traffic(0.5)
                with library.filtered(rules):
                    traffic(min(seconds, 2) if fault == "flap" else seconds)
                    if seconds > NOTICE and fault != "flap" and is_member:
                        copy.check(reference(), f"{context}, during the fault")
        # A cut that is too short to notice loses nothing, but TCP needs time to deliver.
        delay = NOTICE if fault in ("cut", "flap") else DELAY

        def is_current(context=context, delay=delay):
            return copy.check(reference(), context, delay)

        # An observer has no links of its own. It waits for those of the servers.
        for attempt in range(0 if is_member else 400):
            is_current()
            if replicates(cluster, phones):
                break
            if attempt == 300:
                cluster.settle()
        start = time.monotonic()
        if fault in ("kill", "return"):
            traffic(0.5)
        wait(f"{context}: the copy is current", is_current, 90)
        times[fault].append(time.monotonic() - start)
        if times[fault][-1] > WITHIN:
            print(f"    {context}: {times[fault][-1]:.1f} s; {copy.history(start)}", flush=True)
        traffic(0.3)
        copy.check(reference(), f"{context}, afterwards")
    cluster.kill()
    print("    " + "; ".join(f"{len(all)} × {fault}: at most {max(all):.1f} s" for fault, all in sorted(times.items())))
    slow = sum(time > WITHIN for all in times.values() for time in all)
    assert not slow, f"seed {seed}: {slow} recoveries took more than {WITHIN} s"


def a_member_is_current_only_if_right(cluster):
    rounds(cluster, is_member=True)


def an_observer_is_current_only_if_right(cluster):
    rounds(cluster, is_member=False)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("fault rounds skipped: cutting links needs root")
    else:
        sys.exit(live.main(Cluster, [a_member_is_current_only_if_right, an_observer_is_current_only_if_right]))
