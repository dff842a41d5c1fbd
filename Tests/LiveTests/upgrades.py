#!/usr/bin/env python3
"""Tests agents, followers and mirrors whose servers change the release. Run it as healing.py.

Each checkout replaces the next older one among the arguments, and is replaced by it again.
"""

import json
import os
import sys
import time
import unittest.mock
import urllib.request
from pathlib import Path

import agents
import healing
import library
import live
import members
from agents import NODES, get, status, wait_for_health
from live import MEMBER, Tool, address, url, wait

# Loses the PINGs of a server while a file exists, so that only the other ends of its links come up.
LOST_PINGS = """
#define _GNU_SOURCE
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
ssize_t send(int socket, const void *bytes, size_t count, int flags) {
    if (count == 46 && memmem(bytes, count, "clusterer-internal\\0", 19) && !access("FILE", F_OK)) return count;
    return sendto(socket, bytes, count, flags, 0, 0);
}
"""


def with_older_servers(scenario):
    """Calls `scenario` with the checkouts of an upgrade and a rollback, and with whether their packets differ."""
    def run(cluster):
        newer, older, tool = cluster.servers[0].checkout, cluster.older_checkout(), Tool.path
        if not older:
            return
        for server in cluster.servers:
            server.checkout = older
        try:
            scenario(cluster, (newer, older), live.release_of(older) < (3, 5) <= live.release_of(newer))
        finally:
            Tool.path = tool
            cluster.kill()
            for server in cluster.servers:
                server.checkout = newer

    run.__name__ = scenario.__name__
    return run


def replace(cluster, servers, checkout):
    for server in servers:
        server.kill()
    for server in servers:
        server.checkout = checkout
        server.start()
    cluster.settle()
    cluster.settle_syncs()


def expect_everywhere(cluster, users):
    def has_all(node):
        contacts = get(node, "/v1/contacts?limit=1000")["contacts"]
        return users <= {contact["aor"] for contact in contacts if contact["nodes"] == list(NODES)}

    wait(f"all servers have {users}", lambda: all(users <= server.users() for server in cluster.servers), 10)
    wait(f"all copies have {users}", lambda: all(map(has_all, NODES)), 10)


def register_at_each(cluster):
    users = [cluster.user() for _ in NODES]
    for server, user in zip(cluster.servers, users, strict=True):
        server.register(user)
    expect_everywhere(cluster, set(users))


def wait_for_loop(cluster):
    """Waits until all is checked, and the only finding is that server 2 has restarted three times."""
    def verdict(node):
        state = status(cluster, node)
        return [(finding["rule"], finding["where"].get("node")) for finding in state["findings"]], state["notChecked"]

    for node in NODES:
        try:
            wait(f"agent {node} finds the loop", lambda node=node: verdict(node) == ([("restart-loop", 2)], []), 90)
        except AssertionError as error:
            raise AssertionError(f"{error}: {verdict(node)}") from None


@with_older_servers
def captures_follow_an_upgrade_and_a_rollback(cluster, checkouts, differ):
    Tool.path = cluster.capturing_tool
    agents.prepare(cluster)
    watch = cluster.launch("watch", "--json", "--mi", f"http://{address(1)}:8888/mi")
    library.expect_equal(watch, cluster.servers, "at the start")
    if differ:
        replace(cluster, cluster.servers[1:2], checkouts[0])
        cluster.servers[1].register("refused")
        wait("the mixed releases are a finding",
             lambda: any(finding["rule"] == "incompatible-releases" for finding in status(cluster, 1)["findings"]), 30)
    for checkout in checkouts:
        # Starts that follow each other within five seconds count as one.
        time.sleep(12)
        replace(cluster, cluster.servers, checkout)
        settle = wait_for_loop if differ and checkout == checkouts[1] else wait_for_health
        settle(cluster)
        register_at_each(cluster)
        library.expect_equal(watch, cluster.servers, f"with {checkout}")
        settle(cluster)


def links_that_come_up_late_are_no_further_start(cluster):
    def loops():
        return [finding for finding in status(cluster, 2)["findings"] if finding["rule"] == "restart-loop"]

    # These servers keep their link to a stopped one (CL-88), so they do not ask it for an early update.
    if cluster.release >= "4":
        return
    (*others, server), lossy = cluster.servers, Path(cluster.directory, "lossy")
    with unittest.mock.patch.object(Tool, "path", cluster.capturing_tool):
        agents.prepare(cluster)
    for _ in range(2):
        lossy.touch()
        server.kill()
        wait("the others miss the server", lambda: all(other.link(3) != "Up" for other in others), 30)
        library.restart_with(cluster, server, LOST_PINGS.replace("FILE", str(lossy)))
        wait("another one finds it", lambda: any(other.link(3) == "Up" for other in others), 90)
        time.sleep(8)
        assert "Up" not in (server.link(1), server.link(2))
        lossy.unlink()
        cluster.settle()
        cluster.settle_syncs()
    time.sleep(10)
    assert not loops(), loops()
    replace(cluster, [server], server.checkout)
    wait("the third start is a finding", loops, 30)


def announcements_of_agents_are_no_further_start(cluster):
    cluster.begin(settings="heal: on")
    server = cluster.servers[1]
    with library.capture(cluster) as file:
        time.sleep(5)
        for _ in range(3):
            assert "restart-loop" not in [finding["rule"] for finding in status(cluster, 1)["findings"]]
            # Inside the cut, only the agent gets the first update (HE-19).
            with library.filtered(healing.CUT):
                server.kill()
                server.start(seed=False)
                wait("the agent joins", lambda: server.link(members.ROW) == "Up", 60)
                time.sleep(8)
            cluster.settle()
            cluster.settle_syncs()
            time.sleep(10)
    doctor = cluster.launch("doctor", file)
    assert doctor.finish() == 3, doctor.text(doctor.errors)
    assert "Node 2 starts again and again: 3 times" in doctor.text(doctor.output), doctor.text(doctor.output)


def publish(cluster):
    contact = {"aor": cluster.user(), "contact": "sip:a@192.0.2.1", "lifetime": 600}
    url = f"http://{address(1)}:5580/v1/published"
    urllib.request.urlopen(urllib.request.Request(url, json.dumps(contact).encode(), method="PUT"), timeout=30).close()
    expect_everywhere(cluster, {contact["aor"]})


@with_older_servers
def members_publish_and_heal_after_an_upgrade_and_a_rollback(cluster, checkouts, differ):
    started = cluster.begin(settings="heal: on\nprograms: {publish: true}")
    for number, checkout in enumerate(checkouts, 1):
        cluster.servers[0].register(earlier := cluster.user())
        publish(cluster)
        replace(cluster, cluster.servers, checkout)
        wait_for_health(cluster)
        publish(cluster)
        register_at_each(cluster)
        logs = [agent.text(agent.errors) for agent in started]
        assert all(log.count("the log of changes begins anew") == number * differ for log in logs), logs
        if not differ:
            expect_everywhere(cluster, {earlier})
        with library.filtered(healing.CUT):
            cluster.servers[1].register(missed := cluster.user())
            wait("the agents carry a phone", lambda user=missed: user in cluster.servers[0].users(), 30)
        cluster.settle()
        wait_for_health(cluster)


@with_older_servers
def a_slow_poll_lets_no_former_log_reach_an_upgraded_server(cluster, checkouts, differ):
    class Slow(members.Recorder):
        delay = 0

        def note(self, method):
            time.sleep(self.delay * ("statistics" in method))

    with Slow.running():
        cluster.begin(settings="heal: on\nmi: http://127.0.34.NODE:8889/mi")
        register_at_each(cluster)
        expected, Slow.delay = set() if differ else cluster.servers[0].users(), 4
        replace(cluster, cluster.servers, checkouts[0])
        Slow.delay = 0
        wait_for_health(cluster)
        wait(f"the servers have {expected}", lambda: all(server.users() == expected for server in cluster.servers))


@with_older_servers
def a_restore_counts_what_the_servers_keep(cluster, checkouts, differ):
    file = f"{cluster.directory}/{cluster.user()}.db"
    flags = Path(cluster.directory, "flags.yaml")
    flags.write_text("flags: [NAT]\n")

    def restore(result, *options):
        servers = [word for server in cluster.servers for word in ("--from", f"{server.node}={url(server.node)}")]
        tool = Tool(cluster.directory, [
            "mirror", "--restore", "--to", f"sqlite:{file}", *servers, "--id", str(MEMBER), "--listen", url(MEMBER),
            *options])
        cluster.tools.append(tool)
        wait(f"the mirror says '{result}'", lambda: result in tool.text(tool.errors), 60)
        tool.stop()
        assert live.stored_contacts(file) == expected
        return tool.text(tool.errors)

    def restart(checkout):
        cluster.kill()
        for server in cluster.servers:
            server.checkout = checkout
        cluster.restart()

    restart(checkouts[0])
    cluster.prepare(3)
    expected = cluster.servers[0].contacts()
    mirror = live.start_mirror(cluster, file)
    wait("the mirror has the contacts", lambda: live.stored_contacts(file) == expected)
    mirror.stop()
    for checkout in reversed(checkouts):
        restart(checkout)
        if differ and checkout == checkouts[1]:
            assert "'flags'" in restore("0 contacts restored on the node that was read again, which lacks 3;")
            assert not any(server.contacts() for server in cluster.servers)
        restore("3 contacts restored on the node that was read again;", "--config", str(flags))
        assert all(server.contacts() == expected for server in cluster.servers)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("upgrades skipped: capturing and cutting links need root")
    else:
        sys.exit(live.main(live.Cluster, [a_restore_counts_what_the_servers_keep]) | live.main(members.Cluster, [
            captures_follow_an_upgrade_and_a_rollback, members_publish_and_heal_after_an_upgrade_and_a_rollback,
            a_slow_poll_lets_no_former_log_reach_an_upgraded_server, links_that_come_up_late_are_no_further_start,
            announcements_of_agents_are_no_further_start]))
