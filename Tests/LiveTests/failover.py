#!/usr/bin/env python3
"""Tests failover in ordinary operation, with two servers and their failover nodes.

The arguments are those of live.py. Run it as root in a network of its own, with nft and etcd.
"""

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

import library
import live
from live import Tool, address, url, wait


class Server(live.Server):
    def configuration(self, seed):
        row = 'modparam("clusterer", "neighbor_node_info", "cluster_id=1, node_id={}, url=bin:{}:5556")\n'
        rows = "".join(row.format(10 + n, address(n)) for n in (1, 2))
        text = super().configuration(seed).replace("vip/1=active", "vip/1=backup")
        return text.replace("route {", rows + 'route { if (is_method("OPTIONS")) { send_reply(200, "OK"); exit; }', 1)

    def signal(self, kind, number):
        for pid in self.processes[kind]:
            os.kill(pid, number)

    def start(self, seed=None):
        super().start(seed)
        # The management interface can answer before the workers exist. "TCP main" starts last.
        wait("all processes run", lambda: any("TCP main" in p["Type"] for p in self.ask("ps")["Processes"]))
        listed = self.ask("ps")["Processes"]
        kinds = {"SIP": "SIP receiver udp", "TCP": "TCP receiver", "MI": "HTTPD"}
        self.processes = {kind: [p["PID"] for p in listed if name in p["Type"]] for kind, name in kinds.items()}


class Cluster(live.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]

    def begin(self):
        self.kill()
        self.prepare(0)
        self.folder, self.nodes = Path(tempfile.mkdtemp(dir=self.directory)), {}
        os.environ["XDG_STATE_HOME"] = str(self.folder)

    def plan(self, voters=3, tag=(), **more):
        def server(n):
            return {"bin": url(n), "mi": f"http://{address(n)}:8888/mi", "member": 10 + n, "member-port": 5556}

        nodes = [{"id": n, "ip": address(n), **(server(n) if n < 3 else {})} for n in range(1, voters + 1)]
        work = {"started": f"touch {self.folder}/work$NODE", "ended": f"rm -f {self.folder}/work$NODE"}
        tags = [{"name": "vip", "preference": [1, 2], **work, **dict(tag)}]
        self.file = self.folder / "plan.json"
        self.file.write_text(json.dumps({"tags": tags, "nodes": nodes, **more}))

    def launch(self, *arguments):
        self.tools.append(Tool(self.directory, ["failover", *map(str, arguments)]))
        return self.tools[-1]

    def up(self, nodes, *options):
        """Starts or restarts nodes with the present plan."""
        for n in nodes:
            if n in self.nodes:
                self.nodes[n].stop()
            kind = ["--witness"] if n > 2 else []
            self.nodes[n] = self.launch("--plan", self.file, "--id", n, "--http", 8080 + n, *kind, *options)
            wait(f"node {n} listens", lambda n=n: health(n))

    def say(self, *arguments):
        tool = self.launch(*arguments)
        return tool.finish(), tool.text(tool.output) + tool.text(tool.errors)

    def owners(self):
        return [server.node for server in self.servers if server.process.poll() is None and server.has_tag()]

    def workers(self):
        return [n for n in (1, 2) if (self.folder / f"work{n}").exists()]

    def settle(self, *options, **plan):
        """Starts three nodes, and gives the tag to server 1."""
        self.begin()
        self.plan(**plan)
        self.up((1, 2, 3), *options)
        wait("all nodes are well", lambda: all(health(n) == 200 for n in (1, 2, 3)), 45)
        self.move(1)

    def move(self, node):
        assert self.say("move", "vip", node, "--http", 8083)[0] == 0
        wait(f"server {node} has the tag", lambda: self.owners() == [node], 10)

    def stays(self, seconds, test):
        end = time.time() + seconds
        while time.time() < end:
            assert test(), f"owners {self.owners()}, workers {self.workers()}"
            time.sleep(0.05)


def health(node):
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{8080 + node}/healthz", timeout=5).status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


def split(one, other):
    """Drops the packets between the failover nodes of two sides."""
    sides = ["{" + ",".join(map(address, side)) + "}" for side in (one, other)]
    rules = "".join(f"ip saddr {a} ip daddr {b} th dport 5560 drop;" for a, b in (sides, sides[::-1]))
    return library.filtered(rules)


def half_changed_voters_give_one_owner_in_a_split(cluster):
    cluster.settle()
    cluster.plan(5)
    cluster.up((4, 5, 2))
    time.sleep(4)
    assert "the plans differ" in cluster.say("status", "--http", 8081)[1]
    with split((1, 3), (2, 4, 5)):
        cluster.up((2, 4, 5))
        cluster.stays(10, lambda: len(cluster.owners()) <= 1 and cluster.workers() != [1, 2])
    cluster.up((3, 1))
    wait("the change ends", lambda: cluster.say("status", "--http", 8082)[1].count("opensips-bin:") == 0, 20)
    with split((1, 3), (2, 4, 5)):
        wait("the new majority has the tag", lambda: cluster.owners() == [2], 10)


def adoption_costs_no_outage(cluster):
    cluster.begin()
    cluster.servers[1].ask("clusterer_shtag_set_active", tag="vip/1")
    (cluster.folder / "work2").mkdir()
    cluster.plan(tag={"started": f"mkdir {cluster.folder}/work$NODE", "ended": f"rmdir {cluster.folder}/work$NODE"})
    assert cluster.say("check", "--plan", cluster.file, "--id", 2) == (0, "The plan fits the server.\n")
    right = cluster.file.read_text()
    for wrong in (f"{address(2)}:8888", f"{address(2)}:5555"):
        cluster.file.write_text(right.replace(wrong, f"{address(2)}:9"))
        assert cluster.say("check", "--plan", cluster.file, "--id", 2)[0] != 0
        cluster.up([2], "--adopt", "--memory", cluster.folder / "new")
        cluster.stays(3, lambda: cluster.owners() == cluster.workers() == [2])
    cluster.file.write_text(right)
    cluster.nodes.pop(2).stop()
    for node in (1, 3, 2):
        cluster.up([node], "--adopt", "--memory", cluster.folder / "new")
        cluster.stays(6, lambda: cluster.owners() == cluster.workers() == [2])
    assert cluster.say("status", "--http", 8081)[0] == 0
    cluster.move(1)
    wait("the work has moved", lambda: cluster.workers() == [1], 5)


def the_holder_may_start_first(cluster):
    cluster.begin()
    cluster.servers[1].ask("clusterer_shtag_set_active", tag="vip/1")
    cluster.plan()
    for node in (2, 1, 3):
        cluster.up([node], "--adopt", "--memory", cluster.folder / "new")
        cluster.stays(6, lambda: cluster.owners() == [2])
    assert cluster.say("status", "--http", 8081)[0] == 0


def stuck_sip_workers_lose_the_tag_unless_all_are_stuck(cluster):
    cluster.settle()
    for server in cluster.servers:
        server.signal("SIP", signal.SIGSTOP)
    cluster.stays(6, lambda: cluster.owners() == [1])
    cluster.servers[1].signal("SIP", signal.SIGCONT)
    wait("server 2 has the tag", lambda: cluster.owners() == [2], 5)
    assert health(1) == 503


def a_busy_management_interface_keeps_the_tag(cluster):
    cluster.settle()
    wait("the work runs", lambda: cluster.workers() == [1])
    cluster.servers[0].signal("MI", signal.SIGSTOP)
    try:
        cluster.stays(6, lambda: cluster.workers() == [1] and not cluster.servers[1].has_tag())
    finally:
        cluster.servers[0].signal("MI", signal.SIGCONT)
    assert cluster.owners() == [1]


def a_failing_check_or_command_moves_the_tag(cluster):
    marks = Path(tempfile.mkdtemp(dir=cluster.directory))
    started = f"echo >>{marks}/tries$NODE; test ! -e {marks}/broken$NODE"
    cluster.settle(check=f"test ! -e {marks}/sick$NODE", tag={"started": started})
    (marks / "sick1").touch()
    wait("server 2 has the tag", lambda: cluster.owners() == [2], 5)
    (marks / "sick1").rename(marks / "broken1")
    (marks / "tries1").write_text("")
    wait("node 1 is well", lambda: health(1) == 200)
    cluster.move(1)
    wait("server 2 has the tag again", lambda: cluster.owners() == [2], 5)
    assert (marks / "tries1").read_text() == "\n" * 3


def a_server_that_disobeys_is_reported_or_stopped(cluster):
    cluster.settle()
    cluster.servers[0].signal("TCP", signal.SIGSTOP)
    cluster.say("move", "vip", 2, "--http", 8083)
    wait("status reports it", lambda: "server 1 does not give up" in cluster.say("status", "--http", 8083)[1], 10)
    assert cluster.say("status", "--http", 8082)[0] == 3
    cluster.end_scenario()
    group = Path(cluster.directory, "group")
    cluster.settle(**{"last-resort": f"kill -KILL -$(cat {group})"})
    group.write_text(str(cluster.servers[0].process.pid))
    cluster.servers[0].signal("TCP", signal.SIGSTOP)
    cluster.say("move", "vip", 2, "--http", 8083)
    wait("server 2 has the tag", cluster.servers[1].has_tag, 5)
    assert cluster.servers[0].process.poll() is not None


def long_work_ends_with_its_lease(cluster):
    beat = Path(cluster.directory, "beat")
    cluster.settle(tag={"started": f"trap '' TERM; while sleep 0.05; do touch {beat}$NODE; done"})
    time.sleep(2)
    cluster.nodes[1].process.send_signal(signal.SIGSTOP)
    wait("server 2 has the tag", cluster.servers[1].has_tag, 5)
    moved = time.time()
    time.sleep(1)
    assert moved - 3 < Path(f"{beat}1").stat().st_mtime < moved
    # The stopped process still has the port of the member.
    cluster.servers[0].ask("clusterer_shtag_set_active", tag="vip/1")
    assert cluster.say("fence", "--plan", cluster.file, "--id", 1, "--http", 8081)[0] == 0


def numbers_and_drains_survive_a_restart_of_all_nodes(cluster):
    def fence():
        return int(json.loads(cluster.say("status", "--json", "--http", 8083)[1].splitlines()[0])["fence"] or 0)

    cluster.settle()
    for turn in range(40):
        cluster.move(2 - turn % 2)
    cluster.say("drain", 1, "--http", 8083)
    wait("server 2 has the tag", lambda: cluster.owners() == [2] and fence())
    before = fence()
    for node in cluster.nodes.values():
        node.stop(signal.SIGKILL)
    cluster.up((1, 2, 3))
    wait("the tag has an owner", fence)
    assert fence() > before
    cluster.stays(3, lambda: not cluster.servers[0].has_tag())


def init_writes_a_plan_that_fits_and_a_typo_shows(cluster):
    cluster.begin()
    tool = cluster.launch("init", "--mi", f"http://{address(1)}:8888/mi", "--witness-ip", address(3))
    assert tool.finish() == 0, tool.text(tool.errors)
    cluster.file = cluster.folder / "plan.yaml"
    cluster.file.write_text(tool.text(tool.output))
    assert cluster.say("check", "--plan", cluster.file, "--id", 1)[0] == 0
    assert cluster.say("check", "--plan", cluster.file, "--id", 2) == (3, "the server is node 1, not node 2\n")
    cluster.plan(tag={"name": "vpi"})
    cluster.up((1, 2, 3))
    time.sleep(6)
    status, text = cluster.say("status", "--http", 8081)
    assert status == 3 and "no tag vpi, but vip" in text and health(1) == 503
    assert [tag["Tag"] for tag in cluster.servers[0].ask("clusterer_list_shtags")] == ["vip"]


def the_tag_survives_the_leader_of_etcd_with_tls_and_a_login(cluster):
    folder = tempfile.mkdtemp(dir=cluster.directory)
    pem, key = f"{folder}/etcd.pem", f"{folder}/etcd.key"
    command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*command.split(), "-out", pem, "-keyout", key], check=True, capture_output=True)
    peers = ",".join(f"e{n}=http://127.0.0.1:238{n}" for n in (1, 2, 3))

    def etcd(n):
        client, peer = f"https://127.0.0.1:237{n}", f"http://127.0.0.1:238{n}"
        words = f"""etcd --name e{n} --data-dir {folder}/e{n}
            --listen-client-urls {client} --advertise-client-urls {client}
            --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster {peers}
            --cert-file {pem} --key-file {key}"""
        return subprocess.Popen(words.split(), stderr=subprocess.DEVNULL)

    def post(n, path, **body):
        command = ["curl", "-sf", "--cacert", pem, f"https://127.0.0.1:237{n}/v3/{path}", "-d", json.dumps(body)]
        return json.loads(subprocess.run(command, capture_output=True).stdout or "{}")

    def leader():
        for n in servers:
            if (state := post(n, "maintenance/status")) and state.get("leader") == state["header"]["member_id"]:
                return n
        return None

    servers = {n: etcd(n) for n in (1, 2, 3)}
    try:
        wait("etcd has a leader", leader, 30)
        post(1, "auth/user/add", name="root", password="secret")
        post(1, "auth/role/add", name="root")
        post(1, "auth/user/grant", user="root", role="root")
        assert post(1, "auth/enable") and not post(1, "kv/range", key="YQ==")
        cluster.settle(*(f"--etcd=https://root:secret@127.0.0.1:237{n}?trust={pem}" for n in servers))
        for _ in range(4):
            n = leader()
            servers[n].kill()
            cluster.stays(5, lambda: cluster.owners() == [1])
            servers[n].wait()
            servers[n] = etcd(n)
            cluster.stays(4, lambda: cluster.owners() == [1])
    finally:
        for server in servers.values():
            server.kill()
            server.wait()
    wait("a tag without an owner is unhealthy", lambda: health(1) == health(3) == 503, 10)


def agents_replace_the_processes_one_by_one(cluster):
    key = Path(cluster.directory, "key")
    key.write_text(os.urandom(32).hex())
    cluster.settle("--key-file", key)
    config = cluster.folder / "agent.yaml"
    config.write_text(f"tags: {cluster.file.name}\nagent: {{key-file: {key}}}\n")
    for n in (3, 2, 1):
        cluster.nodes[n].stop()
        options = ["--config", config, "--id", n, "--http", 8080 + n, "--state", cluster.folder / str(n)]
        cluster.tools.append(Tool(cluster.directory, ["agent", *map(str, options)]))
        wait("all nodes are well", lambda: all(health(n) == 200 for n in (1, 2, 3)), 45)
        for target in (2, 1):
            cluster.move(target)
            wait("the work follows", lambda target=target: cluster.workers() == [target], 5)
            cluster.stays(3, lambda target=target: cluster.owners() == [target])
    cluster.servers[0].kill()
    wait("server 2 has the tag", cluster.servers[1].has_tag, 5)
    cluster.kill()


SCENARIOS = [
    agents_replace_the_processes_one_by_one,
    half_changed_voters_give_one_owner_in_a_split,
    adoption_costs_no_outage,
    the_holder_may_start_first,
    stuck_sip_workers_lose_the_tag_unless_all_are_stuck,
    a_busy_management_interface_keeps_the_tag,
    a_failing_check_or_command_moves_the_tag,
    a_server_that_disobeys_is_reported_or_stopped,
    long_work_ends_with_its_lease,
    numbers_and_drains_survive_a_restart_of_all_nodes,
    init_writes_a_plan_that_fits_and_a_typo_shows,
    the_tag_survives_the_leader_of_etcd_with_tls_and_a_login,
]

if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("etcd"):
        print("tests of failover skipped: they need root and etcd")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
