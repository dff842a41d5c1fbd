"""Tests that copies are current only if they are right, in clusters of several kinds."""

import re
import signal
import time

import pytest
from harness.changes import copy_of, expect_equal
from harness.cluster import joining, named
from harness.configuration import FEDERATION, WITHOUT_MEMBER, mid_registrar, parameters, replacing
from harness.faults import RESET, SLOW_SEND, filtered, firewall
from harness.mi import BOTH
from harness.network import MEMBER, address, fetch_json, url
from harness.programs import member_example
from harness.server import CAPABILITY
from harness.stores import complaint, start_redis, wait_for_mirror
from harness.waiting import wait

pytestmark = pytest.mark.cluster(calls=True)
NAMED = named(1)


def watch(cluster, *options):
    return cluster.launch("watch", "--json", *options)


def marks(tool):
    """Returns None for each 'current', and the reason of each 'stale'."""
    return [change.get("reason") for change in tool.objects if "kind" not in change]


def users(tool):
    """Returns the users in the copy of 'watch', or the reason why it is not current."""
    copy = copy_of(tool)
    return copy if isinstance(copy, str) else {record[0] for record in copy if isinstance(record, tuple)}


def expect(tool, wanted, seconds=30):
    """Waits for a set of users, or for a reason that contains a text."""
    def fits():
        found = users(tool)
        return isinstance(found, str) and wanted in found if isinstance(wanted, str) else found == wanted

    wait(f"{tool.name} has {wanted}", fits, seconds, explain=lambda: f"{users(tool)} {tool.errors[-300:]}")


def console_staleness():
    return fetch_json("http://127.0.0.1:8081/v1/contacts", {"stale": "no answer"})["stale"]


def syncs(*servers):
    """Returns how often the member has asked these servers for their contacts."""
    return sum(server.log().count(f"'{CAPABILITY}' from node {MEMBER}") for server in servers)


def with_sites(text, server):
    """Gives each server a SIP address, which the other one does not know."""
    return text.replace(f"url={url(server.node)}", f"url={url(server.node)}, sip_addr={server.ip}")


def test_a_federation_is_followed_by_site(cluster):
    def as_seed(text, _):
        return re.sub(r'("my_node_info", "[^"]*?)(, flags=seed)?"', r'\1, flags=seed"', text)

    if cluster.release < "4":
        pytest.skip("only from 4.0 on can Redis hold a federation")
    start_redis(cluster, 7001)
    phones = cluster.start(with_sites, FEDERATION, as_seed)
    local, member = watch(cluster), watch(cluster, *NAMED)
    site = watch(cluster, *NAMED, *joining(12), "--sip-address", address(1))
    expect(local, set())
    expect(site, set())
    expect(member, "federation")
    time.sleep(4)
    for node in (1, 2):
        phones.register(node, f"at{node}")
    expect(site, {f"at1@{address(100)}"})
    expect(member, "federation")
    # The member of its site gives the server someone to tell.
    expect(local, {f"at1@{address(100)}"})
    site.stop()
    phones.register(1, "later")
    expect(local, "federation")


def test_one_change_shows_that_sites_share_all(cluster):
    phones = cluster.start(with_sites)
    member = watch(cluster, *NAMED)
    expect(member, "federation")
    phones.register(2, "first")
    expect(member, {"first"})
    phones.register(1, "second")
    expect(member, {"first", "second"})


def test_a_peer_with_another_port_starts_later(cluster):
    phones = cluster.start(WITHOUT_MEMBER, replacing(url(2), f"bin:{address(2)}:5566"))
    first, second = cluster.servers
    cluster.kill()
    first.start()
    local = watch(cluster)
    expect(local, "node 1")
    second.start()
    cluster.free_links()
    expect(local, set())
    phones.register(2, "late")
    expect(local, {"late"}, 5)


def test_a_mirror_admits_a_server_that_was_not_named(cluster):
    phones, file = cluster.start(), cluster.file()
    cluster.launch("mirror", *NAMED, "--to", f"sqlite:{file}", "--http", str(8000 + MEMBER))
    wait_for_mirror()
    phones.register(2, "other")
    wait("the file has the phone", lambda: "other" in cluster.look("contacts", "--store", file))


def produce(cluster, name):
    file = cluster.directory / "contacts.csv"
    file.write_text(f"user;contact;seconds\n{name};sip:{name}@{address(101)};600\n")
    assert member_example(cluster, "csv-producer", 12, file).finish() == 0


def test_a_producer_costs_a_sync_only_without_a_link(cluster):
    cluster.start()
    member = watch(cluster, *NAMED)
    expect(member, set())
    # A server of 4.0 can replace its first connection after some seconds, which is a gap.
    time.sleep(8)
    before = syncs(*cluster.servers)
    for _ in range(5):
        produce(cluster, "seen")
        time.sleep(3)
    assert users(member) == {"seen"} and syncs(*cluster.servers) == before, marks(member)
    with firewall(address(12), "drop"):
        produce(cluster, "unseen")
        expect(member, {"seen", "unseen"})


def test_frames_are_lost_while_the_only_peer_dies(cluster):
    phones, local = cluster.start(), watch(cluster)
    expect(local, set())
    local.send_signal(signal.SIGSTOP)
    for _ in range(400):
        phones.register(1, "filler")
        time.sleep(0.02)  # The buffer of a capture covers six seconds.
    cluster.servers[1].kill()
    time.sleep(0.3)
    local.send_signal(signal.SIGCONT)
    time.sleep(4)
    phones.register(1, "missed")
    assert isinstance(users(local), str), marks(local)
    cluster.servers[1].start()
    expect(local, {"filler", "missed"}, 60)


def test_a_dead_server_stops_nothing(cluster):
    phones = cluster.start()
    phones.call(1)
    member = watch(cluster, *NAMED)
    expect(member, set())
    cluster.servers[1].kill()
    phones.register(1, "after")
    expect(member, {"after"}, 10)
    expect(watch(cluster, *NAMED, *joining(12)), {"after"}, 20)
    dead_first = named(2, 1)
    for node, words in enumerate((["contacts"], ["dialogs"], ["profiles", "--for", "2"], ["topology"]), 14):
        tool = cluster.launch(*words, *dead_first, *joining(node))
        assert tool.finish() == 0 and tool.output, tool.errors
    relay = cluster.launch("relay", "--json", *dead_first, *joining(18), "--http", "8018")
    wait("the relay is healthy", lambda: not complaint(18), 40)
    relay.stop()
    for words in ([], BOTH, [*NAMED, *joining(13)]):
        tool = cluster.launch("doctor", "--seconds", "16", *words)
        assert tool.finish() != 0 and re.search(r"Node 2\b.* does not run", tool.output), tool.output


def test_a_vanished_server_is_not_called_up(cluster):
    phones = cluster.start()
    phones.call(1)
    cluster.launch("console", *NAMED, "--http", "8081")
    wait("the console is current", lambda: console_staleness() is None, 40)
    with filtered(f"ip saddr {address(2)} drop; ip daddr {address(2)} drop;"):
        cluster.servers[1].kill()
        wait("the console is stale", console_staleness, 10)
        tool = cluster.launch("doctor", "--seconds", "10", *named(1, 2), *joining(13))
        assert tool.finish() != 0 and re.search(r"Node 2\b.* does not run", tool.output), tool.output


def test_a_sync_between_servers_reaches_the_copies(cluster):
    phones = cluster.start()
    with firewall(address(2), RESET, node=1):
        phones.register(2, "missed")
        time.sleep(1)
    cluster.free_links()
    tools = [watch(cluster), watch(cluster, *NAMED)]
    wait("the member is current", lambda: None in marks(tools[1]), 30)
    # If its first request gets lost, the member reads the other server, which has the phone.
    if syncs(cluster.servers[1]):
        tools.pop().stop()
        tools.append(watch(cluster, *NAMED))
    for tool in tools:
        expect(tool, set())
    time.sleep(3)
    cluster.servers[0].ask("ul_cluster_sync")
    for tool in tools:
        expect(tool, {"missed"})


def test_a_disabled_capability_is_named(cluster):
    cluster.start()
    local = watch(cluster)
    expect(local, set())
    cluster.servers[0].ask("clusterer_set_cap_status", cluster_id=1, capability=CAPABILITY, status=0)
    expect(local, "has disabled")


def test_phones_with_two_registrars_cost_no_sync(cluster):
    phones, member = cluster.start(), watch(cluster, *NAMED)
    expect(member, set())
    # A busy server can read the UNKNOWN_ID of the first contact late, and then renews the link within a second (GU-7).
    # It can also close its connection up to six seconds after the first PONG (TR-13).
    time.sleep(7)
    expect(member, set())
    before, seen = syncs(*cluster.servers), len(marks(member))
    for number in range(30):
        for node in (1, 2):
            phones.request(node, "REGISTER", f"desk{number}", "Expires: 3600", call_id=f"desk{number}-{node}")
        time.sleep(0.5)
    assert (syncs(*cluster.servers), marks(member)[seen:]) == (before, []), marks(member)
    assert len(users(member)) == 30


def test_a_stuck_link_is_freed_after_the_own_one_comes_up(cluster):
    cluster.start()
    server, member = cluster.servers[1], watch(cluster, *NAMED)
    expect(member, set())
    with filtered(f"ip saddr {address(MEMBER)} ip daddr {address(2)} tcp dport 5555 reject with tcp reset;"):
        cluster.restart_with(server, SLOW_SEND)
        time.sleep(3)
    wait("the server has a link to the member", lambda: server.link(MEMBER) == "Up", 20)


def test_contacts_are_matched_as_the_servers_do(cluster):
    phones = cluster.start(parameters("usrloc", matching_mode=1))
    phones.request(1, "REGISTER", "desk", "Expires: 3600", call_id="before")
    tools = [watch(cluster, *NAMED, "--match-call-id"), watch(cluster, "--match-call-id")]
    for tool in tools:
        expect(tool, {"desk"})
    for node in (1, 2):
        phones.request(node, "REGISTER", "desk", "Expires: 3600", call_id=f"at{node}")
    phones.request(2, "REGISTER", "desk", "Expires: 0", call_id="at1")
    wait("the server has two contacts", lambda: len(cluster.servers[0].contacts()) == 2)
    for tool in tools:
        expect_equal(tool, cluster.servers, tool.name)


def test_a_mid_registrar_is_followed(cluster):
    phones = cluster.start(mid_registrar(1))
    phones.register(1, "before")
    tools = [watch(cluster, *NAMED), watch(cluster)]
    for tool in tools:
        expect(tool, {"before"})
    for name in ("before", "after", "gone"):
        phones.register(1, name)
    phones.request(1, "REGISTER", "gone", "Expires: 0")
    for tool in tools:
        expect(tool, {"before", "after"})
        expect_equal(tool, cluster.servers[:1], tool.name)


def test_a_resumed_copy_says_that_it_catches_up(cluster):
    phones, local = cluster.start(), watch(cluster)
    phones.register(1, "before")
    expect(local, {"before"})
    known = len(marks(local))
    with local.paused():
        phones.register(1, "meanwhile")
        time.sleep(4)
    wait("the copy is stale", lambda: any(marks(local)[known:]))
    expect(local, {"before", "meanwhile"})
