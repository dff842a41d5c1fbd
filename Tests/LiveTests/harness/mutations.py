"""The ways in which the trials break server 2 of a healthy pair, one at a time."""

import sys

import pytest

from .hosts import NET, SHARED
from .waiting import happens

CLUSTERS = """usrloc.location_cluster dialog.dialog_replication_cluster dialog.profile_replication_cluster
    tm.tm_replication_cluster ratelimit.pipe_replication_cluster load_balancer.cluster_id
    dispatcher.cluster_id drouting.cluster_id cachedb_local.cluster_id presence.cluster_id pua.cluster_id
    b2b_entities.cluster_id nathelper.cluster_id""".split()
TAGS = [f"{module}.cluster_sharing_tag" for module in ("nathelper", "load_balancer", "dispatcher", "drouting", "pua")]
# The other values of each parameter on server 2. None removes it.
VALUES = {
    **{key: [None, 2] for key in CLUSTERS},
    **{key: [None, "host2"] for key in TAGS},
    "clusterer.my_node_id": [1, 3],
    "clusterer.my_node_info": [f"cluster_id=1, url=bin:{NET}2:{end}" for end in ("5555, flags=seed", "5556")],
    "clusterer.neighbor_node_info": [
        None, *(f"cluster_id=1, node_id=1, url=bin:{NET}{end}" for end in ("1:5556", "7:5555"))
    ],
    "clusterer.sharing_tag": [None, ["host1/1=active", "host2/1=active"]],
    "clusterer.ping_interval": [10], "clusterer.ping_timeout": [3000], "clusterer.node_timeout": [10],
    "clusterer.seed_fallback_interval": [20], "clusterer.sync_timeout": [30], "clusterer.sync_packet_size": [2000],
    "clusterer.dispatch_jobs": [0], "clusterer.enable_rerouting": [0], "proto_bin.bin_async": [0],
    "proto_bin.bin_max_msg_chunks": [4],
    "usrloc.working_mode_preset": [None], "usrloc.use_domain": [None, 0], "usrloc.matching_mode": [1],
    "usrloc.cseq_delay": [0],
    "usrloc.hash_size": [4], "usrloc.nat_bflag": [None], "usrloc.pinging_mode": ["cooperation"],
    "usrloc.skip_replicated_db_ops": [1],
    "registrar.case_sensitive": [None],
    "dialog.hash_size": [1024], "dialog.rr_param": ["call"], "dialog.cluster_auto_sync": [0],
    "dialog.replicate_profiles_timer": [15000],
    "dialog.replicate_profiles_expire": [30], "dialog.replicate_profiles_check": [30],
    "dialog.replicate_profiles_buffer": [200],
    "ratelimit.timer_interval": [60], "ratelimit.window_size": [2], "ratelimit.limit_per_interval": [1],
    "ratelimit.repl_timer_interval": [15000],
    "ratelimit.repl_timer_expire": [30], "ratelimit.repl_buffer_threshold": [200],
    "tm.cluster_param": ["node"], "tm.cluster_auto_cancel": [0],
    "dispatcher.cluster_probing_mode": [None], "drouting.cluster_probing_mode": [None],
    "cachedb_local.cache_collections": [None, "default"], "cachedb_local.cluster_persistency": ["none"],
    "presence.cluster_federation_mode": [None, "on-demand-sharing"], "presence.cluster_pres_events": ["dialog"],
    "presence.cluster_be_active_shtag": ["host1"],
    "b2b_entities.b2b_key_prefix": ["OTHER"], "b2b_entities.client_hsize": [4],
    "uac_registrant.enable_clustering": [None],
}
# Changes of several lines: parameters, sockets and parts of the script.
EDITS = {
    "none": {},
    "no-replication-of-phones": {"parameters": {"usrloc.working_mode_preset": None, "usrloc.location_cluster": None}},
    "other-table": {"script": {"table": "aliases"}},
    "local-profile": {"parameters": {"dialog.profiles_no_value": "calls"}, "script": {"calls": ""}},
    "no-profile": {"parameters": {"dialog.profiles_with_value": None}, "script": {"tenant": ""}},
    "no-socket-tag": {"sockets": {"sip": f"udp:{NET}2:5060"}},
    "other-socket-tag": {"sockets": {"sip": f"udp:{NET}2:5060 tag phones"}},
    "not-anycast": {"sockets": {"anycast": f"udp:{SHARED}:5060"}},
    "anycast-tag": {"sockets": {"anycast": f"udp:{SHARED}:5060 anycast tag shared"}},
    "other-bin-port": {"sockets": {"bin": f"bin:{NET}2:5556"}},
}
# The hook, the rule of nftables on host 2, and the words that name the cause.
NETWORK = {
    "unanswered": ("filter hook input", "tcp dport 5555 drop", "no answer"),
    "refused": ("filter hook input", "tcp dport 5555 reject with tcp reset", "refused"),
    "late": ("filter hook input", "tcp dport 5555 tcp flags == syn numgen inc mod 3 != 2 drop", None),
    "closed": ("nat hook prerouting", "tcp dport 5555 redirect to 5999", "closed at once"),
    "large-lost": ("filter hook input", "tcp dport 5555 meta length > 1400 drop", "MTU"),
    "translated": ("nat hook postrouting", f"tcp dport 5555 snat to {NET}22", f"{NET}22"),
}
CLOSER = "import socket\nserver = socket.create_server(('', 5999))\nwhile True: server.accept()[0].close()"
CHANGES = {
    **EDITS,
    **{f"{key}={value}": {"parameters": {key: value}} for key, values in VALUES.items() for value in values},
}


def apply(name, host, further=None):
    """`further` has the edits of one trial, in the form of EDITS."""
    for part, changes in (CHANGES | (further or {})).get(name, {}).items():
        changed = getattr(host, part) | changes
        setattr(host, part, {key: value for key, value in changed.items() if value is not None})
    if name in NETWORK:
        hook, rule, _ = NETWORK[name]
        host.shell(f"ip addr add {NET}22/24 dev eth0;"
                   f"nft 'table ip t {{ chain c {{ type {hook} priority 0; {rule}; }}; }}'")
        host.spawn(sys.executable, "-c", CLOSER)


def start(name, hosts):
    assert hosts[0].start(), "server 1 has ended"
    if not hosts[1].start():
        pytest.skip("the server refuses its configuration")
    # A link can stick in the state Probe, or come up before the seed has called its data complete.
    is_ready = happens(lambda: all(host.is_ready() for host in hosts), 15)
    # That can happen again after a restart. Only the unchanged pair is sure to get ready at all.
    for _ in range(4 if name == "none" else 0 if name in NETWORK else 1):
        if is_ready:
            break
        hosts[1].server.kill()
        if name == "none":
            # A stuck link of server 1 outlasts the restarts of its peer (CL-90).
            hosts[0].server.kill()
            hosts[0].start()
        hosts[1].start()
        is_ready = happens(lambda: all(host.is_ready() for host in hosts), 12)
