"""Nodes come up only when that can cost no call."""

import os
import random

import pytest
from harness.agents import steps
from harness.cluster import joining, named
from harness.configuration import replacing
from harness.network import MEMBER, ROW, address
from harness.waiting import happens, wait

UNTAGGED = replacing('set_dlg_sharing_tag("host', 'xlog("L_DBG", "host')


@pytest.fixture(autouse=True)
def without_consent(cluster):
    del os.environ["OPENSIPS_BIN_ALLOW_DIALOG_SYNC"]


def test_servers_without_dialogs_need_no_consent(cluster):
    cluster.start()
    cluster.add_contacts()
    assert len(cluster.look_at_json("contacts", *named(1), *joining(MEMBER))) == 3


@pytest.mark.cluster(row=True)
def test_a_single_agent_joins_servers_without_dialogs(cluster):
    cluster.start()
    cluster.agent(1)
    wait("the loopback node is up", lambda: cluster.servers[0].link(ROW) == "Up", 30)


@pytest.mark.cluster(calls=True, auto_sync=True)
def test_a_command_joins_only_with_evidence(cluster):
    cluster.start().traffic(random.Random(1), 2)
    syncs = [server.syncs() for server in cluster.servers]
    assert "--allow-dialog-sync" in cluster.look("contacts", *named(1), *joining(MEMBER), status=1)
    assert [server.syncs() for server in cluster.servers] == syncs
    interfaces = [word for node in (1, 2) for word in ("--mi", f"http://{address(node)}:8888/mi")]
    cluster.look("contacts", *interfaces, *joining(MEMBER))


@pytest.mark.cluster(calls=True, auto_sync=True, row=True)
def test_calls_without_a_tag_keep_the_loopback_node_down(cluster):
    cluster.start(UNTAGGED).traffic(random.Random(1), 2)
    assert cluster.servers[0].calls()
    cluster.start_agents()
    assert not happens(lambda: any(server.link(ROW) == "Up" for server in cluster.servers), 15)
    assert "no sharing tag" in str(steps(1))
    for options in ([], ["--config", cluster.directory / "agent2.yaml"]):
        assert "no sharing tag" in cluster.look("ping", *named(1), *joining(MEMBER), *options, status=1)
