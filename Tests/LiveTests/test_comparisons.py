"""Tests how agents with a row compare cache keys, presence states and B2BUA calls on large servers."""

import itertools
import random
import time

import pytest
from harness.agents import findings, status, wait_for_health
from harness.configuration import WITHOUT_MEMBER, combined, modules, parameters, replacing
from harness.faults import close_connections, partition
from harness.network import ROW
from harness.phones import HOST, ask_once
from harness.waiting import holds, wait

# 40 MB in a collection that is not shared. A MESSAGE stores, counts or removes a key.
CACHE = modules("cachedb_local") + parameters(
    "cachedb_local", cachedb_url=["local:///default", "local:big:///big"], cache_collections="default/r; big",
    cluster_id=1) + """max_while_loops=20000
startup_route { $var(n) = 0; while ($var(n) < 10000) { cache_store("local:big", "$var(n)", "%s"); $var(n) += 1; } }
""" % ("x" * 4000)
SCRIPT = replacing('route { if (is_method("REGISTER"))', """route {
  if (is_method("MESSAGE")) {
    $var(seconds) = $(hdr(Seconds){s.int});
    if ($hdr(Do) == "store") cache_store("local", "$fU", "$hdr(Value)", $var(seconds));
    if ($hdr(Do) == "add") cache_add("local", "$fU", 1, $var(seconds));
    if ($hdr(Do) == "remove") cache_remove("local", "$fU");
    sl_send_reply(200, "OK");
  }
  if (is_method("PUBLISH")) { t_newtran(); handle_publish(); exit; }
  if (is_method("INVITE") && !has_totag()) { b2b_init_request("top hiding"); exit; }
  if (is_method("REGISTER"))""")


def other_data(_, server):
    database = f"sqlite://{server.create_database(server.directory / 'presence.db', ['presence'])}"
    return "".join([
        modules("db_sqlite", "presence", "xcap", "presence_xml", "b2b_entities", "b2b_logic"),
        parameters("presence", db_url=database, cluster_id=1, cluster_federation_mode="full-sharing",
                   clean_period=10 + server.node),
        parameters("xcap", db_url=database), parameters("presence_xml", force_active=1),
        parameters("b2b_entities", db_mode=0, cluster_id=1), parameters("b2b_logic", db_mode=0)])


def sharing_all(text, server):
    # A B2BUA call needs a socket that has the same name on each server.
    socket = replacing(f"socket=udp:{server.ip}:5060", f"socket=udp:{server.ip}:5060 tag sip")
    return combined(WITHOUT_MEMBER, socket, other_data(text, server) + CACHE, SCRIPT)(text, server)


pytestmark = pytest.mark.cluster(row=True, edits=[sharing_all])


def cache(server, action, key, value="-", seconds=0):
    fields = [f"Call-ID: {key}", f"Do: {action}", f"Value: {value}", f"Seconds: {seconds}"]
    assert server.request("MESSAGE", "sip:test", f"{key}@test", *fields).startswith("SIP/2.0 200")


def publish(server, user, tag=None, seconds=900):
    """Returns the new ETag."""
    body = f'<presence xmlns="urn:ietf:params:xml:ns:pidf" entity="sip:{user}@test"/>' * bool(seconds)
    fields = [f"From: <sip:{user}@test>;tag=1", f"To: <sip:{user}@test>", f"Call-ID: {user}", "CSeq: 1 PUBLISH",
              "Event: presence", f"Expires: {seconds}", "Content-Type: application/pidf+xml",
              *[f"SIP-If-Match: {tag}"] * bool(tag)]
    # The harness sends no body, so this one follows an empty line among the fields.
    fields += [f"Content-Length: {len(body)}", "", body]
    answer = ask_once(server.ip, f"PUBLISH sip:{user}@test SIP/2.0", fields, 5)
    assert answer.startswith("SIP/2.0 200"), answer
    return answer.partition("SIP-ETag: ")[2].split("\r\n")[0]


def dial(cluster, node, name):
    """Sets up a call through the B2BUA, and returns a function that ends it."""
    answer = cluster.phones.request(node, "INVITE", name, number=next(cluster.phones.numbers))
    contact, number = answer["Contact"].strip("<>"), int(answer["CSeq"].split()[0])

    def send(method, sequence):
        via = f"Via: SIP/2.0/UDP {HOST};branch=z9hG4bK{method}{name}"
        lines = [f"{method} {contact} SIP/2.0", via, f"From: {answer['From']}", f"To: {answer['To']}"]
        lines += [f"Call-ID: {name}", f"CSeq: {sequence} {method}"]
        cluster.phones.send(lines, (cluster.servers[node - 1].ip, 5060))

    send("ACK", number)
    return lambda: send("BYE", number + 1)


def is_healthy(cluster):
    return all(status(cluster, node)["state"] == "healthy" for node in cluster.nodes)


def differences(node):
    return {one["where"]["capability"]: str(one) for one in findings(node) if one["rule"] == "different-rows"}


def syncs(server, capability):
    return server.log().count(f"sync request for capability '{capability}' from node {ROW}")


def test_counters_and_constant_changes_are_no_difference(cluster):
    phones, dice, numbers = cluster.start(replacing("log_level=2", "log_level=3")), random.Random(1), itertools.count()
    tags, calls = {}, []
    for number in range(3000):
        cache(cluster.servers[0], "store", f"key{number}", "value")

    def change():
        number = next(numbers)
        # Each key has one writer, because stores that cross each other leave a real difference.
        key = dice.randrange(40)
        server = cluster.servers[key % 2]
        cache(server, dice.choice(["store", "store", "remove"]), f"hot{key}", dice.choice(["on", "off"]))
        cache(server, "store", f"short{number}", number, seconds=dice.randrange(1, 20))
        cache(dice.choice(cluster.servers), "add", f"count{key}", seconds=(0, 900)[key % 2])
        if number % 5 == 0:
            tags[key] = publish(server, f"user{key}", tags.get(key))
            publish(server, f"brief{number}", seconds=2)
            calls.append(dial(cluster, server.node, f"call{number}"))
        if len(calls) > 30:
            calls.pop(0)()
        time.sleep(0.02)

    phones.background(change)
    agents = cluster.start_agents()
    wait_for_health(cluster)
    counts = [syncs(server, "cachedb-local-repl") for server in cluster.servers]
    holds(70, "the cluster is healthy", lambda: is_healthy(cluster), interval=3, explain=lambda: status(cluster, 1))
    assert not phones.failure and not any(agent.events("found") for agent in agents), phones.failure
    assert counts == [syncs(server, "cachedb-local-repl") for server in cluster.servers]
    assert 0 < max(counts) <= 3, counts
    assert not any(syncs(server, name) for server in cluster.servers for name in ("presence", "b2be-entities-repl"))


def test_changes_that_a_cut_loses_are_differences_until_they_are_made_again(cluster):
    cluster.start()
    first = cluster.servers[0]
    cache(first, "store", "limit", 1)
    cache(first, "store", "password", "former-secret")
    tags = [publish(first, f"user{number}") for number in range(300)]
    cluster.start_agents()
    wait_for_health(cluster)
    with partition([1], [2]):
        cache(first, "store", "limit", 2)
        cache(first, "store", "password", "latest-secret")
        tag = publish(first, "new")
        hang_up = dial(cluster, 1, "lost")
        time.sleep(2)
        close_connections(f"src {first.ip} and dst {cluster.servers[1].ip} and ( sport = 5555 or dport = 5555 )")

    def are_found():
        # After a reset, a link between the servers can stay in the state Probe.
        if not cluster.is_linked():
            cluster.free_links()
        return all(len(differences(node)) == 3 for node in cluster.nodes)

    wait("each agent finds three differences", are_found, 90, explain=lambda: status(cluster, 1)["notChecked"])
    found = differences(2)
    assert "limit" in found["cachedb-local-repl"] and "password" in found["cachedb-local-repl"], found
    assert "sip:new@test" in found["presence"] and "lost" in found["b2be-entities-repl"] and "secret" not in str(found)
    cache(first, "store", "limit", 2)
    cache(first, "store", "password", "latest-secret")
    publish(first, "new", tag)
    publish(first, "user0", tags[0], seconds=0)
    hang_up()
    wait_for_health(cluster)
