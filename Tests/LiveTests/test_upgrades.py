"""Tests agents, followers and mirrors whose servers restart or change the release.

Each checkout replaces the next older one in OPENSIPS, and is replaced by it again.
"""

import json
import time
import urllib.request

import pytest
from harness.agents import get, status, wait_for_health
from harness.changes import expect_equal
from harness.cluster import MEMBERS, OBSERVERS, joining, named
from harness.faults import CUT, filtered
from harness.mi import interface, proxies
from harness.network import MEMBER, NODES, ROW, address, fetch
from harness.server import packets_differ
from harness.stores import start_synced_mirror, stored_contacts
from harness.waiting import wait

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


@pytest.fixture
def checkouts(cluster, older):
    """The checkouts of an upgrade and of a rollback. The servers begin with the older one."""
    for server in cluster.servers:
        server.checkout = older
    return cluster.checkout, older


@pytest.fixture
def differ(checkout, older):
    return packets_differ(older, checkout)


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
        wait(f"agent {node} finds the loop", lambda node=node: verdict(node) == ([("restart-loop", 2)], []), 90,
             explain=lambda node=node: verdict(node))


@pytest.mark.cluster(**OBSERVERS)
def test_captures_follow_an_upgrade_and_a_rollback(cluster, checkouts, differ):
    cluster.start_with_agents()
    watch = cluster.launch("watch", "--json", "--mi", interface(1))
    expect_equal(watch, cluster.servers, "at the start")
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
        expect_equal(watch, cluster.servers, f"with {checkout}")
        settle(cluster)


@pytest.mark.cluster(**OBSERVERS)
def test_links_that_come_up_late_are_no_further_start(cluster):
    def loops():
        return [finding for finding in status(cluster, 2)["findings"] if finding["rule"] == "restart-loop"]

    if cluster.release >= "4":
        pytest.skip("these servers keep their link to a stopped one (CL-88), so they do not ask it for an early update")
    (*others, server), lossy = cluster.servers, cluster.directory / "lossy"
    cluster.start_with_agents()
    for _ in range(2):
        lossy.touch()
        server.kill()
        wait("the others miss the server", lambda: all(other.link(3) != "Up" for other in others), 30)
        cluster.restart_with(server, LOST_PINGS.replace("FILE", str(lossy)))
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


@pytest.mark.cluster(**MEMBERS)
def test_announcements_of_agents_are_no_further_start(cluster):
    cluster.start_with_agents(settings="heal: on")
    server = cluster.servers[1]
    with cluster.capture() as file:
        time.sleep(5)
        for _ in range(3):
            assert "restart-loop" not in [finding["rule"] for finding in status(cluster, 1)["findings"]]
            # Inside the cut, only the agent gets the first update (HE-19).
            with filtered(CUT):
                server.kill()
                server.start(seed=False)
                wait("the agent joins", lambda: server.link(ROW) == "Up", 60)
                time.sleep(8)
            cluster.settle()
            cluster.settle_syncs()
            time.sleep(10)
    doctor = cluster.launch("doctor", file)
    assert doctor.finish() == 3, doctor.errors
    assert "Node 2 starts again and again: 3 times" in doctor.output, doctor.output


def publish(cluster):
    contact = {"aor": cluster.user(), "contact": "sip:a@192.0.2.1", "lifetime": 600}
    target = f"http://{address(1)}:5580/v1/published"
    # An agent of 1.0.0 has made no token, and needs none.
    token = next(cluster.directory.glob("state1/*.token"), None)
    tokens = {"Authorization": f"Bearer {token.read_text().strip()}"} if token else {}
    fetch(urllib.request.Request(target, json.dumps(contact).encode(), tokens, method="PUT"), timeout=30)
    expect_everywhere(cluster, {contact["aor"]})


@pytest.mark.cluster(**MEMBERS)
def test_members_publish_and_heal_after_an_upgrade_and_a_rollback(cluster, checkouts):
    cluster.start_with_agents(settings="heal: on\nprograms: {publish: true}")
    for checkout in checkouts:
        cluster.servers[0].register(earlier := cluster.user())
        publish(cluster)
        replace(cluster, cluster.servers, checkout)
        wait_for_health(cluster)
        publish(cluster)
        register_at_each(cluster)
        expect_everywhere(cluster, {earlier})
        with filtered(CUT):
            cluster.servers[1].register(missed := cluster.user())
            wait("the agents carry a phone", lambda user=missed: user in cluster.servers[0].users(), 30)
        cluster.settle()
        wait_for_health(cluster)


@pytest.mark.cluster(**MEMBERS)
def test_a_slow_poll_does_not_keep_the_log_from_an_upgraded_server(cluster, checkouts):
    delay = 0
    with proxies(lambda method: time.sleep(delay * ("statistics" in method))):
        cluster.start_with_agents(settings="heal: on\nmi: http://127.0.34.NODE:8889/mi")
        register_at_each(cluster)
        expected, delay = cluster.servers[0].users(), 4
        replace(cluster, cluster.servers, checkouts[0])
        delay = 0
        wait_for_health(cluster)
        wait(f"the servers have {expected}", lambda: all(server.users() == expected for server in cluster.servers))


def test_a_restore_counts_what_the_servers_keep(cluster, checkouts, differ):
    file = cluster.file()
    flags = cluster.directory / "flags.yaml"
    flags.write_text("flags: [NAT]\n")

    def restore(result, *options):
        tool = cluster.launch("mirror", "--restore", "--to", f"sqlite:{file}", *named(1, 2), *joining(MEMBER), *options)
        wait(f"the mirror says '{result}'", lambda: result in tool.errors, 60)
        tool.stop()
        assert stored_contacts(file) == expected
        return tool.errors

    def use(checkout):
        for server in cluster.servers:
            server.checkout = checkout

    use(checkouts[0])
    cluster.start()
    cluster.add_contacts()
    expected = cluster.servers[0].contacts()
    mirror = start_synced_mirror(cluster, file)
    wait("the mirror has the contacts", lambda: stored_contacts(file) == expected)
    mirror.stop()
    for checkout in reversed(checkouts):
        use(checkout)
        cluster.restart()
        if differ and checkout == checkouts[1]:
            assert "'flags'" in restore("0 contacts restored on the node that was read again, which lacks 3;")
            assert not any(server.contacts() for server in cluster.servers)
        restore("3 contacts restored on the node that was read again;", "--config", str(flags))
        assert all(server.contacts() == expected for server in cluster.servers)
