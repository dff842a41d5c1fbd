#!/usr/bin/env python3
"""Tests the command line on a busy cluster with sharing tags. After each scenario, the servers must have lost nothing.

The arguments are those of live.py. The servers also need the modules in MODULES. Run it as root.
"""

import collections
import contextlib
import functools
import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.parse
import urllib.request
from pathlib import Path

import live
from live import CAPABILITY, MEMBER, Tool, address, url, wait
from phones import Phones

MODULES = "mi_fifo mi_datagram dialog ratelimit nathelper".split()
SCRIPT = """route {
  if (has_totag()) { if (loose_route()) t_relay(); exit; }
  if (is_method("OPTIONS")) { sl_send_reply(200, "OK"); exit; }
  rl_check("requests/b", 9000);
  if (is_method("REGISTER")) { if ($tU =~ "^nat") setbflag("NAT"); save("location"); exit; }
  record_route(); create_dialog(); set_dlg_sharing_tag("host%d");
  set_dlg_profile("calls/b"); set_dlg_profile("tenant/b", "acme"); t_relay();
}
"""
BOTH = ["--mi", f"http://{address(1)}:8888/mi", "--mi", f"http://{address(2)}:8888/mi"]


class Server(live.Server):
    auto_sync = True

    def configuration(self, seed):
        parameters = [
            ("mi_fifo", "fifo_name", f"{self.directory}/fifo"),
            ("mi_datagram", "socket_name", f"udp:{address(1)}:8080" if self.node == 1 else f"{self.directory}/socket"),
            *(("clusterer", "sharing_tag", f"host{n}/1={'active' if n == self.node else 'backup'}") for n in (1, 2)),
            ("dialog", "dialog_replication_cluster", 1),
            ("dialog", "profile_replication_cluster", 1),
            ("dialog", "profiles_no_value", "calls/b"),
            ("dialog", "profiles_with_value", "tenant/b; idle/b"),
            ("dialog", "cluster_auto_sync", int(self.auto_sync)),
            ("ratelimit", "pipe_replication_cluster", 1),
            ("nathelper", "natping_interval", 2),
            ("nathelper", "ping_threshold", 1),
            ("nathelper", "ping_nated_only", 1),
            ("nathelper", "sipping_bflag", "NAT"),
            ("nathelper", "sipping_from", "sip:ping@test"),
        ]
        base = super().configuration(seed).split("route {")[0]
        lines = [base.replace(":5060", ":5060 tag sip").replace("log_level=2", "log_level=3")]
        lines += [f'loadmodule "{module}.so"' for module in MODULES]
        lines += [f"modparam({json.dumps(parameter)[1:-1]})" for parameter in parameters]
        return "\n".join([*lines, SCRIPT % self.node])

    def users(self):
        return {contact[0] for contact in self.contacts()}

    def calls(self):
        return {dialog["callid"] for dialog in self.ask("dlg_list")["Dialogs"] if dialog["state"] < 5}

    def syncs(self):
        return len(re.findall("(?i)sync request", Path(self.log.name).read_text(errors="replace")))


class Cluster(live.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers, self.phones = [Server(checkout, directory, node) for node in (1, 2)], None
        Path(directory, "config.yaml").write_text(f"id: {MEMBER}\nlisten: {url(MEMBER)}\n")
        Path(directory, ".opensips-cli.cfg").write_text(f"[default]\nfifo_file: {self.servers[0].directory}/fifo\n")
        os.environ.update(HOME=directory, OPENSIPS_BIN_CONFIG=f"{directory}/config.yaml")
        self.log_positions = collections.Counter()

    def running(self):
        return [server for server in self.servers if server.process]

    def settle(self):
        """Waits until the running servers are linked and synced."""
        running = self.running()
        nodes = [server.node for server in running]

        def is_settled():
            return all(one.is_synced() and all(one.link(n) == "Up" for n in nodes if n != one.node) for one in running)

        for _ in range(8):
            with contextlib.suppress(AssertionError):
                # A seed becomes a donor after five to six seconds. Freeing links then can lose a sync request.
                wait("linked", is_settled, 10)
                break
            self.repeat_misrouted_syncs()
            if not [peer for server in running for peer in server.free_links(nodes)]:
                # A server of 4.0 that has missed a quick restart tells the new run nothing, so that one finds no donor.
                for server in running:
                    server.restart_links(node for node in nodes if node != server.node)
        wait("the servers are synced", lambda: all(server.is_synced() for server in self.running()), 60)
        # A sync that was misrouted before this point must not excuse the loss of a later one.
        self.read_logs()

    def settle_syncs(self):
        """Waits until new servers have synced all their data.

        A seed announces each capability in an update of its own. A peer can miss one of them (CL-23).
        A link that comes up makes the seed repeat them.
        """
        def are_synced():
            return all(item["state"] == "Ok" for server in self.running()
                       for cluster in server.ask("clusterer_list_cap")["Clusters"] if cluster["cluster_id"] == 1
                       for item in cluster["Capabilities"])

        try:
            wait("all data are synced", are_synced, 10)
        except AssertionError:
            seed, *peers = self.running()
            seed.restart_links(peer.node for peer in peers)
            self.settle()
            wait("all data are synced", are_synced, 10)

    def read_logs(self):
        """Returns what the servers have logged since the last call."""
        text = b""
        for server in self.servers:
            with open(server.log.name, "rb") as log:
                log.seek(self.log_positions[server.node])
                text += log.read()
                self.log_positions[server.node] = log.tell()
        return text.decode(errors="replace")

    def repeat_misrouted_syncs(self):
        """A donor can send a sync through a server that has no link yet (CL-83). Servers ask once (CL-50)."""
        logs = self.read_logs()
        for server in self.running():
            was_lost = re.search(rf"(?m)extra_packets: Failed to route .* id \[{server.node}\]$", logs)
            if was_lost and not server.is_synced():
                for command in ("ul_cluster_sync", "dlg_cluster_sync"):
                    with contextlib.suppress(KeyError):
                        server.ask(command)

    def load(self, auto_sync):
        if self.phones and Server.auto_sync == auto_sync:
            return
        self.kill()
        Server.auto_sync = auto_sync
        self.prepare(0)
        self.settle_syncs()
        self.phones = Phones()
        self.phones.begin()

    def kill(self):
        if self.phones:
            self.phones.close()
            self.phones = None
        super().kill()

    def launch(self, *arguments):
        self.tools.append(Tool(self.directory, arguments))
        return self.tools[-1]

    def look(self, *arguments, status=0):
        """Runs a command without the options of a member, and returns all that it prints."""
        tool = self.launch(*arguments)
        result, text = tool.finish(), tool.text(tool.output) + tool.text(tool.errors)
        assert result == status, f"{tool.name} ended with {result}: {text}"
        return text

    def check(self):
        assert not self.phones.failure, self.phones.failure
        assert not self.phones.unpinged(), "some phones get no pings"
        with self.phones.lock:
            wait("the servers have all phones", lambda: all(s.users() == self.phones.users for s in self.servers), 5)
            wait("they have exactly the calls", lambda: all(s.calls() == self.phones.calls for s in self.servers), 5)


SCENARIOS = []


def harmless(joins):
    """Registers a scenario. One that joins gets servers without cluster_auto_sync; the others must cause no sync."""

    def register(scenario):
        @functools.wraps(scenario)
        def checked(cluster):
            cluster.load(auto_sync=not joins)
            before = [server.syncs() for server in cluster.servers]
            scenario(cluster)
            cluster.check()
            assert joins or before == [server.syncs() for server in cluster.servers], "the servers synced"

        SCENARIOS.append(checked)

    return register


@harmless(joins=False)
def commands_need_no_option(cluster):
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
def datagrams_carry_short_answers(cluster):
    for place in (f"udp:{address(1)}:8080", f"unix:{cluster.servers[1].directory}/socket"):
        assert "sip:nat1@" in cluster.look("contacts", "--aor", "nat1", "--mi", place)
        assert "datagram" in cluster.look("dialogs", "--mi", place, status=1)


@harmless(joins=False)
def https_needs_a_trusted_certificate(cluster):
    pem, third = f"{cluster.directory}/mi.pem", live.Server(cluster.servers[0].checkout, cluster.directory, 3)
    request = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mi -addext subjectAltName=IP:{address(3)}".split()
    subprocess.run([*request, "-keyout", f"{pem}.key", "-out", pem], check=True, capture_output=True)
    lines = [f"socket=udp:{address(3)}:5060", f'mpath="{third.checkout}/modules/"']
    lines += [f'loadmodule "{module}.so"' for module in ("proto_udp", "httpd", "mi_http", "usrloc")]
    settings = dict(ip=address(3), tls_cert_file=pem, tls_key_file=f"{pem}.key")
    lines += [f'modparam("httpd", "{name}", "{value}")' for name, value in settings.items()]
    command = ["contacts", "--mi", f"https://{address(3)}:8888/mi"]
    third.configuration = lambda _: "\n".join([*lines, "route { exit; }"])
    third.answers = lambda: "not trusted" in cluster.look(*command, status=1)
    try:
        third.start()
        assert "0 contacts" in cluster.look(*command[:2], f"{command[2]}?trust={pem}")
    finally:
        third.kill()
    assert "Command not found" not in Path(third.log.name).read_text()


@harmless(joins=False)
def the_console_follows_the_traffic(cluster):
    def shown(kind):
        names, after = set(), ""
        while after is not None:
            query = urllib.parse.urlencode({"limit": 1000} | ({"after": after} if after else {}))
            with urllib.request.urlopen(f"http://{address(9)}:8080/v1/{kind}?{query}") as answer:
                page = json.load(answer)
            names, after = names | {record["callid"] for record in page[kind]}, page.get("next")
        return names

    cluster.launch("console", "--http", f"{address(9)}:8080")
    time.sleep(12)
    with cluster.phones.lock:
        wait("the console has the phones", lambda: shown("contacts") == cluster.phones.users, 5)
        wait("the console has the calls", lambda: shown("dialogs") == cluster.phones.calls, 5)


@harmless(joins=False)
def failover_nodes_cause_no_sync(cluster):
    plan = Path(cluster.directory, "plan.json")
    nodes = [
        dict(id=s.node, bin=url(s.node), mi=f"fifo:{s.directory}/fifo", ip=address(20 + s.node), member=20 + s.node)
        for s in cluster.servers
    ]
    plan.write_text(json.dumps({"tags": [{"name": "vip", "preference": [2]}], "nodes": nodes}))
    for node in "12":
        cluster.launch("failover", "--plan", str(plan), "--id", node)
    wait("the tag moves", lambda: [server.has_tag() for server in cluster.servers] == [False, True])
    assert "Nothing is wrong" in cluster.look("doctor", "--seconds", "15")


@harmless(joins=True)
def serving_takes_no_pings(cluster):
    store = f"sqlite:{cluster.directory}/{cluster.user()}.db"
    mirror = ("mirror", "--to", store)
    for command in (("join", "--no-packets", "--serve", CAPABILITY), mirror, (*mirror, "--restore")):
        # Any sync of dialogs can make a server of 4.0 lose the changes of that moment (DL-38).
        with cluster.phones.lock:
            time.sleep(1)
            tool = cluster.start(*command, "--json")
            wait("the member is synced", functools.partial(tool.events, "synced", capability=CAPABILITY))
            time.sleep(2)
        assert not cluster.phones.unpinged(), f"{tool.name} takes pings"
        if "--restore" in command:
            # The member announces itself every 10 seconds, and a server without a sync is reported after 18.
            assert "Nothing is wrong: 3 nodes" in cluster.look("doctor", "--seconds", "32", *BOTH)
        assert tool.stop() == 0


@harmless(joins=True)
def a_killed_member_joins_again(cluster):
    for _ in range(3):
        tool = cluster.join("--no-packets")
        time.sleep(1)
        tool.stop(signal.SIGKILL)
        cluster.run("contacts", "--timeout", "5")


@harmless(joins=True)
def a_member_finds_no_difference(cluster):
    for _ in range(3):
        cluster.run("diff")


@harmless(joins=True)
def wrong_counts_are_refused(cluster):
    send = ["send", "profile", "--to", url(1), "--as-member", url(MEMBER), "--id", str(MEMBER), "--to-node", "1"]
    send += ["--release", cluster.release, "--count", "7", "--profile"]
    for words in (["tenant"], ["idle/b"], ["calls", "--value", "a"], ["tenant", "--value", ""]):
        cluster.look(*send, *words, status=3)
    cluster.look(*send, "tenant/b", "--value", "other")
    size = functools.partial(cluster.servers[0].ask, "profile_get_size", profile="tenant/b", value="other")
    wait("the right count arrives", lambda: size()["Profile"]["count"] == 7, 5)


@harmless(joins=True)
def a_server_syncs_beside_a_joined_doctor(cluster):
    server = cluster.servers[1]
    cluster.start("doctor", "--watch")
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


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("busy tests skipped: capturing needs root")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
