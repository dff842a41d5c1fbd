"""Follows each remedy that restarts, syncs or disables on servers with unequal data, and checks what it loses."""

import shutil
import time

import pytest
from harness.configuration import WITHOUT_MEMBER, replacing, without
from harness.faults import RESET, SLOW_SEND, firewall
from harness.mi import BOTH
from harness.network import address
from harness.phones import Phones
from harness.remedies import diagnose, node_table, run_remedy
from harness.waiting import happens, wait

pytestmark = [pytest.mark.cluster(calls=True, edits=[WITHOUT_MEMBER]),
              pytest.mark.skipif(not shutil.which("opensips-cli"), reason="needs opensips-cli (PyPI: opensipscli)")]


def add_users(cluster, node, count):
    for _ in range(count):
        cluster.phones.register(node, cluster.user())
        cluster.phones.call(node)


def held(cluster):
    """Returns the numbers of phones and calls that any server has."""
    return tuple(len(set().union(*map(kind, cluster.servers)))
                 for kind in (lambda server: server.users(), lambda server: server.calls()))


def find(cluster, rule, seconds=3):
    found = diagnose(cluster, *BOTH, "--seconds", seconds)
    assert rule in found, f"no {rule}, but {list(found)}"
    print(found[rule]["remedy"])
    return found[rule]


def restart(server, **options):
    server.kill()
    server.start(**options)


def link(cluster):
    if not happens(cluster.is_linked, 8):
        cluster.free_links()


@pytest.mark.parametrize("has_table", [True, False])
def test_a_new_seed(cluster, has_table):
    cluster.edits += [node_table(cluster, seed=None)] * has_table
    cluster.restart(seed=False)
    cluster.phones = Phones()
    link(cluster)
    add_users(cluster, 2, 4)
    restart(cluster.servers[0], seed=False)
    link(cluster)
    finding = find(cluster, "no-seed", 13)
    if has_table:
        assert "Make node 2 the seed" in finding["remedy"] and "lose nothing" in finding["remedy"]
        run_remedy(cluster, finding, 2)
    else:
        assert "Give node 1 the flag seed" in finding["remedy"] and "all their calls, 4 at present" in finding["remedy"]
        restart(cluster.servers[0], seed=True)
    time.sleep(8)
    link(cluster)
    wait("the servers are synced", cluster.is_synced, 30)
    if not has_table:
        run_remedy(cluster, finding, 1)
    cluster.wait_for_equal_servers()
    assert held(cluster)[0] == 4 and (held(cluster)[1] == 4 or not has_table)


def test_an_empty_seed_keeps_its_new_records(cluster):
    cluster.start()
    add_users(cluster, 2, 4)
    time.sleep(6)
    with firewall(address(1), RESET, 2):
        restart(cluster.servers[0])
        wait("the seed gives up", cluster.servers[0].is_synced)
        add_users(cluster, 1, 2)
    cluster.free_links()
    run_remedy(cluster, find(cluster, "empty-seed", 6), 1)
    wait("the seed has all phones", lambda: len(cluster.servers[0].users()) == 6)
    assert held(cluster) == (6, 6)


def test_the_remedies_for_different_data_remove_nothing(cluster):
    cluster.start()
    with firewall(address(1), RESET, 2):
        time.sleep(3)
        add_users(cluster, 1, 5)
        add_users(cluster, 2, 2)
    cluster.free_links()
    tool = cluster.launch("doctor", "--json", *BOTH, "--seconds", 3)
    tool.finish()
    differences = [one for one in tool.objects if one["rule"] == "different-data"]
    assert len(differences) >= 2
    for finding in differences:
        run_remedy(cluster, finding, finding["where"]["node"])
    time.sleep(2)
    assert held(cluster) == (7, 7)


@pytest.mark.parametrize("peer", [{}, {"node_id": 1}], ids=["itself", "its-peer"])
def test_enabling_a_node_keeps_the_records_of_both(cluster, peer):
    cluster.start()
    cluster.servers[1].ask("clusterer_set_status", cluster_id=1, status=0, **peer)
    add_users(cluster, 1, 3)
    add_users(cluster, 2, 2)
    # No command shows that a server has disabled itself, and the counts of server 1 stand in for its PINGs.
    finding = find(cluster, "disabled-node" if peer else "stuck-link", 20)
    assert "disabled" in finding["summary"] + finding["remedy"]
    run_remedy(cluster, finding, 2)
    link(cluster)
    assert cluster.is_linked() and held(cluster) == (5, 5)


def test_freeing_a_stuck_link_keeps_the_records_of_the_peer(cluster):
    cluster.start()
    add_users(cluster, 1, 3)
    flag = cluster.directory / "slow"
    flag.touch()
    slow_while_flagged = SLOW_SEND.replace("count == 46", f'!access("{flag}", F_OK) && count == 46')
    cluster.restart_with(cluster.servers[1], slow_while_flagged)
    finding = find(cluster, "stuck-link", 20)
    flag.unlink()
    run_remedy(cluster, finding, finding["where"]["node"])
    link(cluster)
    cluster.wait_for_equal_servers()
    assert held(cluster) == (3, 3)


def test_a_disabled_capability_warns_of_its_own_calls(cluster):
    cluster.start()
    add_users(cluster, 1, 3)
    cluster.servers[1].ask("clusterer_set_cap_status", cluster_id=1, capability="dialog-dlg-repl", status=0)
    add_users(cluster, 2, 2)
    finding = find(cluster, "capability-disabled")
    assert "those of its 5 calls that began meanwhile" in finding["remedy"]
    run_remedy(cluster, finding, 2)
    wait("the calls are synced", lambda: cluster.servers[1].capabilities()["dialog-dlg-repl"] == "Ok")
    assert held(cluster)[0] == 5 and len(cluster.servers[0].calls()) == 3


def test_a_restart_loses_no_more_than_its_remedy_says(cluster):
    unshared = without("dialog_replication_cluster")
    cluster.start(lambda text, server: unshared(text, server) if server.node == 2 else text,
                  replacing('set_dlg_sharing_tag("host2");', ""))
    add_users(cluster, 1, 3)
    add_users(cluster, 2, 2)
    assert "node 2 loses those of its 5 phones and 2 calls" in find(cluster, "capability-missing")["remedy"]
    cluster.edits = cluster.usual_edits
    restart(cluster.servers[1])
    link(cluster)
    cluster.wait_for_equal_servers()
    assert held(cluster) == (5, 3)
