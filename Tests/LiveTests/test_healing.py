"""Tests agents that heal."""

import contextlib
import os
import random
import re
import shutil
import signal
import struct
import subprocess
import time
from pathlib import Path

import pytest
from harness.agents import at, get, healing_problem, is_healing, repairs, steps, wait_for_healing, wait_for_health
from harness.changes import Copy
from harness.cluster import MEMBERS
from harness.configuration import ONE_TAG, WITHOUT_COUNTS, modules, parameters
from harness.faults import APART, CUT, SLOW_SEND, close_connections, counted, filtered, forge
from harness.mi import interface
from harness.network import MEMBER, NODES, ROW, STRANGER, address, fetch
from harness.server import CAPABILITY
from harness.stores import execute
from harness.waiting import happens, wait

pytestmark = pytest.mark.cluster(**MEMBERS)
# Loses the first PING of each attempt to link to the agent, and lets the answer to the second one come early (CL-94).
SLOW_RETRY = r"""
#define _GNU_SOURCE
#include <netinet/in.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
static time_t *latest;
__attribute__((constructor)) static void share(void) {
    latest = mmap(0, sizeof *latest, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}
ssize_t send(int socket, const void *bytes, size_t count, int flags) {
    struct sockaddr_in peer;
    socklen_t size = sizeof peer;
    int is_meant = count == 46 && memmem(bytes, count, "internal" "\0\0\0\0" "\1\0\0\0" "\3\0\0\0" "\1\0\0\0", 24)
        && !getpeername(socket, (struct sockaddr *)&peer, &size) && ntohs(peer.sin_port) == 5613;
    if (is_meant && time(0) - *latest > 5) return *latest = time(0), count;
    ssize_t sent = sendto(socket, bytes, count, flags, 0, 0);
    if (is_meant) usleep(50000);
    return sent;
}
"""
# Loses the CAP_UPDATE with number 0 of node 3 (CL-23).
LOSSY_SEND = r"""
#define _GNU_SOURCE
#include <string.h>
#include <sys/socket.h>
ssize_t send(int socket, const void *bytes, size_t count, int flags) {
    if (memmem(bytes, count, "internal" "\11\0\0\0" "\1\0\0\0" "\3\0\0\0" "\0\0\0\0", 24)) return count;
    return sendto(socket, bytes, count, flags, 0, 0);
}
"""


def begin(cluster, *edits):
    return cluster.start_with_agents(*edits, settings="heal: on")


def are_equal(cluster):
    first, *others = cluster.servers
    return all((server.users(), server.calls()) == (first.users(), first.calls()) for server in others)


@pytest.mark.quick
def test_agents_carry_changes_and_leave_a_healthy_server_alone(cluster):
    begin(cluster)
    # These calls began on a backup of their tag, which replicates no ACK. So their states really differ.
    earlier = cluster.servers[0].calls()
    cluster.phones.traffic(random.Random(1), 10, [2])
    needless = [repair for node in NODES for repair in repairs(node)
                if repair["reason"] != "outdated" or repair["callid"] not in earlier]
    assert not needless, needless
    with filtered(CUT):
        cluster.phones.traffic(random.Random(2), 8, [2])
        cluster.servers[1].register("missed")
        wait("the servers are equal inside the cut", lambda: are_equal(cluster), 10)
    assert any(repair["aor"] == "missed" and repair["written"] for repair in repairs(1)), repairs(1)
    assert "\nbin_agent_repairs_total{" in fetch(f"http://{address(1)}:5580/metrics", 5), "the metric is missing"
    cluster.settle()
    wait_for_health(cluster)


def test_phones_of_a_cut_heal_after_a_suspended_agent_resumes(cluster):
    # A server keeps the link to a silent member as long as it sends counters over it.
    with begin(cluster, WITHOUT_COUNTS)[1].paused():
        wait("the server gives up its member", lambda: cluster.servers[1].link(ROW) == "Down", 40)
        with filtered(CUT):
            # Until the outage shows, a phone could have reached the other server, and have left there without a log.
            wait("the link is down", lambda: cluster.servers[0].link(2) != "Up", 30)
            time.sleep(3)
            for server in cluster.servers[:2]:
                server.register(f"apart{server.node}")
            time.sleep(5)
        time.sleep(10)
        assert "apart2" not in cluster.servers[0].users(), "the cut has no effect"
    wait("both phones are healed", lambda: all({"apart1", "apart2"} <= set(s.users()) for s in cluster.servers), 60)


@pytest.mark.quick
def test_a_report_writes_nothing(cluster):
    cluster.start_with_agents(settings="heal: report")
    with filtered(CUT):
        time.sleep(3)
        cluster.servers[1].register("missed")
        wait("the repair is reported", lambda: any(repair["aor"] == "missed" for repair in repairs(1)), 15)
    assert "missed" not in cluster.servers[0].users() and not any(repair["written"] for repair in repairs(1))


@pytest.mark.quick
def test_all_hosts_restart_and_lose_nothing(cluster):
    started = cluster.start_with_agents(settings="heal: {mode: on, restore: all}")
    cluster.phones.traffic(random.Random(3), 3, [1])
    time.sleep(2)
    before = cluster.servers[0].users(), cluster.servers[0].calls()
    assert all(before)
    for agent in started:
        agent.kill()
    cluster.restart()
    cluster.start_agents()
    wait("all records are back",
         lambda: all((server.users(), server.calls()) == before for server in cluster.servers), 30)
    wait_for_health(cluster)


def test_only_contacts_return_unless_the_cluster_is_to_start_empty(cluster):
    begin(cluster)
    cluster.phones.traffic(random.Random(3), 3, [1])
    time.sleep(2)
    users, forget = cluster.servers[0].users(), ["agent", "forget", *at(1)]
    assert users and cluster.servers[0].calls()
    cluster.restart()
    wait("the phones are back", lambda: all(server.users() == users for server in cluster.servers), 40)
    wait("the agents heal", lambda: all(map(is_healing, NODES)), 60)
    assert not any(server.calls() for server in cluster.servers)
    assert "still runs" in cluster.look(*forget, status=1)
    cluster.kill()
    wait("the agents notice that", lambda: all(get(node, "/v1/repairs")["obstacle"] for node in NODES))
    time.sleep(1)
    cluster.look(*forget)
    cluster.restart()
    wait("the agents heal", lambda: all(map(is_healing, NODES)), 60)
    time.sleep(5)
    assert not any(server.users() for server in cluster.servers)


@pytest.mark.quick
def test_the_operator_settles_what_no_log_explains(cluster):
    started = begin(cluster)
    first, second, _ = cluster.servers
    for user in ("left", "gone"):
        second.register(user)
    time.sleep(3)
    started[1].stop()
    with filtered(CUT):
        time.sleep(2)
        for user in ("left", "gone"):
            second.register(user, expires=0)
        time.sleep(2)
    cluster.settle()
    cluster.agent(2)
    wait("the agents heal", lambda: all(map(is_healing, NODES)), 60)
    wait("the difference is listed", lambda: "may-have-ended" in cluster.look("agent", "repairs", *at(1)), 30)
    assert "--apply writes" in cluster.look("repair", "--right", "2", *at(1), status=3)
    assert {"left", "gone"} <= first.users() - second.users()
    cluster.look("repair", "--right", "3", "--aor", "left", "--apply", *at(1))
    cluster.look("repair", "--right", "2", "--kind", "contact", "--apply", *at(1))
    assert all(server.users() & {"left", "gone"} == {"left"} for server in cluster.servers)
    assert any(repair["justification"] == "operator" for repair in repairs(3)), repairs(3)


def test_phones_that_leave_without_a_log_before_a_restart_stay_away(cluster):
    def leave_and_restart(user, seconds):
        restarted.register(user, expires=0)
        time.sleep(seconds)
        assert not holders(user), "the servers have not passed the removal on"
        restarted.kill()
        restarted.start(seed=False)
        if not happens(restarted.is_synced, 15):
            # Both links can stick (CL-90), and a stopped agent does not free them.
            if started[2].process.poll() is not None:
                restarted.free_links(NODES)
            wait("the server is synced", restarted.is_synced, 45)

    def check(user):
        wait_for_healing()
        time.sleep(6)
        assert not holders(user), (user, holders(user))

    def holders(user):
        return [server.node for server in cluster.servers if user in server.users()]

    started, restarted = begin(cluster), cluster.servers[2]
    for user in ("soon", "later", "unheard"):
        restarted.register(user)
    time.sleep(8)
    for user, seconds in (("soon", 1), ("later", 5)):
        started[2].stop()
        leave_and_restart(user, seconds)
        started[2] = cluster.agent(3)
        wait("the agent answers", lambda: is_healing(3), 60)
        check(user)
    # A restart can leave a link stuck (CL-90), and the others then notice a disabled row later (HE-34).
    cluster.settle()
    time.sleep(4)
    restarted.ask("clusterer_set_status", cluster_id=1, node_id=ROW, status=0)
    wait("the agent names the disabled row", lambda: "has disabled" in (healing_problem(3) or ""))
    leave_and_restart("unheard", 4)
    check("unheard")


def test_a_log_is_saved_again_after_a_full_disk(cluster):
    def is_unsaved():
        return any("cannot save its log" in found["summary"] for found in get(1, "/v1/findings")["findings"])

    started, folder = begin(cluster), cluster.directory / "state1"
    started[0].stop()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m,mode=700", "none", folder], check=True)
    try:
        started[0] = cluster.agent(1)
        wait_for_health(cluster)
        with contextlib.suppress(OSError):
            (folder / "fill").write_bytes(bytes(8 << 20))
        for number in range(200):
            cluster.servers[0].register(f"unsaved{number}")
        wait("the agent says that its log is not saved", is_unsaved)
        (folder / "fill").unlink()
        wait("the log is saved again", lambda: not is_unsaved())
        before = cluster.servers[0].users()
        for agent in started:
            agent.kill()
        cluster.restart()
        for node in NODES[1:]:
            shutil.rmtree(f"{cluster.directory}/state{node}")
        cluster.start_agents()
        wait("that log alone has all phones", lambda: cluster.servers[0].users() == before, 40)
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


def test_an_agent_stops_at_its_limit_and_lists_what_waits(cluster):
    begin(cluster)
    users = {f"leaving{number}" for number in range(250)}
    for user in users:
        cluster.servers[0].register(user)
    wait("the servers are equal", lambda: are_equal(cluster))
    with filtered(APART):
        time.sleep(3)
        for user in users:
            cluster.servers[0].register(user, expires=0)
        close_connections("dst", address(2), "dport", "5555")

    def held():
        return {repair["aor"] for repair in cluster.look_at_json("agent", "repairs", "--held", *at(2))}

    wait("the held removals are listed", lambda: len(held()) > 100 and held() == users & cluster.servers[1].users(), 60)
    cluster.look("agent", "resume", *at(2))
    wait("the phones are gone", lambda: not users & cluster.servers[1].users(), 30)


def test_a_member_reads_a_repaired_server_again(cluster):
    cluster.start_with_agents(settings=f"heal: {{mode: on, readers: [{STRANGER}]}}")
    with filtered(APART):
        close_connections("dst", address(2), "dport", "5555")
        time.sleep(3)
        # Each server lacks a phone, whichever becomes the donor.
        for server in cluster.servers[:2]:
            server.register(f"apart{server.node}")
        kinds = "--only", "contact", "--only", "dialog"
        copy = Copy(cluster.member("watch", "--json", *kinds, node=STRANGER))
        wait("the member has read a server", lambda: copy.read() or copy.reason is None, 60)
        assert sum(str(record).count("('apart") for record in copy.records.values()) == 1, copy.records
    wait("the servers are equal", lambda: are_equal(cluster), 90)
    wait("the member has their records", lambda: not copy.fault(cluster.servers) and copy.reason is None, 30,
         explain=lambda: (copy.fault(cluster.servers), copy.history(0)))
    assert any("got repaired" in mark for _, mark in copy.marks), copy.history(0)
    # The member needs no agent, although the agents cannot see its traffic.
    wait_for_health(cluster)


def test_a_restarted_server_is_logged_before_it_can_be_asked(cluster):
    begin(cluster)
    wait_for_healing()
    first, restarted, _ = cluster.servers
    with filtered(CUT + f"ip daddr {address(2)} tcp dport 8888 drop;"):
        restarted.kill()
        restarted.start(seed=False, waits=False)
        time.sleep(8)
        restarted.register("early")
        subprocess.run(["nft", f"flush chain ip live in; table ip live {{ chain in {{ {CUT} }}; }}"], check=True)
        wait("the phone reaches another server inside the cut", lambda: "early" in first.users(), 30)


def test_a_newer_log_is_kept(cluster):
    started = begin(cluster)
    started[0].kill()
    file = Path(cluster.directory, "state1", "agent-1-1.db")
    execute(file, "PRAGMA user_version = 3")
    before = file.read_bytes()
    cluster.agent(1)

    def is_only_limit():
        report = get(1, "/v1/findings")
        is_named = any("version 3" in found["summary"] for found in report["findings"])
        return is_named and not report["notChecked"] and not healing_problem(1)

    time.sleep(3)
    wait("the agent heals from a sync, and names the file", is_only_limit, 90)
    assert "version 3" in steps(1)["heal"]["state"] and file.read_bytes() == before


def test_counts_hold_inside_a_cut(cluster):
    begin(cluster)
    with filtered(CUT):
        for node in (1, 2, 2):
            cluster.phones.call(node)
        # Counts that are not repeated end after ten seconds.
        time.sleep(13)
        calls = len(cluster.servers[0].calls())
        assert [server.profile_size() for server in cluster.servers] == [calls] * 3
    for _ in range(100):
        assert [server.profile_size() for server in cluster.servers] == [calls] * 3, "the return of the link shows"
        time.sleep(0.1)


def test_a_missed_takeover_is_told_again(cluster):
    begin(cluster)
    first, second, _ = cluster.servers
    time.sleep(8)
    with filtered(f"ip saddr {address(2)} tcp dport 5555 drop;"):
        second.take_tag()
        time.sleep(0.3)
        close_connections("src", address(2), "dport", "5555")
    time.sleep(2)
    assert first.has_tag() and second.has_tag(), "the packet was not lost"
    wait("the former owner is a backup", lambda: not first.has_tag(), 40)
    released = [repair["name"] for repair in repairs(1) if repair["action"] == "release"]
    assert second.has_tag() and released == ["vip"], repairs(1)


def test_a_backup_gets_switched_gateways_but_no_failed_probe(cluster):
    names = ("dispatcher", "load_balancer", "drouting")
    file = cluster.servers[0].create_database(cluster.file(), names, """
        INSERT INTO dispatcher (setid, destination) VALUES (1, 'sip:127.0.34.101'), (1, 'sip:127.0.34.102');
        INSERT INTO load_balancer (group_id, dst_uri, resources) VALUES (1, 'sip:127.0.34.101', 'calls=9');
        INSERT INTO dr_gateways (gwid, type, address) VALUES ('g', 0, '127.0.34.101');
        INSERT INTO dr_carriers (carrierid, gwlist) VALUES ('c', 'g');""")
    # With one tag, server 2 is a backup. Otherwise it would serve, and agents would switch no gateway off there.
    begin(cluster, modules("db_sqlite", *names), ONE_TAG,
          *(parameters(name, db_url=f"sqlite://{file}", cluster_id=1, cluster_sharing_tag="vip") for name in names))
    first, second, _ = cluster.servers

    def states(server):
        return re.findall(r"'(?:[sS]tate|[eE]nabled)': '([\w ]+)'", str(
            [server.ask(name) for name in ("ds_list", "lb_list", "dr_gw_status", "dr_carrier_status")]))

    before = states(second)
    with filtered(CUT):
        time.sleep(3)
        for is_on in (0, 1):
            for number, state in ((101, "i"), (102, "p")):
                for _ in range(3):
                    first.ask("ds_set_state", state="a" if is_on else state, group=1, address=f"sip:127.0.34.{number}")
            first.ask("lb_status", destination_id=1, new_status=is_on)
            first.ask("dr_gw_status", gw_id="g", status=is_on)
            first.ask("dr_carrier_status", carrier_id="c", status=is_on)
            changed = sum(old != new for old, new in zip(before, states(first), strict=True))
            assert changed == (0 if is_on else 5), states(first)
            expected = [old if new == "Probing" else new for old, new in zip(before, states(first), strict=True)]
            wait("server 2 follows", lambda expected=expected: states(second) == expected, 10)


def test_a_large_server_completes_its_sync(cluster):
    count = 100_000
    begin(cluster)
    for server in cluster.servers:
        cluster.fill(server, "many{n}", count)
    wait("the agent has read its server", lambda: get(3, "/v1/repairs?limit=1")["entries"] > count, 120)
    restarted = cluster.servers[2]
    restarted.kill()
    restarted.start(seed=False)
    # The agent must not request a list meanwhile: that would block the interface, which its repair needs.
    with cluster.capture(f"dst host {address(3)} and tcp dst port 8888") as file:
        time.sleep(25)
    methods = set(re.findall(rb'"method":"([^"]*)"', Path(file).read_bytes()))
    assert methods and not methods & {b"ul_dump", b"usrloc:dump"}, methods
    wait("the server is synced", restarted.is_synced, 95)
    wait("it has all phones", lambda: restarted.contact_count() >= count, 30)


def test_a_server_whose_first_update_is_lost_finds_a_donor(cluster):
    # Peers that notice the restart send their states unasked. Without counts, only a PING can reveal it.
    begin(cluster, WITHOUT_COUNTS)
    restarted = cluster.servers[2]
    for _ in range(8):
        cluster.restart_with(restarted, LOSSY_SEND)
        wait("the server is synced", restarted.is_synced, 60)
        if any(repair["kind"] == "sync" and repair["reason"] == "outdated" for repair in repairs(3)):
            return
    assert cluster.release >= "4", "the server has always found a donor by itself"


def test_a_stuck_link_is_freed(cluster):
    def links():
        return [restarted.link(node) for node in (1, 2)]

    begin(cluster)
    restarted = cluster.servers[2]
    for _ in range(5):
        cluster.restart_with(restarted, SLOW_SEND)
        time.sleep(4)
        wait("the links come up", lambda: links() == ["Up", "Up"], 40)
        wait("the server is synced", restarted.is_synced, 30)
        if any(repair["reason"] == "stuck" for repair in repairs(3)):
            return
    # Another process sends the packets of 4.0, so the delay does not cause the fault there.
    assert cluster.release >= "4", "no link has stuck"


def test_an_agent_regains_a_link_that_its_server_drops_in_silence(cluster):
    def is_linked():
        return restarted.link(ROW) == "Up" and not any(map(healing_problem, NODES))

    begin(cluster)
    restarted, others = cluster.servers[2], cluster.servers[:2]
    cluster.restart_with(restarted, SLOW_RETRY)
    wait("the server is synced", restarted.is_synced, 60)
    for number in range(2):
        time.sleep(7)
        wait("the agent has a link", is_linked, 40)
        with filtered(CUT):
            restarted.restart_links([ROW])
            # The link has come up and has gone again, so the server tells no one of this phone.
            time.sleep(2)
            restarted.register(user := f"unheard{number}")
            wait("all servers have the phone", lambda user=user: all(user in other.users() for other in others), 40)
    wait("the agent has a link", is_linked, 40)


def test_a_closed_connection_of_the_agent_is_no_gap(cluster):
    def is_carried(user):
        return user in cluster.servers[0].users() and not any(map(healing_problem, NODES))

    begin(cluster)
    with filtered(CUT):
        for number in range(20):
            # An overloaded 4.0 does this (TR-9). The other connections from this address have no port of that server.
            closed = close_connections("src", "127.0.0.1", "dst", f"{address(1)}:5555")
            assert closed, "the agent has no connection to its server"
            cluster.servers[1].register(f"carried{number}")
            for _ in range(10):
                assert not healing_problem(1), healing_problem(1)
                time.sleep(0.03)
            wait("the change is carried", lambda user=f"carried{number}": is_carried(user), 5)


def test_a_sync_from_two_donors_ends(cluster):
    def send(donor, kind, fields):
        body = counted("clusterer-extra") + struct.pack("<i", kind) + counted(CAPABILITY) + fields
        forge(donor, 3, 3, body + struct.pack("<3i", 1, donor, 3), 0.1)

    cluster.start()
    cluster.start_agents("heal: on", (1, 2))
    cluster.may_capture = True
    cluster.agent(3)
    wait("the agents heal", lambda: is_healing(3), 60)
    *donors, asker = cluster.servers
    # Real donors overlap only by chance, so this test answers for them.
    for donor in donors:
        os.killpg(donor.process.pid, signal.SIGSTOP)
    asker.ask("ul_cluster_sync")
    record = struct.pack("<i", 0) + counted("location") + counted("alice") + struct.pack("<2i", 1, 1)
    for node in (1, 2):
        send(node, 11, struct.pack("<3i", 3, len(record), 101010101) + record)
    for node in (1, 2):
        send(node, 12, struct.pack("<i", 1))
    assert not asker.is_synced(), "the server has ended the sync by itself"
    wait("the sync ends before the server's timeout", asker.is_synced, 6)


def test_repair_serves_a_cluster_without_agents(cluster):
    for agent in cluster.start_with_agents():
        agent.stop()
    first, second, _ = cluster.servers
    first.register("left")
    time.sleep(2)
    began = int(time.time())
    with filtered(CUT):
        time.sleep(2)
        second.cseq += first.cseq
        second.register("left", expires=0)
        second.register("new")
        _, _, of_owner, _ = cluster.phones.call(1)
        of_backup = cluster.phones.call(2)
        time.sleep(2)
    cluster.settle()
    command = ["repair", "--id", str(MEMBER)]
    command += [word for node in NODES for word in ("--mi", interface(node))]
    assert "--id 1 is a server" in cluster.look("repair", "--id", "1", *command[3:], status=2)
    plan = cluster.look(*command, status=3)
    assert "new-or-removed" in plan, plan
    plan = cluster.look(*command, "--since", str(began), status=3)
    assert "--apply writes" in plan, plan
    assert "left" in first.users() and "new" not in first.users(), plan
    plan = cluster.look(*command, "--since", str(began), "--apply", status=3)
    wait("the call of the owner is copied", lambda: of_owner in second.calls(), 5)
    # Without a log, a call that began on a backup looks like one that the owner has ended.
    assert "ended-or-elsewhere" in plan and of_backup[2] in second.calls() - first.calls(), plan
    cluster.phones.request(*of_backup)
    wait("the servers are equal", lambda: are_equal(cluster), 5)
    assert "left" not in first.users() and "new" in first.users(), plan
