"""Tests failover in ordinary operation, with two servers and their failover nodes."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

import pytest
from harness.configuration import neighbor, replacing
from harness.faults import partition
from harness.mi import interface
from harness.network import address, url
from harness.waiting import holds, wait

pytestmark = pytest.mark.cluster(edits=[
    replacing("vip/1=active", "vip/1=backup"), *(neighbor(10 + n, f"bin:{address(n)}:5556") for n in (1, 2)),
    replacing("route {", 'route { if (is_method("OPTIONS")) { send_reply(200, "OK"); exit; }')])
SIP, TCP, MI = "SIP receiver udp", "TCP receiver", "HTTPD"


class Failover:
    """The failover nodes, their plan, and the work that follows their tag."""

    def __init__(self, cluster):
        self.cluster = cluster

    def begin(self):
        """Starts the servers."""
        self.cluster.start()
        self.folder, self.nodes = Path(tempfile.mkdtemp(dir=self.cluster.directory)), {}
        os.environ["XDG_STATE_HOME"] = str(self.folder)

    def plan(self, voters=3, tag=(), **more):
        def server(n):
            return {"bin": url(n), "mi": interface(n), "member": 10 + n, "member-port": 5556}

        nodes = [{"id": n, "ip": address(n), **(server(n) if n < 3 else {})} for n in range(1, voters + 1)]
        work = {"started": f"touch {self.folder}/work$NODE", "ended": f"rm -f {self.folder}/work$NODE"}
        tags = [{"name": "vip", "preference": [1, 2], **work, **dict(tag)}]
        self.file = self.folder / "plan.json"
        self.file.write_text(json.dumps({"tags": tags, "nodes": nodes, **more}))

    def up(self, nodes, *options):
        """Starts or restarts nodes with the present plan."""
        for n in nodes:
            if n in self.nodes:
                self.nodes[n].stop()
            own = ["--id", n, "--http", 8080 + n, *["--witness"] * (n > 2)]
            self.nodes[n] = self.cluster.launch("failover", "--plan", self.file, *own, *options)
            wait(f"node {n} listens", lambda n=n: health(n))

    def say(self, *arguments):
        return self.cluster.say("failover", *arguments)

    def workers(self):
        return [n for n in (1, 2) if (self.folder / f"work{n}").exists()]

    def settle(self, *options, **plan):
        """Starts the servers and three nodes, and gives the tag to server 1."""
        self.begin()
        self.plan(**plan)
        self.up((1, 2, 3), *options)
        wait("all nodes are well", lambda: all(health(n) == 200 for n in (1, 2, 3)), 45)
        self.move(1)

    def move(self, node):
        self.cluster.look("failover", "move", "vip", node, "--http", 8083)
        wait(f"server {node} has the tag", lambda: self.cluster.owners() == [node], 10)

    def stays(self, seconds, condition):
        holds(seconds, "the tag and the work stay", condition, interval=0.05,
              explain=lambda: f"owners {self.cluster.owners()}, workers {self.workers()}")


@pytest.fixture
def failover(cluster):
    return Failover(cluster)


def health(node):
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{8080 + node}/healthz", timeout=5).status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


def split(one, other):
    """Drops the packets between the failover nodes of two sides."""
    return partition(one, other, "th dport 5560")


@pytest.mark.quick
def test_agents_replace_the_processes_one_by_one(cluster, failover):
    key = cluster.directory / "key"
    failover.settle("--key-file", key)
    config = failover.folder / "agent.yaml"
    config.write_text(f"tags: {failover.file.name}\nagent: {{key-file: {key}}}\n")
    for n in (3, 2, 1):
        failover.nodes[n].stop()
        options = ["--config", config, "--id", n, "--http", 8080 + n, "--state", failover.folder / str(n)]
        cluster.launch("agent", "--stop-unlinks", *options)
        wait("all nodes are well", lambda: all(health(n) == 200 for n in (1, 2, 3)), 45)
        for target in (2, 1):
            failover.move(target)
            wait("the work follows", lambda target=target: failover.workers() == [target], 5)
            failover.stays(3, lambda target=target: cluster.owners() == [target])
    cluster.servers[0].kill()
    wait("server 2 has the tag", cluster.servers[1].has_tag, 5)


@pytest.mark.quick
def test_half_changed_voters_give_one_owner_in_a_split(cluster, failover):
    failover.settle()
    failover.plan(5)
    failover.up((4, 5, 2))
    time.sleep(4)
    assert "the plans differ" in failover.say("status", "--http", 8081)[1]
    with split((1, 3), (2, 4, 5)):
        failover.up((2, 4, 5))
        failover.stays(10, lambda: len(cluster.owners()) <= 1 and failover.workers() != [1, 2])
    failover.up((3, 1))
    wait("the change ends", lambda: failover.say("status", "--http", 8082)[1].count("opensips-bin:") == 0, 20)
    with split((1, 3), (2, 4, 5)):
        wait("the new majority has the tag", lambda: cluster.owners() == [2], 10)


def test_adoption_costs_no_outage(cluster, failover):
    failover.begin()
    cluster.servers[1].take_tag()
    (failover.folder / "work2").mkdir()
    work = f"{failover.folder}/work$NODE"
    failover.plan(tag={"started": f"mkdir {work}", "ended": f"rmdir {work}"})
    assert failover.say("check", "--plan", failover.file, "--id", 2) == (0, "The plan fits the server.\n")
    right = failover.file.read_text()
    for wrong in (f"{address(2)}:8888", f"{address(2)}:5555"):
        failover.file.write_text(right.replace(wrong, f"{address(2)}:9"))
        assert failover.say("check", "--plan", failover.file, "--id", 2)[0] != 0
        failover.up([2], "--adopt", "--memory", failover.folder / "new")
        failover.stays(3, lambda: cluster.owners() == failover.workers() == [2])
    failover.file.write_text(right)
    failover.nodes.pop(2).stop()
    for node in (1, 3, 2):
        failover.up([node], "--adopt", "--memory", failover.folder / "new")
        failover.stays(6, lambda: cluster.owners() == failover.workers() == [2])
    assert failover.say("status", "--http", 8081)[0] == 0
    failover.move(1)
    wait("the work has moved", lambda: failover.workers() == [1], 5)


def test_the_holder_may_start_first(cluster, failover):
    failover.begin()
    cluster.servers[1].take_tag()
    failover.plan()
    for node in (2, 1, 3):
        failover.up([node], "--adopt", "--memory", failover.folder / "new")
        failover.stays(6, lambda: cluster.owners() == [2])
    assert failover.say("status", "--http", 8081)[0] == 0


@pytest.mark.quick
def test_stuck_sip_workers_lose_the_tag_unless_all_are_stuck(cluster, failover):
    failover.settle()
    for server in cluster.servers:
        server.send_signal(SIP, signal.SIGSTOP)
    failover.stays(6, lambda: cluster.owners() == [1])
    cluster.servers[1].send_signal(SIP, signal.SIGCONT)
    wait("server 2 has the tag", lambda: cluster.owners() == [2], 5)
    assert health(1) == 503


def test_a_busy_management_interface_keeps_the_tag(cluster, failover):
    failover.settle()
    wait("the work runs", lambda: failover.workers() == [1])
    cluster.servers[0].send_signal(MI, signal.SIGSTOP)
    failover.stays(6, lambda: failover.workers() == [1] and not cluster.servers[1].has_tag())
    cluster.servers[0].send_signal(MI, signal.SIGCONT)
    assert cluster.owners() == [1]


@pytest.mark.quick
def test_a_failing_check_or_command_moves_the_tag(cluster, failover):
    marks = cluster.directory
    started = f"echo >>{marks}/tries$NODE; test ! -e {marks}/broken$NODE"
    failover.settle(check=f"test ! -e {marks}/sick$NODE", tag={"started": started})
    (marks / "sick1").touch()
    wait("server 2 has the tag", lambda: cluster.owners() == [2], 5)
    (marks / "sick1").rename(marks / "broken1")
    (marks / "tries1").write_text("")
    wait("node 1 is well", lambda: health(1) == 200)
    failover.move(1)
    wait("server 2 has the tag again", lambda: cluster.owners() == [2], 5)
    assert (marks / "tries1").read_text() == "\n" * 3


def test_a_server_that_disobeys_is_reported_or_stopped(cluster, failover):
    failover.settle()
    cluster.servers[0].send_signal(TCP, signal.SIGSTOP)
    failover.say("move", "vip", 2, "--http", 8083)
    wait("status reports it", lambda: "server 1 does not give up" in failover.say("status", "--http", 8083)[1], 10)
    assert failover.say("status", "--http", 8082)[0] == 3
    cluster.end_commands()
    group = cluster.directory / "group"
    failover.settle(**{"last-resort": f"kill -KILL -$(cat {group})"})
    group.write_text(str(cluster.servers[0].process.pid))
    cluster.servers[0].send_signal(TCP, signal.SIGSTOP)
    failover.say("move", "vip", 2, "--http", 8083)
    wait("server 2 has the tag", cluster.servers[1].has_tag, 5)
    assert cluster.servers[0].process.poll() is not None


def test_long_work_ends_with_its_lease(cluster, failover):
    beat = cluster.directory / "beat"
    failover.settle(tag={"started": f"trap '' TERM; while sleep 0.05; do touch {beat}$NODE; done"})
    time.sleep(2)
    failover.nodes[1].send_signal(signal.SIGSTOP)
    wait("server 2 has the tag", cluster.servers[1].has_tag, 5)
    moved = time.time()
    time.sleep(1)
    assert moved - 3 < Path(f"{beat}1").stat().st_mtime < moved
    # The stopped process still has the port of the member.
    cluster.servers[0].take_tag()
    assert failover.say("fence", "--plan", failover.file, "--id", 1, "--http", 8081)[0] == 0


def test_numbers_and_drains_survive_a_restart_of_all_nodes(cluster, failover):
    def fence():
        return int(json.loads(failover.say("status", "--json", "--http", 8083)[1].splitlines()[0])["fence"] or 0)

    failover.settle()
    for turn in range(40):
        failover.move(2 - turn % 2)
    failover.say("drain", 1, "--http", 8083)
    wait("server 2 has the tag", lambda: cluster.owners() == [2] and fence())
    before = fence()
    for node in failover.nodes.values():
        node.kill()
    failover.up((1, 2, 3))
    wait("the tag has an owner", fence)
    assert fence() > before
    failover.stays(3, lambda: not cluster.servers[0].has_tag())


def test_init_writes_a_plan_that_fits_and_a_typo_shows(cluster, failover):
    failover.begin()
    tool = cluster.launch("failover", "init", "--mi", interface(1), "--witness-ip", address(3))
    assert tool.finish() == 0, tool.errors
    failover.file = failover.folder / "plan.yaml"
    failover.file.write_text(tool.output)
    assert failover.say("check", "--plan", failover.file, "--id", 1)[0] == 0
    assert failover.say("check", "--plan", failover.file, "--id", 2) == (3, "the server is node 1, not node 2\n")
    failover.plan(tag={"name": "vpi"})
    failover.up((1, 2, 3))
    time.sleep(6)
    status, text = failover.say("status", "--http", 8081)
    assert status == 3 and "no tag vpi, but vip" in text and health(1) == 503
    assert [tag["Tag"] for tag in cluster.servers[0].ask("clusterer_list_shtags")] == ["vip"]


@pytest.mark.skipif(not shutil.which("etcd"), reason="needs etcd")
def test_the_tag_survives_the_leader_of_etcd_with_tls_and_a_login(cluster, failover):
    folder, (pem, key) = cluster.directory, cluster.certificate("etcd", "127.0.0.1")
    peers = ",".join(f"e{n}=http://127.0.0.1:238{n}" for n in (1, 2, 3))

    def etcd(n):
        client, peer = f"https://127.0.0.1:237{n}", f"http://127.0.0.1:238{n}"
        words = f"""etcd --name e{n} --data-dir {folder}/e{n}
            --listen-client-urls {client} --advertise-client-urls {client}
            --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster {peers}
            --cert-file {pem} --key-file {key}"""
        return cluster.spawn(*words.split())

    def post(n, path, **body):
        command = ["curl", "-sf", "--cacert", pem, f"https://127.0.0.1:237{n}/v3/{path}", "-d", json.dumps(body)]
        return json.loads(subprocess.run(command, capture_output=True).stdout or "{}")

    def leader():
        for n in servers:
            if (state := post(n, "maintenance/status")) and state.get("leader") == state["header"]["member_id"]:
                return n
        return None

    servers = {n: etcd(n) for n in (1, 2, 3)}
    wait("etcd has a leader", leader, 30)
    post(1, "auth/user/add", name="root", password="secret")
    post(1, "auth/role/add", name="root")
    post(1, "auth/user/grant", user="root", role="root")
    assert post(1, "auth/enable") and not post(1, "kv/range", key="YQ==")
    failover.settle(*(f"--etcd=https://root:secret@127.0.0.1:237{n}?trust={pem}" for n in servers))
    for _ in range(4):
        servers[n := leader()].kill()
        failover.stays(5, lambda: cluster.owners() == [1])
        servers[n] = etcd(n)
        failover.stays(4, lambda: cluster.owners() == [1])
    for server in servers.values():
        server.kill()
    wait("a tag without an owner is unhealthy", lambda: health(1) == health(3) == 503, 10)
