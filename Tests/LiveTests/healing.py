#!/usr/bin/env python3
"""Tests agents that heal. The arguments are those of busy.py. Run it as root in a network of its own, with nft."""

import os
import random
import signal
import sqlite3
import sys
import time
from pathlib import Path

import library
import live
import members
from agents import NODES, get, wait_for_health
from live import address, wait

CUT = "".join(f"ip saddr {address(a)} ip daddr {address(b)} tcp {port}port 5555 tcp flags & rst == 0 "
              "reject with tcp reset;" for a, b in [(1, 2), (2, 1), (2, 3), (3, 2)] for port in "sd")


def are_equal(cluster):
    first, *others = cluster.servers
    return all((server.users(), server.calls()) == (first.users(), first.calls()) for server in others)


def repairs(node):
    return get(node, "/v1/repairs")["repairs"]


def agents_carry_changes_and_leave_a_healthy_server_alone(cluster):
    cluster.begin(settings="heal: on")
    library.traffic(cluster.phones, random.Random(1), 10, [2])
    assert [repairs(node) for node in NODES] == [[], [], []]
    with library.filtered(CUT):
        library.traffic(cluster.phones, random.Random(2), 8, [2])
        cluster.servers[1].register("missed")
        wait("the servers are equal inside the cut", lambda: are_equal(cluster), 10)
    assert any(repair["aor"] == "missed" and repair["written"] for repair in repairs(1)), repairs(1)
    cluster.settle()
    wait_for_health(cluster)


def a_report_writes_nothing(cluster):
    cluster.begin(settings="heal: report")
    with library.filtered(CUT):
        time.sleep(3)
        cluster.servers[1].register("missed")
        wait("the repair is reported", lambda: any(repair["aor"] == "missed" for repair in repairs(1)), 15)
    assert "missed" not in cluster.servers[0].users() and not any(repair["written"] for repair in repairs(1))


def all_hosts_restart_and_lose_nothing(cluster):
    started = cluster.begin(settings="heal: on")
    library.traffic(cluster.phones, random.Random(3), 3, [1])
    time.sleep(2)
    before = cluster.servers[0].users(), cluster.servers[0].calls()
    assert all(before)
    for agent in started:
        agent.stop(signal.SIGKILL)
    cluster.restart()
    for node in NODES:
        cluster.agent(node)
    wait("all records are back",
         lambda: all((server.users(), server.calls()) == before for server in cluster.servers), 30)
    wait_for_health(cluster)


def a_newer_log_is_kept(cluster):
    started = cluster.begin(settings="heal: on")
    started[0].stop(signal.SIGKILL)
    file = Path(cluster.directory, "state1", "agent-1-1.db")
    with sqlite3.connect(file) as database:
        database.execute("PRAGMA user_version = 2")
    database.close()
    before = file.read_bytes()
    cluster.agent(1)
    wait_for_health(cluster)
    assert "version 2" in members.steps(1)["heal"]["state"] and file.read_bytes() == before


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("healing skipped: cutting links needs root")
    else:
        sys.exit(live.main(members.Cluster, [
            agents_carry_changes_and_leave_a_healthy_server_alone, a_report_writes_nothing,
            all_hosts_restart_and_lose_nothing, a_newer_log_is_kept]))
