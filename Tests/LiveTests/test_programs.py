"""Tests programs that connect to agents, and the three examples of that kind."""

import collections
import concurrent.futures
import contextlib
import json
import os
import random
import re
import signal
import socket
import subprocess
import threading
import time

import pytest
from harness import ROOT
from harness.agents import get, wait_for_health
from harness.cluster import MEMBERS
from harness.configuration import WITHOUT_MEMBER, modules, parameters
from harness.network import NODES, address
from harness.programs import accepted_contacts, example, join, needs_package, opensips_bin, wrongly_stored
from harness.waiting import happens, holds, wait

pytestmark = pytest.mark.cluster(**MEMBERS)
AGENTS = ",".join(address(node) for node in NODES)
PUBLISH = "programs: {publish: true, leases: [{name: billing, nodes: [1, 2, 3]}]}"


def wait_for_capturing_agents(_):
    """On one machine, each agent also captures the members of the others, and takes them for a faulty node."""
    def is_ready(node):
        with contextlib.suppress(OSError):
            state = get(node, "/v1/cluster?kinds=dialog")
            return state["current"] and [server["state"] for server in state["servers"]].count("up") == 3

    wait("the agents are ready", lambda: all(map(is_ready, NODES)), 60)


def billed(ledger):
    return [entry for entry in map(json.loads, ledger.read_text().split("\n")[:-1]) if "call" in entry]


@needs_package
@pytest.mark.parametrize("settings, wait_until_ready", [
    pytest.param(PUBLISH, wait_for_health, id="alone"),
    pytest.param(f"{PUBLISH}\nheal: on", wait_for_capturing_agents, id="beside_healing_and_capture",
                 marks=pytest.mark.cluster(may_capture=True))])
def test_a_gateway_keeps_its_users_reachable(cluster, settings, wait_until_ready):
    # An agent has half a lifetime for its restart, also on a busy machine.
    lifetime, users = 30, [f"web{number}" for number in range(5)]

    def last(seconds, servers):
        def lost():
            return [(server.node, user) for server in servers for user in users if not server.is_reachable(user)]

        holds(seconds, "all users are in reach", lambda: not lost(), 0.5, explain=lost)

    def wait_for_return():
        wait("they return", lambda: all(s.is_reachable(user) for s in cluster.servers for user in users), 40)

    started = cluster.start_with_agents(WITHOUT_MEMBER, settings=settings, wait_until_ready=wait_until_ready)
    gateway = example(cluster, "gateway.py", 0, "sip:192.0.2.7:5060", lifetime, AGENTS)
    port = int(wait("the gateway listens", lambda: gateway.lines)[0].split()[-1])
    browsers, start = [socket.create_connection(("127.0.0.1", port), 30) for _ in users], time.monotonic()
    for browser, user in zip(browsers, users, strict=True):
        browser.sendall(f"sip:{user}@test\n".encode())
        assert (answer := browser.recv(999)).startswith(b"registered"), answer
    wait_for_return()
    log = cluster.follow_logs()
    last(lifetime * 1.5, cluster.servers)
    assert not re.search("(?i)sync request|error", log()), log()
    assert get(2, "/v1/contacts/web0")["contacts"][0]["nodes"] == list(NODES)
    for server in cluster.servers:
        server.kill()
        last(lifetime * 0.8, cluster.running())
        server.start(seed=False)
        cluster.settle()
        wait_for_return()
    started[0].kill()
    last(3, cluster.servers)
    cluster.agent(1)
    last(lifetime * 1.2, cluster.servers)
    cluster.restart()
    wait_for_return()
    cluster.settle()
    last(max(lifetime * 1.2, start + 10 * lifetime - time.monotonic()), cluster.servers)
    browsers.pop().close()
    wait("a user leaves", lambda: not any(server.is_reachable(users[-1]) for server in cluster.servers), 5)
    assert gateway.stop() == 0
    wait("all leave", lambda: not any(s.is_reachable(user) for s in cluster.servers for user in users), 3)
    for browser in browsers:
        browser.close()
    wait_until_ready(cluster)
    time.sleep(5)
    assert not any(server.is_reachable(user) for server in cluster.servers for user in users), "a user has returned"


@needs_package
def test_a_billing_monitor_has_each_call_once(cluster):
    def monitor():
        return example(cluster, "billing.py", ledger, AGENTS)

    cluster.start_with_agents()
    ledger = cluster.directory / "calls"
    program, dice, running, lengths = monitor(), random.Random(1), collections.deque(), {}
    wait("the monitor is current", lambda: "current" in program.lines, 30)
    for number in range(2000 + 60):
        if number < 2000:
            running.append((cluster.phones.call(dice.choice(NODES)), time.monotonic()))
        if number >= 60:
            bye, start = running.popleft()
            lengths[bye[2]] = time.monotonic() - start
            cluster.phones.request(*bye)
        if number % 400 == 200:
            program.kill()
        if number % 400 == 320:
            program = monitor()
        time.sleep(0.02)
    wait("all calls are billed", lambda: len(billed(ledger)) >= 2000, 20)
    assert sorted(entry["call"] for entry in billed(ledger)) == sorted(lengths)
    errors = [abs(entry["seconds"] - lengths[entry["call"]]) for entry in billed(ledger)]
    assert max(errors) <= 1 and all(entry["exact"] for entry in billed(ledger)), sorted(errors)[-10:]
    print(f"    the largest error of a duration is {max(errors):.2f} s")


@needs_package
@pytest.mark.cluster(may_capture=True)
def test_a_billing_monitor_outlasts_its_agent_and_its_server(cluster):
    def calls(count, nodes):
        for number in range(count):
            bye = cluster.phones.call(nodes[number % len(nodes)])
            time.sleep(0.1)
            cluster.phones.request(*bye)
            made.append(bye[2])

    started = cluster.start_with_agents(wait_until_ready=wait_for_capturing_agents)
    ledger, made = cluster.directory / "calls", []
    program = example(cluster, "billing.py", ledger, AGENTS)
    wait("the monitor is current", lambda: "current" in program.lines, 30)
    calls(30, NODES)
    started[0].send_signal(signal.SIGSTOP)
    calls(80, NODES)
    started[0].kill()
    cluster.agent(1)
    calls(100, NODES)
    cluster.servers[1].kill()
    calls(80, [1, 3])
    program.kill()
    started[2].kill()
    calls(20, [1, 3])
    example(cluster, "billing.py", ledger, AGENTS)
    happens(lambda: len(billed(ledger)) >= len(made), 30)
    assert sorted(entry["call"] for entry in billed(ledger)) == sorted(made)


def test_the_presence_board_follows_a_phone(cluster):
    cluster.start_with_agents()
    user = f"sip:ann@{address(100)}"
    board = example(cluster, "presence-board", "--agents", AGENTS, user)
    wait("the board is current", lambda: board.lines, 30)
    cluster.phones.register(1, "ann")
    time.sleep(1)
    cluster.phones.request(2, "REGISTER", "ann", "Expires: 3600", call_id="rebooted")
    time.sleep(1)
    answer = cluster.phones.request(3, "INVITE", "ann", call_id="talk")
    time.sleep(1)
    cluster.phones.request(3, "BYE", "ann", f"Route: {answer['Record-Route']}", call_id="talk")
    time.sleep(1)
    cluster.phones.request(2, "REGISTER", "ann", "Expires: 0", call_id="rebooted")
    wait("the board has all states", lambda: len(board.lines) >= 5, 5)
    assert board.lines == [f"{user} {state}" for state in "offline online busy online offline".split()], board.lines


@needs_package
def test_programs_come_and_go_unnoticed(cluster):
    def visit(number):
        for _ in range(100):
            with opensips_bin.connect(address(1 + number % 3)) as program:
                assert program.contacts("stays")
                changes = iter(program.changes("contact", "dialog"))
                while changes.next(timeout=60).change != "current":
                    pass

    cluster.start_with_agents(WITHOUT_MEMBER)
    cluster.servers[0].register("stays")
    time.sleep(1)
    log = cluster.follow_logs()
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(visit, range(20)))
    assert not re.search("(?i)sync|error", log()), log()
    with socket.socket() as idle, opensips_bin.connect(address(1)) as program:
        idle.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        idle.connect((address(1), 5580))
        idle.sendall(b"GET /v1/changes HTTP/1.1\r\nHost: localhost\r\n\r\n")
        changes = iter(program.changes("contact", aors=["loud"]))
        assert changes.next(timeout=30).change == "current"
        # These changes fill the buffers of both ends of the idle connection.
        for _ in range(30):
            for _ in range(50):
                cluster.phones.request(1, "REGISTER", "loud", "Expires: 600", "User-Agent: " + "x" * 200)
            for _ in range(50):
                assert changes.next(timeout=2).record


@needs_package
def test_publishing_is_closed_unless_permitted(cluster):
    def refusal(work):
        try:
            work()
        except opensips_bin.Error as error:
            return f"{type(error).__name__}: {error}"

    bob = opensips_bin.Contact("sip:bob@test", "sip:b@192.0.2.1", 600)
    started = cluster.start_with_agents()
    with opensips_bin.connect(AGENTS) as program:
        for work in (lambda: program.publish(bob), lambda: program.send("a", to=1)):
            assert re.match("RefusedError.*publish: true", refusal(work))
        assert "no lease 'billing'" in refusal(lambda: program.lease("billing"))
    assert "bob" not in cluster.servers[0].users()
    started[0].stop()
    (cluster.directory / "token").write_text(token := os.urandom(16).hex())
    cluster.settings = PUBLISH
    cluster.agent(1).stop()
    config = f"{cluster.directory}/agent1.yaml"
    cluster.launch("agent", "--stop-unlinks", "--config", config, "--token-file", f"{cluster.directory}/token")
    assert "has another token" in refusal(lambda: opensips_bin.connect(address(1), token="another"))
    with opensips_bin.connect(address(1), token=token + "\n") as program:
        wait("the agent knows the others", lambda: [s.state for s in program.status().servers].count("up") == 3, 40)
        answer = wait("only its server gets the phone", lambda: (text := refusal(lambda: program.publish(bob)))
                      and "bob" in cluster.servers[0].users() and text)
        assert re.match("NotConfirmedError.*node 2 lets no program publish", answer), answer


@needs_package
def test_generated_contacts_harm_no_server(cluster):
    cluster.start_with_agents(settings=f"{PUBLISH}\nheal: on")
    with opensips_bin.connect(AGENTS) as program:
        accepted = accepted_contacts(program, 3000)
        assert 1000 < len(accepted) < 2500, f"{len(accepted)} are accepted"
        program.publish(accepted)
        program.set_profile("tenant", value="shop", count=3)
        with opensips_bin.connect(address(2)) as other:
            other.set_profile("tenant", value="shop", count=4)
            time.sleep(2)
            assert program.profile_size("tenant", value="shop") == 7
        for server in cluster.servers:
            assert not wrongly_stored(server, accepted), server.node
        for size in (7, 3):
            wait(f"all count {size}",
                 lambda size=size: all(s.profile_size("shop") == size for s in cluster.servers), 15)
    wait_for_health(cluster)


@needs_package
def test_a_member_learns_that_it_misses_published_phones(cluster):
    cluster.start_with_agents(settings=PUBLISH)
    with join() as member, opensips_bin.connect(AGENTS) as program:
        member.contacts("bob")
        time.sleep(3)
        program.publish([opensips_bin.Contact(user, "sip:b@192.0.2.1", 600) for user in ("bob", "carol")])
        time.sleep(3)
        assert not member.status("contact").current or member.contacts("bob") and member.contacts("carol")


@needs_package
@pytest.mark.quick
def test_agents_see_a_phone_that_returns(cluster):
    def holders():
        return [[contact["nodes"] for contact in get(node, "/v1/contacts?q=bob")["contacts"]] for node in NODES]

    bob = opensips_bin.Contact("bob", "sip:b@192.0.2.1", 600)
    cluster.start_with_agents(settings=PUBLISH)
    with opensips_bin.connect(address(1)) as first, opensips_bin.connect(address(2)) as second:
        for program in (first, first, second):
            program.publish(bob)
            wait("all agents see it", lambda: holders() == [[list(NODES)]] * 3, 5)
            first.remove(bob)
            wait("no agent sees it", lambda: holders() == [[]] * 3, 5)


@pytest.mark.quick
def test_the_guide_uses_curl(cluster):
    cluster.start_with_agents(settings=PUBLISH)
    commands = re.findall(r"(?m)^    (curl (?:.*\\\n)*.*)", (ROOT / "Guides/api-for-programs.md").read_text())
    assert len(commands) > 2
    environment = {**os.environ, "TOKEN": (cluster.directory / "state1/agent-5580.token").read_text().strip()}
    for command in commands:
        command = command.replace("127.0.0.1", address(1)).replace("curl ", "curl --max-time 6 --fail-with-body ")
        done = subprocess.run(["sh", "-c", command], capture_output=True, text=True, env=environment)
        assert done.returncode == (28 if " -N " in command else 0) and done.stdout.strip(), (command, done)
    assert all("alice" in server.users() for server in cluster.servers)


def with_signals(cluster):
    row = "INSERT INTO dispatcher (setid, destination) VALUES (1, 'sip:127.0.34.101');"
    file = cluster.servers[0].create_database(cluster.file(), ["dispatcher"], row)
    return "".join([
        modules("db_sqlite", "dispatcher", "cachedb_local"),
        parameters("dispatcher", db_url=f"sqlite://{file}", cluster_id=1),
        parameters("cachedb_local", cluster_id=1, cache_collections="default/r"), """
        event_route[E_CLUSTERER_REQ_RECEIVED] {
          if ($param(msg) == "ask") cluster_send_req(1, $param(src_id), "who", $var(tag));
          else cluster_send_rpl(1, $param(src_id), "reply to $param(msg)", $param(tag));
        }
        event_route[E_CLUSTERER_RPL_RECEIVED] { cache_store("local", "answer", "$param(msg)"); }
        """])


def follow_signals(cluster, program):
    def until(test):
        while not test(signal := signals.next(timeout=30)):
            pass
        return signal

    def entry(key):
        return until(lambda signal: isinstance(signal, opensips_bin.CacheEntry) and signal.key == key).value

    first, second, third = cluster.servers
    first.ask("cache_store", system="local", attr="early", value="1")
    signals, present = iter(program.signals()), []
    until(lambda signal: present.append(signal) or signal == opensips_bin.SignalMark("current", None))
    assert {getattr(one, "state", None) or getattr(one, "value", None) for one in present} == {"working", "1", None}
    second.ask("ds_set_state", state="i", group=1, address="sip:127.0.34.101")
    gateway = until(lambda signal: isinstance(signal, opensips_bin.Gateway))
    assert (gateway.module, gateway.set, gateway.state, gateway.node) == ("dispatcher", 1, "off", 2), gateway
    second.ask("ds_set_state", state="a", group=1, address="sip:127.0.34.101")
    third.ask("cache_store", system="local", attr="brief", value="é", expire=2)
    assert [entry("brief"), entry("brief")] == ["é", None]
    assert [program.request("hello", of=node) for node in NODES] == ["reply to hello"] * 3
    program.send("ask", to=3)
    request = until(lambda signal: isinstance(signal, opensips_bin.Message) and signal.request)
    assert (request.node, request.text) == (3, "who")
    program.reply("me", to=request)
    assert entry("answer") == "me"
    first.ask("cache_remove", system="local", attr="answer")
    assert entry("answer") is None
    status = program.status()
    assert [(s.id, s.state, "vip" in s.tags) for s in status.servers] == [(n, "up", n == 1) for n in NODES], status


@needs_package
def test_programs_get_signals_and_the_status(cluster):
    cluster.start_with_agents(with_signals(cluster), settings=PUBLISH)
    with join() as program:
        follow_signals(cluster, program)
    wait_for_health(cluster)
    with opensips_bin.connect(AGENTS) as program:
        follow_signals(cluster, program)
        program.contacts("bob")
        cluster.servers[0].kill()
        wait("server 1 is down", lambda: [s.state for s in program.status().servers] == ["down", "up", "up"], 30)
        wait("another agent is current", lambda: program.status().current, 30)


@needs_package
def test_programs_outlast_dead_servers(cluster):
    def until(test):
        while not test(changes.next(timeout=60)):
            pass

    started = cluster.start_with_agents(settings=PUBLISH)
    with opensips_bin.connect(AGENTS) as program, opensips_bin.connect(address(3)) as holder:
        holder.hold(opensips_bin.Contact("sip:held@test", "sip:h@192.0.2.1", 600))
        started[2].kill()
        cluster.agent(3)
        wait_for_health(cluster)
        assert [user for user in cluster.servers[1].users() if user.startswith("held")] == ["held"]
        changes, signals = iter(program.changes("contact")), iter(holder.signals("message"))
        until(lambda change: change.change == "current")
        for server in cluster.servers[:2]:
            server.kill()
            cluster.servers[2].register(user := f"after{server.node}")
            until(lambda change, user=user: change.record and change.record.aor == user)
            assert program.contacts(user), f"{user} is in the stream, but not in the answer"
        # The change can overtake the report of the second agent.
        wait("both are down", lambda: [s.state for s in program.status().servers] == ["down", "down", "up"], 5)
        with contextlib.suppress(TimeoutError):
            while mark := signals.next(timeout=5):
                pass
        assert mark.signal == "current", mark


@needs_package
def test_a_lease_has_one_holder(cluster):
    def work(node):
        with opensips_bin.connect(address(node), timeout=5) as program:
            while not ended.is_set():
                with contextlib.suppress(opensips_bin.Error, TimeoutError), program.lease("billing", timeout=8) as own:
                    for _ in range(100):
                        before = time.monotonic()
                        own.check()
                        steps.append((before, own.fence, node))
                        time.sleep(0.05)

    settings = f"{PUBLISH}\ntags: [{{name: vip, preference: [1, 2]}}]\nfailover: {{witnesses: [3]}}"
    started, steps, ended = cluster.start_with_agents(settings=settings), [], threading.Event()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        workers = [pool.submit(work, node) for node in (1, *NODES)]
        try:
            for number in (signal.SIGKILL, signal.SIGTERM):
                count = len(steps)
                _, fence, node = wait("a program has the lease", lambda count=count: steps[count:], 30)[-1]
                started[node - 1].stop(number)
                wait("another one gets it", lambda fence=fence: steps[-1][1] > fence, 20)
                started[node - 1] = cluster.agent(node)
                time.sleep(12)
        finally:
            ended.set()
    assert not any(worker.result() for worker in workers)
    assert (fences := [fence for _, fence, _ in sorted(steps)]) == sorted(fences) and len(set(fences)) > 3
    wait_for_health(cluster)
    with opensips_bin.connect(address(1)) as one, opensips_bin.connect(address(3)) as other:
        one.share("blocked/é", "1", lifetime=60)
        wait("the value arrives", lambda: other.shared_value("blocked/é") == "1", 5)
