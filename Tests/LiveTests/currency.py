#!/usr/bin/env python3
"""Tests that copies are current only if they are right, in clusters of several kinds.

The arguments are those of busy.py; the servers also need cachedb_redis and mid_registrar.
EXAMPLES is that of library.py. Run it as root, with nft and redis-server.
"""

import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import busy
import library
import live
from copies import health
from healing import SLOW_SEND
from live import MEMBER, address, url, wait
from rounds import paused

NAMED = ["--from", f"1={url(1)}"]


class Server(busy.Server):
    edit = None

    def configuration(self, seed):
        text = super().configuration(seed)
        return Server.edit(text, self.node) if Server.edit else text


class Cluster(busy.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]

    def begin(self, edit=None):
        """Starts the servers with a changed configuration, and returns the phones."""
        self.kill()
        Server.edit = edit
        return library.prepare(self)

    def watch(self, *options):
        return self.launch("watch", "--json", *options)


def marks(tool):
    """Returns None for each 'current', and the reason of each 'stale'."""
    changes = map(json.loads, tool.text(tool.output).split("\n")[:-1])
    return [change.get("reason") for change in changes if "kind" not in change]


def users(tool):
    """Returns the users in the copy of 'watch', or the reason why it is not current."""
    copy = library.copy_of(tool)
    return copy if isinstance(copy, str) else {record[0] for record in copy if isinstance(record, tuple)}


def expect(tool, wanted, seconds=30):
    """Waits for a set of users, or for a reason that contains a text."""
    def holds():
        found = users(tool)
        return isinstance(found, str) and wanted in found if isinstance(wanted, str) else found == wanted

    try:
        wait(f"{tool.name} has {wanted}", holds, seconds)
    except AssertionError as error:
        raise AssertionError(f"{error}, but {users(tool)} {tool.text(tool.errors)[-300:]}") from None


def console_staleness():
    try:
        with urllib.request.urlopen("http://127.0.0.1:8081/v1/contacts") as answer:
            return json.load(answer)["stale"]
    except OSError as error:
        return str(error)


def syncs(cluster):
    logs = (Path(server.log.name).read_text(errors="replace") for server in cluster.servers)
    return sum(log.count(f"'{live.CAPABILITY}' from node {MEMBER}") for log in logs)


def with_sites(text, node):
    """Gives each server a SIP address, which the other one does not know."""
    return text.replace(f"url={url(node)}", f"url={url(node)}, sip_addr={address(node)}")


def a_federation_is_followed_by_site(cluster):
    if cluster.release < "4":
        return print("  skipped: only from 4.0 on can Redis hold a federation")

    def federate(text, node):
        text = with_sites(text, node).replace("full-sharing-cluster", "federation-cachedb-cluster")
        text = text.replace('"use_domain", 0', '"use_domain", 1')
        text = text.replace('loadmodule "usrloc.so"', 'loadmodule "cachedb_redis.so"\nloadmodule "usrloc.so"')
        text = re.sub(r'("my_node_info", "[^"]*?)(, flags=seed)?"', r'\1, flags=seed"', text)
        return text.replace("route {", 'modparam("usrloc", "cachedb_url", "redis://127.0.0.1:7001/")\nroute {', 1)

    redis = subprocess.Popen(["redis-server", "--port", "7001", "--save", ""], stdout=subprocess.DEVNULL)
    try:
        time.sleep(1)
        phones = cluster.begin(federate)
        local, member = cluster.watch(), cluster.watch(*NAMED)
        site = cluster.watch(*NAMED, "--id", "12", "--listen", url(12), "--sip-address", address(1))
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
    finally:
        cluster.kill()
        redis.kill()


def one_change_shows_that_sites_share_all(cluster):
    phones = cluster.begin(with_sites)
    member = cluster.watch(*NAMED)
    expect(member, "federation")
    phones.register(2, "first")
    expect(member, {"first"})
    phones.register(1, "second")
    expect(member, {"first", "second"})


def a_peer_with_another_port_starts_later(cluster):
    phones = cluster.begin(lambda text, node: re.sub(rf".*node_id={MEMBER}.*\n", "", text).replace(
        url(2), f"bin:{address(2)}:5566"))
    first, second = cluster.servers
    for server in cluster.servers:
        server.kill()
    first.start()
    local = cluster.watch()
    expect(local, "node 1")
    second.start()
    library.free_links(cluster)
    expect(local, set())
    phones.register(2, "late")
    expect(local, {"late"}, 5)


def a_mirror_admits_a_server_that_was_not_named(cluster):
    phones, file = cluster.begin(), f"{cluster.directory}/{cluster.user()}.db"
    cluster.launch("mirror", *NAMED, "--to", f"sqlite:{file}", "--http", str(8000 + MEMBER))
    wait("the mirror is healthy", lambda: not health(), 40)
    phones.register(2, "other")
    wait("the file has the phone", lambda: "other" in cluster.look("contacts", "--store", file))


def produce(cluster, name):
    file = Path(cluster.directory, "contacts.csv")
    file.write_text(f"user;contact;seconds\n{name};sip:{name}@{address(101)};600\n")
    assert library.Example(cluster, "csv-producer", 12, file).finish() == 0


def a_producer_costs_a_sync_only_without_a_link(cluster):
    cluster.begin()
    member = cluster.watch(*NAMED)
    expect(member, set())
    # A server of 4.0 can replace its first connection after some seconds, which is a gap.
    time.sleep(8)
    before = syncs(cluster)
    for _ in range(5):
        produce(cluster, "seen")
        time.sleep(3)
    assert users(member) == {"seen"} and syncs(cluster) == before, marks(member)
    with library.firewall(address(12), "drop"):
        produce(cluster, "unseen")
        expect(member, {"seen", "unseen"})


def frames_are_lost_while_the_only_peer_dies(cluster):
    phones, local = cluster.begin(), cluster.watch()
    expect(local, set())
    local.process.send_signal(signal.SIGSTOP)
    for _ in range(400):
        phones.register(1, "filler")
        time.sleep(0.02)  # The buffer of a capture covers six seconds.
    cluster.servers[1].kill()
    time.sleep(0.3)
    local.process.send_signal(signal.SIGCONT)
    time.sleep(4)
    phones.register(1, "missed")
    assert isinstance(users(local), str), marks(local)
    cluster.servers[1].start()
    expect(local, {"filler", "missed"}, 60)


def a_dead_server_stops_nothing(cluster):
    phones = cluster.begin()
    phones.call(1)
    member = cluster.watch(*NAMED)
    expect(member, set())
    cluster.servers[1].kill()
    phones.register(1, "after")
    expect(member, {"after"}, 10)
    expect(cluster.watch(*NAMED, "--id", "12", "--listen", url(12)), {"after"}, 20)
    dead_first = ["--from", f"2={url(2)}", *NAMED]
    for node, words in enumerate((["contacts"], ["dialogs"], ["profiles", "--for", "2"], ["topology"]), 14):
        tool = cluster.launch(*words, *dead_first, "--id", str(node), "--listen", url(node))
        assert tool.finish() == 0 and tool.text(tool.output), tool.text(tool.errors)
    relay = cluster.launch("relay", "--json", *dead_first, "--id", "18", "--listen", url(18), "--http", "8018")
    wait("the relay is healthy", lambda: not health(18), 40)
    relay.stop()
    for words in ([], busy.BOTH, [*NAMED, "--id", "13", "--listen", url(13)]):
        tool = cluster.launch("doctor", "--seconds", "16", *words)
        status, output = tool.finish(), tool.text(tool.output)
        assert status != 0 and re.search(r"Node 2\b.* does not run", output), output


def a_vanished_server_is_not_called_up(cluster):
    phones = cluster.begin()
    phones.call(1)
    cluster.launch("console", *NAMED, "--http", "8081")
    wait("the console is current", lambda: console_staleness() is None, 40)
    with library.filtered(f"ip saddr {address(2)} drop; ip daddr {address(2)} drop;"):
        cluster.servers[1].kill()
        wait("the console is stale", console_staleness, 10)
        tool = cluster.launch(
            "doctor", "--seconds", "10", *NAMED, "--from", f"2={url(2)}", "--id", "13", "--listen", url(13))
        status, output = tool.finish(), tool.text(tool.output)
        assert status != 0 and re.search(r"Node 2\b.* does not run", output), output


def a_sync_between_servers_reaches_the_copies(cluster):
    phones = cluster.begin()
    start = Path(cluster.servers[1].log.name).stat().st_size
    with library.firewall(address(2), "reject with tcp reset", node=1):
        phones.register(2, "missed")
        time.sleep(1)
    library.free_links(cluster)
    tools = [cluster.watch(), cluster.watch(*NAMED)]
    wait("the member is current", lambda: None in marks(tools[1]), 30)
    # If its first request gets lost, the member reads the other server, which has the phone.
    if f"'{live.CAPABILITY}' from node {MEMBER}".encode() in Path(cluster.servers[1].log.name).read_bytes()[start:]:
        tools.pop().stop()
        tools.append(cluster.watch(*NAMED))
    for tool in tools:
        expect(tool, set())
    time.sleep(3)
    cluster.servers[0].ask("ul_cluster_sync")
    for tool in tools:
        expect(tool, {"missed"})


def a_disabled_capability_is_named(cluster):
    cluster.begin()
    local = cluster.watch()
    expect(local, set())
    cluster.servers[0].ask("clusterer_set_cap_status", cluster_id=1, capability=live.CAPABILITY, status=0)
    expect(local, "has disabled")


def phones_with_two_registrars_cost_no_sync(cluster):
    phones, member = cluster.begin(), cluster.watch(*NAMED)
    expect(member, set())
    # A busy server can read the UNKNOWN_ID of the first contact late, and then renews the link within a second (GU-7).
    # It can also close its connection up to six seconds after the first PONG (TR-13).
    time.sleep(7)
    expect(member, set())
    before, seen = syncs(cluster), len(marks(member))
    for number in range(30):
        for node in (1, 2):
            phones.request(node, "REGISTER", f"desk{number}", "Expires: 3600", call_id=f"desk{number}-{node}")
        time.sleep(0.5)
    assert (syncs(cluster), marks(member)[seen:]) == (before, []), marks(member)
    assert len(users(member)) == 30


def a_stuck_link_is_freed_after_the_own_one_comes_up(cluster):
    cluster.begin()
    server, member = cluster.servers[1], cluster.watch(*NAMED)
    expect(member, set())
    with library.filtered(f"ip saddr {address(MEMBER)} ip daddr {address(2)} tcp dport 5555 reject with tcp reset;"):
        library.restart_with(cluster, server, SLOW_SEND)
        time.sleep(3)
    wait("the server has a link to the member", lambda: server.link(MEMBER) == "Up", 20)


def contacts_are_matched_as_the_servers_do(cluster):
    mode = 'modparam("usrloc", "matching_mode", 1)\nroute {'
    phones = cluster.begin(lambda text, node: text.replace("route {", mode, 1))
    phones.request(1, "REGISTER", "desk", "Expires: 3600", call_id="before")
    tools = [cluster.watch(*NAMED, "--match-call-id"), cluster.watch("--match-call-id")]
    for tool in tools:
        expect(tool, {"desk"})
    for node in (1, 2):
        phones.request(node, "REGISTER", "desk", "Expires: 3600", call_id=f"at{node}")
    phones.request(2, "REGISTER", "desk", "Expires: 0", call_id="at1")
    wait("the server has two contacts", lambda: len(cluster.servers[0].contacts()) == 2)
    for tool in tools:
        library.expect_equal(tool, cluster.servers, tool.name)


def a_mid_registrar_is_followed(cluster):
    """Server 1 passes registrations on to the phones' socket, which confirms them."""
    def edit(text, node):
        text = text.replace('"registrar.so"', '"mid_registrar.so"')
        relay = f'mid_registrar_save("location"); if ($retcode == 1) {{ $du = "sip:{address(100)}:5060"; t_relay(); }}'
        text = text.replace('save("location");', relay)
        return text.replace("route {", 'modparam("mid_registrar", "mode", 1)\nroute {', 1)

    phones = cluster.begin(edit)
    phones.register(1, "before")
    tools = [cluster.watch(*NAMED), cluster.watch()]
    for tool in tools:
        expect(tool, {"before"})
    for name in ("before", "after", "gone"):
        phones.register(1, name)
    phones.request(1, "REGISTER", "gone", "Expires: 0")
    for tool in tools:
        expect(tool, {"before", "after"})
        library.expect_equal(tool, cluster.servers[:1], tool.name)


def a_resumed_copy_says_that_it_catches_up(cluster):
    phones, local = cluster.begin(), cluster.watch()
    phones.register(1, "before")
    expect(local, {"before"})
    known = len(marks(local))
    with paused(local):
        phones.register(1, "meanwhile")
        time.sleep(4)
    wait("the copy is stale", lambda: any(marks(local)[known:]))
    expect(local, {"before", "meanwhile"})


SCENARIOS = [
    a_federation_is_followed_by_site, one_change_shows_that_sites_share_all, a_peer_with_another_port_starts_later,
    a_mirror_admits_a_server_that_was_not_named, a_producer_costs_a_sync_only_without_a_link,
    frames_are_lost_while_the_only_peer_dies, a_dead_server_stops_nothing, phones_with_two_registrars_cost_no_sync,
    a_sync_between_servers_reaches_the_copies, a_disabled_capability_is_named, a_vanished_server_is_not_called_up,
    contacts_are_matched_as_the_servers_do, a_mid_registrar_is_followed,
    a_stuck_link_is_freed_after_the_own_one_comes_up, a_resumed_copy_says_that_it_catches_up,
]

if __name__ == "__main__":
    if os.geteuid() != 0:
        print("tests of currency skipped: cutting links needs root")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
