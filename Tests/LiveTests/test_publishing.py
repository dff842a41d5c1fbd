"""Tests the Python package as a member: its examples, and that servers store or survive each published value."""

import contextlib
import random
import time

import pytest
from harness.configuration import replacing, without
from harness.network import MEMBER, url
from harness.programs import (
    SEED,
    accepted_contacts,
    damaged,
    join,
    member_example,
    needs_package,
    opensips_bin,
    wrongly_stored,
)
from harness.server import release_of
from harness.waiting import holds, wait

pytestmark = [needs_package, pytest.mark.cluster(calls=True)]


def test_the_producer_reaches_both_servers(cluster):
    cluster.start()
    producer = member_example(cluster, "producer.py", MEMBER)
    assert producer.finish() == 0, producer.errors
    for server in cluster.servers:
        wait("the server has the phone", lambda server=server: "alice" in server.users(), 5)
        assert server.profile_size() == 12


def test_the_consumer_sees_a_phone(cluster):
    phones, consumer = cluster.start(), member_example(cluster, "consumer.py", MEMBER)
    wait("the consumer is current", lambda: "current" in consumer.lines, 60)
    phones.register(2, "alice")
    wait("it prints the phone", lambda: any(line.startswith("added alice ") for line in consumer.lines), 60)


def test_generated_contacts_are_stored_or_refused(cluster):
    cluster.start()
    with join() as program:
        accepted = accepted_contacts(program, 6000)
        assert 2000 < len(accepted) < 5000, f"{len(accepted)} are accepted"
        for _ in ("inserts", "updates"):
            program.publish(accepted)
            time.sleep(2)
            for server in cluster.servers:
                wrong = wrongly_stored(server, accepted)
                assert not wrong, f"{len(wrong)} are wrong: {wrong[:10]}"
        cluster.servers[1].kill()
        cluster.servers[1].start()
        cluster.free_links()
        wait("the restarted server has synced", cluster.servers[1].is_synced, 60)
        assert cluster.servers[0].answers()
    print(f"    {len(accepted)} of 6000 are accepted")


def test_generated_counts_are_stored_or_refused(cluster):
    def sizes(server):
        values = server.ask("profile_get_values", profile="tenant/b")
        return {entry["value"]: entry["count"] for entry in values if entry["count"]}

    cluster.start()
    dice, expected = random.Random(SEED), {}
    with join() as program:
        for number in range(2000):
            name = dice.choice(["tenant", "tenant", "tenant/b", "misspelt", "calls", damaged(dice, "idle")])
            value = dice.choice([None, "", damaged(dice, f"v{number}"), damaged(dice, f"v{number}")])
            count = dice.choice([0, 1, 12, 1000, -1])
            with contextlib.suppress(opensips_bin.RefusedError):
                program.set_profile(name, value=value, count=count)
                if name.startswith("tenant"):
                    expected[value] = count
            with contextlib.suppress(opensips_bin.RefusedError):
                program.set_pipe(dice.choice(["", damaged(dice, "trunk")]), count=count, limit=dice.choice([0, 5]))
        expected = {value: count for value, count in expected.items() if count}
        assert len(expected) > 200
        # Servers forget a count that is not repeated.
        time.sleep(12)
        for server in cluster.servers:
            assert sizes(server) == expected, f"these differ: {list(sizes(server).items() ^ expected.items())[:10]}"


def test_a_contact_is_published_again_just_after_its_expiry(cluster):
    cluster.start()
    user = cluster.user()

    def publish(program):
        program.publish(opensips_bin.Contact(user, "sip:a@192.0.2.1", expires_in=4))
        wait("it is reachable", lambda: all(server.is_reachable(user) for server in cluster.servers), 2)
        time.sleep(6)

    with join() as program:
        publish(program)
        publish(program)
    with join() as program:
        assert not program.contacts(user)
        time.sleep(2)
        publish(program)


def test_held_contacts_outlast_restarts(cluster):
    def last(seconds, servers):
        holds(seconds, "the contacts last", lambda: all(s.is_reachable(user) for s in servers for user in users), 0.3)

    def wait_for_return():
        wait("they return", lambda: all(s.is_reachable(user) for s in cluster.servers for user in users), 40)

    cluster.start()
    users = [cluster.user(), cluster.user()]
    with join() as program:
        program.hold([opensips_bin.Contact(u, "sip:a@192.0.2.1", s) for u, s in zip(users, (6, 3600), strict=True)])
        wait_for_return()
        last(20, cluster.servers)
        for server, other in (cluster.servers, cluster.servers[::-1]):
            server.kill()
            last(10, [other])
            server.start()
            wait_for_return()
            last(5, cluster.servers)
        cluster.restart()
        wait_for_return()
        last(15, cluster.servers)
    wait("they end", lambda: not any(s.is_reachable(user) for s in cluster.servers for user in users), 2)


def start_default_servers(cluster):
    """Starts servers without the parameter use_domain, which answer a MESSAGE with the result of a lookup."""
    lookup = 'if (is_method("MESSAGE")) { if (lookup("location")) sl_send_reply(200, "OK"); '
    lookup += 'else sl_send_reply(404, "Not Found"); exit; }'
    cluster.start(without("use_domain"), replacing("route {", f"route {{ {lookup}"))


def finds(server, user):
    return server.request("MESSAGE", f"sip:{user}", user, "Call-ID: lookup").startswith("SIP/2.0 200")


def test_default_servers_find_a_published_phone(cluster):
    start_default_servers(cluster)
    with join() as program:
        program.publish(opensips_bin.Contact("sip:alice@example.org", "sip:a@192.0.2.1", 600))
        wait("the empty servers find it", lambda: all(finds(s, "alice@example.org") for s in cluster.servers), 2)
        cluster.servers[0].register("carol")
        wait("the program has seen a phone", lambda: program.contacts("sip:carol@test"), 5)
        program.publish(opensips_bin.Contact("sip:bob@example.org", "sip:b@192.0.2.1", 600))
        wait("they find the next one", lambda: all(finds(s, "bob@example.org") for s in cluster.servers), 2)
        assert sum(user.startswith("bob") for user in cluster.servers[1].users()) == 1
        program.remove(opensips_bin.Contact("sip:alice@example.org", "sip:a@192.0.2.1"))
        wait("both names are gone", lambda: not any(u.startswith("alice") for u in cluster.servers[1].users()), 2)


def test_branch_flags_need_no_earlier_traffic(cluster):
    def flags(server):
        return [one["Cflags"].strip() for contacts in server.dump().values() for one in contacts]

    has_names = release_of(cluster.checkout) >= (3, 6)
    start_default_servers(cluster)
    with join() as program:
        with contextlib.suppress(*([] if has_names else [opensips_bin.RefusedError])):
            program.publish(opensips_bin.Contact("nat", "sip:a@192.0.2.1", 600, branch_flags=["NAT"]))
            assert has_names, "names are accepted for servers that take bits"
        program.publish(opensips_bin.Contact("bits", "sip:a@192.0.2.1", 600, branch_flags=1))
        wait("the flags are set", lambda: all(flags(s) == ["NAT"] * (1 + has_names) for s in cluster.servers), 2)


def test_a_removed_server_is_not_awaited_and_a_bad_name_is_told(cluster):
    def publishes():
        with contextlib.suppress(opensips_bin.NotConfirmedError):
            program.publish(opensips_bin.Contact(cluster.user(), "sip:a@192.0.2.1", 600))
            return True

    start_default_servers(cluster)
    with pytest.raises(opensips_bin.UnavailableError, match=r"app\.invalid has no address"):
        opensips_bin.join(f"1={url(1)}", id=20, listen="bin:app.invalid:5555", bind_address=url(20), timeout=8)
    with join() as program:
        assert publishes()
        cluster.servers[1].kill()
        assert not publishes()
        cluster.servers[0].ask("clusterer_remove_node", cluster_id=1, node_id=2)
        wait("publishing works again", publishes, 5)
        cluster.servers[0].ask("clusterer_remove_node", cluster_id=1, node_id=MEMBER)
        time.sleep(1)
        wait("the program is back after its own removal", lambda: cluster.servers[0].link(MEMBER) == "Up", 30)
