#!/usr/bin/env python3
"""Publishes generated contacts and counts: no server may end, and each accepted value must be on the servers.

Also tests that contacts last. Run it as bindings.py. SEED chooses other values.
"""

import contextlib
import importlib.util
import os
import random
import socket
import sys
import time
import unittest.mock

import busy
import library
import live
from live import MEMBER, url, wait

SEED = int(os.environ.get("SEED", 1))
SIGNS = [*"@:;?=&[]<>,\"\\%+. /#", "\r\n", "é", "a", "0"]
KEYS = ["_st", "_urec_kvs", "F", "T", "ru", "CID", "Con", "hop", "exp", "a", "", "é"]
VALUES = [0, 3, -1, 2**31 - 1, "", "vip", "{}", '{"a":1}', '{"_st":1}', "[1]", "x" * 3000, "[" * 900, "[" * 60_000]
USERS = ["a", "a:b", "a:1", "+49;x=y", "%41", "%c3%a4", "a" * 900, "a" * 1100, "a?b", "a;pn-prid=x"]
PARAMETERS = "lr transport transport=tcp maddr=h ma pn-prid pn-prid=x pn-param=y pn-purr=z pn-provider r2=on gr ttl= x"


def join():
    return opensips_bin.join(f"1={url(1)}, 2={url(2)}", id=MEMBER, listen=url(MEMBER))


def damaged(dice, text):
    for _ in range(dice.choice([0, 0, 0, 1, 1, 2])):
        place = dice.randrange(len(text) + 1)
        text = text[:place] + dice.choice([*SIGNS, ""]) + text[place + dice.randrange(2) :]
    return text


def uri(dice):
    user = dice.choice(["", *(name + "@" for name in USERS)])
    host = dice.choice(["192.0.2.1", "[2001:db8::1]", "host.example"]) + dice.choice(["", ":5060", ":65535"])
    parameters = "".join(";" + word for word in dice.sample(PARAMETERS.split(), dice.choice([0, 0, 1, 2])))
    start = dice.choice([f"sip:{user}{host}"] * 4 + [f"SIPS:{user}{host}", "tel:+4930123"])
    return damaged(dice, start + parameters + dice.choice(["", "", "", "?a=b&c=d"]))


def path(dice):
    def hop():
        name, tail = dice.choice(["", "", "edge ", '"a, <b>" ']), dice.choice(["", "", ";a", ";a=b", ' ; a="b,c"'])
        return f"{name}<{uri(dice) if dice.random() < 0.3 else 'sip:192.0.2.9;lr'}>{tail}"

    return damaged(dice, dice.choice([",", ", "]).join(hop() for _ in range(dice.choice([1, 2]))))


def contact(dice, user):
    def text():
        return damaged(dice, dice.choice(["text", "x" * 2000]))

    fields = {
        "path": lambda: path(dice),
        "received": lambda: uri(dice),
        "call_id": text,
        "user_agent": text,
        "attributes": text,
        "instance": text,
        "socket": lambda: damaged(dice, dice.choice(["udp:sip", "udp:127.0.34.1:5060", "tls:[::1]:1"])),
        "cseq": lambda: dice.choice([0, -1, 7, 2**31 - 2, 2**31 - 1]),
        "q": lambda: dice.choice([0, 500, 1000, 1001]),
        "id": lambda: dice.choice([0, 1, 2**63, 2**64 - 1]),
        "last_modified": lambda: dice.choice([0, 2**31, 2**63]),
        "key_values": lambda: {key: dice.choice(VALUES) for key in dice.sample(KEYS, dice.choice([1, 2, 9]))},
    }
    chosen = {name: fields[name]() for name in dice.sample(sorted(fields), dice.randrange(4))}
    return opensips_bin.Contact(user, uri(dice) if dice.random() < 0.6 else "sip:a@192.0.2.1", 600, **chosen)


def listed(server):
    names = ("Contact", "Path", "Received")
    return {
        record["AOR"]: [tuple(one.get(name, "") for name in names) for one in record["Contacts"]]
        for table in server.ask("ul_dump")["Domains"]
        for record in table["AORs"]
    }


def lifetimes(server, user):
    records = [record for table in server.ask("ul_dump")["Domains"] for record in table["AORs"]]
    return [one["Expires"] for record in records if record["AOR"] == user for one in record["Contacts"]]


def is_reachable(server, user):
    return any(isinstance(seconds, int) or seconds == "permanent" for seconds in lifetimes(server, user))


def generated_contacts_are_stored_or_refused(cluster):
    library.prepare(cluster)
    dice, accepted = random.Random(SEED), []
    with join() as program:
        for number in range(6000):
            with contextlib.suppress(opensips_bin.RefusedError):
                program.check(one := contact(dice, f"generated{number}"))
                accepted.append(one)
        assert 2000 < len(accepted) < 5000, f"{len(accepted)} are accepted"
        for _ in ("inserts", "updates"):
            program.publish(accepted)
            time.sleep(2)
            for server in cluster.servers:
                stored = listed(server)
                wrong = [one for one in accepted if stored.get(one.aor) != [(one.uri, one.path, one.received)]]
                assert not wrong, f"{len(wrong)} are wrong: {[(c.uri, c.path, c.received) for c in wrong[:10]]}"
        cluster.servers[1].kill()
        cluster.servers[1].start()
        library.free_links(cluster)
        wait("the restarted server has synced", cluster.servers[1].is_synced, 60)
        assert cluster.servers[0].answers()
    print(f"    {len(accepted)} of 6000 are accepted")
    cluster.kill()


def generated_counts_are_stored_or_refused(cluster):
    def sizes(server):
        values = server.ask("profile_get_values", profile="tenant/b")
        return {entry["value"]: entry["count"] for entry in values if entry["count"]}

    library.prepare(cluster)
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
    cluster.kill()


def a_contact_is_published_again_just_after_its_expiry(cluster):
    library.prepare(cluster)
    user = cluster.user()

    def publish(program):
        program.publish(opensips_bin.Contact(user, "sip:a@192.0.2.1", expires_in=4))
        wait("it is reachable", lambda: all(is_reachable(server, user) for server in cluster.servers), 2)
        time.sleep(6)

    with join() as program:
        publish(program)
        publish(program)
    with join() as program:
        assert not program.contacts(user)
        time.sleep(2)
        publish(program)


def held_contacts_outlast_restarts(cluster):
    def holds(seconds, servers):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            assert all(is_reachable(server, user) for server in servers for user in users), "a contact has ended"
            time.sleep(0.3)

    def wait_for_return():
        wait("they return", lambda: all(is_reachable(s, user) for s in cluster.servers for user in users), 40)

    library.prepare(cluster)
    users = [cluster.user(), cluster.user()]
    with join() as program:
        program.hold([opensips_bin.Contact(u, "sip:a@192.0.2.1", s) for u, s in zip(users, (6, 3600), strict=True)])
        wait_for_return()
        holds(20, cluster.servers)
        for server, other in (cluster.servers, cluster.servers[::-1]):
            server.kill()
            holds(10, [other])
            server.start()
            wait_for_return()
            holds(5, cluster.servers)
        cluster.restart()
        wait_for_return()
        holds(15, cluster.servers)
    wait("they end", lambda: not any(is_reachable(s, user) for s in cluster.servers for user in users), 2)


@contextlib.contextmanager
def default_servers(cluster):
    """Starts empty servers without the parameter use_domain, which answer a MESSAGE with the result of a lookup."""

    def configuration(server, seed, usual=busy.Server.configuration):
        lookup = 'if (is_method("MESSAGE")) { if (lookup("location")) sl_send_reply(200, "OK"); '
        lookup += 'else sl_send_reply(404, "Not Found"); exit; }'
        text = usual(server, seed).replace('modparam("usrloc", "use_domain", 0)', "")
        return text.replace("  if (has_totag())", f"{lookup}\n  if (has_totag())")

    cluster.kill()
    with unittest.mock.patch.object(busy.Server, "configuration", configuration):
        cluster.prepare(0)
        yield
    cluster.kill()


def finds(server, user):
    with socket.socket(type=socket.SOCK_DGRAM) as phone:
        phone.bind((live.address(101), 0))
        phone.settimeout(5)
        via = "SIP/2.0/UDP {}:{};branch=z9hG4bK{}".format(*phone.getsockname(), time.monotonic_ns())
        lines = [f"MESSAGE sip:{user} SIP/2.0", f"Via: {via}", "From: <sip:a@test>;tag=1", f"To: <sip:{user}>"]
        lines += ["Call-ID: lookup", "CSeq: 1 MESSAGE", "Content-Length: 0", "", ""]
        phone.sendto("\r\n".join(lines).encode(), (live.address(server.node), 5060))
        return phone.recv(4096).startswith(b"SIP/2.0 200")


def default_servers_find_a_published_phone(cluster):
    with default_servers(cluster), join() as program:
        program.publish(opensips_bin.Contact("sip:alice@example.org", "sip:a@192.0.2.1", 600))
        wait("the empty servers find it", lambda: all(finds(s, "alice@example.org") for s in cluster.servers), 2)
        cluster.servers[0].register("carol")
        wait("the program has seen a phone", lambda: program.contacts("sip:carol@test"), 5)
        program.publish(opensips_bin.Contact("sip:bob@example.org", "sip:b@192.0.2.1", 600))
        wait("they find the next one", lambda: all(finds(s, "bob@example.org") for s in cluster.servers), 2)
        assert sum(user.startswith("bob") for user in cluster.servers[1].users()) == 1
        program.remove(opensips_bin.Contact("sip:alice@example.org", "sip:a@192.0.2.1"))
        wait("both names are gone", lambda: not any(u.startswith("alice") for u in cluster.servers[1].users()), 2)


def branch_flags_need_no_earlier_traffic(cluster):
    def flags(server):
        records = [record for table in server.ask("ul_dump")["Domains"] for record in table["AORs"]]
        return [one["Cflags"].strip() for record in records for one in record["Contacts"]]

    has_names = tuple(map(int, cluster.release.split("."))) >= (3, 6)
    with default_servers(cluster), join() as program:
        with contextlib.suppress(*([] if has_names else [opensips_bin.RefusedError])):
            program.publish(opensips_bin.Contact("nat", "sip:a@192.0.2.1", 600, branch_flags=["NAT"]))
            assert has_names, "names are accepted for servers that take bits"
        program.publish(opensips_bin.Contact("bits", "sip:a@192.0.2.1", 600, branch_flags=1))
        wait("the flags are set", lambda: all(flags(s) == ["NAT"] * (1 + has_names) for s in cluster.servers), 2)


def a_removed_server_is_not_awaited_and_a_bad_name_is_told(cluster):
    def publishes():
        with contextlib.suppress(opensips_bin.NotConfirmedError):
            program.publish(opensips_bin.Contact(cluster.user(), "sip:a@192.0.2.1", 600))
            return True

    with default_servers(cluster):
        try:
            opensips_bin.join(f"1={url(1)}", id=20, listen="bin:app.invalid:5555", bind_address=url(20), timeout=8)
            raise AssertionError("the program has joined")
        except opensips_bin.UnavailableError as error:
            assert "app.invalid has no address" in str(error), error
        with join() as program:
            assert publishes()
            cluster.servers[1].kill()
            assert not publishes()
            cluster.servers[0].ask("clusterer_remove_node", cluster_id=1, node_id=2)
            wait("publishing works again", publishes, 5)
            cluster.servers[0].ask("clusterer_remove_node", cluster_id=1, node_id=MEMBER)
            time.sleep(1)
            wait("the program is back after its own removal", lambda: cluster.servers[0].link(MEMBER) == "Up", 30)


if __name__ == "__main__":
    if importlib.util.find_spec("opensips_bin"):
        import opensips_bin

        scenarios = [
            generated_contacts_are_stored_or_refused,
            generated_counts_are_stored_or_refused,
            a_contact_is_published_again_just_after_its_expiry,
            held_contacts_outlast_restarts,
            default_servers_find_a_published_phone,
            branch_flags_need_no_earlier_traffic,
            a_removed_server_is_not_awaited_and_a_bad_name_is_told,
        ]
        sys.exit(live.main(busy.Cluster, scenarios))
    print("tests of publishing skipped: the Python package is not installed")
