"""The servers, phones and commands of one test."""

import contextlib
import itertools
import json
import os
import random
import re
import shutil
import signal
import subprocess
import time
import unittest.mock

from . import agents, configuration
from .network import MEMBER, ROW, address, url
from .phones import Phones
from .process import Process
from .server import Server, release_of
from .waiting import happens, wait

# The options for agents that capture, and for agents that are members of their own servers and may not capture.
OBSERVERS = dict(size=3, calls=True)
MEMBERS = dict(size=3, calls=True, row=True, may_capture=False)


class Cluster:
    def __init__(self, checkout, directory, tool, size=2, calls=False, auto_sync=False, row=False, may_capture=True,
                 edits=(), config=None):
        """A test sets the options with `pytest.mark.cluster`. Nothing runs until it calls `start`.

        size: the number of servers.
        calls: whether the servers also have dialogs, profiles, pipes, NAT pings, and a tag for their calls.
        auto_sync: the parameter cluster_auto_sync of the dialogs.
        row: whether the servers list a row for their agents.
        may_capture: whether the tool has the capability to capture.
        edits: changes of the configuration of each server; see configuration.py.
        config: the configuration file of the tool. With calls, the default names the member.
        """
        self.checkout, self.directory, self.tool, self.may_capture = checkout, directory, tool, may_capture
        self.calls, self.auto_sync, self.row = calls, auto_sync, row
        self.usual_edits, self.edits = list(edits), list(edits)
        self.release, self.nodes = ".".join(map(str, release_of(checkout))), tuple(range(1, size + 1))
        self.servers = [Server(checkout, directory, node, self.configuration) for node in self.nodes]
        self.phones, self.processes, self.outsiders, self.numbers = None, [], [], itertools.count(1)
        # The lines that `agent` adds to the configuration of an agent. NODE stands for the id of its server.
        self.settings, self.recent_logs = "", self.follow_logs()
        (directory / "key").write_text(os.urandom(32).hex())
        (directory / "key").chmod(0o600)
        if config or calls:
            self.configure_tool(config or f"id: {MEMBER}\nlisten: {url(MEMBER)}\n")
        if calls:
            self.choose_local_server(1)

    def close(self):
        if self.phones:
            self.phones.close()
        self.end_commands()
        for server in self.servers + self.outsiders:
            server.kill()

    def describe(self):
        """Returns what servers and commands report, to explain a failure."""
        reports = [f"OpenSIPS {self.release}; logs in {self.directory}"]
        for server in self.running():
            try:
                links = {node: link["link_state"] for node, link in server.links().items()}
                reports.append(f"server {server.node}: links {links}, {server.capabilities()}")
            except (OSError, KeyError):
                reports.append(f"server {server.node} does not answer")
        notable = [one for one in self.processes if one.process.poll() not in (0, 3, 4, -signal.SIGKILL)]
        reports += [f"{one.name} (status {one.process.returncode}): {one.errors[-300:]!r}" for one in notable[-6:]]
        return "\n".join(reports)

    # MARK: Names and files

    def user(self):
        return f"user{next(self.numbers)}"

    def file(self, suffix=".db"):
        return f"{self.directory}/file{next(self.numbers)}{suffix}"

    def configure_tool(self, text):
        (self.directory / "config.yaml").write_text(text)
        os.environ["OPENSIPS_BIN_CONFIG"] = str(self.directory / "config.yaml")

    def choose_local_server(self, node):
        """Names the server that opensips-cli asks, and the tool if it has no option."""
        (self.directory / ".opensips-cli.cfg").write_text(f"[default]\nfifo_file: {self.directory}/server{node}/fifo\n")

    def certificate(self, name, ip=None):
        """Returns the files of a self-signed certificate and of its key."""
        certificate, key = self.file(".pem"), self.file(".key")
        command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}"]
        command += ["-addext", f"subjectAltName=IP:{ip}"] * bool(ip)
        subprocess.run([*command, "-keyout", key, "-out", certificate], check=True, capture_output=True)
        return certificate, key

    # MARK: Servers

    def configuration(self, server):
        text = configuration.usual(server, self.nodes, self.calls, self.auto_sync, self.row)
        return configuration.edited(text, server, *self.edits)

    def outsider(self, node, configure, **options):
        """Returns a server that is not one of `servers`, with a configuration of its own."""
        self.outsiders.append(Server(self.checkout, self.directory, node, configure, **options))
        return self.outsiders[-1]

    def start(self, *edits, phones=Phones):
        """Starts empty servers, and waits until they are linked and synced. Returns new phones."""
        if self.phones:
            self.phones.close()
        self.edits, self.recent_logs = [*self.usual_edits, *edits], self.follow_logs()
        for node in self.nodes:
            shutil.rmtree(self.directory / f"state{node}", ignore_errors=True)
        self.restart()
        if len(self.servers) == 2:
            for _ in range(4):
                if happens(self.is_linked, 15):
                    break
                # A link between two servers can stay in the state Probe, above all in 3.6.
                self.restart()
            self.wait_for_equal_servers()
        else:
            self.settle()
            self.settle_syncs()
            self.free_second_cluster()
        self.phones = phones()
        return self.phones

    def restart(self, **options):
        self.kill()
        for server in self.servers:
            server.start(**options)

    def kill(self):
        for server in self.servers:
            server.kill()

    @contextlib.contextmanager
    def preloading(self, source):
        """Gives the processes that start meanwhile the C functions of `source`, in place of those of the C library."""
        library = self.file(".so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, "-xc", "-"], input=source, text=True, check=True)
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=library):
            yield

    def restart_with(self, server, source):
        with self.preloading(source):
            server.kill()
            server.start(seed=False)

    def restart_under_traffic(self, dice):
        """Restarts one of two servers, while phones use the other one."""
        server = dice.choice(self.servers)
        time.sleep(0.5)
        server.kill()
        self.phones.traffic(dice, dice.uniform(1, 4), [3 - server.node])
        server.start(seed=False)
        self.free_links()
        self.wait_for_equal_servers()

    def running(self):
        return [server for server in self.servers if server.process]

    def owners(self, tag="vip"):
        return [server.node for server in self.servers if server.is_running() and server.has_tag(tag)]

    def follow_logs(self):
        """Returns a function that gives what the servers log from now on."""
        logs = [server.follow_log() for server in self.servers]
        return lambda: "".join(log() for log in logs)

    def add_contacts(self, count=3):
        for _ in range(count):
            self.servers[0].register(self.user())
        self.wait_for_equal_servers()

    # MARK: Links and syncs between the servers

    def is_linked(self):
        return all(one.link(other.node) == "Up" for one, other in itertools.permutations(self.running(), 2))

    def is_synced(self):
        return all(server.is_synced() for server in self.running())

    def wait_for_equal_servers(self):
        first, second = self.servers
        wait("both servers are synced", lambda: first.is_synced() and second.is_synced(), 60)
        wait("both servers have the same contacts", lambda: first.contacts() == second.contacts())

    def free_links(self):
        for _ in range(5):
            time.sleep(3)
            if not any(server.free_links(self.nodes) for server in self.servers):
                break

    def free_second_cluster(self):
        for _ in range(8):
            stuck = [(server, peer) for server in self.servers for peer, link in server.links(cluster=2).items()
                     if peer in self.nodes and link["link_state"] != "Up"]
            if not stuck:
                return
            for server, peer in stuck:
                server.restart_links([peer], cluster=2)
            time.sleep(4)

    def settle(self):
        """Waits until the running servers are linked and synced in cluster 1."""
        nodes = [server.node for server in self.running()]
        for _ in range(8):
            # A seed becomes a donor after five to six seconds. Freeing links then can lose a sync request.
            if happens(lambda: self.is_synced() and self.is_linked(), 10):
                break
            self.repeat_misrouted_syncs()
            if not [peer for server in self.running() for peer in server.free_links(nodes)]:
                # A server of 4.0 that has missed a quick restart tells the new run nothing, so that one finds no donor.
                for server in self.running():
                    server.restart_links(node for node in nodes if node != server.node)
        wait("the servers are synced", self.is_synced, 60)
        # A sync that was misrouted before this point must not excuse the loss of a later one.
        self.recent_logs = self.follow_logs()

    def settle_syncs(self):
        """Waits until new servers have synced all their data.

        A seed announces each capability in an update of its own. A peer can miss one of them (CL-23).
        A link that comes up makes the seed repeat them.
        """
        def are_synced():
            return all(state == "Ok" for server in self.running() for state in server.capabilities().values())

        if not happens(are_synced, 10):
            seed, *peers = self.running()
            seed.restart_links(peer.node for peer in peers)
            self.settle()
            wait("all data are synced", are_synced, 10)

    def repeat_misrouted_syncs(self):
        """A donor can send a sync through a server that has no link yet (CL-83). Servers ask once (CL-50)."""
        logs, self.recent_logs = self.recent_logs(), self.follow_logs()
        for server in self.running():
            was_lost = re.search(rf"(?m)extra_packets: Failed to route .* id \[{server.node}\]$", logs)
            if was_lost and not server.is_synced():
                for command in ("ul_cluster_sync", "dlg_cluster_sync"):
                    with contextlib.suppress(KeyError):
                        server.ask(command)

    # MARK: Commands

    def spawn(self, *command, name=None, **options):
        """Starts any program. It ends with the test at the latest."""
        stem = self.directory / f"{time.strftime('%H%M%S')}-{next(self.numbers)}"
        self.processes.append(Process(command, name or os.path.basename(command[0]), stem, **options))
        return self.processes[-1]

    def end_commands(self):
        while self.processes:
            self.processes.pop().kill()

    def launch(self, *arguments):
        """Starts the tool."""
        limit = [] if self.may_capture else ["setpriv", "--bounding-set", "-net_raw"]
        return self.spawn(*limit, self.tool, *arguments, name=" ".join(map(str, arguments[:2])))

    def say(self, *arguments):
        """Runs the tool, and returns its exit status and all that it prints."""
        tool = self.launch(*arguments)
        return tool.finish(), tool.output + tool.errors

    def look(self, *arguments, status=0):
        """Runs the tool, checks its exit status, and returns all that it prints."""
        result, text = self.say(*arguments)
        assert result == status, f"{arguments} ended with {result}: {text}"
        return text

    def look_at_json(self, *arguments):
        return [json.loads(line) for line in self.look(*arguments, "--json").splitlines() if line.startswith("{")]

    def member(self, *arguments, node=MEMBER):
        """Starts the tool as a member that knows all servers and their release."""
        own = ["--id", node, "--listen", url(max(node, MEMBER)), "--release", self.release]
        return self.launch(*arguments, *named(*(other for other in self.nodes if other != node)), *own)

    def run_member(self, *arguments, node=MEMBER):
        """Runs a member that must succeed."""
        tool = self.member(*arguments, node=node)
        assert tool.finish() == 0, f"{tool.name} failed: {tool.errors}"
        return tool

    def join(self, *arguments):
        """Starts `join`, and waits until both servers and the member see each other."""
        tool = self.member("join", "--json", *arguments)
        wait("join reports both servers as up", lambda: len({event["node"] for event in tool.events("node_up")}) == 2)
        wait("both servers report the member as up", lambda: all(one.link(MEMBER) == "Up" for one in self.servers))
        return tool

    def send_contacts(self, node, aor, *options, contact="sip:{n}@10.0.0.1", sender=MEMBER):
        """Starts a producer for one server alone. With --count, each contact gets its number in place of {n}."""
        route = ["--to", f"tcp:{address(node)}:5555", "--to-node", node, "--release", self.release]
        member = ["--as-member", url(sender), "--id", sender]
        return self.launch("send", "contact", *route, *member, "--aor", aor, "--contact", contact, *options)

    def fill(self, server, aor, count):
        tool = self.send_contacts(server.node, aor, "--count", count)
        assert tool.finish(120) == 0, tool.errors

    def mirror(self, store, *options, node=MEMBER):
        """Starts a mirror, which detects the release. Node 0 captures instead of joining."""
        member = [*named(1, 2), *joining(node)] if node else []
        return self.launch("mirror", "--json", "--to", store, "--http", 8000 + node, *member, *options)

    @contextlib.contextmanager
    def capture(self, frames="port 5555"):
        """Yields the file into which tcpdump records."""
        file = self.file(".pcap")
        recorder = self.spawn("tcpdump", "-i", "lo", "-Z", "root", "-U", "--immediate-mode", "-w", file, frames)
        wait("tcpdump listens", lambda: recorder.errors)
        yield file
        recorder.stop(signal.SIGTERM)

    # MARK: Agents

    def agent(self, node, settings=None):
        """Starts the agent of a server. Its configuration is agentNODE.yaml, and its state is in stateNODE."""
        settings = (self.settings if settings is None else settings).replace("NODE", str(node))
        server, config = self.servers[node - 1], self.directory / f"agent{node}.yaml"
        scheme = "bins" if "=bins:" in server.file.read_text() else "bin"
        # The first agent finds its row, and the others cannot tell theirs from a server of this machine.
        row = f", row: '{ROW}={scheme}:127.0.0.1:{5610 + node}'" * (self.row and node != 1)
        interface = f"mi: {server.interface}\n" * ("mi:" not in settings)
        config.write_text(f"id: {MEMBER}\n{interface}{settings}\n"
                          f"agent: {{http: '{address(node)}:5580', key-file: key{row}}}\n")
        # The tests end servers with SIGKILL, so no stop can hang.
        return self.launch(
            "agent", "--json", "--stop-unlinks", "--config", config, "--state", self.directory / f"state{node}")

    def start_agents(self, settings=None, nodes=None):
        """Starts agents, and keeps their settings for later calls of `agent`. Does not wait."""
        self.settings = self.settings if settings is None else settings
        return [self.agent(node) for node in nodes or self.nodes]

    def start_with_agents(self, *edits, settings="", wait_until_ready=agents.wait_for_health):
        """Starts servers, gives them some phones and calls, and returns their agents when these are healthy."""
        self.start(*edits).traffic(random.Random(1), 2, self.nodes)
        started = self.start_agents(settings)
        wait_until_ready(self)
        return started


def named(*nodes):
    """Returns the options that name servers to a member."""
    return [word for node in nodes for word in ("--from", f"{node}={url(node)}")]


def joining(node):
    """Returns the options that give a member its id and address."""
    return ["--id", node, "--listen", url(node)]
