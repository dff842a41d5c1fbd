import asyncio
import json
import socket
import subprocess
import sys
import time
from pathlib import Path

import opensips_bin
import pytest
from opensips_bin import Contact, TestServers, aio

EXAMPLES = Path(__file__).parents[2] / "Examples/Bindings"


@pytest.fixture
def servers():
    with TestServers() as servers:
        yield servers


def wait(condition):
    end = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.05)


def start(name, *arguments):
    assert len((EXAMPLES / name).read_text().splitlines()) <= 60
    return subprocess.Popen([sys.executable, EXAMPLES / name, *map(str, arguments)], stdout=subprocess.PIPE, text=True)


def test_a_connected_program_has_all_calls(servers):
    with servers.connect() as cluster:
        cluster.hold(Contact("bob", "sip:b@192.0.2.2", expires_in=600))
        assert [contact.uri for contact in cluster.contacts("bob")] == ["sip:b@192.0.2.2"]
        assert [(server.id, server.state) for server in cluster.status().servers] == [(1, "up")]
        cluster.share("a", "é")
        assert (cluster.shared_value("a"), cluster.shared_value("b")) == ("é", None)
        assert opensips_bin.SignalMark("current", None) in cluster.signals("message")
        cluster.send("hello", to=1)
        with cluster.lease("billing") as lease, pytest.raises(TimeoutError, match="even a free lease takes"):
            cluster.lease("billing", timeout=0.3)
        assert not lease.held
        with cluster.lease("billing") as later:
            assert later.fence > lease.fence
        with pytest.raises(opensips_bin.InvalidError, match="not the cursor"):
            next(iter(cluster.changes(after="yesterday")))
    wait(lambda: not servers.contacts("bob"))
    with servers.join() as member, pytest.raises(opensips_bin.InvalidError, match="only agents"):
        member.shared_value("a")


def test_asyncio_connects_and_a_lease_ends_with_its_agent(servers):
    async def run(agent):
        async with aio.connect([agent.address]) as cluster, cluster.lease("billing") as lease:
            assert (await cluster.status()).servers
            agent.close()
            await asyncio.to_thread(wait, lambda: not lease.held)

    asyncio.run(run(servers.agent()))


def test_the_billing_example_has_each_call_once(servers, tmp_path):
    def billed():
        return [entry["call"] for entry in map(json.loads, ledger.read_text().split("\n")[:-1]) if "call" in entry]

    ledger, calls = tmp_path / "calls", []
    with servers.agent() as agent:
        for _ in range(3):
            with start("billing.py", ledger, agent.address) as monitor:
                try:
                    assert monitor.stdout.readline() == "current\n"
                    calls.append(servers.begin_call("sip:a@test", "sip:b@test"))
                    servers.end_call(calls[-1])
                    wait(lambda: len(billed()) >= len(calls))
                    assert billed() == [call.call_id for call in calls]
                finally:
                    monitor.kill()
            calls.append(servers.begin_call("sip:a@test", "sip:c@test"))
            servers.end_call(calls[-1])
            with ledger.open("a") as file:
                file.write('{"half')


def test_the_gateway_example_registers_its_users(servers):
    with servers.agent() as agent, start("gateway.py", 0, "sip:192.0.2.7", 600, agent.address) as gateway:
        try:
            port = int(gateway.stdout.readline().split()[-1])
            with socket.create_connection(("127.0.0.1", port), 90) as browser:
                browser.sendall(b"sip:alice@example.org\n")
                assert browser.recv(999).startswith(b"registered sip:")
                wait(lambda: servers.contacts("sip:alice@example.org"))
            wait(lambda: not servers.records("contact"))
        finally:
            gateway.kill()
