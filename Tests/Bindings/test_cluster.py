import asyncio
import copy
import logging
import os
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

import opensips_bin
import pytest
from opensips_bin import Contact, TestServers, aio

ROOT = Path(__file__).parents[2]
EXAMPLES = ROOT / "Examples/Bindings"
BOB = Contact("bob", "sip:bob@192.0.2.2", expires_in=3600)


@pytest.fixture
def servers():
    with TestServers() as servers:
        yield servers


def until(changes, test):
    return next(change for change in changes if test(change))


def test_a_contact_keeps_all_its_fields(servers):
    sent = Contact(
        "caf\udce9", "sip:b@192.0.2.2", expires=2**31, call_id="1", cseq=7, user_agent="Téléphone", q=500,
        received="sip:192.0.2.9:5060", branch_flags=["NAT"], methods=["INVITE"], key_values={"a": 1},
        last_modified=5, id=9,
    )  # fmt: skip
    servers.publish(sent)
    with servers.join() as cluster:
        assert cluster.contacts("caf\udce9") == cluster.records("contact") == [sent]
        cluster.remove(sent)
        assert cluster.records("contact") == []


def test_a_held_contact_lasts_until_the_program_leaves(servers):
    with servers.join() as cluster:
        changes = iter(cluster.changes("contact"))
        cluster.hold([Contact("alice", "sip:alice@192.0.2.1", expires_in=4), BOB])
        end = time.time() + 6
        until(changes, lambda change: change.record and change.record.aor == "alice" and change.record.expires > end)
        assert servers.contacts("bob")
    assert not servers.contacts("bob")


def test_changes_of_all_kinds(servers):
    with servers.join() as cluster:
        changes, held = iter(cluster.changes()), {}
        until(changes, lambda change: change.change == "current")
        servers.publish(BOB)
        call = servers.begin_call("sip:a@test", "sip:b@test")
        servers.set_profile("tenant", value="acme", count=2)
        servers.set_pipe("calls", count=3, limit=10)
        while len(held) < 4:
            next(changes).apply(held)
        assert opensips_bin.ProfileCount("tenant", "acme", 2, {1: 2}) in held.values()
        assert opensips_bin.Pipe("calls", "TAILDROP", 10, 3, {1: 3}) in held.values()
        cluster.set_profile("tenant", value="acme", count=12)
        assert (cluster.profile_size("tenant"), cluster.pipe_count("calls")) == (14, 3)
        servers.end_call(call)
        assert until(changes, lambda change: change.change == "removed").record.call_id == call.call_id
        servers.set_reachable(False)
        assert until(changes, lambda change: change.change == "stale").reason


def test_async_for_leaves_the_loop_free(servers):
    async def follow(cluster):
        async for change in cluster.changes("contact"):
            if change.change == "current":
                asyncio.get_running_loop().call_later(0.1, servers.publish, BOB)
            if change.record:
                return change.record.aor

    with servers.join() as cluster:
        assert asyncio.run(asyncio.wait_for(follow(cluster), 120)) == "bob"


def test_a_timeout_does_not_end_an_async_stream(servers):
    async def follow(cluster):
        changes = aiter(cluster.changes("contact"))
        assert (await anext(changes)).change == "current"
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(anext(changes), 0.01)
        servers.publish(BOB)
        while not (change := await anext(changes)).record:
            pass
        return change.record.aor

    with servers.join() as cluster:
        assert asyncio.run(follow(cluster)) == "bob"


def test_asyncio_has_all_calls(servers):
    async def work():
        async with aio.join(servers.servers, id=9, listen=servers.address) as cluster:
            await asyncio.gather(cluster.hold(BOB), cluster.set_profile("tenant", value="acme", count=2))
            await cluster.set_pipe("calls", count=3, limit=10)
            assert (await cluster.profile_size("tenant"), await cluster.pipe_count("calls")) == (2, 3)
            assert await cluster.contacts("bob") == await cluster.records("contact") != []
            with pytest.raises(opensips_bin.RefusedError):
                await cluster.check(Contact("eve", "nonsense", expires_in=60))
            await cluster.publish(eve := Contact("eve", "sip:eve@test", expires_in=60))
            await cluster.remove(eve)
            async for change in cluster.changes("contact"):
                if change.record:
                    return change.record.aor

    async def fail():
        async with aio.join("sip1", id=9, listen=servers.address):
            pass

    assert asyncio.run(work()) == "bob"
    assert servers.records("contact") == []
    with pytest.raises(opensips_bin.InvalidError):
        asyncio.run(fail())


def test_a_loop_keeps_its_cluster_and_outlasts_a_timeout(servers):
    changes = iter(servers.join().changes("contact"))
    until(changes, lambda change: change.change == "current")
    with pytest.raises(TimeoutError):
        while not changes.next(timeout=0.05).record:
            pass
    servers.publish(BOB)
    assert until(changes, lambda change: change.record).record.aor == "bob"


def test_a_change_has_its_details_and_a_reboot_leaves_no_gap(servers):
    def phone(call_id, cseq):
        return Contact("bob", "sip:bob@192.0.2.2", expires_in=3600, call_id=call_id, cseq=cseq)

    servers.publish([phone("1", 1), Contact("other", "sip:other@test", expires_in=3600)])
    with servers.join() as cluster:
        changes, held = (change for change in cluster.changes("contact", aors=["bob"]) if change.record), {}
        (first := next(changes)).apply(held)
        assert (first.record.aor, first.found, first.node, first.not_before) == ("bob", True, None, None)
        before = time.time()
        servers.publish([phone("1", 2), phone("2", 1)])
        update, removal, addition = steps = [next(changes) for _ in range(3)]
        for step in steps:
            step.apply(held)
            assert len(held) == 1
        assert (update.node, update.previous.cseq, update.record.cseq, update.found) == (1, 1, 2, False)
        assert before - 60 < update.time <= time.time()
        assert (removal.replaced, addition.previous.call_id, list(held)) == (True, "1", [addition.id])


def test_messages_go_to_logging(servers, caplog):
    caplog.set_level(logging.INFO, "opensips_bin")
    servers.publish(Contact("bob@example.org", "sip:bob@192.0.2.2", expires_in=3600, call_id="1"))
    with servers.join() as cluster:
        cluster.publish(Contact("eve", "sip:eve@test", expires_in=60))
        end = time.monotonic() + 120
        while "will not find 'eve'" not in caplog.text and time.monotonic() < end:
            time.sleep(0.05)
    assert {logging.INFO, logging.WARNING} <= {record.levelno for record in caplog.records}


def test_children_inherit_no_socket(servers):
    with servers.join() as cluster:
        cluster.records("contact")
        inherited = subprocess.run("ls -l /proc/self/fd/", shell=True, close_fds=False, capture_output=True, text=True)
    assert not re.search(r"\b(?![012] )\d+ -> socket", inherited.stdout), inherited.stdout


def test_types_narrow_by_kind(tmp_path):
    (program := tmp_path / "typed.py").write_text("""import opensips_bin
def use(cluster: opensips_bin.Cluster) -> None:
    for change in cluster.changes("contact"):
        if change.change == "updated" and change.previous:
            print(change.record.aor, change.record.expires - change.previous.expires)
    cluster.remove(cluster.records("contact"))
    print([call.from_uri for call in cluster.records("dialog")])
    cluster.changes("contacts")
    cluster.set_pipe("a", count=1, limit=1, algorithm="TAILDORP")
    print(next(iter(cluster.changes("dialog"))).record.call_id)
""")
    report = subprocess.run([sys.executable, "-m", "mypy", "--strict", program], cwd=tmp_path, capture_output=True)
    assert re.findall(rb"typed.py:(\d+): error", report.stdout) == [b"8", b"9", b"10"], report.stdout


def test_a_lifetime_counts_from_publishing_and_a_cluster_keeps_its_servers():
    contact = Contact("eve", "sip:eve@test", expires_in=-5)
    contact.expires_in = 3600
    with TestServers().join() as cluster:
        cluster.publish(contact)
        assert len(cluster.contacts("eve")) == 1
        with pytest.raises(TypeError):
            copy.copy(cluster)


def test_leaving_ends_a_waiting_loop_and_frees_the_port(servers):
    for _ in range(2):
        cluster = servers.join()
        changes = iter(cluster.changes("contact"))
        until(changes, lambda change: change.change == "current")
        # This thread runs only if waiting releases the GIL.
        closing = threading.Timer(0.1, cluster.close)
        closing.start()
        assert not any(change.record for change in changes)
        closing.join()
    with pytest.raises(opensips_bin.EndedError):
        cluster.records()


def test_mistakes_are_exceptions(servers):
    with pytest.raises(opensips_bin.InvalidError, match="not a server with its id"):
        opensips_bin.join("sip1", id=9, listen=servers.address)
    with pytest.raises(opensips_bin.InvalidError, match="out of range"):
        opensips_bin.join(servers.servers, id=2**32 + 9, listen=servers.address)
    with servers.join() as cluster:
        with pytest.raises(opensips_bin.RefusedError, match="not a URI"):
            cluster.publish([BOB, Contact("eve", "nonsense", expires_in=60)])
        with pytest.raises(opensips_bin.InvalidError, match="expires"):
            cluster.publish(Contact("eve", "sip:eve@test"))
        with pytest.raises(opensips_bin.InvalidError, match="zero byte"):
            cluster.contacts("a\0b")
        for count in (-1, 2**62):
            for target in (cluster, servers):
                with pytest.raises(opensips_bin.Error):
                    target.set_pipe("calls", count=count, limit=count)
        assert servers.records("contact") == []


def test_a_forked_child_gets_an_error_instead_of_hanging(servers):
    script = """if 1:
        import os, opensips_bin
        servers = opensips_bin.TestServers()
        if os.fork() == 0:
            try:
                servers.records()
            except opensips_bin.ForkedError:
                servers.close()
                os._exit(7)
        print(os.waitstatus_to_exitcode(os.wait()[1]))
        """
    assert subprocess.run([sys.executable, "-c", script], capture_output=True, timeout=120).stdout == b"7\n"


def test_the_examples_work_without_swift_and_end_with_ctrl_c(servers):
    def start(name, **options):
        command = [sys.executable, EXAMPLES / name, servers.servers, "9", servers.address]
        return subprocess.Popen(command, env={"PATH": os.devnull}, text=True, **options)

    servers.publish(known := Contact("bob", "sip:192.0.2.2", expires_in=3600, call_id="1"))
    assert start("producer.py").wait(120) == 0
    servers.remove(known)
    with start("consumer.py", stdout=subprocess.PIPE, stderr=subprocess.PIPE, restore_signals=True,
               preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as consumer:  # fmt: skip
        assert [consumer.stdout.readline() for _ in range(2)] == ["added alice sip:alice@192.0.2.1\n", "current\n"]
        consumer.send_signal(signal.SIGINT)
        assert "KeyboardInterrupt" in consumer.communicate(timeout=120)[1]


def test_the_guide_has_the_examples_as_they_run():
    guide = (ROOT / "Guides/python-and-c.md").read_text()
    for example in EXAMPLES.glob("*.*"):
        assert (example.read_text() if example.name == "consumer.c" else f"Bindings/{example.name})") in guide, example


def test_the_first_program_of_the_guide_publishes_and_prints(servers):
    program = (ROOT / "Guides/python-and-c.md").read_text().split("```python\n")[1].split("```")[0]
    with servers.agent() as agent:
        command = [sys.executable, "-c", program.replace("connect()", f"connect({agent.address!r})")]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                assert any(line.startswith("added") and "sip:erin@192.0.2.1" in line for line in process.stdout)
            finally:
                process.kill()
