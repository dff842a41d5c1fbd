#!/usr/bin/env python3
"""Tests that agents heal each set-up rightly, or refuse it with its cause. Run it as healing.py.

The servers also need mid_registrar, cachedb_redis and the modules of members.py. A federation needs redis-server.
Each checkout is also mixed with the next older one among the arguments.
"""

import contextlib
import json
import os
import re
import sqlite3
import subprocess
import sys
import time
from pathlib import Path

import library
import live
import members
from agents import NODES, get
from healing import APART, CUT, healing_problem, repairs
from live import address, wait
from phones import Phones


class Truth(Phones):
    """Phones that know which contacts and calls each server must have. They are the main registrar, too."""

    def __init__(self, keeps_twins):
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
    return {*server.calls(), *((aor.split("@")[0], call_id, cseq) for aor, _, call_id, cseq in server.contacts())}


def adding(text, *lines):
    return text.replace("route {", "\n".join([*lines, "route {"]), 1)


class Cluster(members.Cluster):
    def set_up(self, edit=lambda text, node: text, auto_sync=False, keeps_twins=False, second=None):
        """Starts servers that list the row. `second` is another checkout for server 2."""
        self.servers[1].checkout = second or self.servers[0].checkout
        self.start_servers(edit, auto_sync=auto_sync)
        self.phones = Truth(keeps_twins)

    def start_agents(self, settings="heal: on", nodes=NODES):
        self.settings = settings
        for node in nodes:
            self.agent(node)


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
    with library.filtered(APART if is_apart else CUT):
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
            if (size := library.size(server)) != weight * len(phones.byes)], lasting=1)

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
        finding for node in NODES for finding in get(node, "/v1/findings")["findings"]
        if finding["rule"] not in warnings])


def check_refusal(cluster, cause, nodes=NODES, more=lambda: None):
    """Splits once. The agents of `nodes` must name `cause`, and write no record. `more` makes further changes."""
    def expect_cause():
        expect(f"the agents say '{cause}'", lambda: [
            (node, text) for node in nodes if not re.search(cause, text := obstacle(node) or "no obstacle")], lasting=2)

    expect_cause()
    change = prepare_changes(cluster.phones, "cut")
    expect_cause()
    for node in nodes:
        steps = cluster.look("agent", "check", "--json", "--http", f"{address(node)}:5580").splitlines()
        step, = (step for step in map(json.loads, steps) if step["name"] == "heal")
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


def calls_without_a_tag_heal(cluster):
    cluster.set_up(lambda text, _: text.replace('set_dlg_sharing_tag("host1");', ""), auto_sync=True)
    for node in NODES:
        cluster.phones.dial(node)
    cluster.start_agents()
    # Each server counts all calls without a tag as its own, and adds the counts of the others.
    check_healing(cluster, weight=len(NODES), warnings=("calls-counted-twice", "wrong-setting"))


def with_twins(text, _):
    return adding(text, 'modparam("usrloc", "matching_mode", 1)')


def twins_heal_after_an_earlier_pair(cluster):
    cluster.set_up(with_twins, keeps_twins=True)
    for call_id in ("one", "other"):
        cluster.phones.register(1, "pair", call_id)
    cluster.start_agents()
    check_healing(cluster)


def twins_heal_if_the_first_pair_arises_in_the_cut(cluster):
    cluster.set_up(with_twins, keeps_twins=True)
    cluster.start_agents()
    check_healing(cluster)


def start_mid_registrar(cluster, mode):
    def edit(text, _):
        relay = f'mid_registrar_save("location"); if ($retcode == 1) {{ $du = "sip:{address(100)}:5060"; t_relay(); }}'
        text = text.replace('save("location");', relay).replace('"registrar.so"', '"mid_registrar.so"')
        return adding(text, f'modparam("mid_registrar", "mode", {mode})')

    cluster.set_up(edit)
    cluster.start_agents()
    cluster.phones.register(1, "first")


def a_mid_registrar_that_mirrors_heals(cluster):
    start_mid_registrar(cluster, 0)
    check_healing(cluster)


def a_mid_registrar_that_throttles_is_refused(cluster):
    for mode in (1, 2):
        start_mid_registrar(cluster, mode)
        check_refusal(cluster, "mid_registrar")


def with_sites(cluster, text, node):
    """Moves the nodes into a table, in which the servers 1 and 2 form one site, and server 3 another."""
    file = Path(cluster.directory, f"nodes{node}.db")
    file.unlink(missing_ok=True)
    with contextlib.closing(sqlite3.connect(file)) as database, database:
        for name in ("standard", "clusterer"):
            database.executescript(Path(cluster.servers[0].checkout, f"scripts/sqlite/{name}-create.sql").read_text())
        for number, url in re.findall(r'_node_info", "cluster_id=1, (?:node_id=(\d+), )?url=([^",]+)', text):
            number = int(number or node)
            database.execute(
                "INSERT INTO clusterer (cluster_id, node_id, url, sip_addr, flags) VALUES (1, ?, ?, ?, ?)",
                (number, url, {1: address(1), 2: address(1), 3: address(3)}.get(number), "seed" * (number in (1, 3))))
    text = re.sub(r".*_node_info.*\n", "", text).replace('"db_mode", 0', f'"db_url", "sqlite://{file}"')
    return text.replace('loadmodule "clusterer.so"', 'loadmodule "db_sqlite.so"\nloadmodule "clusterer.so"')


@contextlib.contextmanager
def federation(cluster):
    """Starts two sites. They share all contacts before 4.0, because only then can Redis hold a federation."""
    def edit(text, node):
        text = with_sites(cluster, text, node)
        if cluster.release < "4":
            return text
        text = text.replace("full-sharing-cluster", "federation-cachedb-cluster")
        text = text.replace('"use_domain", 0', '"use_domain", 1')
        text = text.replace('loadmodule "usrloc.so"', 'loadmodule "cachedb_redis.so"\nloadmodule "usrloc.so"')
        return adding(text, 'modparam("usrloc", "cachedb_url", "redis://127.0.0.1:7001/")')

    redis = subprocess.Popen(["redis-server", "--port", "7001", "--save", ""], stdout=subprocess.PIPE, text=True)
    with redis:
        try:
            assert any("Ready to accept" in line for line in redis.stdout), "Redis does not start"
            cluster.set_up(edit)
            yield
        finally:
            redis.kill()


def sites_that_share_all_heal(cluster):
    cluster.set_up(lambda text, node: with_sites(cluster, text, node))
    cluster.start_agents()
    expect("the agents doubt", lambda: [node for node in NODES if "federation" not in str(obstacle(node))])
    cluster.phones.register(1, "first")
    check_healing(cluster)


def a_federation_with_sip_address_is_refused(cluster):
    with federation(cluster):
        cluster.start_agents(f"heal: on\nsip-address: {address(1)}", (1, 2))
        cluster.start_agents(f"heal: on\nsip-address: {address(3)}", (3,))
        check_refusal(cluster, "federation")


def a_federation_without_sip_address_is_refused(cluster):
    if cluster.release < "4":
        return print("  skipped: only from 4.0 on can Redis hold a federation")
    with federation(cluster):
        cluster.start_agents()
        check_refusal(cluster, "federation")


def links_with_tls_heal(cluster):
    key, certificate = f"{cluster.directory}/key.pem", f"{cluster.directory}/certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=cluster", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    values = {"match_ip_address": "*", "certificate": certificate, "private_key": key, "ca_list": certificate,
              "verify_cert": 1, "require_cert": 1}
    lines = [f'loadmodule "{name}.so"' for name in ("tls_openssl", "tls_mgm", "proto_bins")]
    for side in ("server", "client"):
        lines += [f'modparam("tls_mgm", "{side}_domain", "{side}")']
        lines += [f'modparam("tls_mgm", "{name}", "[{side}]{value}")' for name, value in values.items()]
    modules = "\n".join(lines)
    cluster.set_up(lambda text, _: text.replace("=bin:", "=bins:").replace('loadmodule "proto_bin.so"', modules))
    cluster.scheme = "bins"
    cluster.start_agents(f"heal: on\ncertificate: {certificate}\nkey: {key}\ntrust: {certificate}")
    check_healing(cluster)


def mixed_releases_heal_or_are_refused(cluster):
    if not (older := cluster.older_checkout()):
        return
    print(f"  server 2 runs from {older}")
    cluster.set_up(second=older)
    cluster.start_agents()
    if live.release_of(older) < (3, 5) <= live.release_of(cluster.servers[0].checkout):
        check_refusal(cluster, "whose packets differ")
    else:
        check_healing(cluster)


def a_cluster_without_a_database_heals(cluster):
    """The servers list only each other, so the agents introduce themselves."""
    cluster.set_up(lambda text, _: re.sub(rf".*node_id=({members.ROW}|{live.MEMBER}),.*\n", "", text))
    # Servers tell each other the URL of the row. On separate hosts, it leads each to its own agent.
    rules = "".join(f"ip saddr {address(node)} tcp dport 5611-5613 dnat to 127.0.0.1:{5610 + node};" for node in NODES)
    table = f"table ip rows {{ chain out {{ type nat hook output priority 0; {rules} }}; }}"
    subprocess.run(["nft", table], check=True)
    try:
        for node in NODES:
            config = Path(cluster.directory, f"agent{node}.yaml")
            config.write_text(f"mi: http://{address(node)}:8888/mi\nheal: on\nagent: {{http: '{address(node)}:5580', "
                              f"key-file: key, row: '{members.ROW}=bin:127.0.0.1:{5610 + node}'}}\n")
            cluster.launch("agent", "--json", "--config", str(config), "--state", f"{cluster.directory}/state{node}")
        check_healing(cluster)
    finally:
        subprocess.run(["nft", "delete table ip rows"], check=True)


def check_unlogged_host(cluster, cause):
    def return_at_third_server():
        cluster.phones.register(1, "stays-cut1", expires=0)
        wait("server 3 drops the phone", lambda: "stays-cut1" not in cluster.servers[2].users())
        cluster.phones.register(3, "stays-cut1")

    cluster.start_agents(nodes=(1, 2))
    check_refusal(cluster, f"node 3 .*{cause}", (1, 2), return_at_third_server)


def a_host_without_an_agent_is_refused(cluster):
    cluster.set_up()
    check_unlogged_host(cluster, "agent")


def a_host_whose_agent_does_not_heal_is_refused(cluster):
    cluster.set_up()
    cluster.start_agents("", (3,))
    check_unlogged_host(cluster, "heal")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("healing set-ups skipped: cutting links needs root")
    else:
        sys.exit(live.main(Cluster, [
            calls_without_a_tag_heal, twins_heal_after_an_earlier_pair, twins_heal_if_the_first_pair_arises_in_the_cut,
            a_mid_registrar_that_mirrors_heals, a_mid_registrar_that_throttles_is_refused,
            sites_that_share_all_heal, a_federation_with_sip_address_is_refused,
            a_federation_without_sip_address_is_refused, links_with_tls_heal, mixed_releases_heal_or_are_refused,
            a_cluster_without_a_database_heals, a_host_without_an_agent_is_refused,
            a_host_whose_agent_does_not_heal_is_refused]))
