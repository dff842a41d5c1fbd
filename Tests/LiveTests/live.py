#!/usr/bin/env python3
"""Tests the command line against running OpenSIPS servers.

Usage: live.py [--tool FILE] [--only WORD] [--repeat COUNT] DIRECTORY...

Each DIRECTORY is a built checkout of OpenSIPS 3.4 or later with the modules that `Server.configuration` loads. Two servers start on
127.0.34.1 and 127.0.34.2, so only one run is possible per network namespace. The exit status is 1 if a scenario failed.
"""
import argparse, collections, contextlib, json, os, re, signal, socket, sqlite3, subprocess, sys, tempfile, time, traceback, urllib.request

CAPABILITY = "usrloc-contact-repl"
MEMBER = 9
STRANGER = 12


def address(node):
    return f"127.0.34.{node}"


def url(node):
    return f"bin:{address(node)}:5555"


def wait(description, condition, seconds=20):
    """Returns the first true result of `condition`. Fails after `seconds`."""
    end = time.monotonic() + seconds
    while True:
        result = condition()
        if result:
            return result
        assert time.monotonic() < end, f"not within {seconds} s: {description}"
        time.sleep(0.1)


def kill_session(leader):
    """Kills a process that leads a session, and waits until its children have given up their ports."""
    def have_ended():
        # Zombies have no files, and the first process of a container may never collect them.
        states = subprocess.run(["ps", "-o", "state=", "-s", str(leader.pid)], capture_output=True, text=True).stdout
        return set(states.split()) <= {"Z"}

    # Children can outlive a server that has ended by itself.
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader.pid, signal.SIGKILL)
    leader.wait()
    wait(f"the children of process {leader.pid} end", have_ended)


def release_of(checkout):
    version = subprocess.run([f"{checkout}/opensips", "-V"], capture_output=True, text=True, check=True).stdout
    return tuple(map(int, re.search(r"opensips (\d+)\.(\d+)\.(\d+)", version).groups()))


class Server:
    """An OpenSIPS server that shares its registrations with one other server."""

    def __init__(self, checkout, directory, node):
        self.checkout, self.node, self.process, self.cseq = checkout, node, None, 0
        self.directory = f"{directory}/server{node}"
        os.makedirs(self.directory, exist_ok=True)
        self.log = open(f"{self.directory}/log", "a")

    def configuration(self, seed):
        modules = "proto_udp proto_bin httpd mi_http signaling sl tm rr sipmsgops clusterer usrloc registrar"
        # Up to 3.4, event routes need a module.
        if os.path.exists(f"{self.checkout}/modules/event_route"):
            modules += " event_route"
        parameters = [
            ("httpd", "ip", address(self.node)), ("httpd", "port", 8888), ("httpd", "buf_size", 16_000_000),
            ("clusterer", "my_node_id", self.node), ("clusterer", "db_mode", 0),
            ("clusterer", "my_node_info", f"cluster_id=1, url={url(self.node)}" + ", flags=seed" * seed),
            *(("clusterer", "neighbor_node_info", f"cluster_id=1, node_id={node}, url={url(node)}")
              for node in (1, 2, MEMBER) if node != self.node),
            ("clusterer", "sharing_tag", f"vip/1={'active' if self.node == 1 else 'backup'}"),
            ("usrloc", "working_mode_preset", "full-sharing-cluster"), ("usrloc", "location_cluster", 1), ("usrloc", "use_domain", 0), ("usrloc", "nat_bflag", "NAT"),
        ]
        lines = ["log_level=2", "stderror_enabled=yes", "syslog_enabled=no", "udp_workers=1", "tcp_workers=2"]
        lines += [f"socket=udp:{address(self.node)}:5060", f"socket={url(self.node)}", f'mpath="{self.checkout}/modules/"']
        lines += [f'loadmodule "{module}.so"' for module in modules.split()]
        lines += [f"modparam({', '.join(json.dumps(value) for value in parameter)})" for parameter in parameters]
        lines += [
            'route { if (is_method("REGISTER")) { setbflag("NAT"); save("location"); } }',
            'event_route[E_CLUSTERER_REQ_RECEIVED] {',
            '  cluster_send_rpl($param(cluster_id), $param(src_id), "reply to $param(msg)", $param(tag));',
            "}",
        ]
        return "\n".join(lines) + "\n"

    def start(self, seed=None):
        file = f"{self.directory}/opensips.cfg"
        with open(file, "w") as output:
            output.write(self.configuration(self.node == 1 if seed is None else seed))
        self.process = subprocess.Popen(
            [f"{self.checkout}/opensips", "-F", "-f", file, "-w", self.directory, "-m", "512", "-M", "32"],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, start_new_session=True)
        wait(f"server {self.node} answers, see {self.directory}/log", self.answers, 30)

    def answers(self):
        assert self.process.poll() is None, f"server {self.node} ended, see {self.directory}/log"
        try:
            return self.ask("version")
        except OSError:
            return None

    def kill(self):
        if self.process:
            kill_session(self.process)
            self.process = None

    def ask(self, method, **parameters):
        """Calls a function of the management interface."""
        request = {"jsonrpc": "2.0", "id": 1, "method": method, **({"params": parameters} if parameters else {})}
        # Without this type the server never answers.
        header = {"Content-Type": "application/json"}
        call = urllib.request.Request(f"http://{address(self.node)}:8888/mi", json.dumps(request).encode(), header)
        with urllib.request.urlopen(call, timeout=10) as answer:
            return json.loads(answer.read(), strict=False)["result"]

    def link(self, node):
        nodes = self.ask("clusterer_list")["Clusters"][0]["Nodes"]
        return next((other["link_state"] for other in nodes if other["node_id"] == node), None)

    def restart_links(self, peers, cluster=1):
        """A server can get a PONG before it has noted its PING (CL-90). This frees the link, but can block a sound one."""
        for peer in peers:
            for status in (0, 1):
                self.ask("clusterer_set_status", cluster_id=cluster, node_id=peer, status=status)

    def free_links(self, peers):
        """Restarts those links to `peers` that are not up, and returns their peers."""
        stuck = [peer for peer in peers if peer != self.node and self.link(peer) != "Up"]
        self.restart_links(stuck)
        return stuck

    def is_synced(self):
        capabilities = self.ask("clusterer_list_cap")["Clusters"][0]["Capabilities"]
        return any(capability["name"] == CAPABILITY and capability["state"] == "Ok" for capability in capabilities)

    def has_tag(self):
        return any(tag["Tag"] == "vip" and tag["State"] == "active" for tag in self.ask("clusterer_list_shtags"))

    def contacts(self):
        """Returns address of record, URI, Call-ID and CSeq of each contact."""
        return sorted(
            (record["AOR"], contact["Contact"], contact["Callid"], contact["Cseq"])
            for domain in self.ask("ul_dump")["Domains"] for record in domain["AORs"] for contact in record["Contacts"])

    def contact_count(self):
        return int(self.ask("get_statistics", statistics=["location-contacts"])["usrloc:location-contacts"])

    def register(self, user, expires=3600):
        self.cseq += 1
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as phone:
            phone.bind((address(100), 0))
            phone.settimeout(5)
            port = phone.getsockname()[1]
            phone.sendto(
                f"REGISTER sip:test SIP/2.0\r\nVia: SIP/2.0/UDP {address(100)}:{port};branch=z9hG4bK{user}{self.cseq}\r\n"
                f"From: <sip:{user}@test>;tag=1\r\nTo: <sip:{user}@test>\r\nCall-ID: {user}\r\nCSeq: {self.cseq} REGISTER\r\n"
                f"Contact: <sip:{user}@10.0.0.1>\r\nExpires: {expires}\r\nContent-Length: 0\r\n\r\n".encode(),
                (address(self.node), 5060))
            assert phone.recv(4096).startswith(b"SIP/2.0 200"), f"server {self.node} refuses {user}"


class Tool:
    """A running command with its output."""
    path = ".build/debug/opensips-bin"

    def __init__(self, directory, arguments):
        self.name, self.output = " ".join(arguments[:2]), self.log(directory, ".out")
        self.errors = self.log(directory, ".err")
        self.process = subprocess.Popen([self.path, *arguments], stdin=subprocess.DEVNULL, stdout=self.output, stderr=self.errors)

    @staticmethod
    def log(directory, suffix):
        """Returns a file that stays beside the logs of the servers, so that a rare failure can be traced."""
        return tempfile.NamedTemporaryFile(dir=directory, prefix=time.strftime("%H%M%S-"), suffix=suffix, delete=False)

    @staticmethod
    def text(file):
        return os.pread(file.fileno(), 1 << 28, 0).decode()

    def events(self, name, **values):
        """Returns the events that `join --json` or `mirror --json` has printed."""
        lines = self.text(self.output).split("\n")[:-1]
        return [event for event in map(json.loads, lines)
                if event["event"] == name and all(event.get(key) == value for key, value in values.items())]

    def stop(self, number=signal.SIGINT):
        if self.process.poll() is None:
            self.process.send_signal(number)
        return self.finish()

    def finish(self, seconds=60):
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise AssertionError(f"{self.name} did not end within {seconds} s")


class Cluster:
    """Two servers and the commands that a scenario starts."""

    def __init__(self, checkout, directory):
        self.directory, self.tools, self.numbers = directory, [], iter(range(1, 1 << 30))
        self.strangers = iter(range(STRANGER + 1, 100))
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]
        self.release = ".".join(map(str, release_of(checkout)))

    def older_checkout(self):
        """Returns the checkout of the next older release among the arguments, or says that there is none."""
        named = [os.path.abspath(word) for word in sys.argv[1:] if os.path.isfile(f"{word}/opensips")]
        older = [checkout for checkout in named if release_of(checkout) < release_of(self.servers[0].checkout)]
        if not older:
            print("  skipped: the arguments name no checkout of an older release")
        return max(older, key=release_of, default=None)

    def prepare(self, contacts=3):
        """Provides two linked servers with the same contacts, some of them new."""
        if not all(server.process for server in self.servers):
            self.restart()
        for _ in range(4):
            try:
                wait("the servers are linked", lambda: all(server.link(3 - server.node) == "Up" for server in self.servers), 15)
                break
            except AssertionError:
                # A link between two servers can stay in the state Probe, above all in 3.6.
                self.restart()
        for _ in range(contacts):
            self.servers[0].register(self.user())
        self.wait_for_equal_servers()

    def user(self):
        return f"user{next(self.numbers)}"

    def restart(self, **options):
        self.kill()
        for server in self.servers:
            server.start(**options)

    def wait_for_equal_servers(self):
        first, second = self.servers
        wait("both servers are synced", lambda: all(server.is_synced() for server in self.servers), 60)
        wait("both servers have the same contacts", lambda: first.contacts() == second.contacts())

    def kill(self):
        for server in self.servers:
            server.kill()

    def start(self, *arguments, node=MEMBER):
        servers = [word for server in self.servers for word in ("--from", f"{server.node}={url(server.node)}")
                   if server.node != node]
        tool = Tool(self.directory, [
            *arguments, *servers, "--id", str(node), "--listen", url(MEMBER if node < MEMBER else node), "--release", self.release])
        self.tools.append(tool)
        return tool

    def run(self, *arguments, node=MEMBER, status=0):
        tool = self.start(*arguments, node=node)
        result = tool.finish()
        assert result == status, f"{tool.name} ended with {result}: {tool.text(tool.errors)}"
        return tool.text(tool.output)

    def join(self, *arguments, node=MEMBER):
        """Starts `join`, and waits until both servers and the member see each other."""
        tool = self.start("join", "--json", *arguments, node=node)
        wait("join reports both servers as up", lambda: len({event["node"] for event in tool.events("node_up")}) == 2)
        wait("both servers report the member as up", lambda: all(server.link(node) == "Up" for server in self.servers))
        return tool

    def describe(self):
        """Returns what the servers report, to explain a failure."""
        reports = []
        for server in self.servers:
            try:
                links = ", ".join(f"{node} {server.link(node)}" for node in (1, 2, MEMBER) if node != server.node)
                state = "synced" if server.is_synced() else "not synced"
                reports.append(f"server {server.node}: {server.contact_count()} contacts, {state}, links {links}")
            except OSError:
                reports.append(f"server {server.node} does not answer")
        reports += [f"{tool.name} ended with {tool.process.returncode}: {tool.text(tool.errors)[-300:]!r}"
                    for tool in self.tools if (tool.process.poll() or 0) not in (0, 3, 4, -signal.SIGKILL)][-3:]
        return "; ".join(reports)

    def end_scenario(self):
        for tool in self.tools:
            tool.process.kill()
            tool.process.wait()
        self.tools.clear()


# MARK: Scenarios

def joining_and_leaving(cluster):
    cluster.prepare(0)
    tool = cluster.join("--no-packets")
    assert tool.stop() == 0
    # A server that received no message sends the next PING seconds later.
    wait("both servers notice that the member left", lambda: all(server.link(MEMBER) != "Up" for server in cluster.servers), 2)


def live_packets(cluster):
    cluster.prepare(0)
    tool, user = cluster.join(), cluster.user()
    def packet(message):
        return any(event["packet"].get("message") == message and event["packet"]["fields"].get("aor") == user
                   for event in tool.events("packet"))
    cluster.servers[1].register(user)
    wait("the registration arrives", lambda: packet("contact-insert"), 5)
    cluster.servers[1].register(user, expires=0)
    wait("its removal arrives", lambda: packet("contact-delete"), 5)


def contacts_of_a_server(cluster):
    cluster.prepare()
    # With the same id each time, as the guide recommends.
    for _ in range(3):
        lines = cluster.run("contacts", "--json").splitlines()
        found = sorted((line["aor"], line["contact"], line["callid"], line["cseq"]) for line in map(json.loads, lines))
        assert found == cluster.servers[0].contacts(), f"{found} differ from ul_dump"
    cluster.run("diff")


def a_server_restarts(cluster):
    cluster.prepare()
    first, second = cluster.servers
    tool = cluster.join("--no-packets")
    second.kill()
    wait("join reports the killed server", lambda: tool.events("node_down", node=2), 30)
    second.start()
    wait("join reports that it is back", lambda: len(tool.events("node_up", node=2)) == 2)
    wait("it has all contacts again", lambda: second.contacts() == first.contacts())


def restore(cluster, node, seed):
    """Kills both servers while a member serves their contacts."""
    cluster.prepare()
    expected = cluster.servers[0].contacts()
    tool = cluster.start("join", "--json", "--no-packets", "--serve", CAPABILITY, node=node)
    wait("the member is synced", lambda: tool.events("synced"))
    cluster.kill()
    # A stranger can also report the member of an earlier scenario, which servers of 4.0 still call Up (CL-88).
    wait("the member reports both as down",
         lambda: {event["node"] for event in tool.events("node_down")} - {MEMBER} == {1, 2}, 60)
    cluster.restart(seed=seed)
    wait("both servers get their contacts back", lambda: all(server.contacts() == expected for server in cluster.servers))


def both_servers_restart_with_seed(cluster):
    restore(cluster, MEMBER, seed=None)


def both_servers_restart_without_seed(cluster):
    restore(cluster, MEMBER, seed=False)


def both_servers_restart_beside_a_stranger(cluster):
    restore(cluster, STRANGER, seed=None)


def a_sharing_tag_has_one_owner(cluster):
    cluster.prepare(0)
    first, second = cluster.servers
    holder = second if first.has_tag() else first
    holder.ask("clusterer_shtag_set_active", tag="vip/1")
    wait("one server has the tag", lambda: [server.has_tag() for server in cluster.servers].count(True) == 1)
    tool = cluster.join("--no-packets", "--tag", "vip")
    time.sleep(2)
    owners = [server.node for server in cluster.servers if server.has_tag()]
    if not tool.events("tag") or tool.events("tag")[-1]["fate"] in ("taken", "kept"):
        owners.append(MEMBER)
    assert len(owners) == 1, f"owners: {owners}, events: {tool.events('tag')}"


def a_sharing_tag_is_listed(cluster):
    cluster.prepare(0)
    cluster.servers[1].ask("clusterer_shtag_set_active", tag="vip/1")
    wait("server 2 has the tag", lambda: not cluster.servers[0].has_tag())
    # Servers announce their tags only once to each node.
    node = next(cluster.strangers)
    tags = [json.loads(line) for line in cluster.run("tag", "list", "--json", node=node).splitlines()]
    assert tags == [{"tag": "vip", "node": 2}], tags


def a_tag_moves_when_its_server_fails(cluster):
    cluster.prepare(0)
    first, second = cluster.servers
    plan = f"{cluster.directory}/failover.json"
    with open(plan, "w") as file:
        json.dump({
            "cluster": 1, "tags": [{"name": "vip", "preference": [1, 2]}],
            "nodes": [{"id": 3, "ip": address(23)}] + [
                {"id": node, "bin": url(node), "mi": f"http://{address(node)}:8888/mi", "ip": address(node + 20), "member": node + 20}
                for node in (1, 2)]}, file)

    def failover(node, *options):
        tool = Tool(cluster.directory, ["failover", *options, "--config", plan, "--id", str(node)])
        cluster.tools.append(tool)
        return tool

    nodes = {node: failover(node, *(["--witness"] if node == 3 else [])) for node in (1, 2, 3)}
    wait("server 1 has the tag alone", lambda: first.has_tag() and not second.has_tag())
    first.kill()
    wait("server 2 has the tag", second.has_tag, 10)
    nodes[2].process.kill()
    nodes[2].process.wait()
    assert second.has_tag(), "a server keeps its tag when the process beside it dies"
    fence = failover(2, "fence")
    assert fence.finish() == 0, fence.text(fence.errors)
    assert not second.has_tag(), "the server still has the tag"


def an_id_in_use_is_reported(cluster):
    cluster.prepare(0)
    tool = cluster.start("tag", "list", node=2)
    status = tool.finish()
    errors = tool.text(tool.errors)
    assert status == 1 and re.search(r"\bid\b.* (free|in use)", errors), f"status {status}: {errors}"


def a_message_is_answered(cluster):
    cluster.prepare(0)
    assert "reply to hello" in cluster.run("message", "send", "hello", "--wait")


def produce(cluster, disturb=lambda: None, count=20_000, options=()):
    """Sends contacts to server 1, and calls `disturb` again and again meanwhile."""
    cluster.prepare(0)
    server, name = cluster.servers[0], cluster.user()
    expected = server.contact_count() + count
    tool = Tool(cluster.directory, [
        "send", "contact", "--to", f"tcp:{address(1)}:5555", "--as-member", url(MEMBER), "--id", str(MEMBER), "--to-node", "1",
        "--release", cluster.release, "--aor", name + "-{n}", "--contact", "sip:{n}@10.0.0.1", "--count", str(count), *options])
    cluster.tools.append(tool)
    while tool.process.poll() is None:
        disturb()
        time.sleep(0.3)
    assert tool.finish() == 0, f"send failed: {tool.text(tool.errors)}"
    # Confirmed packets were read, but perhaps not processed yet.
    time.sleep(2)
    lost = expected - server.contact_count()
    cluster.kill()
    assert lost == 0, f"{lost} of {count} contacts are lost"


def a_producer_that_compresses_sends_a_server_no_envelopes(cluster):
    """A server would drop them with their contacts."""
    produce(cluster, count=2000, options=["--compress"])


def a_server_passes_the_minimum_level(cluster):
    cluster.prepare()
    tool = Tool(cluster.directory, [
        "conformance", "--level", "minimum", "--target", url(1), "--release", cluster.release, "--cluster", "1",
        "--id", str(MEMBER), "--listen", url(MEMBER)])
    cluster.tools.append(tool)
    assert tool.finish(180) == 0, tool.text(tool.output) + tool.text(tool.errors)
    cluster.kill()


def a_producer_loses_nothing(cluster):
    produce(cluster)


def a_producer_with_cut_connections_loses_nothing(cluster):
    cut = ["ss", "--kill", "src", address(MEMBER), "dst", address(1)]
    produce(cluster, lambda: subprocess.run(cut, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False))


def stored_contacts(file):
    if not os.path.exists(file):
        return None
    with sqlite3.connect(f"file:{file}?mode=ro", uri=True) as store:
        assert not list(store.execute("SELECT 1 FROM location WHERE cflags = ''")), "the branch flags are lost"
        return sorted(store.execute("SELECT username, contact, callid, cseq FROM location"))


def start_mirror(cluster, file, *options):
    """Starts a mirror and waits until the servers have synced it."""
    tool = cluster.start("mirror", "--json", "--to", f"sqlite:{file}", *options)
    wait("the mirror is synced", lambda: tool.events("synced") and tool.events("mirror"), 40)
    return tool


def a_mirror_follows_the_servers(cluster):
    cluster.prepare()
    file = f"{cluster.directory}/{cluster.user()}.db"
    start_mirror(cluster, file)
    first, second = cluster.servers
    wait("the mirror has the synced contacts", lambda: stored_contacts(file) == first.contacts())
    second.register(cluster.user())
    wait("the mirror has a new contact", lambda: stored_contacts(file) == second.contacts(), 5)


def a_mirror_restores_the_servers(cluster):
    cluster.prepare()
    file = f"{cluster.directory}/{cluster.user()}.db"
    tool, expected = start_mirror(cluster, file), cluster.servers[0].contacts()
    wait("the mirror has the synced contacts", lambda: stored_contacts(file) == expected)
    tool.stop()
    cluster.restart()
    tool = start_mirror(cluster, file)
    time.sleep(2)
    assert stored_contacts(file) == expected, "an empty sync has changed the store"
    tool.stop()
    start_mirror(cluster, file, "--restore")
    wait("both servers have their contacts back", lambda: all(server.contacts() == expected for server in cluster.servers))


def the_console_has_the_contacts_of_the_servers(cluster):
    cluster.prepare()
    cluster.start("console", "--http", "127.0.34.9:8080")
    def get(path):
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.34.9:8080/v1/{path}", timeout=10) as answer:
            return json.loads(answer.read())
        return {}
    def contacts():
        found = get("contacts?limit=1000").get("contacts", [])
        assert all(contact["missing"] == [] for contact in found if len(contact["nodes"]) == 2)
        return sorted((contact["aor"], contact["contact"], contact["callid"], contact["cseq"]) for contact in found)
    # A server that has not noticed the end of an earlier session answers late.
    wait("the console has the contacts of ul_dump", lambda: contacts() == cluster.servers[0].contacts(), 100)
    user = cluster.user()
    cluster.servers[1].register(user)
    wait("it shows a new phone on both nodes", lambda: [c["nodes"] for c in get(f"contacts/{user}").get("contacts", [])] == [[1, 2]], 100)
    cluster.servers[1].register(user, expires=0)
    wait("it notices its removal", lambda: contacts() == cluster.servers[0].contacts(), 5)
    # A server can report its links seconds later.
    wait("it shows the link between the servers", lambda: [link["state"] for link in get("nodes")["links"] if link["nodes"] == [1, 2]] == ["up"])


SCENARIOS = [
    joining_and_leaving, live_packets, contacts_of_a_server, a_message_is_answered, an_id_in_use_is_reported, a_sharing_tag_is_listed,
    a_sharing_tag_has_one_owner, a_server_restarts, both_servers_restart_with_seed, both_servers_restart_without_seed,
    both_servers_restart_beside_a_stranger, a_mirror_follows_the_servers, a_mirror_restores_the_servers,
    a_producer_loses_nothing, a_tag_moves_when_its_server_fails, the_console_has_the_contacts_of_the_servers,
    a_producer_that_compresses_sends_a_server_no_envelopes, a_server_passes_the_minimum_level,
]
if os.geteuid() == 0:
    # Only root may cut connections.
    SCENARIOS.append(a_producer_with_cut_connections_loses_nothing)


def main(make_cluster=Cluster, scenarios=SCENARIOS):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tool", default=Tool.path, help="the command to test")
    parser.add_argument("--only", default="", help="run the scenarios whose name contains this word")
    parser.add_argument("--repeat", type=int, default=1, help="how often to run each scenario")
    parser.add_argument("directories", nargs="*", metavar="DIRECTORY")
    options = parser.parse_args()
    # A background job ignores SIGINT. The programs that scenarios interrupt must not inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if not options.directories:
        print("live tests skipped: name built OpenSIPS checkouts, as in 'make test-live OPENSIPS=../opensips'")
        return 0
    failed = False
    for checkout in map(os.path.abspath, options.directories):
        # A cluster may wrap the command.
        Tool.path = os.path.abspath(options.tool)
        directory = tempfile.mkdtemp(prefix="live-")
        cluster = make_cluster(checkout, directory)
        print(f"OpenSIPS {cluster.release}; logs in {directory}", flush=True)
        try:
            for scenario in scenarios:
                if options.only not in scenario.__name__:
                    continue
                faults = collections.Counter()
                for _ in range(options.repeat):
                    try:
                        scenario(cluster)
                    except Exception as error:
                        fault = str(error) if isinstance(error, AssertionError) else traceback.format_exc()
                        faults[f"{fault} ({cluster.describe()})"] += 1
                        cluster.kill()
                    finally:
                        cluster.end_scenario()
                passed = options.repeat - sum(faults.values())
                print(f"{'✘' if faults else '✔'} {scenario.__name__.replace('_', ' ')}: {passed} of {options.repeat}", flush=True)
                for fault, number in faults.items():
                    print(f"    {number} × {fault}", flush=True)
                failed = failed or bool(faults)
        finally:
            cluster.kill()
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
