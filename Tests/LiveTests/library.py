#!/usr/bin/env python3
"""Tests the stream of changes and the example programs against running servers.

The arguments are those of busy.py. EXAMPLES names the folder of the built examples. Run it as root, with nft.
"""

import contextlib
import http.server
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import threading
import time
import unittest.mock
import urllib.request
from pathlib import Path

import busy
import live
from live import MEMBER, Tool, address, url, wait
from phones import Phones

EXAMPLES = Path(os.environ.get("EXAMPLES", "Examples/.build/debug")).resolve()
SEEDS = itertools.count(int(os.environ.get("SEED", 1)))


def prepare(cluster):
    if not cluster.phones:
        busy.Server.auto_sync = False
        cluster.prepare(0)
        cluster.phones = Phones()
    return cluster.phones


class Example(Tool):
    def __init__(self, cluster, name, node, *arguments):
        command = [EXAMPLES / name, f"1={url(1)}", str(node), url(node), *arguments]
        self.name = name
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        cluster.tools.append(self)


def copy_of(tool):
    """Applies the output of 'watch'. Returns contacts, calls and counts, or the reason why they are not current."""
    records, reason = {}, "nothing yet"
    for change in map(json.loads, tool.text(tool.output).split("\n")[:-1]):
        if "kind" not in change:
            reason = change.get("reason")
            continue
        key = (change["kind"], *change["id"])
        assert (key not in records) == (change["change"] == "added"), f"{change} does not fit"
        records[key] = change[change["kind"]]
        if change["change"] in ("removed", "expired"):
            del records[key]
    contacts = {(*key[2:], record["cseq"]) for key, record in records.items() if key[0] == "contact"}
    calls = {key[1] for key in records if key[0] == "dialog"}
    return reason or {*contacts, *calls, records.get(("profile", "tenant", "acme"), {}).get("count", 0)}


def size(server):
    return server.ask("profile_get_size", profile="tenant/b", value="acme")["Profile"]["count"]


def expect_equal(tool, servers, context):
    def differences():
        copy = copy_of(tool)
        return [copy if isinstance(copy, str) else copy ^ {*s.contacts(), *s.calls(), size(s)} for s in servers]

    try:
        wait(context, lambda: not any(differences()), 45)
    except AssertionError as error:
        raise AssertionError(f"{error}; by server: {differences()}; status {tool.process.poll()}") from None


def traffic(phones, dice, seconds, nodes=(1, 2)):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        node = dice.choice(nodes)
        phones.request(node, "REGISTER", f"phone{dice.randrange(30)}", f"Expires: {dice.choice([0, 3600, 3600])}")
        if dice.random() < 0.2:
            phones.short_calls.append(phones.call(node))
        if len(phones.short_calls) > 8 and phones.short_calls[0][0] in nodes:
            phones.request(*phones.short_calls.popleft())
        time.sleep(0.05)


def firewall(peer, action, node=MEMBER):
    return filtered("".join(f"ip saddr {a} ip daddr {b} meta l4proto tcp tcp flags & rst == 0 {action};"
                            for a, b in itertools.permutations([address(node), peer])))


@contextlib.contextmanager
def filtered(rules):
    """Applies nft rules to all incoming packets."""
    table = f"table ip live {{ chain in {{ type filter hook input priority 0; {rules} }}; }}"
    subprocess.run(["nft", table], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip live"], check=True)


@contextlib.contextmanager
def capture(cluster, frames="port 5555"):
    """Yields the file into which tcpdump records."""
    file = f"{cluster.directory}/{cluster.user()}.pcap"
    command = ["tcpdump", "-i", "lo", "-Z", "root", "-U", "--immediate-mode", "-w", file, frames]
    with subprocess.Popen(command, stderr=subprocess.PIPE) as recorder:
        try:
            recorder.stderr.readline()
            yield file
        finally:
            recorder.terminate()


def restart(cluster, dice, server):
    other = cluster.servers[2 - server.node]
    time.sleep(0.5)
    server.kill()
    traffic(cluster.phones, dice, dice.uniform(1, 4), [other.node])
    server.start(seed=False)
    free_links(cluster)
    cluster.wait_for_equal_servers()


def restart_with(cluster, server, source):
    """Restarts a server whose C library has the functions of `source`."""
    preload = Path(cluster.directory, f"{cluster.user()}.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", preload, "-xc", "-"], input=source, text=True, check=True)
    server.kill()
    with unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(preload)):
        server.start(seed=False)


def free_links(cluster):
    for _ in range(5):
        time.sleep(3)
        if not any(server.free_links((1, 2)) for server in cluster.servers):
            break


def disturb(cluster, tool, faults):
    seed = next(SEEDS)
    dice, phones, done = random.Random(seed), cluster.phones, []
    traffic(phones, dice, 1)
    expect_equal(tool, cluster.servers, f"seed {seed}, at the start")
    for fault in dice.choices(faults, k=3):
        seconds, peer = dice.choice([0.3, 2, 7]), dice.choice([address(1), address(2), f"{address(0)}/30"])
        done.append(f"{fault} {seconds} s {peer}")
        if fault == "restart":
            restart(cluster, dice, dice.choice(cluster.servers))
        elif fault == "pause":
            tool.process.send_signal(signal.SIGSTOP)
            traffic(phones, dice, seconds)
            tool.process.send_signal(signal.SIGCONT)
        else:
            with firewall(peer, "drop" if fault == "cut" else "reject with tcp reset"):
                traffic(phones, dice, seconds)
        # Later changes would hide what the fault has left.
        if dice.random() < 0.5:
            expect_equal(tool, cluster.servers, f"seed {seed}, after {done}")
    expect_equal(tool, cluster.servers, f"seed {seed}, after {done}")


def a_member_is_right_after_faults(cluster):
    prepare(cluster)
    disturb(cluster, cluster.launch("watch", "--json", "--from", f"1={url(1)}"), ["cut", "reset", "pause", "restart"])


def a_local_watch_is_right_after_faults(cluster):
    prepare(cluster)
    disturb(cluster, cluster.launch("watch", "--json"), ["pause", "restart"])


def example_producer_and_webhook(cluster):
    prepare(cluster)
    posts, name = [], cluster.user()

    class Hook(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            posts.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.wfile.write(b"HTTP/1.0 204 No Content\r\n\r\n")

    hook = http.server.HTTPServer(("127.0.0.1", 0), Hook)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    Example(cluster, "registration-webhook", MEMBER, f"http://127.0.0.1:{hook.server_port}/")
    wait("the webhook is current", lambda: {"change": "current"} in posts, 40)
    file, users = Path(cluster.directory, "contacts.csv"), {f"{name}-{number}" for number in range(1000)}
    file.write_text("user;contact;seconds\n" + "".join(f"{user};sip:{user}@{address(101)};600\n" for user in users))
    # The second run refreshes the contacts.
    for _ in range(2):
        assert Example(cluster, "csv-producer", 12, file).finish() == 0
        wait("ul_dump has all contacts", lambda: all(users <= server.users() for server in cluster.servers), 5)
    expected = [contact[0] for contact in cluster.servers[1].contacts()]
    wait("the webhook has those of ul_dump",
         lambda: sorted(post["contact"]["aor"] for post in posts if post["change"] == "added") == expected, 40)
    cluster.kill()


def example_call_limit_and_exporter(cluster):
    prepare(cluster).call(2)
    time.sleep(1)
    limit = size(cluster.servers[0]) + 2
    Example(cluster, "prometheus-exporter", MEMBER, "9187")
    other = Example(cluster, "call-limit", 12, "tenant", str(limit)).process
    print("begin acme\n" * 3, end="", file=other.stdin, flush=True)
    assert [other.stdout.readline() for _ in range(3)] == ["accepted\n", "accepted\n", "busy\n"]
    end = time.monotonic() + 12
    while time.monotonic() < end:
        cluster.phones.register(2, "steady")
        time.sleep(0.2)
    assert [size(server) for server in cluster.servers] == [limit, limit], "the servers have forgotten the count"

    def is_exported():
        page = urllib.request.urlopen("http://127.0.0.1:9187/metrics", timeout=40).read().decode()
        count = cluster.servers[0].ask("rl_list")["Pipes"][0]["counter"]
        return count > 0 and f'value="acme"}} {limit}\n' in page and f'{{pipe="requests"}} {count}\n' in page

    wait("the exporter has the counts of profile_get_size and rl_list", is_exported)


SCENARIOS = [
    a_member_is_right_after_faults, a_local_watch_is_right_after_faults, example_producer_and_webhook,
    example_call_limit_and_exporter,
]

if __name__ == "__main__":
    if os.geteuid() != 0:
        print("library tests skipped: cutting links needs root")
    else:
        sys.exit(live.main(busy.Cluster, SCENARIOS))
