"""Tests agents that are members of their own servers and may not capture, and that they spare large servers."""

import concurrent.futures
import contextlib
import json
import os
import random
import re
import signal
import time
from pathlib import Path

import pytest
from harness.agents import at, findings, get, status, steps, wait_for_health
from harness.cluster import MEMBERS, joining, named
from harness.configuration import replacing, tls, without
from harness.faults import CUT, filtered
from harness.mi import proxies
from harness.network import MEMBER, NODES, ROW
from harness.stores import stored_users
from harness.waiting import wait

pytestmark = pytest.mark.cluster(**MEMBERS)


def check_copies(cluster, seconds=60):
    def are_right():
        first = cluster.servers[0]
        contacts, calls = get(2, "/v1/contacts?limit=1000")["contacts"], get(2, "/v1/dialogs?limit=1000")["dialogs"]
        return ({contact["aor"] for contact in contacts} == first.users() and calls
                and {call["callid"] for call in calls} == first.calls()
                and all(record["nodes"] == list(NODES) for record in contacts + calls))

    wait("the copies are right", are_right, seconds)


def test_members_need_neither_capture_nor_lists(cluster):
    methods = set()
    with proxies(methods.add):
        started = cluster.start_with_agents(settings=(
            f"mi: http://127.0.34.NODE:8889/mi\nmirror: {cluster.directory}/mirrorNODE.db\n"
            "sockets: ['udp:127.0.34.NODE:5060 tag sip']"))
        assert all(steps(node)["row"]["active"] for node in NODES), steps(1)
        logs = [agent.errors for agent in started]
        log = cluster.follow_logs()
        for node in NODES:
            cluster.phones.traffic(random.Random(node), 7, [node])
            check_copies(cluster, 3)
            time.sleep(1)
        store = cluster.directory / "mirror3.db"
        wait("the mirror is right", lambda: cluster.servers[2].users() == stored_users(store))
        assert logs == [agent.errors for agent in started]
        # Here the servers change the same phones in quick succession.
        cluster.phones.traffic(random.Random(2), 15, NODES)
        check_copies(cluster)
        assert not any(agent.events("found") for agent in started), [agent.events("found") for agent in started]

        with started[1].paused():
            cluster.phones.traffic(random.Random(3), 12, NODES)
            assert status(cluster, 1)["state"] == "unproved"
        started[2].kill()
        cluster.phones.traffic(random.Random(4), 3, NODES)
        cluster.agent(3)
        wait_for_health(cluster)
        check_copies(cluster)
        assert set(re.findall(r"Received sync request .* from node (\d+)", log())) == {str(ROW)}, "the servers synced"
        assert not [name for name in methods if name.endswith(("dump", "dlg_list", "dialog:list"))]


def test_members_find_a_difference_and_are_no_route(cluster):
    cluster.start_with_agents()
    first, second, _ = cluster.servers
    with filtered(CUT):
        for _ in range(15):
            time.sleep(1)
            assert str(first.links()[2]["next_hop"]) != str(ROW), "server 1 routes through its agent"
        assert status(cluster, 1)["state"] != "healthy", "the cut does not show"
        second.register("missed")
        time.sleep(3)
    cluster.settle()
    assert "missed" not in first.users(), "the change has arrived after the cut"

    def is_reported(node):
        return [(f["rule"], "missed" in str(f["evidence"])) for f in findings(node)] == [("different-data", True)]

    wait("each agent reports the phone", lambda: all(map(is_reported, NODES)), 90)
    second.register("missed")
    wait_for_health(cluster)


def test_a_restarted_server_syncs_beside_a_member(cluster):
    cluster.start_with_agents()
    for pause in (0, 8):
        cluster.servers[2].kill()
        time.sleep(pause)
        cluster.servers[2].start(seed=False)
        cluster.settle()
        cluster.phones.traffic(random.Random(pause), 3, NODES)
        wait_for_health(cluster)
        assert steps(3)["row"]["active"], steps(3)
    assert cluster.servers[2].users() == cluster.servers[0].users()


def test_members_work_with_tls(cluster):
    certificate, key = cluster.certificate("cluster")
    settings = f"certificate: {certificate}\nkey: {key}\ntrust: {certificate}"
    cluster.start_with_agents(tls(certificate, key), settings=settings)
    cluster.phones.traffic(random.Random(2), 8, NODES)
    check_copies(cluster)


@pytest.mark.quick
def test_agents_move_tags_with_their_row(cluster):
    settings = "tags: [{name: vip, preference: [2, 1]}]\nfailover: {witnesses: [3]}"
    started = cluster.start_with_agents(settings=settings)
    assert cluster.owners() == [1], f"the tag has moved: {[agent.output for agent in started]}"
    cluster.look("failover", "move", "vip", "2", *at(3))
    wait("server 2 has the tag", lambda: cluster.owners() == [2], 5)
    started[1].process.kill()
    cluster.look("agent", "fence", "--config", f"{cluster.directory}/agent2.yaml")
    assert 2 not in cluster.owners()
    wait("server 1 has the tag", lambda: cluster.owners() == [1], 8)
    cluster.agent(2)
    wait_for_health(cluster)
    assert started[0].stop() == 0
    wait("server 2 has the tag again", lambda: cluster.owners() == [2], 1.5)
    cluster.agent(1)
    wait_for_health(cluster)
    assert steps(1)["tags"]["active"], steps(1)
    cluster.servers[1].kill()
    wait("the tag leaves the dead server", lambda: cluster.owners() == [1], 5)


def test_mistakes_about_tags_are_not_healthy(cluster):
    started = cluster.start_with_agents()
    mistakes = {
        "the voter 4 is not heard": "tags: [{name: vip, preference: [1, 2]}]\nfailover: {witnesses: [3, 4]}",
        "no tag vpi, but vip": "tags: [{name: vpi, preference: [1, 2, 3]}]"}
    for words, settings in mistakes.items():
        for agent in started:
            agent.stop()
        started = cluster.start_agents(settings)
        wait(words, lambda words=words: words in str(status(cluster, 2).get("notChecked")), 30)
        assert not steps(2)["tags"]["active"]


# MARK: Large servers


def start_large_server(cluster, count):
    """Returns the first server, which alone has the phones. The numbers of workers are the defaults."""
    cluster.start(without("_workers="), replacing('"use_domain", 0', '"use_domain", 1'))
    server = cluster.servers[0]
    cluster.fill(server, "many{n}@test", count)
    wait("the server has the phones", lambda: server.contact_count() >= count, 60)
    return server


def test_a_search_waits_for_the_copy_of_the_agent(cluster):
    def search(*options):
        return cluster.launch("contacts", "--json", "--config", f"{cluster.directory}/agent1.yaml", *options)

    start_large_server(cluster, 30_000)
    # Without a capture, its copy is stale until the other agents run.
    agent = cluster.agent(1)
    wait("the agent runs", lambda: "beside node 1" in agent.errors, 30)
    hasty = search("--timeout", "5")
    assert hasty.finish() == 1 and "no answer in time, because" in hasty.errors, hasty.errors
    exact, vague = search("--aor", "many7@test"), search("--aor", "many7")
    assert exact.finish() == 0 and "asking only the server" in exact.errors, exact.errors
    wait("the search waits", lambda: "waiting up to 60 s" in vague.errors)
    for node in (2, 3):
        cluster.agent(node)
    assert vague.finish(90) == 0 and "asked the agent" in vague.errors, vague.errors
    assert json.loads(vague.output)["aor"] == "many7@test"
    local = search("--aor", "many7", "--local")
    wait("a list comes with a warning", lambda: "management interface is blocked" in local.errors)


@contextlib.contextmanager
def endless_list(server):
    """Stops the management interface in a list, so that it keeps a lock which each sync needs."""
    (process,) = server.pids("HTTPD")

    def ticks():
        return int(Path(f"/proc/{process}/stat").read_text().split()[13])

    before = ticks()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(server.ask, "ul_dump")
        wait("the list has begun", lambda: ticks() > before + 2)
        os.kill(process, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(process, signal.SIGCONT)


def test_a_blocked_server_gets_no_pile_of_requests(cluster):
    def requests():
        return sum("handle_sync_request" in line and "usrloc" in line for line in server.log().splitlines())

    server = start_large_server(cluster, 12_000)
    for other in cluster.servers[1:]:
        other.kill()
    before = requests()
    with endless_list(server):
        tool = cluster.launch("watch", "--json", *named(1), *joining(MEMBER))
        wait("the member asks", lambda: requests() > before, 40)
        time.sleep(50)
        assert "many" not in tool.output, "the list does not block the sync"
        assert requests() - before <= 2, f"{requests() - before} requests"
    wait("the member gets the phones", lambda: tool.output.count('"added"') >= 12_000, 200)
