"""Runs the recipes of Guides/recipes.md with their own lines, and elections with slow disks and a distant witness."""

import contextlib
import fcntl
import heapq
import itertools
import json
import os
import re
import select
import shutil
import signal
import socket
import statistics
import struct
import subprocess
import threading
import time

import pytest
from harness import ROOT
from harness.configuration import edited, modules, parameters, replacing, routing, without
from harness.faults import partition
from harness.mi import interface
from harness.network import MEMBER, address, fetch, shell, url
from harness.phones import HOST, message
from harness.stores import execute
from harness.waiting import happens, wait

GUIDE = (ROOT / "Guides/recipes.md").read_text()
SLOW_DISK = """
#include <sys/syscall.h>
#include <unistd.h>
int fsync(int file) { usleep(300000); return syscall(SYS_fsync, file); }
"""
SCRIPT = f"""
    if ($rU == "block") route(block);
    if ($rU == "screen") route(screen);
    if ($rU == "balance") route(balance);
    if ($rU == "write") route(share, $hdr(Key), $hdr(Value), 0);
    if ($rU == "read" && cache_fetch("local", "cluster/$hdr(Key)", $var(value)))
        append_to_reply("Value: $var(value)\\r\\n");
    if ($rU == "hold") {{ t_newtran(); $du = "sip:{HOST}:9"; t_relay(); exit; }}
"""
VIP = parameters("clusterer", sharing_tag="vip/1=backup")


def recipe(title, language):
    section = GUIDE.split(f"## {title}\n")[1].split("\n## ")[0]
    return "".join(re.findall(f"```{language}\n(.*?)```", section, re.S)).replace("10.0.0.", address(""))


class Outside:
    """Phones and a provider. Answers each request, and notes its time, first line, To and sender."""

    def __init__(self):
        self.requests, self.deaf, self.refused, self.serial = [], set(), set(), itertools.count()
        self.listener, self.client = (socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(2))
        self.listener.bind((HOST, 5060))
        self.client.bind((HOST, 5062))
        self.client.settimeout(5)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            data, source = self.listener.recvfrom(65535)
            lines, node = data.decode().split("\r\n"), int(source[0].split(".")[-1])
            if node not in self.deaf and not lines[0].startswith("SIP/"):
                user = re.search(r"\nTo: <?sip:([^@>]*)", data.decode())[1]
                self.requests.append((time.time(), lines[0].split()[0], user, node))
                kept = [line for line in lines if line.startswith(("Via", "From", "To", "Call-ID", "CSeq", "Contact"))]
                status = "SIP/2.0 403 No" if user in self.refused else "SIP/2.0 200 OK"
                self.listener.sendto(message(status, *kept), source)

    def senders(self, method, since):
        """Returns the servers that have sent a request about each user."""
        found = {}
        for at, name, user, node in list(self.requests):
            if name == method and at > since:
                found.setdefault(user, set()).add(node)
        return found

    def send(self, node, user, *headers, method="OPTIONS"):
        number, uri = next(self.serial), f"sip:{user}@test"
        lines = [f"{method} {uri} SIP/2.0", f"Via: SIP/2.0/UDP {HOST}:5062;branch=z9hG4bK{number}", f"To: <{uri}>"]
        lines += [f"From: <{uri}>;tag=1", f"Call-ID: {number}", f"CSeq: 1 {method}", *headers]
        self.client.sendto(message(*lines), (address(node), 5060))
        return number

    def ask(self, node, user, *headers, **options):
        number = self.send(node, user, *headers, **options)
        while f"Call-ID: {number}\r" not in (answer := self.client.recv(65535).decode()):
            pass
        return answer

    def read(self, node, key):
        found = re.search(r"\nValue: (.*)\r", self.ask(node, "read", f"Key: {key}"))
        return found and found[1]

    def write(self, node, key, value):
        self.ask(node, "write", f"Key: {key}", f"Value: {value}")


@pytest.fixture
def outside(cluster):
    return Outside()


def begin(cluster, lines):
    """Starts servers, each with the text that `lines` returns for it. Each lists its agent as node 9."""
    def edit(text, server):
        own = lines(server)
        register, script = "route(register);" * ("route[register]" in own), SCRIPT * ("route[share]" in own)
        route = f'route {{ if (is_method("REGISTER")) {{ {register} exit; }} {script} send_reply(200, "OK"); }}\n'
        return edited(
            text, server, without("sharing_tag|use_domain|buf_size"), replacing("udp_workers=1", "udp_workers=2"),
            replacing(":5060", ":5060 tag phones"), replacing(url(MEMBER), f"bin:127.0.0.1:{5565 + server.node}"),
            modules("db_sqlite"), routing(f"{own}\n{route}"))

    cluster.edits = [edit]
    cluster.restart()
    for _ in range(4):
        if happens(cluster.is_linked, 10):
            return
        for server in cluster.servers:
            server.free_links(cluster.nodes)


def start_agents(cluster, nodes, text):
    """Returns the agents by their ids. Those without a server are witnesses."""
    agents = {}
    for n in nodes:
        file, is_server = cluster.directory / f"{n}.yaml", n in cluster.nodes
        own = f'listen: "bin:{address(n)}:5581", http: {8080 + n}' + f', row: "9=bin:127.0.0.1:{5565 + n}"' * is_server
        file.write_text(text + f'mi: "{interface(n)}"\n' * is_server + f"agent: {{{own}}}\n")
        files = ["--config", file, "--key-file", cluster.directory / "key", "--state", cluster.directory / f"state{n}"]
        agents[n] = cluster.launch("agent", "--stop-unlinks", *files, *["--id", n] * (not is_server))
    return agents


def report(cluster, node):
    return cluster.say("failover", "status", "--http", 8080 + node)


def kill_host(cluster, agents, node):
    agents[node].kill()
    cluster.servers[node - 1].kill()


def with_trunks(server):
    """Returns the lines of the recipe, and gives the server five trunks."""
    file = server.create_database(server.directory / "trunks.db", ["registrant"], "".join(
        "INSERT INTO registrant (registrar, aor, binding_URI, state, expiry, cluster_shtag) VALUES "
        f"('sip:{HOST}', 'sip:t{n}@{HOST}', 'sip:t{n}@{server.ip}', {int(n == 4)}, 3600, 'trunks/1');"
        for n in range(5)))
    return recipe("Trunks", "opensips") + parameters("uac_registrant", db_url=f"sqlite://{file}")


def registered_by(outside, node, since):
    """The last trunk is switched off."""
    return outside.senders("REGISTER", since) == {f"t{n}": {node} for n in range(4)}


def test_trunks_follow_their_tag_at_once(cluster, outside):
    start = time.time()
    begin(cluster, with_trunks)
    agents = start_agents(cluster, (1, 2, 3), recipe("Trunks", "yaml"))
    (old,) = wait("a server has the tag", lambda: cluster.owners("trunks"), 60)
    wait("it registers", lambda: registered_by(outside, old, start), 5)
    wait("all is well", lambda: report(cluster, 3)[0] == 0)
    start = time.time()
    kill_host(cluster, agents, old)
    wait("the other server registers", lambda: registered_by(outside, 3 - old, start), 5)


def test_trunks_leave_a_server_that_the_provider_does_not_hear(cluster, outside):
    begin(cluster, with_trunks)
    outside.deaf.update((1, 2))
    start_agents(cluster, (1, 2, 3), recipe("Trunks", "yaml"))
    (old,) = wait("a server has the tag", lambda: cluster.owners("trunks"), 60)
    start = time.time()
    outside.deaf.remove(3 - old)
    wait("the other server registers", lambda: registered_by(outside, 3 - old, start), 25)
    wait("status says why", lambda: "all trunks of its server fail" in report(cluster, 3)[1])
    wait("the first attempts end", lambda: "TIMEOUT" in str(cluster.servers[old - 1].ask("reg_list")), 30)
    start = time.time()
    outside.deaf.clear()
    assert cluster.say("failover", "move", "trunks", old, "--http", 8083)[0] == 0
    wait("the failed trunks are registered", lambda: registered_by(outside, old, start), 5)


def test_each_of_several_tags_tries_a_refused_trunk_once(cluster, outside):
    def text(server):
        lines = with_trunks(server) + 'modparam("clusterer", "sharing_tag", "other/1=backup")\n'
        execute(server.directory / "trunks.db", "UPDATE registrant SET cluster_shtag = 'other/1' WHERE id < 3")
        return lines

    begin(cluster, text)
    outside.refused, start = {"t0", "t2"}, time.time()
    (cluster.directory / "state1").mkdir()
    shutil.copy(ROOT / "Tests/Released/stored/failover.trunks", cluster.directory / "state1/failover-1-1-5581.trunks")
    plan = recipe("Trunks", "yaml").replace("tags:", "tags:\n  - {name: other, preference: [1, 2]}")
    start_agents(cluster, (1, 2, 3), plan)
    wait("status names the trunks", lambda: report(cluster, 3)[1].count("(refused)") == 2, 60)
    wait("a trunk that a crash has left off is on", lambda: "'no'" not in str(cluster.servers[0].ask("reg_list")))
    for _ in range(10):
        assert report(cluster, 3)[1].count("(refused)") == 2
        time.sleep(1)
    attempts = [user for at, _, user, _ in outside.requests if at > start and user in ("t0", "t2")]
    assert sorted(attempts) == ["t0", "t2"], attempts


def test_trunks_without_clustering_are_reported(cluster, outside):
    begin(cluster, lambda server: with_trunks(server).replace('"enable_clustering", 1', '"hash_size", 1'))
    start_agents(cluster, (1, 2, 3), recipe("Trunks", "yaml"))
    wait("status says so", lambda: "enable_clustering" in report(cluster, 3)[1], 60)
    time.sleep(5)
    (owner,) = wait("a server keeps the tag", lambda: cluster.owners("trunks"))
    status, text = cluster.say("doctor", "--mi", f"{address(owner)}:8888", "--seconds", 5)
    assert status == 3 and "unregistered-trunks" in text, text


def pingers(outside):
    start = time.time()
    time.sleep(7)
    return outside.senders("OPTIONS", start)


@pytest.mark.cluster(size=4)
def test_each_site_pings_its_phones_in_a_split(cluster, outside):
    text = recipe("NAT pings per site", "opensips")
    begin(cluster, lambda server: text.replace(', "east");', ', "west");') if server.node > 2 else text)
    plan = recipe("NAT pings per site", "yaml")
    agents = start_agents(cluster, range(1, 7), plan.split("  sites:")[0])
    wait("both tags have owners", lambda: cluster.owners("east") and cluster.owners("west"), 90)
    for node in range(1, 7):
        agents[node].stop()
        agents |= start_agents(cluster, [node], plan)
        wait("the node is back", lambda node=node: "east" in report(cluster, node)[1], 30)
    wait("the voters have changed", lambda: all("opensips-bin:" not in report(cluster, n)[1] for n in (1, 3)), 30)
    for node, user in ((1, "east"), (3, "west")):
        outside.ask(node, user, f"Contact: <sip:{user}@{HOST}>", method="REGISTER")
    (east,), (west,) = cluster.owners("east"), cluster.owners("west")
    with partition((1, 2, 5), (3, 4, 6)):
        time.sleep(8)
        assert pingers(outside) == {"east": {east}, "west": {west}}
        kill_host(cluster, agents, east)
        wait("the tag moves within its site", lambda: cluster.owners("east") == [3 - east], 6)
        assert pingers(outside) == {"east": {3 - east}, "west": {west}}


def test_an_available_tag_has_an_owner_on_each_side(cluster):
    begin(cluster, lambda server: 'modparam("clusterer", "sharing_tag", "pings/1=backup")')
    start_agents(cluster, (1, 2), "tags: [{name: pings, preference: [1, 2], policy: available}]\n")
    wait("one server has the tag", lambda: len(cluster.owners("pings")) == 1 and report(cluster, 1)[0] == 0, 60)
    with partition([1], [2]):
        wait("both have it", lambda: cluster.owners("pings") == [1, 2])
    (owner,) = wait("one keeps it",
                    lambda: len(now := cluster.owners("pings")) == 1 and report(cluster, 1)[0] == 0 and now)
    cluster.servers[owner - 1].kill()
    wait("it leaves a server that is down", lambda: cluster.owners("pings") == [3 - owner], 10)


def begin_scripts(cluster, outside):
    title = "Shared values in a routing script"
    begin(cluster, lambda server: recipe(title, "opensips") + VIP)
    agents = start_agents(cluster, (1, 2), recipe(title, "yaml"))
    wait("the nodes see each other", lambda: all(outside.read(n, f"node/{3 - n}/status") == "up" for n in (1, 2)), 60)
    return agents


def metric(node, name):
    text = fetch(f"http://127.0.0.1:{8080 + node}/metrics")
    return float(re.search(f"^{re.escape(name)} (.*)", text, re.M)[1])


def test_scripts_share_a_block_list(cluster, outside):
    agents = begin_scripts(cluster, outside)

    def is_blocked(node):
        return " 403 " in outside.ask(node, "screen")

    def is_shown_to_work(node):
        view = json.loads(fetch(f"http://127.0.0.1:{8080 + node}/v1/nodes"))["view"]
        return next(step["active"] for step in view["steps"] if step["name"] == "state")

    outside.ask(1, "block")
    wait("both servers refuse the address", lambda: is_blocked(1) and is_blocked(2), 3)
    wait("'agent check' says that scripts can use the state", lambda: is_shown_to_work(2), 5)
    cluster.servers[1].kill()
    wait("it no longer does without a server", lambda: not is_shown_to_work(2), 10)
    cluster.servers[1].start()
    wait("a restarted server refuses the address, too", lambda: is_blocked(2), 5)
    assert cluster.say("gossip", "state", "delete", f"block/{HOST}", "--http", 8082)[0] == 0
    wait("any node can lift the block", lambda: not is_blocked(1) and not is_blocked(2), 3)
    outside.ask(1, "block")
    wait("the address is blocked", lambda: is_blocked(1), 3)
    agents[1].stop()
    agents |= start_agents(cluster, [1], recipe("Shared values in a routing script", "yaml"))
    wait("the agent is back",
         lambda: cluster.say("gossip", "state", "get", "server/status", "--node", 1, "--http", 8081)[0] == 0)
    assert cluster.say("gossip", "state", "delete", f"block/{HOST}", "--http", 8081)[0] == 0
    wait("it lifts the block of its earlier process", lambda: not is_blocked(1), 2)
    outside.write(2, "own", "2")
    outside.ask(1, "block")
    wait("the address is blocked again", lambda: is_blocked(1) and is_blocked(2) and outside.read(1, "state/own"), 3)
    agents[1].send_signal(signal.SIGSTOP)
    start = time.time()
    for number in range(2000):
        outside.write(1, f"k{number}", "while the agent hangs")
    assert time.time() - start < 10, "the script waits for the agent"
    wait("the values of a hanging agent end", lambda: not is_blocked(1) and not outside.read(1, "state/own"), 17)
    wait("the other node drops them", lambda: not is_blocked(2) and outside.read(2, "node/1/status") == "down")
    agents[1].send_signal(signal.SIGCONT)
    wait("all returns", lambda: is_blocked(1) and is_blocked(2) and outside.read(1, "state/own") == "2")


def test_values_of_scripts_are_quick_and_stay_text(cluster, outside):
    begin_scripts(cluster, outside)
    delays = []
    for number in range(200):
        start = time.perf_counter()
        outside.write(1 + number % 2, "k", number)
        while outside.read(2 - number % 2, "state/k") != str(number):
            assert time.perf_counter() - start < 5, "a value does not arrive"
        delays.append((time.perf_counter() - start) * 1000)
    print(f"    from script to script: median {statistics.median(delays):.1f} ms, longest {max(delays):.1f} ms")
    texts = {'a"b\\c': '"},{"x":"$ru %s \\u0041 é', "failover/drain/1": "1 1", "load": "0 99", "x" * 128: "y" * 512}
    for key, value in texts.items():
        outside.write(1, key, value)
        wait(f"{key} arrives", lambda key=key, value=value: outside.read(2, f"state/{key}") == value, 3)
    outside.ask(1, "write", "Key: k")
    wait("a missing value deletes the key", lambda: not outside.read(2, "state/k"), 3)
    assert outside.read(2, "node/1/load") == "0", "a key of a script has replaced the load"
    for key, value in (("x" * 129, "y"), ("long", "y" * 513), ("long", "y" * 30_000)):
        outside.write(1, key, value)
    wait("the long ones are counted", lambda: metric(1, 'bin_state_writes_refused_total{reason="too_long"}') == 3, 3)
    for number in range(9990):
        outside.write(1, f"many{number}", number)
        # Each key costs two or three commands, and a busy machine manages fewer than 100 per second.
        if number % 100 == 0:
            wait("the keys arrive", lambda number=number: outside.read(2, f"state/many{number}"))
    wait("all have arrived", lambda: outside.read(2, "state/many9989") == "9989")
    for _ in range(4):
        missing = [number for number in range(9990) if outside.read(2, f"state/many{number}") != str(number)]
        assert not missing, f"{len(missing)} keys are missing, such as {missing[:5]}"
        time.sleep(5)

    def microseconds(user):
        start = time.perf_counter()
        outside.ask(2, user)
        return (time.perf_counter() - start) * 1e6

    extra = statistics.median(microseconds("screen") - microseconds("other") for _ in range(2000))
    print(f"    a read among 10,000 keys adds {extra:.0f} µs to a request")


def test_requests_go_to_the_least_loaded_node(cluster, outside):
    begin_scripts(cluster, outside)
    cluster.servers[1].take_tag()
    wait("the owner of the tag is known", lambda: outside.read(1, "tag/vip") == "2", 3)
    for node, count in ((1, 3), (2, 9)):
        for _ in range(count):
            outside.send(node, "hold")
        target = f"Contact: <sip:balance@{address(3 - node)}:5060>"
        wait("the loaded node redirects", lambda node=node, target=target: target in outside.ask(node, "balance"), 3)
        wait("the other does not", lambda node=node: " 200 " in outside.ask(3 - node, "balance"), 3)
    cluster.servers[0].kill()
    wait("a server that is down gets none", lambda: " 200 " in outside.ask(2, "balance"), 5)


@contextlib.contextmanager
def distance(node, seconds):
    """Delays the packets to and from a node, which pass a device of this process on their way through loopback."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, 0x400454CA, struct.pack("16sH", b"far", 0x1001))
    script = f"""ip link set far up; ip route add default dev far table 7
        ip rule add pref 9 lookup local; ip rule del pref 0
        ip rule add pref 1 iif lo from {address(node)} lookup 7; ip rule add pref 2 iif lo to {address(node)} lookup 7
        for n in route_localnet accept_local; do echo 1 >/proc/sys/net/ipv4/conf/far/$n; done
        for n in all far; do echo 0 >/proc/sys/net/ipv4/conf/$n/rp_filter; done"""
    shell(script)
    waiting, done = [], threading.Event()

    def carry():
        while not done.is_set():
            if select.select([device], [], [], 0.005)[0]:
                heapq.heappush(waiting, (time.monotonic() + seconds, os.read(device, 65535)))
            while waiting and waiting[0][0] <= time.monotonic():
                os.write(device, heapq.heappop(waiting)[1])

    thread = threading.Thread(target=carry)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        subprocess.run("ip rule add pref 0 lookup local; for n in 1 2 9; do ip rule del pref $n; done", shell=True)
        os.close(device)


def begin_election(cluster):
    begin(cluster, lambda server: VIP)
    witness = f"failover: {{witnesses: [{{id: 3, ip: {address(3)}}}]}}\n"
    agents = start_agents(cluster, (1, 2, 3), "tags: [{name: vip, preference: [1, 2]}]\n" + witness)
    return agents, wait("a server has the tag", lambda: cluster.owners("vip"), 60)[0]


def take_over(cluster, agents, old):
    start = time.time()
    kill_host(cluster, agents, old)
    wait("the other server takes the tag", lambda: cluster.owners("vip") == [3 - old], 10)
    print(f"    takeover after {time.time() - start:.1f} s")
    for _ in range(50):
        assert cluster.owners("vip") == [3 - old], "it does not keep the tag"
        time.sleep(0.1)


def test_an_election_ends_with_slow_disks(cluster):
    with cluster.preloading(SLOW_DISK):
        agents, old = begin_election(cluster)
    take_over(cluster, agents, old)
    assert metric(3, 'bin_gossip_slow_writes_total{cluster="1"}') > 0


def test_an_election_ends_with_a_distant_witness_or_says_why_not(cluster):
    with distance(3, 0.25):
        agents, old = begin_election(cluster)
        take_over(cluster, agents, old)
    with distance(3, 1):
        wait("status says why",
             lambda: "node 3 answered too late" in report(cluster, 3 - old)[1].split("no owner")[-1])
        assert report(cluster, 3 - old)[0] == 3
        assert "this node has lost vip, because" in agents[3 - old].errors
