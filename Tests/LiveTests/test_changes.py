"""Tests the stream of changes under random faults, and the examples that join a cluster. SEED chooses the faults."""

import http.server
import json
import random
import threading
import time

import pytest
from harness.changes import SEEDS, expect_equal
from harness.cluster import named
from harness.faults import RESET, SUBNET, firewall
from harness.network import MEMBER, address, fetch
from harness.programs import member_example
from harness.waiting import wait

pytestmark = pytest.mark.cluster(calls=True)


def disturb(cluster, tool, faults):
    seed = next(SEEDS)
    dice, phones, done = random.Random(seed), cluster.phones, []
    phones.traffic(dice, 1)
    expect_equal(tool, cluster.servers, f"seed {seed}, at the start")
    for fault in dice.choices(faults, k=3):
        seconds, peer = dice.choice([0.3, 2, 7]), dice.choice([address(1), address(2), SUBNET])
        done.append(f"{fault} {seconds} s {peer}")
        if fault == "restart":
            cluster.restart_under_traffic(dice)
        elif fault == "pause":
            with tool.paused():
                phones.traffic(dice, seconds)
        else:
            with firewall(peer, "drop" if fault == "cut" else RESET):
                phones.traffic(dice, seconds)
        # Later changes would hide what the fault has left.
        if dice.random() < 0.5:
            expect_equal(tool, cluster.servers, f"seed {seed}, after {done}")
    expect_equal(tool, cluster.servers, f"seed {seed}, after {done}")


def test_a_member_is_right_after_faults(cluster):
    cluster.start()
    disturb(cluster, cluster.launch("watch", "--json", *named(1)), ["cut", "reset", "pause", "restart"])


def test_a_local_watch_is_right_after_faults(cluster):
    cluster.start()
    disturb(cluster, cluster.launch("watch", "--json"), ["pause", "restart"])


def test_example_producer_and_webhook(cluster):
    cluster.start()
    posts, name = [], cluster.user()

    class Hook(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            posts.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.wfile.write(b"HTTP/1.0 204 No Content\r\n\r\n")

    hook = http.server.HTTPServer(("127.0.0.1", 0), Hook)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    member_example(cluster, "registration-webhook", MEMBER, f"http://127.0.0.1:{hook.server_port}/")
    wait("the webhook is current", lambda: {"change": "current"} in posts, 40)
    file, users = cluster.directory / "contacts.csv", {f"{name}-{number}" for number in range(1000)}
    file.write_text("user;contact;seconds\n" + "".join(f"{user};sip:{user}@{address(101)};600\n" for user in users))
    # The second run refreshes the contacts.
    for _ in range(2):
        assert member_example(cluster, "csv-producer", 12, file).finish() == 0
        wait("ul_dump has all contacts", lambda: all(users <= server.users() for server in cluster.servers), 5)
    expected = [contact[0] for contact in cluster.servers[1].contacts()]
    wait("the webhook has those of ul_dump",
         lambda: sorted(post["contact"]["aor"] for post in posts if post["change"] == "added") == expected, 40)


def test_example_call_limit_and_exporter(cluster):
    cluster.start().call(2)
    time.sleep(1)
    limit = cluster.servers[0].profile_size() + 2
    member_example(cluster, "prometheus-exporter", MEMBER, "9187")
    other = member_example(cluster, "call-limit", 12, "tenant", limit)
    other.process.stdin.write(b"begin acme\n" * 3)
    other.process.stdin.flush()
    wait("the example answers", lambda: len(other.lines) >= 3, 60)
    assert other.lines[:3] == ["accepted", "accepted", "busy"]
    end = time.monotonic() + 12
    while time.monotonic() < end:
        cluster.phones.register(2, "steady")
        time.sleep(0.2)
    assert [server.profile_size() for server in cluster.servers] == [limit, limit], "the count is forgotten"

    def is_exported():
        page = fetch("http://127.0.0.1:9187/metrics", timeout=40)
        count = cluster.servers[0].ask("rl_list")["Pipes"][0]["counter"]
        return count > 0 and f'value="acme"}} {limit}\n' in page and f'{{pipe="requests"}} {count}\n' in page

    wait("the exporter has the counts of profile_get_size and rl_list", is_exported)
