#!/usr/bin/env python3
"""Tests that running servers can read what mirrors store, and that readers learn when a store is stale.

The arguments are those of copies.py; the servers also need the modules cachedb_redis and json. Run it as root, with
nft and redis-server.
"""

import contextlib
import os
import random
import re
import signal
import socket
import sqlite3
import subprocess
import sys
from pathlib import Path

import copies
import library
import live
from copies import health, in_file, records, wait_for_health
from library import prepare
from live import address, wait
from phones import HOST

GUIDE = Path(__file__).resolve().parents[2] / "Guides/mirror.md"


class Server(copies.Server):
    hash_size = 4096

    def configuration(self, seed):
        more = [f'modparam("dialog", "hash_size", {self.hash_size})', 'modparam("usrloc", "hash_size", 11)']
        more += ['modparam("registrar", "min_expires", 1)']
        return super().configuration(seed).replace("route {", "\n".join([*more, "route {"]), 1)


class Reader(live.Server):
    """A server outside the cluster, with the routing script of the guide."""

    def configuration(self, seed):
        lines = ["log_level=2", "stderror_enabled=yes", "syslog_enabled=no", "udp_workers=1"]
        lines += [f"socket=udp:{address(self.node)}:5060", f'mpath="{self.checkout}/modules/"']
        lines += [f'loadmodule "{name}.so"' for name in "proto_udp httpd mi_http sl signaling sipmsgops".split()]
        lines += [f'modparam("httpd", "ip", "{address(self.node)}")', 'modparam("httpd", "port", 8888)']
        return "\n".join([*lines, re.search(r'```\n(loadmodule "cachedb_redis.*?)```', GUIDE.read_text(), re.S)[1]])

    def look_up(self, user):
        """Returns the status and the contacts of the answer."""
        self.cseq += 1
        with socket.socket(type=socket.SOCK_DGRAM) as phone:
            phone.bind((HOST, 5070))
            phone.settimeout(20)
            lines = [f"OPTIONS sip:{user}@test SIP/2.0", f"Via: SIP/2.0/UDP {HOST}:5070;branch=z9hG4bK{self.cseq}"]
            lines += ["From: <sip:a@test>;tag=1", "To: <sip:b@test>", "Call-ID: ask", f"CSeq: {self.cseq} OPTIONS"]
            phone.sendto("\r\n".join([*lines, "Content-Length: 0", "", ""]).encode(), (address(self.node), 5060))
            answer = phone.recv(65535).decode()
        return int(answer.split()[1]), sorted(re.findall("Contact: <(.*)>", answer))


class Cluster(copies.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]

    def configure(self, more=""):
        Path(self.directory, "config.yaml").write_text(f"{copies.NAMES}join-warning: false\n{more}\n")

    def warning(self, store):
        """Returns the warning of a reader, if any."""
        return "".join(re.findall("warning: (.*)", self.look("contacts", "--store", store)))


def rows(path, query):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as store:
        return sorted(store.execute(query))


def ids(server):
    return sorted((call["callid"], int(call["db_id"])) for call in server.ask("dlg_list")["Dialogs"])


@contextlib.contextmanager
def hash_size(cluster, size, calls=16):
    """Provides servers with a phone and some calls."""
    cluster.kill()
    Server.hash_size = size
    try:
        phones = prepare(cluster)
        phones.register(1, "alice")
        # Call-IDs that differ only in a digit have similar hashes, and their order fits several sizes.
        dice = random.Random(size)
        yield [phones.call(1, dice.randbytes(8).hex()) for _ in range(calls)]
    finally:
        Server.hash_size, cluster.servers[0].database, cluster.servers[0].alone = 4096, None, False
        cluster.configure()
        cluster.kill()


def expect_to_load(cluster, path, expected):
    cluster.kill()
    server = cluster.servers[0]
    server.database, server.alone = path, True
    server.start()
    wait("the server has loaded the phone", server.contacts)
    assert ids(server) == expected, f"{len(ids(server))} of {len(expected)} calls are loaded"


def a_server_of_any_hash_size_loads_all_calls(cluster):
    # Servers round 300 down to 256.
    for size, node in ((300, 9), (4096, 9), (32768, 9), (32768, 0)):
        with hash_size(cluster, size):
            cluster.configure()
            path, server = cluster.file(), cluster.servers[0]
            mirror = cluster.mirror(f"sqlite:{path}", node=node)
            wait_for_health(node)
            for _ in range(4):
                cluster.phones.call(2)
            wait("the server has all calls", lambda server=server: len(server.calls()) == 20)
            wait("the file equals the server", lambda path=path, server=server: in_file(path) == records(server))
            assert mirror.stop() == 0 and "hash_size" not in mirror.text(mirror.errors), mirror.text(mirror.errors)
            expect_to_load(cluster, path, ids(server))


def a_missing_hash_size_is_reported_and_added_without_servers(cluster):
    with hash_size(cluster, 32768, calls=6):
        path, expected = cluster.file(), ids(cluster.servers[0])
        mirror = cluster.mirror(f"sqlite:{path}")
        wait("the mirror names the key", lambda: "'dialog-hash-size'" in mirror.text(mirror.errors), 40)
        wait_for_health()
        mirror.stop()
        cluster.kill()
        assert rows(path, "SELECT callid, dlg_id FROM dialog") != expected
        cluster.configure("dialog-hash-size: 32768")
        mirror = cluster.mirror(f"sqlite:{path}")
        wait("the ids are corrected", lambda: rows(path, "SELECT callid, dlg_id FROM dialog") == expected)
        mirror.stop()
        expect_to_load(cluster, path, expected)


def a_file_has_one_mirror(cluster):
    phones, path = prepare(cluster), cluster.file()
    first = cluster.mirror(f"sqlite:{path}")
    wait_for_health()
    second = cluster.mirror(f"sqlite:{path}", node=10)
    assert second.finish() == 1 and "another mirror writes it" in second.text(second.errors), second.text(second.errors)
    phones.register(1, cluster.user())
    query = "SELECT username, contact, callid, cseq FROM location"
    wait("each phone has one row", lambda: rows(path, query) == cluster.servers[0].contacts())
    first.stop(signal.SIGKILL)
    cluster.mirror(f"sqlite:{path}", node=10)
    wait_for_health(10)
    assert rows(path, query) == cluster.servers[0].contacts()


def a_reader_learns_that_a_store_is_stale(cluster):
    cluster.kill()
    prepare(cluster).register(1, cluster.user())
    with contextlib.closing(copies.Redis(cluster.directory)):
        assert "no mirror has written" in cluster.warning(copies.Redis.URL)
        for node, store in ((9, f"sqlite:{cluster.file()}"), (10, copies.Redis.URL)):
            def says(text, store=store):
                wait(f"a reader says '{text}'", lambda: re.fullmatch(text, cluster.warning(store)), 40)

            mirror = cluster.mirror(store, node=node)
            wait_for_health(node)
            says("")
            with library.firewall(f"{address(0)}/30", "reject with tcp reset", node):
                wait("the mirror notices the cut", lambda node=node: health(node))
                says("the store may be stale: (?!no mirror).*")
            says("")
            mirror.process.send_signal(signal.SIGSTOP)
            says(".*no mirror has reported since.*")
            mirror.process.send_signal(signal.SIGCONT)
            says("")
            mirror.stop()
            assert "the mirror does not run" in cluster.warning(store)


def the_script_of_the_guide_reads_a_phone(cluster):
    cluster.kill()
    phones, reader = prepare(cluster), Reader(cluster.servers[0].checkout, cluster.directory, 3)
    with contextlib.ExitStack() as stack:
        options = ["--bind", "127.0.0.1", "--save", ""]
        redis = subprocess.Popen(["redis-server", *options], cwd=cluster.directory, stdout=subprocess.DEVNULL)
        for step in (redis.wait, redis.kill, reader.kill):
            stack.callback(step)
        wait("Redis answers", lambda: subprocess.run(["redis-cli", "ping"], capture_output=True).returncode == 0)
        phones.request(1, "REGISTER", "alice", "Contact: <sip:desk@192.0.2.1>", "Expires: 3600")
        mirror = cluster.mirror("redis://127.0.0.1")
        wait_for_health()
        reader.start()
        assert reader.look_up("alice") == (302, [f"sip:alice@{HOST}", "sip:desk@192.0.2.1"]), reader.look_up("alice")
        for user in ("nobody", "al'ice"):
            assert reader.look_up(user) == (404, []), f"{user}: {reader.look_up(user)}"
        phones.request(2, "REGISTER", "brief", "Expires: 10")
        wait("the script finds a new phone", lambda: reader.look_up("brief") == (302, [f"sip:brief@{HOST}"]), 8)
        mirror.stop()
        wait("the script ignores an expired phone", lambda: reader.look_up("brief") == (404, []))
        assert subprocess.check_output(["redis-cli", "hlen", "contacts:{location/brief}"]) == b"1\n"
        redis.kill()
        redis.wait()
        assert reader.look_up("alice") == (503, []), reader.look_up("alice")


SCENARIOS = [
    a_server_of_any_hash_size_loads_all_calls,
    a_missing_hash_size_is_reported_and_added_without_servers,
    a_file_has_one_mirror,
    a_reader_learns_that_a_store_is_stale,
    the_script_of_the_guide_reads_a_phone,
]

if __name__ == "__main__":
    if os.geteuid() != 0:
        print("tests of stores skipped: cutting links needs root")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
