#!/usr/bin/env python3
"""Tests agents that are members of their own servers, and may not capture. The arguments are those of busy.py.

The servers also need proto_bins, tls_mgm and tls_openssl. Run it as root in a network of its own, with nft and openssl.
"""

import contextlib
import http.server
import json
import os
import random
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

import agents
import busy
import library
import live
from agents import NODES, get, status, wait_for_health
from live import Tool, address, wait
from phones import Phones

ROW = 20


class Recorder(http.server.BaseHTTPRequestHandler):
    """Passes the requests of an agent to its server, and notes their methods."""
    methods = set()

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.note(json.loads(body)["method"])
        target = f"http://{self.server.server_address[0]}:8888/mi"
        with contextlib.suppress(OSError):
            answer = urllib.request.urlopen(
                urllib.request.Request(target, body, {"Content-Type": "application/json"}), timeout=20).read()
            self.send_response(200)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

    def note(self, method):
        self.methods.add(method)

    def log_message(self, *_):
        pass

    @classmethod
    @contextlib.contextmanager
    def running(cls):
        """Listens at port 8889 of each server."""
        proxies = [http.server.ThreadingHTTPServer((address(node), 8889), cls) for node in NODES]
        for proxy in proxies:
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            for proxy in proxies:
                proxy.shutdown()
                proxy.server_close()


class Cluster(agents.Cluster):
    """All servers are on one machine, so each lists the row at a port of its own."""

    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        Path(directory, "key").write_text(os.urandom(32).hex())
        wrapper = Path(directory, "without-capture")
        wrapper.write_text(f'#!/bin/sh\nexec setpriv --bounding-set -net_raw {Tool.path} "$@"\n')
        wrapper.chmod(0o755)
        self.capturing_tool, Tool.path = Tool.path, str(wrapper)

    def start_servers(self, edit, has_row=True, auto_sync=False):
        """Starts servers without records or agents. `edit` gets the text of a configuration, and the node."""
        def configure(text, node):
            url = f"bin:127.0.0.1:{5566 if node == 1 else 5610 + node}"
            row = f'modparam("clusterer", "neighbor_node_info", "cluster_id=1, node_id={ROW}, url={url}")\n'
            return edit(text.replace("route {", row * has_row + "route {", 1), node)

        self.kill()
        busy.Server.auto_sync, self.scheme = auto_sync, "bin"
        for server in self.servers:
            shutil.rmtree(f"{self.directory}/state{server.node}", ignore_errors=True)
            server.edit = lambda text, node=server.node: configure(text, node)
        self.restart()
        self.settle()
        self.settle_syncs()

    def begin(self, edit=lambda text: text, scheme="bin", settings=""):
        """Starts servers that list the row, and returns their agents."""
        self.start_servers(lambda text, _: edit(text))
        self.phones, self.scheme, self.settings = Phones(), scheme, settings
        library.traffic(self.phones, random.Random(1), 2, NODES)
        started = [self.agent(node) for node in NODES]
        wait_for_health(self)
        return started

    def send_phones(self, server, aor, count):
        """Stores phones on one server alone. Each gets its number in place of the {n} in `aor`."""
        route = ["--to", f"tcp:{address(server.node)}:5555", "--to-node", str(server.node), "--release", self.release]
        member = ["--as-member", live.url(live.MEMBER), "--id", str(live.MEMBER)]
        phones = ["--aor", aor, "--contact", "sip:{n}@10.0.0.1", "--count", str(count)]
        tool = self.launch("send", "contact", *route, *member, *phones)
        assert tool.finish(120) == 0, tool.text(tool.errors)

    def agent(self, node):
        # The first agent finds its row, and the others cannot tell theirs from a server of this machine.
        row = "" if node == 1 else f", row: '{ROW}={self.scheme}:127.0.0.1:{5610 + node}'"
        settings = self.settings.replace("NODE", str(node))
        interface = "" if "mi:" in settings else f"mi: http://{address(node)}:8888/mi\n"
        config = Path(self.directory, f"agent{node}.yaml")
        config.write_text(f"id: {live.MEMBER}\n{interface}{settings}\n"
                          f"agent: {{http: '{address(node)}:5580', key-file: key{row}}}\n")
        return self.launch("agent", "--json", "--config", str(config), "--state", f"{self.directory}/state{node}")


def steps(node):
    return {step["name"]: step for step in get(node, "/v1/nodes")["view"]["steps"]}


def check_copies(cluster, seconds=60):
    def are_right():
        first = cluster.servers[0]
        contacts, calls = get(2, "/v1/contacts?limit=1000")["contacts"], get(2, "/v1/dialogs?limit=1000")["dialogs"]
        return ({contact["aor"] for contact in contacts} == first.users() and calls
                and {call["callid"] for call in calls} == first.calls()
                and all(record["nodes"] == list(NODES) for record in contacts + calls))

    wait("the copies are right", are_right, seconds)


def members_need_neither_capture_nor_lists(cluster):
    with Recorder.running():
        started = cluster.begin(settings=(
            f"mi: http://127.0.34.NODE:8889/mi\nmirror: {cluster.directory}/mirrorNODE.db\n"
            "sockets: ['udp:127.0.34.NODE:5060 tag sip']"))
        assert all(steps(node)["row"]["active"] for node in NODES), steps(1)
        logs = [agent.text(agent.errors) for agent in started]
        starts = [(server, os.path.getsize(server.log.name)) for server in cluster.servers]
        for node in NODES:
            library.traffic(cluster.phones, random.Random(node), 7, [node])
            check_copies(cluster, 3)
            time.sleep(1)
        with sqlite3.connect(f"{cluster.directory}/mirror3.db") as store:
            wait("the mirror is right", lambda: cluster.servers[2].users() == {
                row[0] for row in store.execute("select username from location")})
        assert logs == [agent.text(agent.errors) for agent in started], [agent.text(agent.errors) for agent in started]
        # Here the servers change the same phones in quick succession.
        library.traffic(cluster.phones, random.Random(2), 15, NODES)
        check_copies(cluster)
        assert not any(agent.events("found") for agent in started), [agent.events("found") for agent in started]

        started[1].process.send_signal(signal.SIGSTOP)
        library.traffic(cluster.phones, random.Random(3), 12, NODES)
        assert status(cluster, 1)["state"] == "unproved"
        started[1].process.send_signal(signal.SIGCONT)
        started[2].stop(signal.SIGKILL)
        library.traffic(cluster.phones, random.Random(4), 3, NODES)
        cluster.agent(3)
        wait_for_health(cluster)
        check_copies(cluster)
        asked = "".join(Path(server.log.name).read_text(errors="replace")[start:] for server, start in starts)
        assert set(re.findall(r"Received sync request .* from node (\d+)", asked)) == {str(ROW)}, "the servers synced"
        assert not [name for name in Recorder.methods if name.endswith(("dump", "dlg_list", "dialog:list"))]


def members_find_a_difference_and_are_no_route(cluster):
    cluster.begin()
    first, second, _ = cluster.servers
    rules = "".join(f"ip saddr {address(a)} ip daddr {address(b)} tcp {port}port 5555 tcp flags & rst == 0 "
                    "reject with tcp reset;" for a, b in [(1, 2), (2, 1), (2, 3), (3, 2)] for port in "sd")
    with library.filtered(rules):
        for _ in range(15):
            time.sleep(1)
            assert str(first.links()[2]["next_hop"]) != str(ROW), "server 1 routes through its agent"
        assert status(cluster, 1)["state"] != "healthy", "the cut does not show"
        second.register("missed")
        time.sleep(3)
    cluster.settle()
    assert "missed" not in first.users(), "the change has arrived after the cut"

    def is_reported(node):
        return [(f["rule"], "missed" in str(f["evidence"])) for f in get(node, "/v1/findings")["findings"]] == [
            ("different-data", True)]

    wait("each agent reports the phone", lambda: all(map(is_reported, NODES)), 90)
    second.register("missed")
    wait_for_health(cluster)


def a_restarted_server_syncs_beside_a_member(cluster):
    cluster.begin()
    for pause in (0, 8):
        cluster.servers[2].kill()
        time.sleep(pause)
        cluster.servers[2].start(seed=False)
        cluster.settle()
        library.traffic(cluster.phones, random.Random(pause), 3, NODES)
        wait_for_health(cluster)
        assert steps(3)["row"]["active"], steps(3)
    assert cluster.servers[2].users() == cluster.servers[0].users()


def members_work_with_tls(cluster):
    key, certificate = f"{cluster.directory}/key.pem", f"{cluster.directory}/certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=cluster", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    parameters = [("server_domain", "in"), ("client_domain", "out")]
    for domain in ("in", "out"):
        values = {"match_ip_address": "*", "certificate": certificate, "private_key": key, "ca_list": certificate,
                  "verify_cert": 1, "require_cert": 1}
        parameters += [(name, f"[{domain}]{value}") for name, value in values.items()]
    modules = "".join(f'loadmodule "{name}.so"\n' for name in ("tls_openssl", "tls_mgm", "proto_bins"))
    modules += "".join(f'modparam("tls_mgm", "{name}", "{value}")\n' for name, value in parameters)
    cluster.begin(lambda text: text.replace("=bin:", "=bins:").replace('loadmodule "proto_bin.so"', modules), "bins",
                  f"certificate: {certificate}\nkey: {key}\ntrust: {certificate}")
    library.traffic(cluster.phones, random.Random(2), 8, NODES)
    check_copies(cluster)


def owners(cluster):
    return [server.node for server in cluster.running() if server.has_tag()]


def agents_move_tags_with_their_row(cluster):
    settings = "tags: [{name: vip, preference: [2, 1]}]\nfailover: {witnesses: [3]}"
    started = cluster.begin(settings=settings)
    assert owners(cluster) == [1], f"the tag has moved: {[agent.text(agent.output) for agent in started]}"
    cluster.look("failover", "move", "vip", "2", "--http", f"{address(3)}:5580")
    wait("server 2 has the tag", lambda: owners(cluster) == [2], 5)
    started[1].process.kill()
    cluster.look("agent", "fence", "--config", f"{cluster.directory}/agent2.yaml")
    assert 2 not in owners(cluster)
    wait("server 1 has the tag", lambda: owners(cluster) == [1], 8)
    cluster.agent(2)
    wait_for_health(cluster)
    assert started[0].stop() == 0
    wait("server 2 has the tag again", lambda: owners(cluster) == [2], 1.5)
    cluster.agent(1)
    wait_for_health(cluster)
    assert steps(1)["tags"]["active"], steps(1)
    cluster.servers[1].kill()
    wait("the tag leaves the dead server", lambda: owners(cluster) == [1], 5)


def mistakes_about_tags_are_not_healthy(cluster):
    started = cluster.begin()
    mistakes = {
        "the voter 4 is not heard": "tags: [{name: vip, preference: [1, 2]}]\nfailover: {witnesses: [3, 4]}",
        "no tag vpi, but vip": "tags: [{name: vpi, preference: [1, 2, 3]}]"}
    for words, settings in mistakes.items():
        cluster.settings = settings
        for agent in started:
            agent.stop()
        started = [cluster.agent(node) for node in NODES]
        wait(words, lambda words=words: words in str(status(cluster, 2).get("notChecked")), 30)
        assert not steps(2)["tags"]["active"]


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("members skipped: cutting links needs root")
    else:
        sys.exit(live.main(Cluster, [
            members_need_neither_capture_nor_lists, members_find_a_difference_and_are_no_route,
            a_restarted_server_syncs_beside_a_member, members_work_with_tls, agents_move_tags_with_their_row,
            mistakes_about_tags_are_not_healthy]))
