"""Asks the agents of a pair with a floating address, and compares their answer with a real takeover."""

import shutil
import signal
import sys
import time

import pytest
from harness import mutations
from harness.floating import FLOATING, TAG, Pair
from harness.hosts import NET, Host
from harness.waiting import happens, holds, wait

# Changes of the backup that only a pair with a floating address has.
EDITS = {
    "no-floating-socket": {"sockets": {"floating": None}},
    "other-floating-port": {"sockets": {"floating": f"udp:{FLOATING}:5070"}},
    "other-floating-address": {"sockets": {"floating": f"udp:{NET}61:5060"}},
    "floating-tag-on-backup": {"sockets": {"floating": f"udp:{FLOATING}:5060 tag floating"}},
    "calls-without-tag": {"script": {"tag": ""}},
    "no-pings": {"parameters": {"nathelper.natping_interval": 0}},
}
# Faults that begin while the pair runs.
EVENTS = {
    "address-moves": lambda pair: pair.give_address(pair.backup),
    "address-vanishes": lambda pair: pair.give_address(),
    "address-twice": lambda pair: pair.give_address(*pair.hosts),
    "tag-moves": lambda pair: pair.backup.ask("clusterer_shtag_set_active", tag=f"{TAG}/1"),
    "backup-disabled": lambda pair: pair.backup.ask("clusterer_set_status", cluster_id=1, status=0),
    "backup-disabled-on-master": lambda pair: pair.master.ask(
        "clusterer_set_status", cluster_id=1, node_id=2, status=0),
    "calls-disabled": lambda pair: pair.backup.ask(
        "clusterer_set_cap_status", cluster_id=1, capability="dialog-dlg-repl", status=0),
    "backup-frozen": lambda pair: pair.backup.server.send_signal("", signal.SIGSTOP),
    "backup-killed": lambda pair: pair.backup.server.kill(),
}
# The seconds within which `status` must show a fault that begins while the agents run.
NOTICE = 30


def ask(pair):
    """Returns the status of the backup's agent, as soon as it is healthy, or has had a finding for ten seconds."""
    faulty = 0
    end = time.monotonic() + 75
    while (status := pair.status(pair.backup))["state"] != "healthy" and faulty < 10 and time.monotonic() < end:
        faulty = faulty + 1 if status["state"] == "faulty" else 0
    return status


@pytest.mark.parametrize("name", [*mutations.CHANGES, *EDITS, *mutations.NETWORK, *EVENTS])
def test_a_healthy_pair_survives_a_takeover(cluster, name, record_property):
    pair = Pair(cluster)
    pair.give_address(pair.master)
    mutations.apply(name, pair.backup, EDITS)
    mutations.start(name if name not in EVENTS else "none", pair.hosts)
    pair.start_agents()
    pair.add_users()
    pair.traffic.padding = 1500
    faults = pair.other_faults()
    if name.endswith("cluster_sharing_tag=host2"):
        faults.add("the backup follows a tag that no server has")
    if name in EVENTS:
        wait("the pair is healthy", pair.is_healthy, 90)
        EVENTS[name](pair)
        pair.add_users(1)
        faults.add(name)
        happens(lambda: pair.status(pair.backup)["state"] == "faulty", NOTICE)
    status = ask(pair)
    pair.take_over()
    complaints = pair.complaints()

    findings = {(one["severity"], one["rule"]) for one in status["findings"] if one["severity"] != "notice"}
    is_ready = any(one["node"] == 2 and one["state"] == "ready" for one in status["takeovers"])
    print(status["state"], sorted(findings), status.get("notChecked"), "fails", sorted(faults), sorted(complaints))
    result = "failed" if complaints else "worked beside another fault" if faults else "worked"
    record_property("tally", f"{status['state']}, and the takeover {result}")
    if complaints:
        assert status["state"] != "healthy" and not is_ready, f"the takeover has failed: {complaints}"
    elif not faults:
        assert not [rule for severity, rule in findings if severity == "critical"], status["findings"]
    if name == "none":
        assert status["state"] == "healthy" and is_ready and not complaints and not faults and len(pair.users) == 3
    if name in EVENTS:
        assert status["state"] == "faulty" and len(findings) == 1, status["findings"]


def start_keepalived(host, priority, notifies):
    """Runs VRRP with its default timers. `notifies` tells whether a new master activates the sharing tag."""
    folder = host.server.directory
    request = f'{{"jsonrpc":"2.0","id":1,"method":"clusterer_shtag_set_active","params":["{TAG}/1"]}}'
    (folder / "notify.py").write_text(
        "from urllib.request import Request, urlopen\n"
        f"urlopen(Request({host.server.interface!r}, {request.encode()!r}, {{'Content-Type': 'application/json'}}))\n")
    notify = f'notify_master "{sys.executable} {folder}/notify.py" root' * notifies
    (folder / "keepalived.conf").write_text(f"""vrrp_instance sip {{
        interface eth0
        virtual_router_id 60
        priority {priority}
        virtual_ipaddress {{
            {FLOATING}/32
        }}
        {notify}
    }}""")
    return host.spawn("keepalived", "--dont-fork", "--vrrp", "--log-console", "--use-file", folder / "keepalived.conf",
                      "--pid", folder / "keepalived.pid", "--vrrp_pid", folder / "vrrp.pid")


def start_failover(pair, witness):
    """Starts agents that move the tag and the address, and prefer the backup."""
    cluster = pair.cluster
    plan = (f"tags: [{{name: {TAG}/1, preference: [2, 1], address: {FLOATING}/32, interface: eth0}}]\n"
            f"failover: {{witnesses: [{{id: 3, ip: {NET}3}}]}}\n")
    pair.start_agents("heal: on\n" + plan)
    config = cluster.directory / "witness.yaml"
    config.write_text(f"{plan}agent: {{key-file: {cluster.directory}/key}}\n")
    witness.spawn(cluster.tool, "agent", "--config", config, "--state", cluster.directory / "witness")


def has_address(host):
    tool = host.spawn("ip", "addr", "show", "dev", "eth0")
    tool.finish()
    return f"{FLOATING}/" in tool.output


@pytest.mark.skipif(not shutil.which("keepalived"), reason="needs keepalived")
@pytest.mark.parametrize("fault", ["none", "no-notify-script", "vrrp-dropped"])
def test_the_agents_judge_keepalived(cluster, fault):
    pair = Pair(cluster)
    mutations.start("none", pair.hosts)
    first, _ = [start_keepalived(host, 200 - host.node, fault == "none") for host in pair.hosts]
    wait("the master has the address", lambda: has_address(pair.master) and not has_address(pair.backup))
    pair.start_agents()
    pair.add_users()
    wait("the pair is healthy", pair.is_healthy, 90, explain=lambda: pair.status(pair.backup))

    if fault == "vrrp-dropped":
        pair.backup.shell("nft 'table ip t { chain c { type filter hook input priority 0; ip protocol vrrp drop; }; }'")
        wait("both hosts are named", lambda: list(pair.faults(pair.master)) == ["duplicate-address"], NOTICE)
        pair.backup.shell("nft delete table ip t")
    else:
        first.stop(signal.SIGTERM)
        wait("the backup has the address", lambda: has_address(pair.backup))
    if fault == "no-notify-script":
        found = wait("the address is missed", lambda: pair.faults(pair.master), NOTICE)
        assert list(found) == ["missing-address"] and "on node 2, which has" in found["missing-address"]["remedy"]
        pair.backup.ask("clusterer_shtag_set_active", tag=f"{TAG}/1")
    if fault == "none":
        holds(20, "a correct takeover has no finding", lambda: not any(map(pair.faults, pair.hosts)))
    wait("the pair is healthy again", pair.is_healthy, 30, explain=lambda: pair.status(pair.backup))
    assert [one["node"] for one in pair.status(pair.master)["takeovers"]] == [2 if fault == "vrrp-dropped" else 1]


@pytest.mark.skipif(not shutil.which("keepalived"), reason="needs keepalived")
def test_the_agents_replace_keepalived_without_an_outage(cluster):
    """Follows Guides/install.md. The agents prefer the backup, but must leave the address where it is."""
    pair, witness = Pair(cluster), Host(cluster, 3)
    mutations.start("none", pair.hosts)
    keepalived = start_keepalived(pair.master, 100, notifies=False)
    wait("the master has the address", lambda: has_address(pair.master))
    start_failover(pair, witness)

    def stays():
        return has_address(pair.master) and not has_address(pair.backup)

    holds(10, "the address stays while the agents start", stays)
    wait("the pair is healthy", pair.is_healthy, 90, explain=lambda: pair.status(pair.backup))
    keepalived.stop(signal.SIGTERM)
    holds(5, "the address stays without keepalived", stays)
    assert pair.register("Newcomer").get("status") == "200"


def test_an_owner_that_restarts_unnoticed_leaves_the_tag_to_the_backup(cluster):
    """With the tag on the empty server, the backup would sync from it and drop its calls."""
    pair, witness = Pair(cluster), Host(cluster, 3)
    for host in pair.hosts:
        host.parameters["clusterer.sharing_tag"] = f"{TAG}/1=backup"
    mutations.start("none", pair.hosts)
    start_failover(pair, witness)
    wait("the pair is healthy", pair.is_healthy, 90, explain=lambda: pair.status(pair.backup))
    owner, other = pair.hosts if pair.master.server.has_tag(TAG) else pair.hosts[::-1]
    pair.add_users()
    calls = {name for name, _, _ in pair.calls}
    wait("the backup has the calls", lambda: other.server.calls() == calls)

    with pair.agents[owner].paused():
        owner.server.kill()
        # After its sync, the server would be as good an owner as the backup.
        owner.shell("nft 'table ip t { chain c { type filter hook input priority 0; "
                    f"ip saddr {other.ip} tcp dport 5555 drop; }}; }}'")
        owner.start()
    wait("the backup has the tag", lambda: other.server.has_tag(TAG), 4)
    owner.shell("nft delete table ip t")
    holds(20, "the backup keeps the calls", lambda: other.server.calls() == calls, 1)
