"""Tests the effects of healing on events, SQL rows, rate limits and probed gateways."""

import collections
import contextlib
import random
import re
import socket
import struct
import threading
import time

import pytest
from harness.agents import get, repairs, wait_for_healing, wait_for_health
from harness.cluster import MEMBERS
from harness.configuration import edited, modules, parameters, replacing, routing, without
from harness.faults import APART, CUT, counted, filtered, forge
from harness.network import NODES, address
from harness.phones import HOST, Phones
from harness.stores import rows
from harness.waiting import holds, wait

pytestmark = pytest.mark.cluster(**MEMBERS)


def wait_until_ready(cluster):
    wait_for_health(cluster)
    wait_for_healing()


def start_agents(cluster, heal="on"):
    started = cluster.start_agents(f"heal: {heal}")
    wait_until_ready(cluster)
    return started


def database(cluster, server, tables, statements):
    """Creates the SQLite file of a server, and returns the lines that load the driver and the modules."""
    file = server.create_database(server.directory / "db", tables, statements + "PRAGMA journal_mode = WAL;")
    # Servers of 3.4 lack this parameter.
    timeout = "" if cluster.release.startswith("3.4.") else parameters("db_sqlite", busy_timeout=5000)
    return modules("db_sqlite") + timeout + "".join(
        modules(name) * (name not in ("usrloc", "dialog")) + parameters(name, db_url=f"sqlite://{file}")
        for name in tables)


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


class ListeningPhones(Phones):
    """Phones that note each request of a server to any address."""

    def __init__(self):
        super().__init__()
        self.requests, self.capture = set(), socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
        self.capture.settimeout(0.2)
        self.background(self.note_request)

    def note_request(self):
        with contextlib.suppress(TimeoutError):
            data, (source, _) = self.capture.recvfrom(65535)
            match = re.match(rb"(?s)[A-Z]+ (sip:\S+) .*?\nCSeq: ([^\r]*)", data[28:])
            if match and source != HOST:
                self.requests.add(f"{source} sends {match[2].decode()} to {match[1].decode()}")


def without_early_sweeps(events):
    """A new AoR and its contact come in two packets. If the server's timer runs in between, it deletes the AoR once."""
    by_aor = collections.defaultdict(str)
    for event in events:
        by_aor[event.split()[1]] += event + "\n"
    sweep = r"(E_UL_AOR_INSERT .*\n)E_UL_AOR_DELETE .*\n(?=\1E_UL_CONTACT_INSERT )"
    return [event for text in by_aor.values() for event in re.sub(sweep, "", text).splitlines()]


def effects(cluster, logs):
    """Counts the events, SQL writes, rows and SIP requests of all servers."""
    found = collections.Counter(cluster.phones.requests)
    for server, log in zip(cluster.servers, logs, strict=True):
        file = server.directory / "db"
        lines = without_early_sweeps(re.findall(r"effect (.*)", log())) + re.findall(r"ERROR:db_sqlite.*", log())
        lines += [text for text, in rows(file, "SELECT text FROM writes")]
        lines += [f"row {table} {row}" for table, columns in COLUMNS.items()
                  for row in rows(file, f"SELECT {', '.join(columns)} FROM {table}")]
        found.update(f"server {server.node}: {line}" for line in lines)
    return found


def play(cluster, heal, pause, auto_sync):
    """Returns the effects of seeded traffic. The changes of one phone are at least `pause` seconds apart."""
    def edit(text, server):
        node = server.node
        lines = files[node] + parameters(
            "usrloc", cluster_mode="full-sharing", restart_persistency="load-from-sql", sql_write_mode="write-through",
            timer_interval=1) + parameters("registrar", min_expires=1)
        lines += parameters("dialog", db_mode=1, cluster_auto_sync=auto_sync)
        lines += parameters("clusterer", sharing_tag=f"host3/1={'active' if node == 3 else 'backup'}")
        routes = "".join(f'event_route[{name}] {{ xlog("L_ERR", "effect {name} {values}\\n"); }}\n'
                         for name, values in EVENTS.items())
        text = edited(text, server, without("working_mode_preset"), lines)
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
    cluster.kill()
    files = {one.node: database(cluster, one, ("usrloc", "dialog", "acc"), TRIGGERS) for one in cluster.servers}
    cluster.row, logs = heal, [server.follow_log() for server in cluster.servers]
    sip = cluster.start(edit, phones=ListeningPhones)
    dice, places, calls = random.Random(1), {}, []
    act(1)
    started = start_agents(cluster) if heal else []
    act(2)
    if heal:
        started[1].kill()
        cluster.agent(2)
        wait_until_ready(cluster)
    act(3)
    for name in list(places):
        register(name)
    sip.request(*calls.pop(0))
    # A repair follows its cause within five seconds.
    time.sleep(6)
    wait("no repair waits", lambda: not heal or not any(get(node, "/v1/repairs")["waiting"] for node in NODES))
    return effects(cluster, logs)


@pytest.mark.parametrize("pause, auto_sync", [(3, 0), (0, 0), (3, 1)], ids=["usual", "quick_changes", "auto_sync"])
def test_a_healthy_cluster_has_the_same_effects(cluster, pause, auto_sync):
    plain, healed = (play(cluster, heal, pause, auto_sync) for heal in (False, True))
    for words in (*EVENTS, "INSERT acc", "UPDATE location", "DELETE location", "UPDATE dialog", "DELETE dialog", "BYE"):
        assert any(words in effect for effect in plain), f"the traffic causes no {words}"
    assert healed == plain, f"only with agents: {dict(healed - plain)}; only without: {dict(plain - healed)}"


def test_each_phone_has_one_pinger_after_a_restart_inside_a_cut(cluster):
    sip = cluster.start(phones=ListeningPhones)
    start_agents(cluster)
    names = [f"nat{number}" for number in range(30)]
    for name in names:
        sip.register(1, name)
    restarted = cluster.servers[1]
    with filtered(CUT):
        restarted.kill()
        restarted.start(seed=False)
        wait("the agent restores the phones", lambda: restarted.users() == set(names), 30)
    cluster.settle()
    wait_until_ready(cluster)
    # The update at the end of this sync names only the dialogs.
    restarted.ask("dlg_cluster_sync")
    time.sleep(3)
    assert (pingers := count_pingers(sip)) == collections.Counter(names), pingers


def count_pingers(sip):
    sip.requests.clear()
    time.sleep(7)
    return collections.Counter(re.search(r"sip:(\w+)", request)[1] for request in set(sip.requests))


def test_a_missed_end_of_a_sync_is_told_again(cluster):
    sip = cluster.start(phones=ListeningPhones)
    names = [f"nat{number}" for number in range(60)]
    for name in names:
        sip.register(1, name)
    # Server 1 gets the state that it has after a lost update of server 2. The path keeps it from the others.
    body = counted("clusterer-internal") + struct.pack("<8i", 9, 1, 2, 0, int(time.time()) + 1, 1, 2, 1)
    body += counted("usrloc-contact-repl") + struct.pack("<5i", 0, 0, 2, 2, 3)
    forge(2, 1, 1, body, 0.5)
    assert len(count_pingers(sip)) < len(names), "all phones get pings without agents"
    start_agents(cluster)
    wait("the agent repairs it", lambda: any(repair["kind"] == "sync" for repair in repairs(1)), 30)
    time.sleep(1)
    assert (pingers := count_pingers(sip)) == collections.Counter(names), pingers


# MARK: Pipes


def test_a_rate_limit_holds_inside_a_cut(cluster):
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
    cluster.start(window, replacing("sl_send_reply", check))
    start_agents(cluster)
    assert all(are_accepted(1, 2))
    wait("all servers count 2", lambda: all_count(2))
    with filtered(CUT):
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
        return cluster.is_linked()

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
def gateways(cluster, *edits, heal="on"):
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

    def configure(text, server):
        settings = {"dispatcher": dict(ds_ping_interval=1, ds_probing_mode=1, cluster_probing_mode="by-shtag"),
                    "load_balancer": dict(probing_interval=1),
                    "drouting": dict(probing_interval=1, cluster_probing_mode="by-shtag")}
        lines = database(cluster, server, settings, "".join(f"""
            INSERT INTO dispatcher (setid, destination) VALUES (1, 'sip:{host}');
            INSERT INTO load_balancer (group_id, dst_uri, resources, probe_mode) VALUES (1, 'sip:{host}', 'calls=9', 2);
            INSERT INTO dr_gateways (gwid, type, address, probe_mode) VALUES ('{host}', 0, '{host}', 2);
            """ for host in map(address, GATEWAYS))) + parameters("tm", fr_timeout=3)
        for name, values in settings.items():
            lines += parameters(name, cluster_id=1, cluster_sharing_tag="vip", **values)
        return edited(text, server, lines)

    silent, ended, threads = set(), threading.Event(), []
    try:
        for number in GATEWAYS:
            gateway = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            gateway.bind((address(number), 5060))
            gateway.settimeout(0.2)
            threads.append(threading.Thread(target=answer, args=(gateway, number)))
            threads[-1].start()
        cluster.start(configure, *edits)
        start_agents(cluster, heal)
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

    wait(step, lambda: all(one == expected for one in found().values()), seconds, explain=found)


def move_tag(cluster, node, owners):
    cluster.servers[node - 1].take_tag()
    wait(f"the servers {owners} have the tag", lambda: cluster.owners() == owners)


def follow_probes(cluster, silent):
    with filtered(CUT):
        silent.add(REFUSING)
        expect(cluster, failed(101), "a gateway fails")
        silent.symmetric_difference_update({REFUSING, (102, 1)})
        expect(cluster, failed(102), "it returns, and another one fails")


def test_probes_reach_a_server_inside_a_cut(cluster):
    with gateways(cluster) as silent:
        follow_probes(cluster, silent)
        cluster.settle()
        holds(8, "the states last", lambda: all(states(server) == failed(102) for server in cluster.servers))


def test_probes_follow_the_tag_inside_a_cut(cluster):
    with gateways(cluster) as silent:
        with filtered(CUT):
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


def test_probes_reach_a_server_after_the_agents_were_apart(cluster):
    with gateways(cluster) as silent:
        silent.add(REFUSING)
        expect(cluster, failed(101), "a gateway fails")
        with filtered(APART):
            silent.symmetric_difference_update({REFUSING, (102, 1)})
            expect(cluster, failed(102), "it returns, and another one fails", (1, 3))
            holds(5, "server 2 is cut off", lambda: states(cluster.servers[1]) == failed(101))
        expect(cluster, failed(102), "the agents meet")


def test_probes_of_a_host_without_a_network_do_not_spread(cluster):
    with gateways(cluster) as silent:
        move_tag(cluster, 2, [2])
        with filtered(APART):
            silent.update({(101, 2), (102, 2), (103, 2), (101, 1)})
            expect(cluster, failed(*GATEWAYS), "server 2 sees all gateways fail", [2])
            move_tag(cluster, 1, [1, 2])
            expect(cluster, failed(101), "server 1 probes", (1, 3))
        # The agents meet first, so only they can spread the failures.
        with filtered(CUT):
            silent.difference_update({(102, 2), (103, 2)})
            holds(10, "the others keep their states", lambda: states(cluster.servers[2]) == failed(101))
        cluster.settle()
        # Server 1 has the tag already, so it would announce nothing.
        move_tag(cluster, 3, [3])
        move_tag(cluster, 1, [1])
        expect(cluster, failed(101), "server 1 probes alone")
        holds(45, "the states last", lambda: all(states(server) == failed(101) for server in cluster.servers))


def test_a_report_lists_probes_and_writes_none(cluster):
    with gateways(cluster, heal="report") as silent, filtered(CUT):
        silent.add((101, 1))
        expect(cluster, failed(101), "a gateway fails", (1, 3))
        wait("each module has a repair", lambda: len({r["name"] for r in repairs(2) if address(101) in r["name"]}) == 3)
        holds(5, "server 2 is unchanged", lambda: states(cluster.servers[1]) == WORKING)
        assert not any(repair["written"] for node in NODES for repair in repairs(node))


def test_servers_that_share_only_gateways_heal(cluster):
    # load_balancer needs the module dialog, but not its replication.
    others = without(r'"(usrloc|registrar|nathelper|ratelimit)[".]|modparam\("dialog"')
    for server in cluster.servers:
        server.is_synced = lambda: True
    with gateways(cluster, others, routing("route { exit; }\n")) as silent:
        follow_probes(cluster, silent)
        # Gateway 102 is about to return, so its old probes must time out first (see REFUSING).
        silent.symmetric_difference_update({(102, 1), (102, 1, 503)})
        time.sleep(4)
        with filtered(APART):
            silent.clear()
            expect(cluster, WORKING, "all gateways work", (1, 3))
            holds(5, "server 2 is cut off", lambda: states(cluster.servers[1]) == failed(102))
        expect(cluster, WORKING, "the agents meet")
