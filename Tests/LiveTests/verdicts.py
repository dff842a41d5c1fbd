#!/usr/bin/env python3
"""Breaks a healthy pair of servers in one way at a time, and compares the verdict with what traffic shows.

The servers have their default timers, and need the modules in pair.py. Run it as root. These must hold for each change:

* If traffic fails, the doctor has a finding when it gets both configuration files. Without them, it has one, or
  says that it has not checked the settings.
* If no traffic fails, no finding is critical.
* The live verdict is not weaker than that of a capture of the same seconds.
"""

import argparse
import collections
import concurrent.futures
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from pair import NET, SHARED, Host, Traffic, holds

SEVERITIES = [None, "notice", "warning", "critical"]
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
    "usrloc.hash_size": [4], "usrloc.nat_bflag": [None], "usrloc.pinging_mode": ["ownership"],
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
}  # fmt: skip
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


def apply(name, host):
    for part, changes in CHANGES.get(name, {}).items():
        setattr(
            host, part, {key: value for key, value in {**getattr(host, part), **changes}.items() if value is not None}
        )
    if name in NETWORK:
        hook, rule, _ = NETWORK[name]
        host.shell(
            f"ip addr add {NET}22/24 dev eth0; nft 'table ip t {{ chain c {{ type {hook} priority 0; {rule}; }}; }}'"
        )
        subprocess.Popen([*host.enter, sys.executable, "-c", CLOSER])


def verdict(process):
    output, errors = process.communicate(timeout=200)
    findings = [json.loads(line) for line in output.splitlines()]
    assert process.returncode in (0, 1, 3) and "hidden" not in output + errors, (process.returncode, errors)
    return {
        "severity": max((SEVERITIES.index(finding["severity"]) for finding in findings), default=0),
        "rules": sorted({finding["rule"] for finding in findings}),
        "text": output + errors,
    }


def trial(tool, checkout, name, directory):
    """Runs in namespaces of its own. Returns nothing if server 2 refuses its configuration."""
    traffic, hosts = Traffic(), [Host(checkout, directory, node) for node in (1, 2)]
    apply(name, hosts[1])
    assert hosts[0].start(), f"server 1 has ended, see {hosts[0].log}"
    if not hosts[1].start():
        return {}
    # A link can stick in the state Probe, or come up before the seed has called its data complete.
    is_ready = holds(lambda: all(host.is_ready() for host in hosts), 15)
    # That can happen again after a restart. Only the unchanged pair is sure to get ready at all.
    for _ in range(4 if name == "none" else 0 if name in NETWORK else 1):
        if is_ready:
            break
        hosts[1].stop()
        if name == "none":
            # A stuck link of server 1 outlasts the restarts of its peer (CL-90).
            hosts[0].stop()
            hosts[0].start()
        hosts[1].start()
        is_ready = holds(lambda: all(host.is_ready() for host in hosts), 12)
    faults = traffic.faults(hosts)
    assert hosts[0].server.poll() is None, "server 1 has crashed before the doctor ran"
    # Some differences, such as a smaller hash table of the B2BUA, can end the server that has them.
    if hosts[1].server.poll() is not None:
        faults.add("crash")

    def start(*words):
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        return subprocess.Popen([*hosts[0].enter, *map(str, words)], env={**os.environ, "HOME": directory}, **pipes)

    capture = Path(directory, "host1.pcap")
    recorder = start("tcpdump", "-Z", "root", "-U", "-i", "eth0", "-w", capture, "tcp and not port 8888")
    recorder.stderr.readline()
    # With its default time, the doctor waits for the next attempt of a failed link.
    seconds = [] if name in NETWORK else ["--seconds", 22]
    doctor = [tool, "doctor", "--json", *seconds, *(word for host in hosts for word in ("--mi", host.interface))]
    doctors = {"with": start(*doctor, *(host.file for host in hosts)), "without": start(*doctor)}
    time.sleep(3)
    traffic.padding = 1500
    faults |= traffic.faults(hosts)
    result = {key: verdict(process) for key, process in doctors.items()}
    recorder.send_signal(signal.SIGINT)
    recorder.wait()
    result["capture"] = verdict(start(tool, "doctor", "--json", capture))
    result["logs"] = verdict(start(tool, "doctor", "--json", *(host.log for host in hosts)))
    return {**result, "faults": sorted(faults)}


def objections(name, result):
    faults, (given, alone, capture) = result["faults"], (result[key] for key in ("with", "without", "capture"))
    cause = NETWORK.get(name, [None] * 3)[2]
    claims = {
        "the healthy pair has a fault or a finding": name == "none" and (faults or given["rules"] or alone["rules"]),
        "no finding with the files": faults and not given["rules"],
        "clean without the files": faults and not alone["rules"] and "not checked: the settings" not in alone["text"],
        "critical without a fault": not faults and SEVERITIES[max(given["severity"], alone["severity"])] == "critical",
        "weaker than its capture": alone["severity"] < capture["severity"],
        f"does not say '{cause}'": cause and cause not in alone["text"],
    }
    return [text for text, is_wrong in claims.items() if is_wrong]


def run(options, checkout, name, directory):
    folder = tempfile.mkdtemp(dir=directory)
    command = ["unshare", "-npf", "--mount-proc", "--kill-child", sys.executable, __file__, "--tool", options.tool]
    done = subprocess.run([*command, "--trial", name, folder, checkout], capture_output=True, text=True)
    Path(folder, "result.json").write_text(done.stdout)
    if done.returncode:
        print(f"✘ {name}: {done.stderr.strip().splitlines()[-1]}; see {folder}", flush=True)
        return ["wrong"]
    if not (result := json.loads(done.stdout)):
        print(f"  {name}: the server refuses to start", flush=True)
        return ["refused by the server"]
    wrong = objections(name, result)
    rules = {key: " ".join(result[key]["rules"]) or "-" for key in ("with", "without", "capture", "logs")}
    print(
        f"{'✘' if wrong else '✔'} {name}: fails {result['faults']}; {rules}",
        *wrong,
        *[folder] * bool(wrong),
        sep="; ",
        flush=True,
    )
    found = [f"found {key} the files" for key in ("with", "without") if result[key]["rules"]]
    return (["broke something", *found] if result["faults"] else ["broke nothing"]) + ["wrong"] * bool(wrong)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tool", default=".build/debug/opensips-bin", type=os.path.abspath, help="the command to test")
    parser.add_argument("--only", action="append", help="make the changes whose name begins with this word")
    parser.add_argument("--jobs", type=int, default=4, help="the number of pairs that run at a time")
    parser.add_argument("--trial", nargs=2, help=argparse.SUPPRESS)
    parser.add_argument("directories", nargs="*", type=os.path.abspath, metavar="DIRECTORY")
    options = parser.parse_args()
    if options.trial:
        print(json.dumps(trial(options.tool, options.directories[0], *options.trial)), flush=True)
        return 0
    names, failed = [name for name in [*NETWORK, *CHANGES] if name.startswith(tuple(options.only or [""]))], False
    for checkout in options.directories:
        directory = tempfile.mkdtemp(prefix="verdicts-")
        with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
            results = [pool.submit(run, options, checkout, name, directory) for name in names]
            counts = collections.Counter(word for result in results for word in result.result())
        print(
            f"{checkout}: {len(names)} changes;",
            "; ".join(f"{count} {word}" for word, count in sorted(counts.items())),
            flush=True,
        )
        failed = failed or counts["wrong"] > 0
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
