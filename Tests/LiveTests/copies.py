#!/usr/bin/env python3
"""Tests mirror, restore, relay and serving against running servers, under faults.

The arguments are those of busy.py; the servers also need the modules acc and db_sqlite. FAULTS is the number of random
faults (200). Run it as root, with nft and redis-server.
"""

import collections
import contextlib
import itertools
import json
import os
import random
import re
import sqlite3
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path

import busy
import library
import live
from library import prepare, traffic
from live import CAPABILITY, MEMBER, address, url, wait

SERVERS = ["--from", f"1={url(1)}", "--from", f"2={url(2)}"]
NAMES = f"flags: [NAT]\ndialog-flags: [BILLED]\nsockets: ['udp:{address(1)}:5060 tag sip']\n"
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


class Server(busy.Server):
    """A server with accounting and a dialog flag. With a database, it can also run alone."""

    database, alone = None, False

    def configuration(self, seed):
        text = super().configuration(seed)
        text = text.replace("create_dialog();", 'create_dialog(); set_dlg_flag("BILLED"); do_accounting("log", "cdr");')
        more = ['loadmodule "acc.so"']
        if self.database:
            more += ['loadmodule "db_sqlite.so"', 'modparam("dialog", "db_mode", 1)']
            more += ['modparam("dialog", "db_flush_vals_profiles", 1)']
            more += [f'modparam("{module}", "db_url", "sqlite:///{self.database}")' for module in ("usrloc", "dialog")]
            preset = '"working_mode_preset", "full-sharing-cluster")'
            modes = ['"cluster_mode", "full-sharing")', '"restart_persistency", "load-from-sql")']
            text = text.replace(preset, '\nmodparam("usrloc", '.join([*modes, '"sql_write_mode", "write-through")']))
        if self.alone:
            text = re.sub(r'.*("dialog_replication_cluster"|"neighbor_node_info").*\n', "", text)
        return text.replace("route {", "\n".join([*more, "route {"]), 1)


class Cluster(busy.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]
        Path(directory, "config.yaml").write_text(NAMES + "join-warning: false\n")

    def mirror(self, store, *options, node=MEMBER):
        """Starts a mirror, which detects the release."""
        member = [*SERVERS, "--id", str(node), "--listen", url(node)] if node else []
        return self.launch("mirror", "--json", "--to", store, "--http", str(8000 + node), *member, *options)

    def file(self):
        return f"{self.directory}/{self.user()}.db"


def health(node=MEMBER):
    """Returns None if the mirror is healthy, otherwise its reason."""
    try:
        urllib.request.urlopen(f"http://127.0.0.1:{8000 + node}/healthz", timeout=10).close()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except OSError as error:
        return str(error)


def wait_for_health(node=MEMBER):
    try:
        wait("the mirror is healthy", lambda: not health(node), 40)
    except AssertionError as error:
        raise AssertionError(f"{error}: {health(node)}") from None


def records(server):
    return {*server.contacts(), *server.calls()}


def in_file(path):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as store:
        contacts = store.execute("SELECT username, contact, callid, cseq FROM location").fetchall()
        return {*contacts, *(row[0] for row in store.execute("SELECT callid FROM dialog"))}


def call_states(path):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as store:
        return [row[0] for row in store.execute("SELECT state FROM dialog")]


class Redis:
    """A primary and its replica."""

    URL = "redis://127.0.0.1:7001,127.0.0.1:7002/2?prefix=site:"
    ALL = """local all = {}
    for _, key in ipairs(redis.call('KEYS', ARGV[1])) do
        for _, value in ipairs(redis.call('HVALS', key)) do table.insert(all, string.sub(value, 36)) end
    end
    return all"""

    def __init__(self, directory):
        self.directory, self.processes, self.primary = directory, {}, 7001
        for port in (7001, 7002):
            self.start(port)

    def ask(self, *words, port=None):
        command = ["redis-cli", "-p", str(port or self.primary), "-n", "2", *words]
        return subprocess.run(command, capture_output=True, text=True).stdout

    def start(self, port):
        Path(self.directory, f"{port}.rdb").unlink(missing_ok=True)
        options = ["--port", str(port), "--bind", "127.0.0.1", "--save", "", "--dbfilename", f"{port}.rdb"]
        options += ["--replicaof", "127.0.0.1", str(self.primary)] * (port != self.primary)
        command = ["redis-server", *options]
        self.processes[port] = subprocess.Popen(command, cwd=self.directory, stdout=subprocess.DEVNULL)
        wait("Redis answers", lambda: "PONG" in self.ask("ping", port=port))

    def kill(self, port):
        self.processes[port].kill()
        self.processes[port].wait()

    def switch(self):
        former, self.primary = self.primary, 14003 - self.primary
        self.ask("replicaof", "no", "one")
        self.ask("replicaof", "127.0.0.1", str(self.primary), port=former)

    def records(self):
        contacts, calls = (
            [json.loads(line) for line in self.ask("eval", self.ALL, "0", f"site:{kind}:*").split("\n") if line]
            for kind in ("contacts", "dialogs"))
        return {*((c["aor"], c["contact"], c["callid"], c["cseq"]) for c in contacts), *(c["callid"] for c in calls)}

    def close(self):
        for port in self.processes:
            self.kill(port)


class Mirrors:
    """Mirror 9 writes a file. Mirrors 10 and 11 share a Redis store."""

    def __init__(self, cluster, redis):
        self.cluster, self.redis, self.path = cluster, redis, cluster.file()
        self.tools = {node: self.start(node) for node in (9, 10, 11)}

    def start(self, node):
        return self.cluster.mirror(f"sqlite:{self.path}" if node == 9 else Redis.URL, node=node)

    def faults(self, nodes):
        """Returns the reasons of unhealthy mirrors, and the records in which a store differs from each server."""
        reasons = {node: reason for node in nodes if (reason := health(node))}
        held = {"file": in_file(self.path), "redis": self.redis.records()}
        servers = [records(server) for server in self.cluster.servers]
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
            peer = dice.choice([address(1), address(2), f"{address(0)}/30"])
            with library.firewall(peer, "drop" if fault == "cut" else "reject with tcp reset", node):
                traffic(phones, dice, seconds)
                assert seconds < 5 or health(node), f"{context}: mirror {node} is healthy without {peer}"
                if seconds >= 5 and node != 9:
                    self.settle(f"{context}, without mirror {node}", {9, 10, 11} - {node})
        elif fault == "kill a mirror":
            self.tools[node].stop(9)
            traffic(phones, dice, seconds)
            self.tools[node] = self.start(node)
        elif fault == "kill a server":
            library.restart(self.cluster, dice, dice.choice(self.cluster.servers))
        elif fault == "kill Redis":
            self.redis.kill(self.redis.primary)
            traffic(phones, dice, seconds)
            assert seconds < 5 or (health(10) and health(11)), f"{context}: healthy without Redis"
            self.redis.start(self.redis.primary)
        else:
            self.redis.switch()
            traffic(phones, dice, seconds)


def stores_equal_the_servers_after_random_faults(cluster):
    seed, times = next(library.SEEDS), collections.defaultdict(list)
    dice = random.Random(seed)
    traffic(prepare(cluster), dice, 3)
    with contextlib.closing(Redis(cluster.directory)) as redis:
        mirrors = Mirrors(cluster, redis)
        wait_for_health()
        mirrors.settle("at the start", seconds=40)
        for number in range(int(os.environ.get("FAULTS", 200))):
            fault = dice.choice(["cut", "reset", "kill a mirror", "kill a server", "kill Redis", "switchover"])
            seconds = dice.choice([0.3, 0.3, 2, 2, 6])
            context = f"seed {seed}, fault {number}: {fault}, {seconds} s"
            mirrors.disturb(fault, dice, seconds, context)
            times[fault].append(mirrors.settle(context))
    print("    " + "; ".join(f"{len(t)} × {fault}: at most {max(t):.1f} s" for fault, t in sorted(times.items())))


def a_mirror_needs_not_join(cluster):
    dice, path = random.Random(1), cluster.file()
    traffic(prepare(cluster), dice, 2)
    syncs = [server.syncs() for server in cluster.servers]
    cluster.mirror(f"sqlite:{path}", node=0)
    wait_for_health(0)
    traffic(cluster.phones, dice, 2)
    wait("the file equals the server", lambda: in_file(path) == records(cluster.servers[0]), 5)
    assert syncs == [server.syncs() for server in cluster.servers], "the servers synced"


def listing(server):
    """Returns ul_dump and dlg_list_ctx, without the times that pass, and without the order of values and profiles."""
    contacts = {record["AOR"]: [{**contact, "Expires": None} for contact in record["Contacts"]]
                for domain in server.ask("ul_dump")["Domains"] for record in domain["AORs"]}
    calls = {}
    for call in server.ask("dlg_list_ctx")["Dialogs"]:
        context = {**call["context"]}
        for name in ("values", "profiles"):
            context[name] = sorted(map(json.dumps, context.get(name, [])))
        calls[call["callid"]] = {**call, "timeout": None, "dateout": None, "context": context}
    return {**contacts, **calls}


def a_server_starts_from_the_file_as_from_its_own(cluster):
    cluster.kill()
    server, own, path = cluster.servers[0], cluster.file(), cluster.file()
    with contextlib.closing(sqlite3.connect(own)) as database:
        for name in ("standard", "usrloc", "dialog"):
            database.executescript(Path(server.checkout, f"scripts/sqlite/{name}-create.sql").read_text())
    try:
        server.database = own
        phones = prepare(cluster)
        for name in ("synced", "live"):
            phones.register(1, f"nat-{name}")
            phones.call(1)
            if name == "synced":
                mirror = cluster.mirror(f"sqlite:{path}")
                wait_for_health()
        wait("the file equals the server", lambda: in_file(path) == records(server), 5)
        # A call is in the file from its answer on. The server replicates its ACK later.
        wait("the file has the ACKs", lambda: call_states(path) == [4, 4], 5)
        assert mirror.stop() == 0 and "would lose" not in mirror.text(mirror.errors), mirror.text(mirror.errors)
        listings = []
        for server.database in (own, path):
            cluster.kill()
            server.alone = True
            server.start()
            wait("the server has loaded all records", lambda: len(listing(server)) == 4)
            listings.append(listing(server))
        assert listings[0] == listings[1], f"own: {listings[0]}\nmirror: {listings[1]}"
    finally:
        server.database, server.alone = None, False
        cluster.kill()


def restore(cluster, store, seed):
    """Lets the servers lose everything. More than half of the phones register again before a mirror returns."""
    cluster.kill()
    phones = prepare(cluster)
    for number in range(50):
        phones.register(1, f"nat{number}")
    byes = [phones.call(node) for node in (1, 2)]
    mirror = cluster.mirror(store)
    wait_for_health()
    expected = records(cluster.servers[0])
    mirror.stop()
    for server in cluster.servers:
        server.kill()
    for server in cluster.servers:
        server.start(seed=seed and server.node == 1)
    library.free_links(cluster)
    if seed:
        cluster.wait_for_equal_servers()
        for number in range(26):
            phones.register(1, f"nat{number}")
        mirror = cluster.mirror(store)
        wait("the mirror reports the loss", lambda: mirror.events("swept", kind="contacts", count=24), 40)
        mirror.stop()
    cluster.mirror(store, "--restore")
    wait_for_health()
    for server in cluster.servers:
        assert len(records(server)) == len(expected) and server.calls() == phones.calls, f"{records(server) ^ expected}"
    assert library.size(cluster.servers[0]) > 0, "the calls are not counted in their profile"
    for bye in byes:
        phones.request(*bye)
    wait("a BYE ends each call", lambda: not any(server.calls() for server in cluster.servers), 5)
    cluster.kill()


def a_file_restores_phones_and_calls(cluster):
    restore(cluster, f"sqlite:{cluster.file()}", seed=True)


def a_file_restores_servers_without_a_seed(cluster):
    restore(cluster, f"sqlite:{cluster.file()}", seed=False)


def a_request_that_crosses_the_end_of_an_offer_is_served(cluster):
    assert any(cross_the_end_of_an_offer(cluster) for _ in range(3)), "the request never came at the right time"


def cross_the_end_of_an_offer(cluster):
    """Returns False if a server started so slowly that the offer ended first, or that the delay broke the link."""
    def second_has_asked():
        request = f"Sent sync request for capability '{CAPABILITY}' to node {MEMBER}".encode()
        return request in Path(second.log.name).read_bytes()[start:]

    def link_broke():
        events = map(json.loads, mirror.text(mirror.output).split("\n")[:-1])
        states = [e["state"] for e in events if e["event"] == "link" and e["node"] == 2 and e["time"] > began]
        return ("up", "retrying") in itertools.pairwise(states)

    cluster.end_scenario()
    cluster.kill()
    prepare(cluster).register(1, "served")
    first, second = cluster.servers
    store = f"sqlite:{cluster.file()}"
    mirror = cluster.mirror(store)
    wait_for_health()
    mirror.stop()
    mirror = cluster.mirror(store, "--restore")
    wait_for_health()
    expected = first.contacts()
    for server in cluster.servers:
        server.kill()
    time.sleep(2)
    # The rule matches '-e' in 'clusterer-extra'. It delays the request, and the packets after it.
    delay = f"ip saddr {address(2)} ip daddr {address(MEMBER)} tcp dport 5555 @ih,168,16 0x2d65 drop;"
    # The first server must not ask through the second one.
    with library.filtered(f"{delay} ip saddr {address(1)} ip daddr {address(2)} tcp dport 5555 reject with tcp reset;"):
        start, began = os.path.getsize(second.log.name), time.time()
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
    cluster.kill()
    return is_served


def redis_restores_phones_and_calls(cluster):
    with contextlib.closing(Redis(cluster.directory)):
        restore(cluster, Redis.URL, seed=True)


def cut_off(cluster, is_stale):
    """Lets one phone leave and another one register while the member hears nothing."""
    phones, (gone, stays, late) = cluster.phones, (cluster.user() for _ in range(3))
    for name in (gone, stays):
        phones.register(1, name)
    time.sleep(1)
    with library.firewall(f"{address(0)}/30", "reject with tcp reset"):
        phones.request(2, "REGISTER", gone, "Expires: 0")
        phones.register(2, late)
        wait("the member says that it may be stale", is_stale)
    return cluster.servers[1].contacts()


def a_relay_revives_no_phone(cluster):
    prepare(cluster)
    relay = cluster.start("relay", "--json", "--http", "8009")
    wait_for_health()
    expected = cut_off(cluster, health)
    wait_for_health()
    wait("the relay has compared the servers", lambda: relay.events("relay_status")[-1]["ready"], 30)
    time.sleep(2)
    assert all(server.contacts() == expected for server in cluster.servers)


def a_mirror_gets_what_others_restore_and_repair(cluster):
    def run(*arguments):
        tool = cluster.launch(*arguments)
        assert tool.finish(60) == 0, tool.text(tool.errors)

    def wait_for_copy(count):
        wait("the servers have all phones", lambda: all(len(records(s)) == count for s in cluster.servers), 40)
        wait("the mirror equals them", lambda: in_file(path) == records(cluster.servers[0]), 20)

    cluster.kill()
    phones, backup, path = prepare(cluster), cluster.file(), cluster.file()
    phones.register(1, "lost")
    mirror = cluster.mirror(f"sqlite:{backup}")
    wait_for_health()
    mirror.stop()
    cluster.restart()
    library.free_links(cluster)
    cluster.mirror(f"sqlite:{path}", node=10)
    wait_for_health(10)
    cluster.mirror(f"sqlite:{backup}", "--restore")
    wait_for_copy(1)
    began = int(time.time())
    time.sleep(2)
    for node in (1, 2):
        run("send", "contact", "--to", f"tcp:{address(node)}:5555", "--as-member", url(11), "--id", "11", "--to-node",
            str(node), "--release", cluster.release, "--aor", f"only{node}", "--contact", "sip:a@192.0.2.1")
    # The restoring mirror still runs, and offers its copy like a server.
    run("repair", *SERVERS, "--from", f"{MEMBER}={url(MEMBER)}", "--id", "12", "--listen", url(12),
        "--restarted", "none", "--since", str(began), "--apply")
    wait_for_copy(3)
    cluster.kill()


def a_restarted_server_finds_its_donor_beside_a_mirror(cluster):
    phones = prepare(cluster)
    phones.register(1, cluster.user())
    phones.call(1)
    cluster.mirror(f"sqlite:{cluster.file()}")
    wait_for_health()
    try:
        for _ in range(3):
            library.restart_with(cluster, cluster.servers[1], LOSSY_SEND)
            library.free_links(cluster)
            cluster.wait_for_equal_servers()
    finally:
        cluster.kill()


def the_console_reads_again_after_a_cut(cluster):
    def get(path):
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:8009/v1/{path}") as answer:
            return json.loads(answer.read())
        return {"stale": "no answer"}

    prepare(cluster)
    cluster.start("console", "--http", "8009")
    wait("the console is current", lambda: not get("nodes")["stale"], 40)
    expected = cut_off(cluster, lambda: get("nodes")["stale"])
    wait("the console is current again", lambda: not get("nodes")["stale"], 40)
    found = get("contacts?limit=1000")["contacts"]
    assert sorted((c["aor"], c["contact"], c["callid"], c["cseq"]) for c in found) == expected


def restarted_servers_get_all_served_contacts(cluster):
    cluster.kill()
    phones = prepare(cluster)
    for number in range(600):
        phones.register(1, f"phone{number}")
    tool = cluster.start("join", "--json", "--no-packets", "--serve", CAPABILITY)
    wait("the member is current", lambda: tool.events("current"), 40)
    count = len(tool.events("current"))
    expected = cut_off(cluster, lambda: tool.events("stale"))
    for _ in range(int(os.environ.get("ROUNDS", 3))):
        wait("the member is current again", lambda count=count: len(tool.events("current")) > count, 40)
        time.sleep(2)
        count = len(tool.events("current"))
        cluster.restart(seed=False)
        # The member serves only the first server. The other one needs its link, which can be stuck (CL-90).
        library.free_links(cluster)
        wait("both servers have all contacts", lambda: all(s.contacts() == expected for s in cluster.servers), 40)
    cluster.kill()


SCENARIOS = [
    a_mirror_needs_not_join, a_server_starts_from_the_file_as_from_its_own, a_file_restores_phones_and_calls,
    a_file_restores_servers_without_a_seed, redis_restores_phones_and_calls, a_relay_revives_no_phone,
    a_mirror_gets_what_others_restore_and_repair, a_restarted_server_finds_its_donor_beside_a_mirror,
    the_console_reads_again_after_a_cut,
    restarted_servers_get_all_served_contacts, a_request_that_crosses_the_end_of_an_offer_is_served,
    stores_equal_the_servers_after_random_faults,
]

if __name__ == "__main__":
    if os.geteuid() != 0:
        print("tests of copies skipped: cutting links needs root")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
