"""Tests mirror, restore, relay and serving under faults, and what servers and other readers get from a store.

FAULTS is the number of random faults (200).
"""

import collections
import itertools
import json
import os
import random
import re
import time
import urllib.request

import pytest
from harness import ROOT
from harness.changes import SEEDS
from harness.cluster import joining, named
from harness.configuration import combined, modules, parameters, preamble, replacing, without
from harness.faults import RESET, SUBNET, filtered, firewall
from harness.network import MEMBER, address, fetch, fetch_json
from harness.phones import HOST
from harness.server import CAPABILITY
from harness.stores import ask_redis, complaint, rows, start_redis, wait_for_mirror
from harness.waiting import wait

CONFIG = f"flags: [NAT]\ndialog-flags: [BILLED]\nsockets: ['udp:{address(1)}:5060 tag sip']\n"
BILLING = replacing("create_dialog();", 'create_dialog(); set_dlg_flag("BILLED"); do_accounting("log", "cdr");')
pytestmark = pytest.mark.cluster(calls=True, edits=[modules("acc"), BILLING], config=CONFIG)
# Loses the CAP_UPDATEs that node 2 sends to node 1, as if later ones had overtaken them (GU-12).
LOSSY_SEND = r"""
#define _GNU_SOURCE
#include <netinet/in.h>
#include <string.h>
ssize_t send(int socket, const void *bytes, size_t count, int flags) {
    struct sockaddr_in peer;
    socklen_t size = sizeof peer;
    int is_meant = memmem(bytes, count, "internal" "\11\0\0\0" "\1\0\0\0" "\2\0\0\0", 20)
        && !getpeername(socket, (struct sockaddr *)&peer, &size) && (ntohl(peer.sin_addr.s_addr) & 255) == 1;
    return is_meant ? count : sendto(socket, bytes, count, flags, 0, 0);
}
"""


def in_file(path):
    contacts = rows(path, "SELECT username, contact, callid, cseq FROM location")
    return {*contacts, *(call for call, in rows(path, "SELECT callid FROM dialog"))}


def with_database(path):
    """Lets server 1 load its records from a file, and write them to it."""
    edit = combined(
        without("working_mode_preset"), modules("db_sqlite"),
        parameters("dialog", db_mode=1, db_flush_vals_profiles=1, db_url=f"sqlite:///{path}"),
        parameters("usrloc", cluster_mode="full-sharing", restart_persistency="load-from-sql",
                   sql_write_mode="write-through", db_url=f"sqlite:///{path}"))
    return lambda text, server: edit(text, server) if server.node == 1 else text


def start_alone(cluster, path, *edits):
    """Ends both servers, and starts server 1 from a file, without neighbours."""
    cluster.kill()
    alone = without("dialog_replication_cluster|neighbor_node_info")
    cluster.edits = [*cluster.usual_edits, *edits, with_database(path), alone]
    cluster.servers[0].start()


class Redis:
    """A primary and its replica."""

    URL = "redis://127.0.0.1:7001,127.0.0.1:7002/2?prefix=site:"
    ALL = """local all = {}
    for _, key in ipairs(redis.call('KEYS', ARGV[1])) do
        for _, value in ipairs(redis.call('HVALS', key)) do table.insert(all, string.sub(value, 36)) end
    end
    return all"""

    def __init__(self, cluster):
        self.cluster, self.processes, self.primary = cluster, {}, 7001
        for port in (7001, 7002):
            self.start(port)

    def ask(self, *words, port=None):
        return ask_redis(port or self.primary, "-n", "2", *words)

    def start(self, port):
        options = ["--replicaof", "127.0.0.1", self.primary] * (port != self.primary)
        self.processes[port] = start_redis(self.cluster, port, *options)

    def switch(self):
        former, self.primary = self.primary, 14003 - self.primary
        self.ask("replicaof", "no", "one")
        self.ask("replicaof", "127.0.0.1", str(self.primary), port=former)

    def records(self):
        contacts, calls = (
            [json.loads(line) for line in self.ask("eval", self.ALL, "0", f"site:{kind}:*").split("\n") if line]
            for kind in ("contacts", "dialogs"))
        return {*((c["aor"], c["contact"], c["callid"], c["cseq"]) for c in contacts), *(c["callid"] for c in calls)}


class Mirrors:
    """Mirror 9 writes a file. Mirrors 10 and 11 share a Redis store."""

    def __init__(self, cluster, redis):
        self.cluster, self.redis, self.path = cluster, redis, cluster.file()
        self.tools = {node: self.start(node) for node in (9, 10, 11)}

    def start(self, node):
        return self.cluster.mirror(f"sqlite:{self.path}" if node == 9 else Redis.URL, node=node)

    def faults(self, nodes):
        """Returns the reasons of unhealthy mirrors, and the records in which a store differs from each server."""
        reasons = {node: reason for node in nodes if (reason := complaint(node))}
        held = {"file": in_file(self.path), "redis": self.redis.records()}
        servers = [server.records() for server in self.cluster.servers]
        # Servers can differ from each other, because they repeat nothing either.
        lower, upper = servers[0] & servers[1], servers[0] | servers[1]
        wrong = {name: (lower - found) | (found - upper) for name, found in held.items()}
        return reasons, {name: differences for name, differences in wrong.items() if differences}

    def settle(self, context, nodes=(9, 10, 11), seconds=15):
        """Waits until all stores are right and healthy, and returns how long that took."""
        start, silent_since = time.monotonic(), None
        while any(found := self.faults(nodes)):
            now = time.monotonic()
            assert now < start + seconds, f"{context}: {found}"
            # A gap is unknown for some seconds, until a PING or a connection fails.
            silent_since = None if found[0] else silent_since or now
            assert now < (silent_since or now) + 5, f"{context}: healthy, but {found}"
            time.sleep(0.2)
        return time.monotonic() - start

    def disturb(self, fault, dice, seconds, context):
        phones, node = self.cluster.phones, dice.choice([9, 10, 11])
        if fault in ("cut", "reset"):
            peer = dice.choice([address(1), address(2), SUBNET])
            with firewall(peer, "drop" if fault == "cut" else RESET, node):
                phones.traffic(dice, seconds)
                assert seconds < 5 or complaint(node), f"{context}: mirror {node} is healthy without {peer}"
                if seconds >= 5 and node != 9:
                    self.settle(f"{context}, without mirror {node}", {9, 10, 11} - {node})
        elif fault == "kill a mirror":
            self.tools[node].kill()
            phones.traffic(dice, seconds)
            self.tools[node] = self.start(node)
        elif fault == "kill a server":
            self.cluster.restart_under_traffic(dice)
        elif fault == "kill Redis":
            self.redis.processes[self.redis.primary].kill()
            phones.traffic(dice, seconds)
            assert seconds < 5 or (complaint(10) and complaint(11)), f"{context}: healthy without Redis"
            self.redis.start(self.redis.primary)
        else:
            self.redis.switch()
            phones.traffic(dice, seconds)


def test_stores_equal_the_servers_after_random_faults(cluster):
    seed, times = next(SEEDS), collections.defaultdict(list)
    dice = random.Random(seed)
    cluster.start().traffic(dice, 3)
    mirrors = Mirrors(cluster, Redis(cluster))
    wait_for_mirror()
    mirrors.settle("at the start", seconds=40)
    for number in range(int(os.environ.get("FAULTS", 200))):
        fault = dice.choice(["cut", "reset", "kill a mirror", "kill a server", "kill Redis", "switchover"])
        seconds = dice.choice([0.3, 0.3, 2, 2, 6])
        context = f"seed {seed}, fault {number}: {fault}, {seconds} s"
        mirrors.disturb(fault, dice, seconds, context)
        times[fault].append(mirrors.settle(context))
    print("    " + "; ".join(f"{len(t)} × {fault}: at most {max(t):.1f} s" for fault, t in sorted(times.items())))


@pytest.mark.quick
def test_a_mirror_needs_not_join(cluster):
    dice, path = random.Random(1), cluster.file()
    cluster.start().traffic(dice, 2)
    syncs = [server.syncs() for server in cluster.servers]
    cluster.mirror(f"sqlite:{path}", node=0)
    wait_for_mirror(0)
    cluster.phones.traffic(dice, 2)
    wait("the file equals the server", lambda: in_file(path) == cluster.servers[0].records(), 5)
    assert syncs == [server.syncs() for server in cluster.servers], "the servers synced"


@pytest.mark.cluster(row=True)
@pytest.mark.parametrize("follows_agent", [True, False], ids=["through_the_agent", "by_the_traffic"])
def test_a_mirror_has_what_agents_write(cluster, follows_agent):
    cluster.start_with_agents(settings="heal: on\nprograms: {publish: true}")
    path, server = cluster.file(), cluster.servers[0]
    source = ["--config", cluster.directory / "agent1.yaml"] if follows_agent else ["--mi", server.interface]
    mirror = cluster.launch("mirror", *source, "--to", f"sqlite:{path}", "--http", 8000)
    wait_for_mirror(0)
    token = (cluster.directory / "state1/agent-5580.token").read_text().strip()
    contact = {"aor": "sip:published@test", "contact": "sip:a@192.0.2.1", "lifetime": 600}
    fetch(urllib.request.Request(f"http://{address(1)}:5580/v1/published", json.dumps(contact).encode(),
                                 {"Authorization": f"Bearer {token}"}, method="PUT"), timeout=30)
    cluster.phones.traffic(random.Random(2), 2)
    assert any(user.startswith("published") for user in server.users())
    wait("the file equals the server", lambda: in_file(path) == server.records(), 10)
    assert ("asked the agent" in mirror.errors) == follows_agent


def listing(server):
    """Returns ul_dump and dlg_list_ctx, without the times that pass, and without the order of values and profiles."""
    contacts = {aor: [{**contact, "Expires": None} for contact in listed] for aor, listed in server.dump().items()}
    calls = {}
    for call in server.ask("dlg_list_ctx")["Dialogs"]:
        context = {**call["context"]}
        for name in ("values", "profiles"):
            context[name] = sorted(map(json.dumps, context.get(name, [])))
        calls[call["callid"]] = {**call, "timeout": None, "dateout": None, "context": context}
    return {**contacts, **calls}


def test_a_server_starts_from_the_file_as_from_its_own(cluster):
    server, path = cluster.servers[0], cluster.file()
    own = server.create_database(cluster.file(), ["usrloc", "dialog"])
    phones = cluster.start(with_database(own))
    for name in ("synced", "live"):
        phones.register(1, f"nat-{name}")
        phones.call(1)
        if name == "synced":
            mirror = cluster.mirror(f"sqlite:{path}")
            wait_for_mirror()
    wait("the file equals the server", lambda: in_file(path) == server.records(), 5)
    # A call is in the file from its answer on. The server replicates its ACK later.
    wait("the file has the ACKs", lambda: rows(path, "SELECT state FROM dialog") == [(4,), (4,)], 5)
    assert mirror.stop() == 0 and "would lose" not in mirror.errors, mirror.errors
    listings = []
    for file in (own, path):
        start_alone(cluster, file)
        wait("the server has loaded all records", lambda: len(listing(server)) == 4)
        listings.append(listing(server))
    assert listings[0] == listings[1], f"own: {listings[0]}\nmirror: {listings[1]}"


def restore(cluster, store, seed):
    """Lets the servers lose everything. More than half of the phones register again before a mirror returns."""
    phones = cluster.start()
    for number in range(50):
        phones.register(1, f"nat{number}")
    byes = [phones.call(node) for node in (1, 2)]
    mirror = cluster.mirror(store)
    wait_for_mirror()
    expected = cluster.servers[0].records()
    mirror.stop()
    cluster.kill()
    for server in cluster.servers:
        server.start(seed=seed and server.node == 1)
    cluster.free_links()
    if seed:
        cluster.wait_for_equal_servers()
        for number in range(26):
            phones.register(1, f"nat{number}")
        mirror = cluster.mirror(store)
        wait("the mirror reports the loss", lambda: mirror.events("swept", kind="contacts", count=24), 40)
        mirror.stop()
    cluster.mirror(store, "--restore")
    wait_for_mirror()
    for server in cluster.servers:
        assert len(server.records()) == len(expected) and server.calls() == phones.calls, server.records() ^ expected
    assert cluster.servers[0].profile_size() > 0, "the calls are not counted in their profile"
    for bye in byes:
        phones.request(*bye)
    wait("a BYE ends each call", lambda: not any(server.calls() for server in cluster.servers), 5)


@pytest.mark.quick
def test_a_file_restores_phones_and_calls(cluster):
    restore(cluster, f"sqlite:{cluster.file()}", seed=True)


def test_a_file_restores_servers_without_a_seed(cluster):
    restore(cluster, f"sqlite:{cluster.file()}", seed=False)


def test_redis_restores_phones_and_calls(cluster):
    Redis(cluster)
    restore(cluster, Redis.URL, seed=True)


def test_a_request_that_crosses_the_end_of_an_offer_is_served(cluster):
    assert any(cross_the_end_of_an_offer(cluster) for _ in range(3)), "the request never came at the right time"


def cross_the_end_of_an_offer(cluster):
    """Returns False if a server started so slowly that the offer ended first, or that the delay broke the link."""
    def second_has_asked():
        return f"Sent sync request for capability '{CAPABILITY}' to node {MEMBER}" in log()

    def link_broke():
        states = [event["state"] for event in mirror.events("link", node=2) if event["time"] > began]
        return ("up", "retrying") in itertools.pairwise(states)

    cluster.end_commands()
    cluster.start().register(1, "served")
    first, second = cluster.servers
    store = f"sqlite:{cluster.file()}"
    mirror = cluster.mirror(store)
    wait_for_mirror()
    mirror.stop()
    mirror = cluster.mirror(store, "--restore")
    wait_for_mirror()
    expected = first.contacts()
    cluster.kill()
    time.sleep(2)
    # The rule matches '-e' in 'clusterer-extra'. It delays the request, and the packets after it.
    delay = f"ip saddr {address(2)} ip daddr {address(MEMBER)} tcp dport 5555 @ih,168,16 0x2d65 drop;"
    # The first server must not ask through the second one.
    with filtered(f"{delay} ip saddr {address(1)} ip daddr {address(2)} tcp dport 5555 reject with tcp reset;"):
        log, began = second.follow_log(), time.time()
        second.start(seed=False)
        time.sleep(0.2)
        first.start(seed=False)
        wait("a server asks the mirror", lambda: second_has_asked() or first.is_synced())
        if not second_has_asked():
            return False
        requested = time.time()
        # After three seconds, the mirror would give up the connection with the delayed request.
        wait("the first server is synced", first.is_synced)
        time.sleep(0.3)
    # TCP repeats a request too late if it is held for 1.4 seconds. The limit is lower, because `requested` lags.
    was_slow = time.time() - requested > 1
    wait("the second server is synced", lambda: second.is_synced() or was_slow and link_broke(), 30)
    is_served = second.is_synced()
    assert not is_served or second.contacts() == expected
    return is_served


def cut_off(cluster, is_stale):
    """Lets one phone leave and another one register while the member hears nothing."""
    phones, (gone, stays, late) = cluster.phones, (cluster.user() for _ in range(3))
    for name in (gone, stays):
        phones.register(1, name)
    time.sleep(1)
    with firewall(SUBNET, RESET):
        phones.request(2, "REGISTER", gone, "Expires: 0")
        phones.register(2, late)
        wait("the member says that it may be stale", is_stale)
    return cluster.servers[1].contacts()


def test_a_relay_revives_no_phone(cluster):
    cluster.start()
    relay = cluster.member("relay", "--json", "--http", "8009")
    wait_for_mirror()
    expected = cut_off(cluster, complaint)
    wait_for_mirror()
    wait("the relay has compared the servers", lambda: relay.events("relay_status")[-1]["ready"], 30)
    time.sleep(2)
    assert all(server.contacts() == expected for server in cluster.servers)


def test_a_mirror_gets_what_others_restore_and_repair(cluster):
    def wait_for_copy(count):
        wait("the servers have all phones", lambda: all(len(s.records()) == count for s in cluster.servers), 40)
        wait("the mirror equals them", lambda: in_file(path) == cluster.servers[0].records(), 20)

    phones, backup, path = cluster.start(), cluster.file(), cluster.file()
    phones.register(1, "lost")
    mirror = cluster.mirror(f"sqlite:{backup}")
    wait_for_mirror()
    mirror.stop()
    cluster.restart()
    cluster.free_links()
    cluster.mirror(f"sqlite:{path}", node=10)
    wait_for_mirror(10)
    cluster.mirror(f"sqlite:{backup}", "--restore")
    wait_for_copy(1)
    began = int(time.time())
    time.sleep(2)
    for node in (1, 2):
        tool = cluster.send_contacts(node, f"only{node}", contact="sip:a@192.0.2.1", sender=11)
        assert tool.finish() == 0, tool.errors
    # The restoring mirror still runs, and offers its copy like a server.
    cluster.look("repair", *named(1, 2, MEMBER), *joining(12), "--restarted", "none", "--since", began, "--apply")
    wait_for_copy(3)


def test_a_restarted_server_finds_its_donor_beside_a_mirror(cluster):
    phones = cluster.start()
    phones.register(1, cluster.user())
    phones.call(1)
    cluster.mirror(f"sqlite:{cluster.file()}")
    wait_for_mirror()
    for _ in range(3):
        cluster.restart_with(cluster.servers[1], LOSSY_SEND)
        cluster.free_links()
        cluster.wait_for_equal_servers()


def test_the_console_reads_again_after_a_cut(cluster):
    def get(path):
        return fetch_json(f"http://127.0.0.1:8009/v1/{path}", {"stale": "no answer"})

    cluster.start()
    cluster.member("console", "--http", "8009")
    wait("the console is current", lambda: not get("nodes")["stale"], 40)
    expected = cut_off(cluster, lambda: get("nodes")["stale"])
    wait("the console is current again", lambda: not get("nodes")["stale"], 40)
    found = get("contacts?limit=1000")["contacts"]
    assert sorted((c["aor"], c["contact"], c["callid"], c["cseq"]) for c in found) == expected


def test_restarted_servers_get_all_served_contacts(cluster):
    phones = cluster.start()
    for number in range(600):
        phones.register(1, f"phone{number}")
    tool = cluster.member("join", "--json", "--no-packets", "--serve", CAPABILITY)
    wait("the member is current", lambda: tool.events("current"), 40)
    count = len(tool.events("current"))
    expected = cut_off(cluster, lambda: tool.events("stale"))
    for _ in range(int(os.environ.get("ROUNDS", 3))):
        wait("the member is current again", lambda count=count: len(tool.events("current")) > count, 40)
        time.sleep(2)
        count = len(tool.events("current"))
        cluster.restart(seed=False)
        # The member serves only the first server. The other one needs its link, which can be stuck (CL-90).
        cluster.free_links()
        wait("both servers have all contacts", lambda: all(s.contacts() == expected for s in cluster.servers), 40)


# MARK: Readers of a store

def sizes(dialogs=4096):
    return "".join([parameters("dialog", hash_size=dialogs), parameters("usrloc", hash_size=11),
                    parameters("registrar", min_expires=1)])


def ids(server):
    return sorted((call["callid"], int(call["db_id"])) for call in server.ask("dlg_list")["Dialogs"])


def start_with_calls(cluster, hash_size, calls=16):
    phones = cluster.start(sizes(hash_size))
    phones.register(1, "alice")
    # Call-IDs that differ only in a digit have similar hashes, and their order fits several sizes.
    dice = random.Random(hash_size)
    for _ in range(calls):
        phones.call(1, dice.randbytes(8).hex())


def expect_to_load(cluster, path, hash_size, expected):
    start_alone(cluster, path, sizes(hash_size))
    server = cluster.servers[0]
    wait("the server has loaded the phone", server.contacts)
    assert ids(server) == expected, f"{len(ids(server))} of {len(expected)} calls are loaded"


# Servers round 300 down to 256.
@pytest.mark.parametrize("size, node", [(300, 9), (4096, 9), (32768, 9), (32768, 0)])
def test_a_server_of_any_hash_size_loads_all_calls(cluster, size, node):
    start_with_calls(cluster, size)
    path, server = cluster.file(), cluster.servers[0]
    mirror = cluster.mirror(f"sqlite:{path}", node=node)
    wait_for_mirror(node)
    for _ in range(4):
        cluster.phones.call(2)
    wait("the server has all calls", lambda: len(server.calls()) == 20)
    wait("the file equals the server", lambda: in_file(path) == server.records())
    assert mirror.stop() == 0 and "hash_size" not in mirror.errors, mirror.errors
    expect_to_load(cluster, path, size, ids(server))


def test_a_missing_hash_size_is_reported_and_added_without_servers(cluster):
    start_with_calls(cluster, 32768, calls=6)
    path, expected, query = cluster.file(), ids(cluster.servers[0]), "SELECT callid, dlg_id FROM dialog"
    mirror = cluster.mirror(f"sqlite:{path}")
    wait("the mirror names the key", lambda: "'dialog-hash-size'" in mirror.errors, 40)
    wait_for_mirror()
    mirror.stop()
    cluster.kill()
    assert sorted(rows(path, query)) != expected
    cluster.configure_tool(CONFIG + "dialog-hash-size: 32768\n")
    mirror = cluster.mirror(f"sqlite:{path}")
    wait("the ids are corrected", lambda: sorted(rows(path, query)) == expected)
    mirror.stop()
    expect_to_load(cluster, path, 32768, expected)


def test_a_file_has_one_mirror(cluster):
    phones, path = cluster.start(sizes()), cluster.file()
    first = cluster.mirror(f"sqlite:{path}")
    wait_for_mirror()
    second = cluster.mirror(f"sqlite:{path}", node=10)
    assert second.finish() == 1 and "another mirror writes it" in second.errors, second.errors
    phones.register(1, cluster.user())
    query = "SELECT username, contact, callid, cseq FROM location"
    wait("each phone has one row", lambda: sorted(rows(path, query)) == cluster.servers[0].contacts())
    first.kill()
    cluster.mirror(f"sqlite:{path}", node=10)
    wait_for_mirror(10)
    assert sorted(rows(path, query)) == cluster.servers[0].contacts()


def test_a_reader_learns_that_a_store_is_stale(cluster):
    def warning(store):
        return "".join(re.findall("warning: (.*)", cluster.look("contacts", "--store", store)))

    def says(store, text):
        wait(f"a reader says '{text}'", lambda: re.fullmatch(text, warning(store)), 40)

    cluster.start(sizes()).register(1, cluster.user())
    Redis(cluster)
    assert "no mirror has written" in warning(Redis.URL)
    for node, store in ((9, f"sqlite:{cluster.file()}"), (10, Redis.URL)):
        mirror = cluster.mirror(store, node=node)
        wait_for_mirror(node)
        says(store, "")
        with firewall(SUBNET, RESET, node):
            wait("the mirror notices the cut", lambda node=node: complaint(node))
            says(store, "the store may be stale: (?!no mirror).*")
        says(store, "")
        with mirror.paused():
            says(store, ".*no mirror has reported since.*")
        says(store, "")
        mirror.stop()
        assert "the mirror does not run" in warning(store)


def test_the_script_of_the_guide_reads_a_phone(cluster):
    def look_up(user):
        """Returns the status and the contacts of the answer."""
        answer = reader.request("OPTIONS", f"sip:{user}@test", "b@test", "Call-ID: ask", timeout=20)
        return int(answer.split()[1]), sorted(re.findall("Contact: <(.*)>", answer))

    script = (ROOT / "Guides/servers/redirect.cfg").read_text()
    reader = cluster.outsider(3, lambda server: "".join([
        preamble(server, [f"udp:{server.ip}:5060"]), modules(*"proto_udp httpd mi_http sl signaling sipmsgops".split()),
        parameters("httpd", ip=server.ip, port=8888), script]))
    phones, redis = cluster.start(sizes()), start_redis(cluster, 6379)
    phones.request(1, "REGISTER", "alice", "Contact: <sip:desk@192.0.2.1>", "Expires: 3600")
    mirror = cluster.mirror("redis://127.0.0.1")
    wait_for_mirror()
    reader.start()
    assert look_up("alice") == (302, [f"sip:alice@{HOST}", "sip:desk@192.0.2.1"])
    for user in ("nobody", "al'ice"):
        assert look_up(user) == (404, []), user
    phones.request(2, "REGISTER", "brief", "Expires: 10")
    wait("the script finds a new phone", lambda: look_up("brief") == (302, [f"sip:brief@{HOST}"]), 8)
    mirror.stop()
    wait("the script ignores an expired phone", lambda: look_up("brief") == (404, []))
    assert ask_redis(6379, "hlen", "contacts:{location/brief}") == "1\n"
    redis.kill()
    assert look_up("alice") == (503, [])
