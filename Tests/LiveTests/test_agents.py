"""Tests agents that capture, one beside each of three busy servers."""

import random
import re
import signal
import threading
import time

import pytest
from harness.agents import findings, get, status, wait_for_health
from harness.cluster import OBSERVERS
from harness.configuration import edited
from harness.faults import filtered
from harness.network import NODES, address
from harness.server import CAPABILITY
from harness.stores import stored_users
from harness.waiting import wait

pytestmark = pytest.mark.cluster(**OBSERVERS)


def ask(cluster, node, *arguments, status=0):
    """Returns the objects that a command without a source prints beside an agent."""
    tool = cluster.launch(*arguments, "--json", "--config", f"{cluster.directory}/agent{node}.yaml")
    assert tool.finish() == status and "asked the agent" in tool.errors, (arguments, tool.errors)
    return tool.objects


def test_a_busy_cluster_has_no_finding_and_no_sync(cluster):
    cluster.start().traffic(random.Random(1), 2, NODES)
    mirror = f"mirror: {cluster.directory}/mirror.db\nsockets: ['udp:{address(1)}:5060 tag sip']"
    agents = [cluster.agent(1, mirror), cluster.agent(2), cluster.agent(3)]
    wait_for_health(cluster)
    syncs, logs = [server.syncs() for server in cluster.servers], [agent.errors for agent in agents]
    cluster.phones.traffic(random.Random(2), 30, NODES)
    for node in (2, 1, 3):
        cluster.servers[node - 1].take_tag()
        cluster.phones.traffic(random.Random(node), 4, NODES)
    wait_for_health(cluster)
    assert not any(agent.events("found") for agent in agents), [agent.events("found") for agent in agents]
    lines = [agent.errors.removeprefix(log) for agent, log in zip(agents, logs, strict=True)]
    assert not any(lines), f"an agent logs although nothing happens: {lines}"
    calls = get(2, "/v1/dialogs?limit=1000")["dialogs"]
    assert calls and {call["callid"] for call in calls} <= cluster.servers[0].calls()
    assert all(call["nodes"] == list(NODES) for call in calls), calls
    assert {call["callid"] for call in ask(cluster, 2, "dialogs")} == cluster.servers[0].calls()
    assert {contact["aor"] for contact in ask(cluster, 2, "contacts")} == cluster.servers[0].users()
    assert ask(cluster, 2, "diff") == []
    assert [tag["node"] for tag in ask(cluster, 2, "tag") if tag["tag"] == "vip"] == [3]
    assert stored_users(cluster.directory / "mirror.db") == cluster.servers[0].users()

    with agents[1].paused():
        cluster.phones.traffic(random.Random(3), 15, NODES)
        state = status(cluster, 1)
        assert state["state"] == "unproved" and not state["view"]["others"][0]["known"], state
    wait_for_health(cluster)
    agents[2].kill()
    cluster.agent(3)
    wait_for_health(cluster)
    assert syncs == [server.syncs() for server in cluster.servers], "the servers synced"
    assert agents[0].stop() == 0


def test_a_resumed_agent_is_stale_until_it_has_caught_up(cluster):
    def is_current():
        answer = get(2, "/v1/contacts?limit=1000")
        assert answer["next"] is None, "the phones need more than one page"
        known = {contact["aor"] for contact in answer["contacts"] if 2 in contact["nodes"]}
        assert answer["stale"] or users <= known, f"a current copy lacks {len(users - known)} phones"
        return not answer["stale"]

    agent, users = cluster.start_with_agents()[1], {f"meanwhile{number}" for number in range(200)}
    agent.send_signal(signal.SIGSTOP)
    try:
        for user in users:
            cluster.phones.register(2, user)
        wait("the server has the phones", lambda: users <= cluster.servers[1].users(), 30)
    finally:
        # The first request is already waiting when the agent resumes.
        threading.Timer(4, agent.send_signal, [signal.SIGCONT]).start()
    wait("the copy is current", is_current, 60)
    wait_for_health(cluster)


def test_a_list_that_loses_an_agent_fails_after_the_rest(cluster):
    cluster.start_with_agents()
    users = {f"nat{number}" for number in range(200)}
    for user in users:
        cluster.phones.register(1, user)
    wait_for_health(cluster)
    # The report of the third agent passes, but its contacts do not.
    with filtered(f"ip saddr {address(3)} tcp sport 5581 meta length > 16000 drop;"):
        assert users <= {contact["aor"] for contact in ask(cluster, 1, "contacts", status=1)}


@pytest.mark.quick
def test_a_difference_is_critical_until_the_data_are_equal(cluster):
    cluster.start_with_agents()
    first, *others = cluster.servers
    rules = "".join(f"ip {end}addr {address(2)} tcp {port}port 5555 tcp flags & rst == 0 reject with tcp reset;"
                    for end in "sd" for port in "sd")
    with filtered(rules):
        time.sleep(1)
        others[0].register("missed")
        time.sleep(3)
    cluster.settle()
    assert "missed" not in first.users()

    def is_reported(node):
        found = [(f["rule"], f["severity"], "missed" in str(f["evidence"])) for f in findings(node)]
        return found == [("different-data", "critical", True)]

    wait("each agent reports the phone", lambda: all(map(is_reported, NODES)), 90,
         explain=lambda: [get(node, "/v1/findings") for node in NODES])
    # The agents read their servers again when the links return, and a search leaves a stale copy out.
    wait("all copies are current", lambda: all(get(node, "/v1/contacts/missed")["stale"] is None for node in NODES))
    contact, = get(1, "/v1/contacts/missed")["contacts"]
    assert (contact["nodes"], contact["missing"]) == ([2], [1, 3]), contact
    assert [contact["on"] for contact in ask(cluster, 1, "contacts", "--aor", "missed")] == [[2]]
    assert [(item["aor"], item["onlyOn"]) for item in ask(cluster, 3, "diff", status=3)] == [("missed", "node 2")]
    time.sleep(15)
    assert all(map(is_reported, NODES)), "the finding has ended"
    others[0].register("missed")
    wait_for_health(cluster)


def test_a_contact_that_the_server_drops_is_found(cluster):
    cluster.start_with_agents()
    first, second, _ = cluster.servers
    second.ask("clusterer_set_cap_status", cluster_id=1, capability=CAPABILITY, status=0)
    first.register("dropped")
    time.sleep(0.1)
    # The capture shows the packet, and no request of the agent is likely to see the state in between.
    second.ask("clusterer_set_cap_status", cluster_id=1, capability=CAPABILITY, status=1)
    wait("the agent agrees with its server",
         lambda: (2 in get(1, "/v1/contacts/dropped")["contacts"][0]["nodes"]) == ("dropped" in second.users()), 90)


@pytest.mark.quick
def test_a_server_that_stops_is_reported_and_found_again(cluster):
    cluster.start_with_agents()
    cluster.servers[2].kill()
    wait("each agent has a critical finding",
         lambda: all(status(cluster, node)["state"] == "faulty" for node in NODES), 60)
    wait("the other copies are current", lambda: [node["node"] for node in get(3, "/v1/counts")["nodes"]] == [1, 2], 60)
    contacts = ask(cluster, 3, "contacts", status=1)  # one server is left out
    assert {contact["aor"] for contact in contacts} == cluster.servers[0].users()
    assert [tag["node"] for tag in ask(cluster, 3, "tag") if tag["tag"] == "vip"] == [1]
    cluster.servers[2].start(seed=False)
    cluster.settle()
    wait_for_health(cluster)


def test_calls_and_tags_of_a_second_cluster_count(cluster):
    def with_second_cluster(text, server):
        nodes = [line.replace("cluster_id=1", "cluster_id=2") for line in text.splitlines() if "_node_info" in line]
        text = edited(text, server, *nodes)
        return re.sub(r'(host\d/|(?:dialog|profile)_replication_cluster", )1', r"\g<1>2", text)

    cluster.start_with_agents(with_second_cluster)
    cluster.phones.traffic(random.Random(2), 5, NODES)
    time.sleep(1)
    calls = get(2, "/v1/dialogs?limit=1000")["dialogs"]
    assert calls and {call["callid"] for call in calls} == cluster.servers[0].calls(), calls
    assert all(call["nodes"] == list(NODES) for call in calls), calls
    cluster.servers[2].ask("clusterer_set_status", cluster_id=2, status=0)
    wait("a fault of the second cluster is a finding",
         lambda: any(finding["where"].get("cluster") == 2 for finding in status(cluster, 1)["findings"]), 90)
