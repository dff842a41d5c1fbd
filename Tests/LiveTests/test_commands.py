"""Tests single commands against two servers that share only their registrations."""

import json
import re
import subprocess
import time

import pytest
from harness.cluster import joining
from harness.mi import interface
from harness.network import MEMBER, STRANGER, address, fetch_json, url
from harness.server import CAPABILITY
from harness.stores import start_synced_mirror, stored_contacts
from harness.waiting import wait


def test_joining_and_leaving(cluster):
    cluster.start()
    tool = cluster.join("--no-packets")
    assert tool.stop() == 0
    # A server that received no message sends the next PING seconds later.
    wait("both servers notice that the member left", lambda: all(s.link(MEMBER) != "Up" for s in cluster.servers), 2)


def test_live_packets(cluster):
    cluster.start()
    tool, user = cluster.join(), cluster.user()

    def packet(message):
        return any(event["packet"].get("message") == message and event["packet"]["fields"].get("aor") == user
                   for event in tool.events("packet"))

    cluster.servers[1].register(user)
    wait("the registration arrives", lambda: packet("contact-insert"), 5)
    cluster.servers[1].register(user, expires=0)
    wait("its removal arrives", lambda: packet("contact-delete"), 5)


def test_contacts_of_a_server(cluster):
    cluster.start()
    cluster.add_contacts()
    # With the same id each time, as the guide recommends.
    for _ in range(3):
        lines = cluster.run_member("contacts", "--json").objects
        found = sorted((line["aor"], line["contact"], line["callid"], line["cseq"]) for line in lines)
        assert found == cluster.servers[0].contacts(), f"{found} differ from ul_dump"
    cluster.run_member("diff")


def test_a_server_restarts(cluster):
    cluster.start()
    cluster.add_contacts()
    first, second = cluster.servers
    tool = cluster.join("--no-packets")
    second.kill()
    wait("join reports the killed server", lambda: tool.events("node_down", node=2), 30)
    second.start()
    wait("join reports that it is back", lambda: len(tool.events("node_up", node=2)) == 2)
    wait("it has all contacts again", lambda: second.contacts() == first.contacts())


@pytest.mark.parametrize("node, seed", [(MEMBER, None), (MEMBER, False), (STRANGER, None)],
                         ids=["with_seed", "without_seed", "beside_a_stranger"])
def test_both_servers_restart(cluster, node, seed):
    """Kills both servers while a member serves their contacts."""
    cluster.start()
    cluster.add_contacts()
    expected = cluster.servers[0].contacts()
    tool = cluster.member("join", "--json", "--no-packets", "--serve", CAPABILITY, node=node)
    wait("the member is synced", lambda: tool.events("synced"))
    cluster.kill()
    # A stranger can also report the listed member, which servers of 4.0 can still call Up (CL-88).
    wait("the member reports both as down",
         lambda: {event["node"] for event in tool.events("node_down")} - {MEMBER} == {1, 2}, 60)
    cluster.restart(seed=seed)
    wait("both servers get their contacts back", lambda: all(s.contacts() == expected for s in cluster.servers))


def test_a_sharing_tag_has_one_owner(cluster):
    cluster.start()
    first, second = cluster.servers
    holder = second if first.has_tag() else first
    holder.take_tag()
    wait("one server has the tag", lambda: len(cluster.owners()) == 1)
    tool = cluster.join("--no-packets", "--tag", "vip")
    time.sleep(2)
    owners = cluster.owners()
    if not tool.events("tag") or tool.events("tag")[-1]["fate"] in ("taken", "kept"):
        owners.append(MEMBER)
    assert len(owners) == 1, f"owners: {owners}, events: {tool.events('tag')}"


def test_a_sharing_tag_is_listed(cluster):
    cluster.start()
    cluster.servers[1].take_tag()
    wait("server 2 has the tag", lambda: not cluster.servers[0].has_tag())
    # Servers announce their tags only once to each node.
    tags = cluster.run_member("tag", "list", "--json", node=STRANGER).objects
    assert tags == [{"tag": "vip", "node": 2}], tags


def test_a_tag_moves_when_its_server_fails(cluster):
    cluster.start()
    first, second = cluster.servers
    plan = cluster.directory / "failover.json"
    plan.write_text(json.dumps({
        "cluster": 1, "tags": [{"name": "vip", "preference": [1, 2]}],
        "nodes": [{"id": 3, "ip": address(23)}] + [
            {"id": n, "bin": url(n), "mi": interface(n), "ip": address(n + 20), "member": n + 20} for n in (1, 2)]}))

    def failover(node, *options):
        return cluster.launch("failover", *options, "--config", plan, "--id", node)

    nodes = {node: failover(node, *(["--witness"] if node == 3 else [])) for node in (1, 2, 3)}
    wait("server 1 has the tag alone", lambda: first.has_tag() and not second.has_tag())
    first.kill()
    wait("server 2 has the tag", second.has_tag, 10)
    nodes[2].kill()
    assert second.has_tag(), "a server keeps its tag when the process beside it dies"
    fence = failover(2, "fence")
    assert fence.finish() == 0, fence.errors
    assert not second.has_tag(), "the server still has the tag"


def test_an_id_in_use_is_reported(cluster):
    cluster.start()
    tool = cluster.member("tag", "list", node=2)
    assert tool.finish() == 1 and re.search(r"\bid\b.* (free|in use)", tool.errors), tool.errors


def test_a_message_is_answered(cluster):
    cluster.start()
    assert "reply to hello" in cluster.run_member("message", "send", "hello", "--wait").output


def produce(cluster, disturb=lambda: None, count=20_000, options=()):
    """Sends contacts to server 1, and calls `disturb` again and again meanwhile."""
    cluster.start()
    server, name = cluster.servers[0], cluster.user()
    expected = server.contact_count() + count
    tool = cluster.send_contacts(1, name + "-{n}", "--count", count, *options)
    while tool.process.poll() is None:
        disturb()
        time.sleep(0.3)
    assert tool.finish() == 0, f"send failed: {tool.errors}"
    # Confirmed packets were read, but perhaps not processed yet.
    time.sleep(2)
    lost = expected - server.contact_count()
    assert lost == 0, f"{lost} of {count} contacts are lost"


def test_a_producer_that_compresses_sends_a_server_no_envelopes(cluster):
    """A server would drop them with their contacts."""
    produce(cluster, count=2000, options=["--compress"])


def test_a_producer_loses_nothing(cluster):
    produce(cluster)


def test_a_producer_with_cut_connections_loses_nothing(cluster):
    cut = ["ss", "--kill", "src", address(MEMBER), "dst", address(1)]
    produce(cluster, lambda: subprocess.run(cut, capture_output=True))


def test_a_server_passes_the_minimum_level(cluster):
    cluster.start()
    cluster.add_contacts()
    tool = cluster.launch("conformance", "--level", "minimum", "--target", url(1), "--release", cluster.release,
                          "--cluster", 1, *joining(MEMBER))
    assert tool.finish(180) == 0, tool.output + tool.errors


@pytest.mark.quick
def test_a_mirror_follows_the_servers(cluster):
    cluster.start()
    cluster.add_contacts()
    file = cluster.file()
    start_synced_mirror(cluster, file)
    first, second = cluster.servers
    wait("the mirror has the synced contacts", lambda: stored_contacts(file) == first.contacts())
    second.register(cluster.user())
    wait("the mirror has a new contact", lambda: stored_contacts(file) == second.contacts(), 5)


def test_a_mirror_restores_the_servers(cluster):
    cluster.start()
    cluster.add_contacts()
    file = cluster.file()
    tool, expected = start_synced_mirror(cluster, file), cluster.servers[0].contacts()
    wait("the mirror has the synced contacts", lambda: stored_contacts(file) == expected)
    tool.stop()
    cluster.restart()
    tool = start_synced_mirror(cluster, file)
    time.sleep(2)
    assert stored_contacts(file) == expected, "an empty sync has changed the store"
    tool.stop()
    start_synced_mirror(cluster, file, "--restore")
    wait("both servers have their contacts back", lambda: all(s.contacts() == expected for s in cluster.servers))


def test_the_console_has_the_contacts_of_the_servers(cluster):
    cluster.start()
    cluster.add_contacts()
    cluster.member("console", "--http", "127.0.34.9:8080")

    def get(path):
        return fetch_json(f"http://127.0.34.9:8080/v1/{path}", {})

    def contacts():
        found = get("contacts?limit=1000").get("contacts", [])
        assert all(contact["missing"] == [] for contact in found if len(contact["nodes"]) == 2)
        return sorted((contact["aor"], contact["contact"], contact["callid"], contact["cseq"]) for contact in found)

    # A server that has not noticed the end of an earlier session answers late.
    wait("the console has the contacts of ul_dump", lambda: contacts() == cluster.servers[0].contacts(), 100)
    user = cluster.user()
    cluster.servers[1].register(user)
    wait("it shows a new phone on both nodes",
         lambda: [c["nodes"] for c in get(f"contacts/{user}").get("contacts", [])] == [[1, 2]], 100)
    cluster.servers[1].register(user, expires=0)
    wait("it notices its removal", lambda: contacts() == cluster.servers[0].contacts(), 5)
    # A server can report its links seconds later.
    wait("it shows the link between the servers",
         lambda: [link["state"] for link in get("nodes")["links"] if link["nodes"] == [1, 2]] == ["up"])
