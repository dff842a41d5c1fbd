#!/usr/bin/env python3
"""Tests one agent beside each of three busy servers. The arguments are those of busy.py. Run it as root, with nft."""

import json
import os
import random
import re
import signal
import sqlite3
import sys
import threading
import time
import urllib.request
from pathlib import Path

import busy
import library
import live
import rounds
from live import address, wait
from phones import Phones

NODES = rounds.NODES


class Server(rounds.Server):
    edit = staticmethod(lambda text: text)

    def configuration(self, seed):
        return self.edit(super().configuration(seed))

    def links(self):
        listing, = (item for item in self.ask("clusterer_list")["Clusters"] if item["cluster_id"] == 1)
        return {node["node_id"]: node for node in listing["Nodes"]}

    def link(self, node):
        return self.links().get(node, {}).get("link_state")

    def is_synced(self):
        states = [item for cluster in self.ask("clusterer_list_cap")["Clusters"] for item in cluster["Capabilities"]]
        return any(item["name"] == live.CAPABILITY and item["state"] == "Ok" for item in states)


class Cluster(rounds.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in NODES]


def get(node, path):
    with urllib.request.urlopen(f"http://{address(node)}:5580{path}", timeout=10) as answer:
        return json.load(answer)


def status(cluster, node):
    time.sleep(0.5)
    tool = cluster.launch("status", "--json", "--http", f"{address(node)}:5580")
    tool.finish()
    return json.loads(tool.text(tool.output) or '{"state": "absent"}')


def ask(cluster, node, *arguments, status=0):
    """Returns the objects that a command without a source prints beside an agent."""
    tool = cluster.launch(*arguments, "--json", "--config", f"{cluster.directory}/agent{node}.yaml")
    tool.finish()
    errors = tool.text(tool.errors)
    assert tool.process.returncode == status and "asked the agent" in errors, (arguments, errors)
    return [json.loads(line) for line in tool.text(tool.output).splitlines()]


def wait_for_health(cluster, nodes=NODES):
    for node in nodes:
        try:
            wait(f"agent {node} is healthy", lambda node=node: status(cluster, node)["state"] == "healthy", 90)
        except AssertionError as error:
            state = status(cluster, node)
            raise AssertionError(f"{error}: {state.get('findings')}, not checked: {state.get('notChecked')}") from None


def start(cluster, node, settings=""):
    config = Path(cluster.directory, f"agent{node}.yaml")
    config.write_text(f"id: {live.MEMBER}\nmi: http://{address(node)}:8888/mi\n{settings}"
                      f"agent: {{http: '{address(node)}:5580', key-file: key}}\n")
    return cluster.launch("agent", "--json", "--config", str(config), "--state", f"{cluster.directory}/state{node}")


def free_second_cluster(cluster):
    """`settle` frees stuck links only in the first cluster."""
    for _ in range(8):
        stuck = [(server, peer["node_id"]) for server in cluster.servers
                 for item in server.ask("clusterer_list")["Clusters"] if item["cluster_id"] == 2
                 for peer in item["Nodes"] if peer["node_id"] in NODES and peer["link_state"] != "Up"]
        if not stuck:
            return
        for server, peer in stuck:
            server.restart_links([peer], cluster=2)
        time.sleep(4)


def prepare(cluster, settings="", edit=lambda text: text):
    for server in cluster.servers:
        server.edit = edit
    busy.Server.auto_sync = False
    cluster.restart()
    cluster.settle()
    cluster.settle_syncs()
    cluster.phones = Phones()
    Path(cluster.directory, "key").write_text(os.urandom(32).hex())
    free_second_cluster(cluster)
    library.traffic(cluster.phones, random.Random(1), 2, NODES)
    agents = [start(cluster, node, settings if node == 1 else "") for node in NODES]
    wait_for_health(cluster)
    return agents


def a_busy_cluster_has_no_finding_and_no_sync(cluster):
    sockets = f"sockets: ['udp:{address(1)}:5060 tag sip']\n"
    agents = prepare(cluster, f"mirror: {cluster.directory}/mirror.db\n{sockets}")
    syncs, logs = [server.syncs() for server in cluster.servers], [agent.text(agent.errors) for agent in agents]
    library.traffic(cluster.phones, random.Random(2), 30, NODES)
    for node in (2, 1, 3):
        cluster.servers[node - 1].ask("clusterer_shtag_set_active", tag="vip/1")
        library.traffic(cluster.phones, random.Random(node), 4, NODES)
    wait_for_health(cluster)
    assert not any(agent.events("found") for agent in agents), [agent.events("found") for agent in agents]
    lines = [agent.text(agent.errors).removeprefix(log) for agent, log in zip(agents, logs, strict=True)]
    assert not any(lines), f"an agent logs although nothing happens: {lines}"
    calls = get(2, "/v1/dialogs?limit=1000")["dialogs"]
    assert calls and {call["callid"] for call in calls} <= cluster.servers[0].calls()
    assert all(call["nodes"] == list(NODES) for call in calls), calls
    assert {call["callid"] for call in ask(cluster, 2, "dialogs")} == cluster.servers[0].calls()
    assert {contact["aor"] for contact in ask(cluster, 2, "contacts")} == cluster.servers[0].users()
    assert ask(cluster, 2, "diff") == []
    assert [tag["node"] for tag in ask(cluster, 2, "tag") if tag["tag"] == "vip"] == [3]
    with sqlite3.connect(f"{cluster.directory}/mirror.db") as store:
        assert {row[0] for row in store.execute("select username from location")} == cluster.servers[0].users()

    agents[1].process.send_signal(signal.SIGSTOP)
    library.traffic(cluster.phones, random.Random(3), 15, NODES)
    state = status(cluster, 1)
    assert state["state"] == "unproved" and not state["view"]["others"][0]["known"], state
    agents[1].process.send_signal(signal.SIGCONT)
    wait_for_health(cluster)
    agents[2].stop(signal.SIGKILL)
    start(cluster, 3)
    wait_for_health(cluster)
    assert syncs == [server.syncs() for server in cluster.servers], "the servers synced"
    assert agents[0].stop() == 0


def a_resumed_agent_is_stale_until_it_has_caught_up(cluster):
    def is_current():
        answer = get(2, "/v1/contacts?limit=1000")
        assert answer["next"] is None, "the phones need more than one page"
        known = {contact["aor"] for contact in answer["contacts"] if 2 in contact["nodes"]}
        assert answer["stale"] or users <= known, f"a current copy lacks {len(users - known)} phones"
        return not answer["stale"]

    agent, users = prepare(cluster)[1].process, {f"meanwhile{number}" for number in range(200)}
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


def a_list_that_loses_an_agent_fails_after_the_rest(cluster):
    prepare(cluster)
    users = {f"nat{number}" for number in range(200)}
    for user in users:
        cluster.phones.register(1, user)
    wait_for_health(cluster)
    # The report of the third agent passes, but its contacts do not.
    with library.filtered(f"ip saddr {address(3)} tcp sport 5581 meta length > 16000 drop;"):
        assert users <= {contact["aor"] for contact in ask(cluster, 1, "contacts", status=1)}


def a_difference_is_critical_until_the_data_are_equal(cluster):
    prepare(cluster)
    first, *others = cluster.servers
    rules = "".join(f"ip {end}addr {address(2)} tcp {port}port 5555 tcp flags & rst == 0 reject with tcp reset;"
                    for end in "sd" for port in "sd")
    with library.filtered(rules):
        time.sleep(1)
        others[0].register("missed")
        time.sleep(3)
    cluster.settle()
    assert "missed" not in first.users()

    def is_reported(node):
        findings = get(node, "/v1/findings")["findings"]
        found = [(f["rule"], f["severity"], "missed" in str(f["evidence"])) for f in findings]
        return found == [("different-data", "critical", True)]

    try:
        wait("each agent reports the phone", lambda: all(map(is_reported, NODES)), 90)
    except AssertionError as error:
        raise AssertionError(f"{error}: {[get(node, '/v1/findings') for node in NODES]}") from None
    contact, = get(1, "/v1/contacts/missed")["contacts"]
    assert (contact["nodes"], contact["missing"]) == ([2], [1, 3]), contact
    assert [contact["on"] for contact in ask(cluster, 1, "contacts", "--aor", "missed")] == [[2]]
    assert [(item["aor"], item["onlyOn"]) for item in ask(cluster, 3, "diff", status=3)] == [("missed", "node 2")]
    time.sleep(15)
    assert all(map(is_reported, NODES)), "the finding has ended"
    others[0].register("missed")
    wait_for_health(cluster)


def a_contact_that_the_server_drops_is_found(cluster):
    prepare(cluster)
    first, second, _ = cluster.servers
    second.ask("clusterer_set_cap_status", cluster_id=1, capability=live.CAPABILITY, status=0)
    first.register("dropped")
    time.sleep(0.1)
    # The capture shows the packet, and no request of the agent is likely to see the state in between.
    second.ask("clusterer_set_cap_status", cluster_id=1, capability=live.CAPABILITY, status=1)
    wait("the agent agrees with its server",
         lambda: (2 in get(1, "/v1/contacts/dropped")["contacts"][0]["nodes"]) == ("dropped" in second.users()), 90)


def a_server_that_stops_is_reported_and_found_again(cluster):
    prepare(cluster)
    cluster.servers[2].kill()
    wait("each agent has a critical finding",
         lambda: all(status(cluster, node)["state"] == "faulty" for node in NODES), 60)
    wait("the other copies are current", lambda: [node["node"] for node in get(3, "/v1/counts")["nodes"]] == [1, 2], 60)
    assert {contact["aor"] for contact in ask(cluster, 3, "contacts")} == cluster.servers[0].users()
    assert [tag["node"] for tag in ask(cluster, 3, "tag") if tag["tag"] == "vip"] == [1]
    cluster.servers[2].start(seed=False)
    cluster.settle()
    wait_for_health(cluster)


def calls_and_tags_of_a_second_cluster_count(cluster):
    def with_second_cluster(text):
        nodes = [line.replace("cluster_id=1", "cluster_id=2") for line in text.splitlines() if "_node_info" in line]
        text = text.replace("route {", "\n".join([*nodes, "route {"]), 1)
        return re.sub(r'(host\d/|(?:dialog|profile)_replication_cluster", )1', r"\g<1>2", text)

    prepare(cluster, edit=with_second_cluster)
    library.traffic(cluster.phones, random.Random(2), 5, NODES)
    time.sleep(1)
    calls = get(2, "/v1/dialogs?limit=1000")["dialogs"]
    assert calls and {call["callid"] for call in calls} == cluster.servers[0].calls(), calls
    assert all(call["nodes"] == list(NODES) for call in calls), calls
    cluster.servers[2].ask("clusterer_set_status", cluster_id=2, status=0)
    wait("a fault of the second cluster is a finding",
         lambda: any(finding["where"].get("cluster") == 2 for finding in status(cluster, 1)["findings"]), 90)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("agents skipped: capturing and cutting links need root")
    else:
        sys.exit(live.main(Cluster, [
            a_busy_cluster_has_no_finding_and_no_sync, a_difference_is_critical_until_the_data_are_equal,
            a_contact_that_the_server_drops_is_found, a_server_that_stops_is_reported_and_found_again,
            calls_and_tags_of_a_second_cluster_count, a_resumed_agent_is_stale_until_it_has_caught_up,
            a_list_that_loses_an_agent_fails_after_the_rest]))
