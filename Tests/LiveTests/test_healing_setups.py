"""Tests that agents heal each set-up rightly, or refuse it with its cause."""

import contextlib
import re
import subprocess
import time

import pytest
from harness.agents import at, findings, healing_problem, repairs, wait_for_health
from harness.cluster import MEMBERS
from harness.configuration import (
    FEDERATION,
    WITHOUT_MEMBER,
    edited,
    mid_registrar,
    modules,
    parameters,
    replacing,
    tls,
    without,
)
from harness.faults import APART, CUT, filtered
from harness.mi import interface
from harness.network import NODES, ROW, address
from harness.phones import Phones
from harness.server import release_of
from harness.stores import start_redis
from harness.waiting import wait

pytestmark = pytest.mark.cluster(**MEMBERS)


class Truth(Phones):
    """Phones that know which contacts and calls each server must have. They are the main registrar, too."""

    def __init__(self, keeps_twins=False):
        self.keeps_twins, self.contacts, self.byes, self.unprompted = keeps_twins, {}, {}, []
        super().__init__()

    def send(self, lines, server):
        # An answer with a single Via belongs to a request that a server has made itself.
        if lines[0].startswith("SIP/") and sum(line.startswith("Via:") for line in lines) == 1:
            self.unprompted.append((server[0], re.search(r"From: <?sip:([^@]+)", "\n".join(lines))[1]))
        super().send(lines, server)

    def register(self, node, name, call_id=None, expires=3600):
        number, key = next(self.numbers), (name, call_id or name)
        self.request(node, "REGISTER", name, f"Expires: {expires}", number=number, call_id=call_id)
        self.contacts = {other: cseq for other, cseq in self.contacts.items()
                         if other != key and (self.keeps_twins or other[0] != name)}
        if expires:
            self.contacts[key] = number

    def dial(self, node):
        bye = self.call(node)
        self.byes[bye[2]] = bye
        return bye[2]

    def hang_up(self, call):
        self.request(*self.byes.pop(call))

    def records(self):
        return {*self.byes, *((*key, cseq) for key, cseq in self.contacts.items())}


def records(server):
    # A server lists a contact that it has marked as deleted until its timer frees it.
    contacts = ((aor, one) for aor, listed in server.dump().items() for one in listed if one["Expires"] != "deleted")
    return {*server.calls(), *((aor.split("@")[0], one["Callid"], one["Cseq"]) for aor, one in contacts)}


def obstacle(node):
    try:
        return healing_problem(node)
    except OSError:
        return "the agent does not answer"


def written(nodes=NODES):
    return [(repair["node"], repair["action"], repair["aor"], repair["callid"], repair["reason"])
            for node in nodes for repair in repairs(node) if repair["written"]]


def expect(description, faults, seconds=40, lasting=0):
    """Waits until `faults` has returned nothing true for `lasting` seconds."""
    end, since = time.monotonic() + seconds, None
    while True:
        found, now = faults(), time.monotonic()
        since = None if found else since or now
        if since and now - since >= lasting:
            return
        assert not found or now < end, f"not within {seconds} s: {description}, but {found}"
        time.sleep(0.2)


def expect_truth(cluster, description, lasting=0):
    def faults():
        truth = cluster.phones.records()
        return [f"server {server.node} lacks {truth - own or None} and has {own - truth or None}"
                for server in cluster.servers if (own := records(server)) != truth]

    expect(f"the servers are right {description}", faults, lasting=lasting)


@contextlib.contextmanager
def split(cluster, is_apart=False):
    """Cuts server 2 off, and optionally its agent."""
    with filtered(APART if is_apart else CUT):
        yield
    cluster.settle()


def prepare_changes(phones, label):
    """Makes phones and calls at the servers 1 and 2. Returns a function that changes them, and makes others."""
    calls = {node: phones.dial(node) for node in (1, 2)}
    for node in (1, 2):
        phones.dial(node)
        for name in ("stays", "refreshes", "leaves", "roams", "reboots"):
            phones.register(node, f"{name}-{label}{node}")

    def change():
        for node in (1, 2):
            brief, suffix = phones.dial(node), f"-{label}{node}"
            phones.dial(node)
            phones.register(node, "new" + suffix)
            phones.register(node, "refreshes" + suffix)
            phones.register(node, "leaves" + suffix, expires=0)
            phones.register(3 - node, "roams" + suffix, expires=0)
            phones.register(node, "reboots" + suffix, call_id="again" + suffix)
            phones.hang_up(calls[node])
            phones.hang_up(brief)

    return change


def check_healing(cluster, weight=1, warnings=()):
    """Splits twice, the second time with the agents.

    `weight` is how often healthy servers count one call, and `warnings` the rules that the set-up itself breaks.
    """
    phones = cluster.phones

    def expect_counts():
        expect(f"each server counts {weight} × {len(phones.byes)} calls", lambda: [
            (server.node, size) for server in cluster.servers
            if (size := server.profile_size()) != weight * len(phones.byes)], lasting=1)

    for label, is_apart in (("near", False), ("apart", True)):
        expect("the agents heal", lambda: [cause for cause in map(obstacle, NODES) if cause], 60, lasting=1)
        change = prepare_changes(phones, label)
        expect_truth(cluster, f"before the cut '{label}'", lasting=3)
        expect_counts()
        with split(cluster, is_apart):
            change()
            if is_apart:
                # Agents carry only changes of the last three seconds, so these need a comparison.
                time.sleep(4)
                assert not any(f"new-{label}{3 - s.node}" in s.users() for s in cluster.servers[:2]), "the cut leaks"
            else:
                expect_truth(cluster, "inside the cut")
        expect_truth(cluster, f"after the cut '{label}'", lasting=3)
        expect_counts()
        assert {(2, f"new-{label}1"), (1, f"new-{label}2")} <= {(node, aor) for node, _, aor, *_ in written()}
    harm = [repair for repair in written()
            if repair[1] == "remove" and (repair[2:4] in phones.contacts or repair[3] in phones.byes)]
    assert not harm, f"agents have removed live records: {harm}"
    for call in list(phones.byes):
        phones.hang_up(call)
    expect_truth(cluster, "after all calls")
    expect_counts()
    caused = sorted({(address(node), aor) for node, _, aor, *_ in written()}.intersection(phones.unprompted))
    assert not caused, f"repairs have caused requests: {caused}"
    expect("the agents find no other fault", lambda: [
        finding for node in NODES for finding in findings(node) if finding["rule"] not in warnings])


def check_refusal(cluster, cause, nodes=NODES, more=lambda: None):
    """Splits once. The agents of `nodes` must name `cause`, and write no record. `more` makes further changes."""
    def expect_cause():
        expect(f"the agents say '{cause}'", lambda: [
            (node, text) for node in nodes if not re.search(cause, text := obstacle(node) or "no obstacle")], lasting=2)

    expect_cause()
    change = prepare_changes(cluster.phones, "cut")
    expect_cause()
    for node in nodes:
        listed = cluster.look_at_json("agent", "check", *at(node))
        step, = (step for step in listed if step["name"] == "heal")
        assert not step["active"] and re.search(cause, step["state"]), step
    print(f"  refused: {obstacle(nodes[0])}")
    before = [records(server) for server in cluster.servers]
    with split(cluster):
        change()
        more()
        # An agent that writes does so within a second.
        time.sleep(4)
    expect_cause()
    truth, faults = cluster.phones.records(), []
    for server, former in zip(cluster.servers, before, strict=True):
        own = records(server)
        phones = {record[0] for record in former} & {key[0] for key in cluster.phones.contacts}
        lost = (former & truth) - own | phones - {record[0] for record in own}
        faults += [f"server {server.node} has lost {lost}"] * bool(lost)
    # Freeing a link changes no record (HE-29).
    writes = [repair for repair in written(nodes) if repair[4] != "stuck"]
    assert not faults and not writes, f"{faults}; written: {writes}"
    assert not any(user.startswith("new-cut2") for user in cluster.servers[0].users()), "the cut leaks"


@pytest.mark.cluster(auto_sync=True)
def test_calls_without_a_tag_heal(cluster):
    cluster.start(replacing('set_dlg_sharing_tag("host1");', ""), phones=Truth)
    # Such calls would keep the loopback node down.
    cluster.start_agents("heal: on")
    expect("the agents heal", lambda: [cause for cause in map(obstacle, NODES) if cause], 60, lasting=1)
    for node in NODES:
        cluster.phones.dial(node)
    # Each server counts all calls without a tag as its own, and adds the counts of the others.
    check_healing(cluster, weight=len(NODES), warnings=("calls-counted-twice", "wrong-setting"))


@pytest.mark.parametrize("earlier", [("one", "other"), ()], ids=["after_an_earlier_pair", "first_pair_in_the_cut"])
def test_twins_heal(cluster, earlier):
    cluster.start(parameters("usrloc", matching_mode=1), phones=lambda: Truth(keeps_twins=True))
    for call_id in earlier:
        cluster.phones.register(1, "pair", call_id)
    cluster.start_agents("heal: on")
    check_healing(cluster)


@pytest.mark.parametrize("mode", [0, 1, 2])
def test_a_mid_registrar_heals(cluster, mode):
    cluster.start(mid_registrar(mode), phones=Truth)
    cluster.start_agents("heal: on")
    cluster.phones.register(1, "first")
    check_healing(cluster)


def test_the_cache_heals(cluster):
    if release_of(cluster.checkout) < (3, 4):
        pytest.skip("a sync of the cache needs 3.4")
    def store(node, key, value, *lifetime):
        cluster.servers[node - 1].ask("cache_store", system="local", attr=key, value=value, **dict(lifetime))

    def values(server):
        answers = {key: server.try_to_ask("cache_fetch", system="local", attr=key) for key in keys}
        return {key: answer["value"] for key, answer in answers.items() if answer}

    cluster.start(modules("cachedb_local") + parameters(
        "cachedb_local", cachedb_url="local://", cache_collections="default/r", cluster_id=1))
    keys = [f"{name}{node}" for name in ("new", "changes", "leaves", "expires") for node in (1, 2)] + ["both"]
    for node in (1, 2):
        store(node, f"changes{node}", "old")
    cluster.start_agents("heal: on")
    wait_for_health(cluster)
    for node in (1, 2):
        store(node, f"leaves{node}", "old")
    time.sleep(3)
    with split(cluster, is_apart=True):
        for node in (1, 2):
            store(node, f"new{node}", "new")
            store(node, f"changes{node}", "new")
            store(node, f"expires{node}", "new", ("expire", 2))
            cluster.servers[node - 1].ask("cache_remove", system="local", attr=f"leaves{node}")
            store(node, "both", f"of {node}")
            time.sleep(2)
    truth = {"both": "of 2", **dict.fromkeys(["new1", "new2", "changes1", "changes2"], "new")}
    expect("the caches are right", lambda: [own for own in map(values, cluster.servers) if own != truth], lasting=3)
    wait_for_health(cluster)


def with_sites(text, server):
    """Moves the nodes into a table, in which the servers 1 and 2 form one site, and server 3 another."""
    sites, statements = {1: f"'{address(1)}'", 2: f"'{address(1)}'", 3: f"'{address(3)}'"}, ""
    for number, place in re.findall(r'_node_info", "cluster_id=1, (?:node_id=(\d+), )?url=([^",]+)', text):
        node = int(number or server.node)
        values = f"1, {node}, '{place}', {sites.get(node, 'NULL')}, '{'seed' * (node in (1, 3))}'"
        statements += f"INSERT INTO clusterer (cluster_id, node_id, url, sip_addr, flags) VALUES ({values});"
    file = server.create_database(server.directory / "nodes", ["clusterer"], statements)
    return edited(text, server, without("_node_info"), replacing('"db_mode", 0', f'"db_url", "sqlite://{file}"'),
                  replacing(modules("clusterer"), modules("db_sqlite", "clusterer")))


def start_federation(cluster):
    """Starts two sites. They share all contacts before 4.0, because only then can Redis hold a federation."""
    start_redis(cluster, 7001)
    cluster.start(with_sites, *[FEDERATION] * (cluster.release >= "4"), phones=Truth)


def test_sites_that_share_all_heal(cluster):
    cluster.start(with_sites, phones=Truth)
    cluster.start_agents("heal: on")
    expect("the agents doubt", lambda: [node for node in NODES if "federation" not in str(obstacle(node))])
    cluster.phones.register(1, "first")
    check_healing(cluster)


def check_calls_alone(cluster):
    """Splits once. The agents must heal the calls, and write no contact."""
    expect("the agents heal", lambda: [cause for cause in map(obstacle, NODES) if cause], 60, lasting=1)
    change = prepare_changes(cluster.phones, "cut")
    time.sleep(3)
    with split(cluster):
        change()
        time.sleep(4)
    expect("the calls are right", lambda: [
        server.node for server in cluster.servers if server.calls() != set(cluster.phones.byes)], lasting=3)
    assert not [repair for repair in written() if repair[2]]


def test_a_federation_with_sip_address_heals_only_calls(cluster):
    start_federation(cluster)
    cluster.start_agents(f"heal: on\nsip-address: {address(1)}", (1, 2))
    cluster.start_agents(f"heal: on\nsip-address: {address(3)}", (3,))
    check_calls_alone(cluster)


def test_a_federation_without_sip_address_heals_only_calls(cluster):
    if cluster.release < "4":
        pytest.skip("only from 4.0 on can Redis hold a federation")
    start_federation(cluster)
    cluster.start_agents("heal: on")
    check_calls_alone(cluster)


def test_only_the_listed_kinds_heal(cluster):
    cluster.start(phones=Truth)
    cluster.start_agents("heal: {mode: on, kinds: [dialogs]}")
    check_calls_alone(cluster)


def test_links_with_tls_heal(cluster):
    certificate, key = cluster.certificate("cluster")
    cluster.start(tls(certificate, key), phones=Truth)
    cluster.start_agents(f"heal: on\ncertificate: {certificate}\nkey: {key}\ntrust: {certificate}")
    check_healing(cluster)


def test_mixed_releases_heal(cluster, older):
    cluster.servers[1].checkout = older
    cluster.start(phones=Truth)
    cluster.start_agents("heal: on")
    check_healing(cluster)


@pytest.mark.cluster(row=False)
def test_a_cluster_without_a_database_heals(cluster):
    """The servers list only each other, so the agents introduce themselves."""
    cluster.start(WITHOUT_MEMBER, phones=Truth)
    # Servers tell each other the URL of the row. On separate hosts, it leads each to its own agent.
    rules = "".join(f"ip saddr {address(node)} tcp dport 5611-5613 dnat to 127.0.0.1:{5610 + node};" for node in NODES)
    table = f"table ip rows {{ chain out {{ type nat hook output priority 0; {rules} }}; }}"
    subprocess.run(["nft", table], check=True)
    for node in NODES:
        config = cluster.directory / f"agent{node}.yaml"
        config.write_text(f"mi: {interface(node)}\nheal: on\nagent: {{http: '{address(node)}:5580', "
                          f"key-file: key, row: '{ROW}=bin:127.0.0.1:{5610 + node}'}}\n")
        cluster.launch(
            "agent", "--json", "--stop-unlinks", "--config", config, "--state", cluster.directory / f"state{node}")
    check_healing(cluster)


def check_unlogged_host(cluster, cause):
    def return_at_third_server():
        cluster.phones.register(1, "stays-cut1", expires=0)
        wait("server 3 drops the phone", lambda: "stays-cut1" not in cluster.servers[2].users())
        cluster.phones.register(3, "stays-cut1")

    cluster.start_agents("heal: on", (1, 2))
    check_refusal(cluster, f"node 3 .*{cause}", (1, 2), return_at_third_server)


def test_a_host_without_an_agent_is_refused(cluster):
    cluster.start(phones=Truth)
    check_unlogged_host(cluster, "agent")


def test_a_host_whose_agent_does_not_heal_is_refused(cluster):
    cluster.start(phones=Truth)
    cluster.start_agents("", (3,))
    check_unlogged_host(cluster, "heal")
