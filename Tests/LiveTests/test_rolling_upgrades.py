"""Replaces one server after the other, as Guides/upgrade.md says: under traffic, with agents, and without a relay.

Each checkout replaces the oldest one in OPENSIPS. A partition follows the first step, and a rollback the last one.
"""

import contextlib
import threading
import time

import pytest
from harness.agents import status
from harness.cluster import MEMBERS
from harness.configuration import WITHOUT_MEMBER, combined, replacing, without
from harness.faults import APART, filtered
from harness.floating import FLOATING, TAG, Pair
from harness.hosts import OUTSIDE
from harness.server import release_of
from harness.waiting import wait

pytestmark = pytest.mark.long


def wait_until_safe(read_status, node):
    """Waits until `status` says that the next server may be stopped."""
    latest = {}

    def is_safe():
        latest.update(read_status(node))
        # The test restarts its servers much more often than an operator would.
        rules = {one["rule"] for one in latest.get("findings", [])}
        loops_only = rules == {"restart-loop"} and not latest["notChecked"]
        return loops_only or latest["state"] == "healthy" and (latest["upgrade"] or {"mayStop": True})["mayStop"]

    wait("the next server may be stopped", is_safe, 150,
         explain=lambda: [latest.get(key) for key in ("findings", "notChecked", "upgrade")])


def expect_records(servers, users, calls, step):
    def lacks():
        wanted = users(), calls()
        time.sleep(1)
        return {server.node: lack for server in servers
                if (lack := wanted[0] - {user.split("@")[0] for user in server.users()}
                    | (wanted[1] & calls()) - server.calls())}

    wait(f"no record is lost {step}", lambda: not lacks(), 5, explain=lacks)


@pytest.mark.cluster(**MEMBERS)
def test_three_active_servers(cluster, oldest):
    serving, replaced, failures = list(cluster.nodes), set(), []
    for server in cluster.servers:
        server.checkout = oldest

    # The new release gets other bits for its flags, because its script names a further one first.
    def further_flag(text, server):
        return text if server.checkout == oldest else text.replace("route {", 'route { resetbflag("EARLY");', 1)

    def tag_at_first_start(text, server):
        return text.replace("host1/1=active", "host1/1=backup") if server.node in replaced else text

    # Later releases misread the rate limits of 3.2.
    local_pipes = combined(without("pipe_replication_cluster"), replacing("requests/b", "requests"))
    edits = [local_pipes] * (release_of(oldest) < (3, 3))
    phones = cluster.start(WITHOUT_MEMBER, further_flag, tag_at_first_start, *edits)
    for number in range(120):
        phones.register(1 + number % 3, f"nat{number}")
    lasting = [phones.call(1 + number % 3) for number in range(30)]
    cluster.start_agents("heal: on")

    def load():
        with phones.lock:
            for node in serving:
                phones.register(node, f"nat{next(phones.numbers)}")
            if next(phones.numbers) % 5 == 0:
                phones.call(serving[0])
        time.sleep(0.7)

    def check(step):
        for node in cluster.nodes:
            wait_until_safe(lambda node: status(cluster, node), node)
        expect_records(cluster.servers, lambda: set(phones.users), lambda: set(phones.calls), step)
        with phones.lock:
            if len(unpinged := phones.unpinged()) >= len(phones.users) / 100:
                failures.append(f"{len(unpinged)} of {len(phones.users)} phones get no ping {step}")

    def replace(server, checkout):
        with phones.lock:
            serving.remove(server.node)
        if server.has_tag("host1"):
            cluster.servers[serving[0] - 1].ask("clusterer_shtag_set_active", tag="host1/1")
        server.kill()
        time.sleep(3)
        server.checkout = checkout
        replaced.add(server.node)
        server.start()
        time.sleep(10)
        check(f"after server {server.node} has got {checkout.name}")
        serving.append(server.node)

    check("at the start")
    phones.background(load)
    for number, server in enumerate(cluster.servers[1:] + cluster.servers[:1]):
        replace(server, cluster.checkout)
        if number == 0:
            assert status(cluster, 1)["upgrade"]["remaining"] == [1, 3]
            with filtered(APART):
                time.sleep(12)
            check("after a partition")
    for server in cluster.servers[1:] + cluster.servers[:1]:
        replace(server, oldest)
    assert not failures and not phones.failure, [failures, phones.failure]
    with phones.lock:
        for bye in lasting:
            phones.request(*bye)
    ended = {bye[2] for bye in lasting}
    wait("the first calls end on all servers", lambda: not any(ended & server.calls() for server in cluster.servers))


@contextlib.contextmanager
def repeating(step):
    """Runs `step` again and again in the background, and yields the lock that pauses it."""
    lock, ended = threading.Lock(), threading.Event()

    def repeat():
        while not ended.wait(0.7):
            with lock:
                step()

    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield lock
    finally:
        ended.set()
        thread.join()


def test_a_pair_with_a_floating_address(cluster, oldest):
    if release_of(oldest) < (3, 4):
        pytest.skip("the configuration of the pair needs 3.4")
    pair = Pair(cluster)

    def install(host, checkout):
        host.server.checkout = checkout
        host.write_database()
        assert host.start()

    def move_to(host):
        """Does what keepalived would do."""
        pair.give_address(host)
        host.ask("clusterer_shtag_set_active", tag=f"{TAG}/1")
        pair.master, pair.backup = host, pair.hosts[2 - host.node]

    def unpinged():
        users = list(pair.users)
        pair.traffic.latest.clear()
        time.sleep(5)
        return [user for user in users if pair.traffic.latest.get(f"sip:{user}@{OUTSIDE}") != (FLOATING, 5060)]

    def check(step):
        for host in pair.hosts:
            wait_until_safe(pair.status, host)
        expect_records([host.server for host in pair.hosts], lambda: {user.lower() for user in pair.users},
                       lambda: {call[0] for call in pair.calls}, step)
        assert len(missed := unpinged()) < len(pair.users) / 100, f"{missed} get no ping {step}"

    def replace_backup(checkout):
        pair.backup.server.kill()
        time.sleep(3)
        pair.backup.parameters["clusterer.sharing_tag"] = f"{TAG}/1=backup"
        install(pair.backup, checkout)
        time.sleep(10)
        check(f"after server {pair.backup.node} has got {checkout.name}")

    pair.give_address(pair.master)
    for host in pair.hosts:
        # No release reads the sessions of B2BUA that another one sends.
        del host.parameters["b2b_entities.cluster_id"]
        install(host, oldest)
    wait("the servers are synced", lambda: all(host.is_ready() for host in pair.hosts), 90)
    pair.add_users(40)
    pair.start_agents()
    check("at the start")
    with repeating(lambda: pair.add_users(1)) as pause:
        for checkout in cluster.checkout, oldest:
            replace_backup(checkout)
            with pause:
                move_to(pair.backup)
            check("after the move")
            if checkout != oldest:
                pair.backup.shell("nft 'table ip cut { chain in { type filter hook input priority 0; "
                                  f"ip saddr {pair.master.ip} drop; }}; }}'")
                time.sleep(12)
                pair.backup.shell("nft delete table ip cut")
                check("after a partition")
            replace_backup(checkout)
    assert {call[2] for call in pair.calls} == {"200"}
    pair.take_over()
    assert pair.complaints() == set()
