"""Breaks a healthy pair of servers in one way at a time, and compares the verdict with what traffic shows.

The servers have all replicating modules and their default timers, and run on hosts of their own.
"""

import time

import pytest
from harness.agents import without_advice
from harness.hosts import Host, Traffic
from harness.mutations import CHANGES, NETWORK, apply, start
from harness.waiting import wait

SEVERITIES = [None, "notice", "warning", "critical"]


def verdict(doctor):
    status, findings, text = doctor.finish(200), without_advice(doctor.objects), doctor.output + doctor.errors
    assert status in (0, 1, 3) and "hidden" not in text, (status, doctor.errors)
    return {
        "severity": max((SEVERITIES.index(finding["severity"]) for finding in findings), default=0),
        "rules": sorted({finding["rule"] for finding in findings}),
        "text": text,
    }


@pytest.mark.parametrize("name", [*NETWORK, *CHANGES])
def test_the_verdict_fits_the_traffic(cluster, name, record_property):
    def doctor(*words):
        return hosts[0].spawn(cluster.tool, "doctor", "--json", *words)

    traffic, hosts = Traffic(), [Host(cluster, node) for node in (1, 2)]
    servers, file = [host.server for host in hosts], cluster.file(".pcap")
    apply(name, hosts[1])
    start(name, hosts)
    faults = traffic.faults(hosts)
    assert servers[0].is_running(), "server 1 has crashed before the doctor ran"
    # Some differences, such as a smaller hash table of the B2BUA, can end the server that has them.
    if not servers[1].is_running():
        faults.add("crash")
    recorder = hosts[0].spawn("tcpdump", "-Z", "root", "-U", "-i", "eth0", "-w", file, "tcp and not port 8888")
    wait("tcpdump listens", lambda: recorder.errors)
    # With its default time, the doctor waits for the next attempt of a failed link.
    live = ["--seconds", 22] * (name not in NETWORK) + [word for one in servers for word in ("--mi", one.interface)]
    doctors = doctor(*live, *(server.file for server in servers)), doctor(*live)
    time.sleep(3)
    traffic.padding = 1500
    faults |= traffic.faults(hosts)
    given, alone = map(verdict, doctors)
    recorder.stop()
    capture, logs = verdict(doctor(file)), verdict(doctor(*(server.log_file for server in servers)))

    print(f"fails {sorted(faults)}; with the files {given['rules']}, without {alone['rules']},",
          f"in the capture {capture['rules']}, in the logs {logs['rules']}")
    record_property("tally", "the change broke something" if faults else "the change broke nothing")
    for words, result in (("with", given), ("without", alone)):
        if faults and result["rules"]:
            record_property("tally", f"the doctor found it {words} the files")
    if name == "none":
        assert not (faults or given["rules"] or alone["rules"]), "the healthy pair has a fault or a finding"
    if faults:
        assert given["rules"], "no finding with the files"
        assert alone["rules"] or "not checked: the settings" in alone["text"], "clean without the files"
    else:
        assert SEVERITIES[max(given["severity"], alone["severity"])] != "critical", "critical without a fault"
    assert alone["severity"] >= capture["severity"], "weaker than its capture"
    if name in NETWORK and (cause := NETWORK[name][2]):
        assert cause in alone["text"]
