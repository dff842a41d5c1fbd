"""Tests commands on a busy cluster with sharing tags. After each test, the servers must have lost nothing."""

import functools
import json
import re
import time
import urllib.parse

import pytest
from harness.configuration import modules, parameters, preamble
from harness.mi import BOTH
from harness.network import MEMBER, address, fetch, url
from harness.server import CAPABILITY
from harness.waiting import wait

pytestmark = pytest.mark.cluster(calls=True)


def harmless(joins):
    """Runs a test under load. One that joins gets servers without cluster_auto_sync; the others must cause no sync."""
    def wrap(test):
        @pytest.mark.cluster(auto_sync=not joins)
        @functools.wraps(test)
        def checked(cluster):
            phones, servers = cluster.start(), cluster.servers
            cluster.settle_syncs()
            phones.begin_load()
            before = [server.syncs() for server in servers]
            test(cluster)
            assert not phones.failure, phones.failure
            assert not phones.unpinged(), "some phones get no pings"
            with phones.lock:
                wait("the servers have all phones", lambda: all(s.users() == phones.users for s in servers), 5)
                wait("they have exactly the calls", lambda: all(s.calls() == phones.calls for s in servers), 5)
            assert joins or before == [server.syncs() for server in servers], "the servers synced"

        return checked

    return wrap


@harmless(joins=False)
def test_commands_need_no_option(cluster):
    assert "Nothing is wrong" in cluster.look("doctor", "--seconds", "20")
    assert "Nothing is wrong: 2 nodes" in cluster.look("doctor", "--seconds", "20", *BOTH)
    assert url(2) in cluster.look("topology")
    assert re.search(r"host2 +2", cluster.look("tag", *BOTH))
    assert re.search(r"tenant +acme +1\d\d +1: \d\d, 2: \d\d", cluster.look("profiles"))
    assert re.search("requests +TAILDROP +9000", cluster.look("pipes"))
    for _ in range(5):
        cluster.look("diff", *BOTH)
    with cluster.phones.lock:
        time.sleep(1)
        for command, expected in (("contacts", cluster.phones.users), ("dialogs", cluster.phones.calls)):
            assert set(re.findall(r'"callid":"(\w+)"', cluster.look(command, "--json"))) == expected, command


@harmless(joins=False)
def test_datagrams_carry_short_answers(cluster):
    for place in (f"udp:{address(1)}:8080", f"unix:{cluster.servers[1].directory}/socket"):
        assert "sip:nat1@" in cluster.look("contacts", "--aor", "nat1", "--mi", place)
        assert "datagram" in cluster.look("dialogs", "--mi", place, status=1)


@harmless(joins=False)
def test_https_needs_a_trusted_certificate(cluster):
    pem, key = cluster.certificate("mi", address(3))
    third = cluster.outsider(3, lambda server: "".join([
        preamble(server, [f"udp:{server.ip}:5060"]), modules("proto_udp", "httpd", "mi_http", "usrloc"),
        parameters("httpd", ip=server.ip, tls_cert_file=pem, tls_key_file=key), "route { exit; }"]))
    third.start(waits=False)
    place = f"https://{third.ip}:8888/mi"
    wait("the certificate is refused", lambda: "not trusted" in cluster.look("contacts", "--mi", place, status=1), 30)
    assert "0 contacts" in cluster.look("contacts", "--mi", f"{place}?trust={pem}")
    third.kill()
    assert "Command not found" not in third.log()


@harmless(joins=False)
def test_the_console_follows_the_traffic(cluster):
    def shown(kind):
        names, after = set(), ""
        while after is not None:
            query = urllib.parse.urlencode({"limit": 1000} | ({"after": after} if after else {}))
            page = json.loads(fetch(f"http://{address(9)}:8080/v1/{kind}?{query}"))
            names, after = names | {record["callid"] for record in page[kind]}, page.get("next")
        return names

    cluster.launch("console", "--http", f"{address(9)}:8080")
    time.sleep(12)
    with cluster.phones.lock:
        wait("the console has the phones", lambda: shown("contacts") == cluster.phones.users, 5)
        wait("the console has the calls", lambda: shown("dialogs") == cluster.phones.calls, 5)


@harmless(joins=False)
def test_failover_nodes_cause_no_sync(cluster):
    plan = cluster.directory / "plan.json"
    nodes = [
        dict(id=s.node, bin=url(s.node), mi=f"fifo:{s.directory}/fifo", ip=address(20 + s.node), member=20 + s.node)
        for s in cluster.servers
    ]
    plan.write_text(json.dumps({"tags": [{"name": "vip", "preference": [2]}], "nodes": nodes}))
    for node in "12":
        cluster.launch("failover", "--plan", plan, "--id", node)
    wait("the tag moves", lambda: cluster.owners() == [2])
    assert "Nothing is wrong" in cluster.look("doctor", "--seconds", "15")


@harmless(joins=True)
def test_serving_takes_no_pings(cluster):
    mirror = ("mirror", "--to", f"sqlite:{cluster.file()}")
    for command in (("join", "--no-packets", "--serve", CAPABILITY), mirror, (*mirror, "--restore")):
        # Any sync of dialogs can make a server of 4.0 lose the changes of that moment (DL-38).
        with cluster.phones.lock:
            time.sleep(1)
            tool = cluster.member(*command, "--json")
            wait("the member is synced", functools.partial(tool.events, "synced", capability=CAPABILITY))
            time.sleep(2)
        assert not cluster.phones.unpinged(), f"{tool.name} takes pings"
        if "--restore" in command:
            # The member announces itself every 10 seconds, and a server without a sync is reported after 18.
            assert "Nothing is wrong: 3 nodes" in cluster.look("doctor", "--seconds", "32", *BOTH)
        assert tool.stop() == 0


@harmless(joins=True)
def test_a_killed_member_joins_again(cluster):
    for _ in range(3):
        tool = cluster.join("--no-packets")
        time.sleep(1)
        tool.kill()
        cluster.run_member("contacts", "--timeout", "5")


@harmless(joins=True)
def test_a_member_finds_no_difference(cluster):
    for _ in range(3):
        cluster.run_member("diff")


@harmless(joins=True)
def test_wrong_counts_are_refused(cluster):
    send = ["send", "profile", "--to", url(1), "--as-member", url(MEMBER), "--id", str(MEMBER), "--to-node", "1"]
    send += ["--release", cluster.release, "--count", "7", "--profile"]
    for words in (["tenant"], ["idle/b"], ["calls", "--value", "a"], ["tenant", "--value", ""]):
        cluster.look(*send, *words, status=3)
    cluster.look(*send, "tenant/b", "--value", "other")
    wait("the right count arrives", lambda: cluster.servers[0].profile_size("other") == 7, 5)


@harmless(joins=True)
def test_a_server_syncs_beside_a_joined_doctor(cluster):
    server = cluster.servers[1]
    cluster.member("doctor", "--watch")
    wait("the doctor is up", lambda: all(s.link(MEMBER) == "Up" for s in cluster.servers))
    with cluster.phones.lock:
        # The latest changes must leave the server first.
        time.sleep(1)
        server.kill()
        time.sleep(1)
        server.start()
        time.sleep(3)
        for each in cluster.servers:
            each.free_links((1, 2))
        wait("it syncs", lambda: server.users() == cluster.phones.users and server.calls() == cluster.phones.calls)
