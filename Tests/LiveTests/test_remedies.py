"""Causes faults on running servers, runs the remedies that doctor prints, and checks that the findings end."""

import shutil
import signal
import time

import pytest
from harness.cluster import joining, named
from harness.faults import RESET, firewall
from harness.mi import BOTH
from harness.network import MEMBER, address
from harness.remedies import diagnose, node_table, run_remedy
from harness.server import CAPABILITY
from harness.stores import execute
from harness.waiting import wait

pytestmark = [pytest.mark.cluster(calls=True),
              pytest.mark.skipif(not shutil.which("opensips-cli"), reason="needs opensips-cli (PyPI: opensipscli)")]


def cure(cluster, rule, node, *source, ending=None):
    """Runs the remedy of a rule, and waits for the end of its finding. `ending` records the source anew."""
    found = diagnose(cluster, *source)
    assert rule in found, f"no {rule}, but {list(found)}"
    run_remedy(cluster, found[rule], node)
    wait(f"{rule} ends", lambda: rule not in diagnose(cluster, *(ending() if ending else source)), 30)


def test_a_tag_without_owner_gets_one(cluster):
    cluster.start('modparam("clusterer", "sharing_tag", "it\'s/1=backup")')
    cure(cluster, "tag-active-nowhere", 2)


def test_a_tag_with_two_owners_gets_one(cluster):
    cluster.start()
    with firewall(address(1), RESET, 2):
        time.sleep(3)
        cluster.servers[1].take_tag()
        found = diagnose(cluster)
    cluster.free_links()
    run_remedy(cluster, found["tag-active-twice"], 1)
    time.sleep(1)
    if cluster.servers[1].has_tag():
        tool = cluster.launch("tag", "activate", "vip", *named(1), "--release", cluster.release)
        wait("no server has the tag", lambda: not any(server.has_tag() for server in cluster.servers), 20)
        tool.stop(signal.SIGTERM)
        run_remedy(cluster, found["tag-active-twice"], 1)
    wait("one server has the tag", lambda: cluster.owners() == [1], 10)


def test_a_node_gets_the_phones_that_it_missed(cluster):
    phones = cluster.start()
    with firewall(address(1), RESET, 2):
        for _ in range(20):
            phones.register(1, cluster.user())
        time.sleep(3)
    cluster.free_links()
    cure(cluster, "different-data", 2)
    assert len(cluster.servers[1].contacts()) == 20


def test_a_disabled_capability_is_enabled(cluster):
    phones = cluster.start()
    time.sleep(6)
    with cluster.capture() as file:
        cluster.servers[1].ask("clusterer_set_cap_status", cluster_id=1, capability=CAPABILITY, status=0)
        phones.register(1, cluster.user())
        time.sleep(10)
        cure(cluster, "capability-disabled", 2, file)
    cluster.wait_for_equal_servers()


def recorded(cluster, seconds):
    """Returns a capture in which node 1 gets new phones all the time."""
    with cluster.capture() as file:
        for _ in range(seconds * 2):
            cluster.phones.register(1, cluster.user())
            time.sleep(0.5)
    return [file]


def test_a_disabled_node_is_enabled(cluster):
    phones = cluster.start()
    with cluster.capture() as file:
        phones.register(2, cluster.user())
        cluster.servers[1].ask("clusterer_set_status", cluster_id=1, status=0)
        recorded(cluster, 24)
    cure(cluster, "mute-node", 2, file, ending=lambda: recorded(cluster, 24))
    cluster.free_links()
    cure(cluster, "different-data", 2)


def test_a_missing_row_is_added(cluster):
    cluster.start(node_table(cluster))
    execute(cluster.servers[0].directory / "nodes", "DELETE FROM clusterer WHERE node_id = 2")
    cluster.servers[0].ask("clusterer_reload")
    assert "ADDRESS" not in diagnose(cluster, *BOTH, "--seconds", "12")["half-configured-node"]["remedy"]
    cluster.servers[1].kill()
    with cluster.capture() as file:
        cluster.servers[1].start()
        time.sleep(8)
    cure(cluster, "half-configured-node", 1, file, ending=lambda: [*BOTH, "--seconds", "12"])
    cluster.free_links()
    assert cluster.servers[0].link(2) == "Up"


def test_a_node_that_left_for_good_is_removed(cluster):
    with cluster.capture() as file:
        cluster.start('modparam("clusterer", "node_timeout", 2)')
        time.sleep(8)
    assert cluster.servers[0].link(MEMBER)
    # The doctor leaves out the node of its own configuration.
    run_remedy(cluster, diagnose(cluster, file, *joining(8))["node-down"], 1)
    wait("the servers forget it", lambda: not any(server.link(MEMBER) for server in cluster.servers), 10)
