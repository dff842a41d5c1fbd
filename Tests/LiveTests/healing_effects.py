#!/usr/bin/env python3
"""Tests the effects of healing on events, SQL rows, rate limits and probed gateways. Run it as healing.py.

The servers also need acc.
"""

import collections
import contextlib
import os
import random
import re
import signal
import socket
import sqlite3
import struct
import sys
import threading
import time
from pathlib import Path

import library
import live
import members
import phones
from agents import NODES, get, wait_for_health
from healing import APART, CUT, healing_problem, repairs
from live import address, wait


def start(cluster, edit, heal="on"):
    """Starts servers without records or agents. `edit` gets the text and the node. Only healed servers list the row."""
    cluster.kill()
    for server in cluster.servers:
        server.log.truncate(0)
    cluster.start_servers(edit, has_row=bool(heal))
    cluster.settings = f"heal: {heal}"


def wait_for_healing(cluster):
    wait_for_health(cluster)
    wait("the agents heal", lambda: not any(map(healing_problem, NODES)), 60)


def start_agents(cluster):
    started = [cluster.agent(node) for node in NODES]
    wait_for_healing(cluster)
    return started


def database(cluster, node, tables, statements):
    """Creates the SQLite file of a server, and returns the lines that load the driver."""
    for file in Path(cluster.directory).glob(f"server{node}.db*"):
        file.unlink()
    with contextlib.closing(sqlite3.connect(f"{cluster.directory}/server{node}.db")) as store:
        store.execute("PRAGMA journal_mode = WAL")
        for name in ("standard", *tables):
            store.executescript(Path(cluster.servers[0].checkout, f"scripts/sqlite/{name}-create.sql").read_text())
        store.executescript(statements)
    # Servers of 3.4 lack this parameter.
    timeout = "" if cluster.release.startswith("3.4.") else parameters("db_sqlite", busy_timeout=5000)
    return 'loadmodule "db_sqlite.so"\n' + timeout + "".join(
        f'loadmodule "{name}.so"\n' * (name not in ("usrloc", "dialog"))
        + parameters(name, db_url=f"sqlite://{cluster.directory}/server{node}.db") for name in tables)


def parameters(module, **values):
    return "".join(f'modparam("{module}", "{name}", {value!r})\n'.replace("'", '"') for name, value in values.items())


def holds(seconds, description, condition):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert condition(), f"no longer true: {description}"
        time.sleep(0.1)


# MARK: A healthy cluster

CONTACT = "$param(aor) $param(callid) $param(cseq)"
EVENTS = {
    "E_UL_AOR_INSERT": "$param(aor)", "E_UL_AOR_DELETE": "$param(aor)", "E_UL_CONTACT_INSERT": CONTACT,
    "E_UL_CONTACT_UPDATE": CONTACT, "E_UL_CONTACT_DELETE": CONTACT,
    "E_DLG_STATE_CHANGED": "$param(callid) $param(old_state) $param(new_state)"}
COLUMNS = {
    "location": ("username", "contact", "callid", "cseq"), "dialog": ("callid", "state", "caller_cseq", "callee_cseq"),
    "acc": ("callid", "method", "sip_code")}
TRIGGERS = "CREATE TABLE writes (text);" + "".join(
    f"CREATE TRIGGER {table}_{verb} AFTER {verb} ON {table} BEGIN INSERT INTO writes VALUES ('{verb} {table}'"
    + "".join(f" || ' ' || {row}.{column}" for column in columns) + "); END;"
    for table, columns in COLUMNS.items() for verb, row in (("INSERT", "new"), ("UPDATE", "new"), ("DELETE", "old")))


class Phones(phones.Phones):
    """Phones that can send a re-INVITE, and that note each request of a server to any address."""

    def __init__(self):
        super().__init__()
        self.requests, self.capture = set(), socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
        self.capture.settimeout(0.2)
        self.background(self.note_request)

    def note_request(self):
        with contextlib.suppress(TimeoutError):
            data, (source, _) = self.capture.recvfrom(65535)
            match = re.match(rb"(?s)[A-Z]+ (sip:\S+) .*?\nCSeq: ([^\r]*)", data[28:])
            if match and source != phones.HOST:
                self.requests.add(f"{source} sends {match[2].decode()} to {match[1].decode()}")

    def send(self, lines, server):
        if lines[0].startswith("INVITE") and lines[-1].startswith("Route:"):
            lines = [line + ";tag=b" * line.startswith("To:") for line in lines]
        super().send(lines, server)


def without_early_sweeps(events):
    """A new AoR and its contact come in two packets. If the server's timer runs in between, it deletes the AoR once."""
    by_aor = collections.defaultdict(str)
    for event in events:
        by_aor[event.split()[1]] += event + "\n"
    sweep = r"(E_UL_AOR_INSERT .*\n)E_UL_AOR_DELETE .*\n(?=\1E_UL_CONTACT_INSERT )"
    return [event for text in by_aor.values() for event in re.sub(sweep, "", text).splitlines()]


def events(server):
    return re.findall(r"effect (.*)", Path(server.log.name).read_text(errors="replace"))


def effects(cluster):
    """Counts the events, SQL writes, rows and SIP requests of all servers."""
    found = collections.Counter(cluster.phones.requests)
    for server in cluster.servers:
        lines = without_early_sweeps(events(server))
        lines += re.findall(r"ERROR:db_sqlite.*", Path(server.log.name).read_text(errors="replace"))
        with contextlib.closing(sqlite3.connect(f"{server.directory}.db")) as store:
            lines += [text for text, in store.execute("SELECT text FROM writes")]
            lines += [f"row {table} {row}" for table, columns in COLUMNS.items()
                      for row in store.execute(f"SELECT {', '.join(columns)} FROM {table}")]
        found.update(f"server {server.node}: {line}" for line in lines)
    return found


def play(cluster, heal, pause, auto_sync):
    """Returns the effects of seeded traffic. The changes of one phone are at least `pause` seconds apart."""
    def edit(text, node):
        lines = database(cluster, node, ("usrloc", "dialog", "acc"), TRIGGERS) + parameters(
            "usrloc", cluster_mode="full-sharing", restart_persistency="load-from-sql", sql_write_mode="write-through",
            timer_interval=1) + parameters("registrar", min_expires=1)
        lines += parameters("dialog", db_mode=1, cluster_auto_sync=auto_sync)
        lines += parameters("clusterer", sharing_tag=f"host3/1={'active' if node == 3 else 'backup'}")
        routes = "".join(f'event_route[{name}] {{ xlog("L_ERR", "effect {name} {values}\\n"); }}\n'
                         for name, values in EVENTS.items())
        text = re.sub(r".*working_mode_preset.*\n", "", text).replace("route {", lines + "route {", 1)
        return text.replace('tag("host1");', f'tag("host{node}"); do_accounting("db", "cdr");') + routes

    def register(name, move=False, reboot=False, expires=3600):
        node, boots = places.get(name, (dice.choice(NODES), 0))
        places[name] = node, boots = node % 3 + 1 if move else node, boots + reboot
        sip.request(node, "REGISTER", name, f"Expires: {expires}", call_id=f"{name}-{boots}")
        wait("the servers have the same contacts", lambda: len({str(s.contacts()) for s in cluster.servers}) == 1)

    def is_everywhere(call):
        return all(call in server.calls() for server in cluster.servers)

    def act(number):
        for step in range(3):
            for name, changes in stories.items():
                register(f"{name}{number}", **changes[step])
                if pause < 1:
                    for change in changes[1:] * (step == 0):
                        register(f"quick-{name}{number}", **change)
            calls.append(sip.call(dice.choice((1, 2)), may_confirm=is_everywhere))
            node, _, name, route = dice.choice(calls)
            time.sleep(0.2)
            sequence = sip.request(node, "INVITE", name, route)["CSeq"].split()[0]
            time.sleep(0.2)
            sip.request(node, "ACK", name, route, number=sequence)
            time.sleep(0.2)
            if step:
                sip.request(*calls.pop(dice.randrange(len(calls))))
            time.sleep(pause)
        register(f"expires{number}", expires=2)
        wait("the phone expires", lambda: not any(f"expires{number}" in s.users() for s in cluster.servers))

    stories = {
        "refreshes": [{}, {}, {}], "moves": [{}, {"move": True}, {"move": True}], "reboots": [{}, {"reboot": True}, {}],
        "roams": [{}, {"move": True, "reboot": True}, {}], "leaves": [{}, {}, {"move": True, "expires": 0}],
        "returns": [{}, {"expires": 0}, {"move": True}]}
    start(cluster, edit, heal)
    cluster.phones = sip = Phones()
    dice, places, calls = random.Random(1), {}, []
    act(1)
    started = start_agents(cluster) if heal else []
    act(2)
    if heal:
        started[1].stop(signal.SIGKILL)
        cluster.agent(2)
        wait_for_healing(cluster)
    act(3)
    for name in list(places):
        register(name)
    sip.request(*calls.pop(0))
    # A repair follows its cause within five seconds.
    time.sleep(6)
    wait("no repair waits", lambda: not heal or not any(get(node, "/v1/repairs")["waiting"] for node in NODES))
    return effects(cluster)


def compare_effects(cluster, pause=3, auto_sync=0):
    def run(heal):
        found = play(cluster, heal, pause, auto_sync)
        # The next start overwrites the logs.
        lines = [f"server {server.node}: {event}\n" for server in cluster.servers for event in events(server)]
        Path(cluster.directory, f"{time.strftime('%H%M%S')}-heal-{heal}.events").write_text("".join(lines))
        return found

    plain, healed = run(None), run("on")
    for words in (*EVENTS, "INSERT acc", "UPDATE location", "DELETE location", "UPDATE dialog", "DELETE dialog", "BYE"):
        assert any(words in effect for effect in plain), f"the traffic causes no {words}"
    assert healed == plain, f"only with agents: {dict(healed - plain)}; only without: {dict(plain - healed)}"


def a_healthy_cluster_has_the_same_effects(cluster):
    compare_effects(cluster)


def quick_changes_at_two_servers_have_the_same_effects(cluster):
    compare_effects(cluster, pause=0)


def servers_with_auto_sync_have_the_same_effects(cluster):
    compare_effects(cluster, auto_sync=1)


def each_phone_has_one_pinger_after_a_restart_inside_a_cut(cluster):
    start(cluster, lambda text, _: text)
    cluster.phones = sip = Phones()
    start_agents(cluster)
    names = [f"nat{number}" for number in range(30)]
    for name in names:
        sip.register(1, name)
    restarted = cluster.servers[1]
    with library.filtered(CUT):
        restarted.kill()
        restarted.start(seed=False)
        wait("the agent restores the phones", lambda: restarted.users() == set(names), 30)
    cluster.settle()
    wait_for_healing(cluster)
    # The update at the end of this sync names only the dialogs.
    restarted.ask("dlg_cluster_sync")
    time.sleep(3)
    assert (pingers := count_pingers(sip)) == collections.Counter(names), pingers


def count_pingers(sip):
    sip.requests.clear()
    time.sleep(7)
    return collections.Counter(re.search(r"sip:(\w+)", request)[1] for request in set(sip.requests))


def a_missed_end_of_a_sync_is_told_again(cluster):
    def text(word):
        return struct.pack("<H", len(word)) + word

    start(cluster, lambda text, _: text)
    cluster.phones = sip = Phones()
    names = [f"nat{number}" for number in range(60)]
    for name in names:
        sip.register(1, name)
    # Server 1 gets the state that it has after a lost update of server 2. The path keeps it from the others.
    body = text(b"clusterer-internal") + struct.pack("<8i", 9, 1, 2, 0, int(time.time()) + 1, 1, 2, 1)
    body += text(b"usrloc-contact-repl") + struct.pack("<5i", 0, 0, 2, 2, 3)
    with socket.create_connection((address(1), 5555), source_address=(address(2), 0)) as connection:
        connection.sendall(b"P4CK" + struct.pack("<IH", len(body) + 10, 1) + body)
        time.sleep(0.5)
    assert len(count_pingers(sip)) < len(names), "all phones get pings without agents"
    start_agents(cluster)
    wait("the agent repairs it", lambda: any(repair["kind"] == "sync" for repair in repairs(1)), 30)
    time.sleep(1)
    assert (pingers := count_pingers(sip)) == collections.Counter(names), pingers


# MARK: Pipes

def a_rate_limit_holds_inside_a_cut(cluster):
    def are_accepted(*nodes):
        return ["Accepted" in cluster.phones.request(node, "OPTIONS", "limited") for node in nodes]

    def all_count(number):
        return all(count(node) == number for node in NODES)

    def count(node):
        return int(cluster.phones.request(node, "OPTIONS", "counted")["Count"].replace("<null>", "0"))

    check = r"""if ($fU == "limited" && rl_check("limited/b", 10, "SBT")) append_to_reply("Accepted: yes\r\n");
        append_to_reply("Count: $rl_count(limited)\r\n"); sl_send_reply"""
    # Each `timer_interval`, a server stops sending the count of a pipe without new requests.
    window = parameters("ratelimit", window_size=600, slot_period=1000, timer_interval=600)
    start(cluster, lambda text, _: text.replace("route {", window + "route {", 1).replace("sl_send_reply", check))
    cluster.phones = phones.Phones()
    start_agents(cluster)
    assert all(are_accepted(1, 2))
    wait("all servers count 2", lambda: all_count(2))
    with library.filtered(CUT):
        assert all(are_accepted(1, 1, 2, 2, 2, 3))
        wait("all servers count 8", lambda: all_count(8))
        # Counts that are not repeated end after ten seconds.
        holds(13, "all servers count 8", lambda: all_count(8))
        assert are_accepted(2, 2, 2) == [True, True, False]
        total = count(2)
        wait(f"all servers count {total}", lambda: all_count(total))
        assert are_accepted(1, 3) == [False, False]
        total = wait("the counts are equal", lambda: next(filter(all_count, (total + 2, total)), None))

    def is_linked():
        assert all_count(total), "the return of the link shows"
        return all(one.link(other) == "Up" for one in cluster.servers for other in NODES if other != one.node)

    wait("the links return", is_linked, 90)
    holds(13, f"all servers count {total}", lambda: all_count(total))


# MARK: Gateways

GATEWAYS = (101, 102, 103)
WORKING = [True] * 9


def failed(*numbers):
    return [number not in numbers for number in GATEWAYS] * 3


# For a gateway that returns. If an old probe times out while a new one is answered,
# a server can send these changes in the wrong order.
REFUSING = (101, 1, 503)


@contextlib.contextmanager
def gateways(cluster, heal="on", edit=lambda text: text):
    """Starts servers that probe, and agents. Yields a set of pairs of gateway and node; these probes get no answer.

    If the set has REFUSING, gateway 101 refuses the probes of node 1 instead.
    """
    def answer(gateway, number):
        with gateway:
            while not ended.is_set():
                with contextlib.suppress(TimeoutError):
                    data, source = gateway.recvfrom(65535)
                    if (pair := (number, int(source[0].split(".")[3]))) not in silent:
                        status = b"503 Service Unavailable" if (*pair, 503) in silent else b"200 OK"
                        gateway.sendto(b"SIP/2.0 %b\r\n" % status + data.split(b"\r\n", 1)[1], source)

    def configure(text, node):
        modules = {"dispatcher": dict(ds_ping_interval=1, ds_probing_mode=1, cluster_probing_mode="by-shtag"),
                   "load_balancer": dict(probing_interval=1),
                   "drouting": dict(probing_interval=1, cluster_probing_mode="by-shtag")}
        lines = database(cluster, node, modules, "".join(f"""
            INSERT INTO dispatcher (setid, destination) VALUES (1, 'sip:{host}');
            INSERT INTO load_balancer (group_id, dst_uri, resources, probe_mode) VALUES (1, 'sip:{host}', 'calls=9', 2);
            INSERT INTO dr_gateways (gwid, type, address, probe_mode) VALUES ('{host}', 0, '{host}', 2);
            """ for host in map(address, GATEWAYS))) + parameters("tm", fr_timeout=3)
        for name, values in modules.items():
            lines += parameters(name, cluster_id=1, cluster_sharing_tag="vip", **values)
        return edit(text.replace("route {", lines + "route {", 1))

    silent, ended, threads = set(), threading.Event(), []
    try:
        for number in GATEWAYS:
            gateway = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            gateway.bind((address(number), 5060))
            gateway.settimeout(0.2)
            threads.append(threading.Thread(target=answer, args=(gateway, number)))
            threads[-1].start()
        start(cluster, configure, heal)
        start_agents(cluster)
        yield silent
    finally:
        ended.set()
        for thread in threads:
            thread.join()


def states(server):
    """Returns whether each gateway works, by module and address."""
    lists = [(server.ask("ds_list")["PARTITIONS"][0]["SETS"][0]["Destinations"], "URI", "state"),
             (server.ask("lb_list")["Destinations"], "uri", "enabled"),
             (server.ask("dr_gw_status")["Gateways"], "ID", "State")]
    return [item[state] in ("Active", "yes") for items, name, state in lists
            for item in sorted(items, key=lambda item, name=name: item[name])]


def expect(cluster, expected, step, nodes=NODES, seconds=30):
    def found():
        return {node: states(cluster.servers[node - 1]) for node in nodes}

    try:
        wait(step, lambda: all(one == expected for one in found().values()), seconds)
    except AssertionError as error:
        raise AssertionError(f"{error}: {found()}") from None


def move_tag(cluster, node, owners):
    cluster.servers[node - 1].ask("clusterer_shtag_set_active", tag="vip/1")
    wait(f"the servers {owners} have the tag", lambda: members.owners(cluster) == owners)


def follow_probes(cluster, silent):
    with library.filtered(CUT):
        silent.add(REFUSING)
        expect(cluster, failed(101), "a gateway fails")
        silent.symmetric_difference_update({REFUSING, (102, 1)})
        expect(cluster, failed(102), "it returns, and another one fails")


def probes_reach_a_server_inside_a_cut(cluster):
    with gateways(cluster) as silent:
        follow_probes(cluster, silent)
        cluster.settle()
        holds(8, "the states last", lambda: all(states(server) == failed(102) for server in cluster.servers))


def probes_follow_the_tag_inside_a_cut(cluster):
    with gateways(cluster) as silent:
        with library.filtered(CUT):
            silent.update({(101, 1), (102, 3), (103, 2)})
            expect(cluster, failed(101), "server 1 probes")
            move_tag(cluster, 3, [3])
            expect(cluster, failed(102), "server 3 probes")
            move_tag(cluster, 2, [2, 3])
            wait("server 2 probes, too", lambda: not any(states(cluster.servers[1])[2::3]), 30)
        cluster.settle()
        # A server that has the tag already would announce nothing.
        move_tag(cluster, 1, [1])
        time.sleep(1.1)
        move_tag(cluster, 3, [3])
        # The last probes of server 1 time out after three seconds, and its agent then corrects the states (HE-21).
        time.sleep(5)
        expect(cluster, failed(102), "server 3 probes alone")
        holds(8, "the states last", lambda: all(states(server) == failed(102) for server in cluster.servers))


def probes_reach_a_server_after_the_agents_were_apart(cluster):
    with gateways(cluster) as silent:
        silent.add(REFUSING)
        expect(cluster, failed(101), "a gateway fails")
        with library.filtered(APART):
            silent.symmetric_difference_update({REFUSING, (102, 1)})
            expect(cluster, failed(102), "it returns, and another one fails", (1, 3))
            holds(5, "server 2 is cut off", lambda: states(cluster.servers[1]) == failed(101))
        expect(cluster, failed(102), "the agents meet")


def probes_of_a_host_without_a_network_do_not_spread(cluster):
    with gateways(cluster) as silent:
        move_tag(cluster, 2, [2])
        with library.filtered(APART):
            silent.update({(101, 2), (102, 2), (103, 2), (101, 1)})
            expect(cluster, failed(*GATEWAYS), "server 2 sees all gateways fail", [2])
            move_tag(cluster, 1, [1, 2])
            expect(cluster, failed(101), "server 1 probes", (1, 3))
        # The agents meet first, so only they can spread the failures.
        with library.filtered(CUT):
            silent.difference_update({(102, 2), (103, 2)})
            holds(10, "the others keep their states", lambda: states(cluster.servers[2]) == failed(101))
        cluster.settle()
        # Server 1 has the tag already, so it would announce nothing.
        move_tag(cluster, 3, [3])
        move_tag(cluster, 1, [1])
        expect(cluster, failed(101), "server 1 probes alone")
        holds(45, "the states last", lambda: all(states(server) == failed(101) for server in cluster.servers))


def a_report_lists_probes_and_writes_none(cluster):
    with gateways(cluster, "report") as silent, library.filtered(CUT):
        silent.add((101, 1))
        expect(cluster, failed(101), "a gateway fails", (1, 3))
        wait("each module has a repair", lambda: len({r["name"] for r in repairs(2) if address(101) in r["name"]}) == 3)
        holds(5, "server 2 is unchanged", lambda: states(cluster.servers[1]) == WORKING)
        assert not any(repair["written"] for node in NODES for repair in repairs(node))


def servers_that_share_only_gateways_heal(cluster):
    def edit(text):
        # load_balancer needs the module dialog, but not its replication.
        text = re.sub(r'.*"(usrloc|registrar|nathelper|ratelimit)[".].*\n|modparam\("dialog".*\n', "", text)
        return text.split("route {")[0] + "route { exit; }\n"

    for server in cluster.servers:
        server.is_synced, server.contact_count = lambda: True, lambda: 0
    try:
        with gateways(cluster, edit=edit) as silent:
            follow_probes(cluster, silent)
            # Gateway 102 is about to return, so its old probes must time out first (see REFUSING).
            silent.symmetric_difference_update({(102, 1), (102, 1, 503)})
            time.sleep(4)
            with library.filtered(APART):
                silent.clear()
                expect(cluster, WORKING, "all gateways work", (1, 3))
                holds(5, "server 2 is cut off", lambda: states(cluster.servers[1]) == failed(102))
            expect(cluster, WORKING, "the agents meet")
    finally:
        cluster.kill()
        for server in cluster.servers:
            del server.is_synced, server.contact_count


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("effects of healing skipped: cutting links needs root")
    else:
        sys.exit(live.main(members.Cluster, [
            a_healthy_cluster_has_the_same_effects, quick_changes_at_two_servers_have_the_same_effects,
            servers_with_auto_sync_have_the_same_effects, each_phone_has_one_pinger_after_a_restart_inside_a_cut,
            a_missed_end_of_a_sync_is_told_again, a_rate_limit_holds_inside_a_cut,
            probes_reach_a_server_inside_a_cut, probes_follow_the_tag_inside_a_cut,
            probes_reach_a_server_after_the_agents_were_apart, probes_of_a_host_without_a_network_do_not_spread,
            a_report_lists_probes_and_writes_none, servers_that_share_only_gateways_heal]))
