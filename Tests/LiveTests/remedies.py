#!/usr/bin/env python3
"""Causes faults on running servers, runs the remedies that doctor prints, and checks that the findings end.

The arguments are those of busy.py. Run it as root, with tcpdump and opensips-cli (PyPI: opensipscli).
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

import busy
import library
import live
from live import CAPABILITY, address, wait


class Server(busy.Server):
    extra = ""

    def configuration(self, seed):
        return super().configuration(seed).replace("route {", f"{self.extra}\nroute {{", 1)


class Cluster(busy.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]

    def begin(self, extra=""):
        self.kill()
        Server.extra = extra
        return library.prepare(self)

    def findings(self, *source):
        tool = self.launch("doctor", "--json", *(source or (*busy.BOTH, "--seconds", "3")))
        assert tool.finish() in (0, 3), tool.text(tool.errors)
        return {finding["rule"]: finding for finding in map(json.loads, tool.text(tool.output).splitlines())}

    def cure(self, rule, node, *source):
        """Runs the commands of a finding on a server, as they are printed."""
        found = self.findings(*source)
        assert rule in found, f"no {rule}, but {list(found)}"
        settings = f"[default]\nfifo_file: {self.servers[node - 1].directory}/fifo\n"
        Path(self.directory, ".opensips-cli.cfg").write_text(settings)
        foreign = "# before 4.0" if self.release >= "4" else "# from 4.0 on"
        for command in found[rule]["remedy"].splitlines()[1:]:
            if not command.endswith(foreign):
                done = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=30)
                assert done.returncode == 0 and "ERROR" not in done.stdout + done.stderr, f"{command}: {done}"
        wait(f"{rule} ends", lambda: rule not in self.findings(*source), 30)


@contextlib.contextmanager
def capture(cluster):
    file = f"{cluster.directory}/{cluster.user()}.pcap"
    command = ["tcpdump", "-i", "lo", "-Z", "root", "-U", "--immediate-mode", "-w", file, "port 5555"]
    with subprocess.Popen(command, stderr=subprocess.PIPE) as recorder:
        try:
            recorder.stderr.readline()
            yield file
        finally:
            recorder.terminate()


def a_tag_without_owner_gets_one(cluster):
    cluster.begin('modparam("clusterer", "sharing_tag", "it\'s/1=backup")')
    cluster.cure("tag-active-nowhere", 2)


def a_node_gets_the_phones_that_it_missed(cluster):
    phones = cluster.begin()
    with library.firewall(address(1), "reject with tcp reset", 2):
        for _ in range(20):
            phones.register(1, cluster.user())
        time.sleep(3)
    library.free_links(cluster)
    cluster.cure("different-data", 2)
    assert len(cluster.servers[1].contacts()) == 20


def a_disabled_capability_is_enabled(cluster):
    phones = cluster.begin()
    time.sleep(6)
    with capture(cluster) as file:
        cluster.servers[1].ask("clusterer_set_cap_status", cluster_id=1, capability=CAPABILITY, status=0)
        phones.register(1, cluster.user())
        time.sleep(10)
        cluster.cure("capability-disabled", 2, file)
    cluster.wait_for_equal_servers()


SCENARIOS = [a_tag_without_owner_gets_one, a_node_gets_the_phones_that_it_missed, a_disabled_capability_is_enabled]

if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("opensips-cli"):
        print("tests of remedies skipped: they need root and opensips-cli")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
