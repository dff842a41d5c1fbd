"""Puts a member and an observer through random faults of three servers with default timers. Servers may stay dead.

A copy must never be current while it is wrong, and must be current soon after a fault. ROUNDS is the number of faults
(100), and WITHIN the time for the recovery in seconds (5).
"""

import collections
import os
import random
import time

import pytest
from harness.changes import SEEDS, Copy
from harness.cluster import OBSERVERS, named
from harness.faults import RESET, SUBNET, filtered
from harness.network import MEMBER, NODES, address
from harness.waiting import wait

pytestmark = [pytest.mark.long, pytest.mark.cluster(**OBSERVERS)]
ROUNDS, WITHIN = int(os.environ.get("ROUNDS", 100)), float(os.environ.get("WITHIN", 5))
# The time in which a source must notice a silent cut, and the time that a change or a mark takes through the pipe.
NOTICE, DELAY = 3.5, 1


def replicates(cluster, phones):
    """Returns whether the first server and each other one get each other's registrations."""
    first, *others = cluster.running()
    for server in (first, *others):
        phones.request(server.node, "REGISTER", f"probe{server.node}", "Expires: 3600")
    time.sleep(0.25)

    def probe(server, of):
        return {contact for contact in server.contacts() if contact[0] == f"probe{of.node}"}

    return all(probe(one, first) == probe(first, first) and probe(first, one) == probe(one, one) for one in others)


@pytest.mark.parametrize("is_member", [True, False], ids=["member", "observer"])
def test_a_copy_is_current_only_if_right(cluster, is_member):
    seed = next(SEEDS)
    dice, times = random.Random(seed), collections.defaultdict(list)
    phones, kinds = cluster.start(), ["--only", "contact", "--only", "dialog"]
    copy = Copy(cluster.launch("watch", "--json", *kinds, *named(*NODES) * is_member))
    own = MEMBER if is_member else 1

    def reference():
        return cluster.running() if is_member else cluster.servers[:1]

    def traffic(seconds):
        # The BYE of a call must go to a server that runs.
        nodes = [server.node for server in cluster.running()]
        phones.short_calls = collections.deque(bye for bye in phones.short_calls if bye[0] in nodes)
        phones.traffic(dice, seconds, nodes)

    wait("the copy is current", lambda: copy.check(reference(), "at the start"), 60)
    for number in range(ROUNDS):
        dead = [server for server in cluster.servers if not server.process]
        # An observer needs its server and one peer.
        mortal = [server for server in cluster.running() if is_member or server.node != 1]
        faults = ["cut", "reset", "flap", "pause"] + ["kill"] * (len(mortal) > 1) * 2 + ["return"] * len(dead)
        fault, seconds = dice.choice(faults), dice.choice([0.3, 2, 5])
        peer = dice.choice([SUBNET, *(address(node) for node in NODES if node != own)])
        context = f"seed {seed}, round {number}, {fault} {seconds} s {peer}, dead {[server.node for server in dead]}"
        if fault == "kill":
            dice.choice(mortal).kill()
        elif fault == "return":
            dice.choice(dead).start(seed=False)
            cluster.settle()
        elif fault == "pause":
            with copy.tool.paused():
                # The longest pause overflows the buffer of a capture.
                traffic(seconds if is_member or seconds < 5 else 8)
        else:
            # A subnet has the management interfaces, too, so the rule names the port.
            action = RESET if fault == "reset" else "drop"
            rules = "".join(f"ip saddr {a} ip daddr {b} tcp {end} 5555 tcp flags & rst == 0 {action};"
                            for a, b in ((address(own), peer), (peer, address(own))) for end in ("sport", "dport"))
            for _ in range(3 if fault == "flap" else 1):
                traffic(0.5)
                with filtered(rules):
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
    print("    " + "; ".join(f"{len(all)} × {fault}: at most {max(all):.1f} s" for fault, all in sorted(times.items())))
    slow = sum(time > WITHIN for all in times.values() for time in all)
    assert not slow, f"seed {seed}: {slow} recoveries took more than {WITHIN} s"
