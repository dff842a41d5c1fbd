#!/usr/bin/env python3
"""Causes faults on running servers, runs the remedies that doctor prints, and checks that the findings end.

The arguments are those of busy.py. Run it as root, with tcpdump and opensips-cli (PyPI: opensipscli).
"""

import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import time
from pathlib import Path

import busy
import library
import live
from live import CAPABILITY, MEMBER, address, url, wait


class Server(busy.Server):
    extra = ""

    def configuration(self, seed):
        text = super().configuration(seed).replace("route {", f"{self.extra}\nroute {{", 1)
        if "db_sqlite" not in self.extra:
            return text
        kept = [line for line in text.splitlines() if "_node_info" not in line and '"db_mode"' not in line]
        table = f'modparam("clusterer", "db_url", "sqlite://{self.directory}/nodes")'
        return "\n".join(kept).replace("route {", f"{table}\nroute {{", 1)

    def sql(self, script):
        with contextlib.closing(sqlite3.connect(f"{self.directory}/nodes")) as database:
            database.executescript(script)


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

    def cure(self, rule, node, *source, ending=None):
        """Runs the commands of a finding on a server, as they are printed. `ending` records the source anew."""
        found = self.findings(*source)
        assert rule in found, f"no {rule}, but {list(found)}"
        self.run(found[rule], node)
        wait(f"{rule} ends", lambda: rule not in self.findings(*(ending() if ending else source)), 30)

    def run(self, finding, node):
        settings = f"[default]\nfifo_file: {self.servers[node - 1].directory}/fifo\n"
        Path(self.directory, ".opensips-cli.cfg").write_text(settings)
        foreign = "# before 4.0" if self.release >= "4" else "# from 4.0 on"
        for command in finding["remedy"].splitlines()[1:]:
            if command.strip().startswith("INSERT"):
                self.servers[node - 1].sql(command)
            elif not command.endswith(foreign):
                done = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=30)
                assert done.returncode == 0 and "ERROR" not in done.stdout + done.stderr, f"{command}: {done}"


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
    with library.capture(cluster) as file:
        cluster.servers[1].ask("clusterer_set_cap_status", cluster_id=1, capability=CAPABILITY, status=0)
        phones.register(1, cluster.user())
        time.sleep(10)
        cluster.cure("capability-disabled", 2, file)
    cluster.wait_for_equal_servers()


def recorded(cluster, seconds):
    """Returns a capture in which node 1 gets new phones all the time."""
    with library.capture(cluster) as file:
        for _ in range(seconds * 2):
            cluster.phones.register(1, cluster.user())
            time.sleep(0.5)
    return [file]


def a_disabled_node_is_enabled(cluster):
    phones = cluster.begin()
    with library.capture(cluster) as file:
        phones.register(2, cluster.user())
        cluster.servers[1].ask("clusterer_set_status", cluster_id=1, status=0)
        recorded(cluster, 24)
    cluster.cure("mute-node", 2, file, ending=lambda: recorded(cluster, 24))
    library.free_links(cluster)
    cluster.cure("different-data", 2)


def a_tag_with_two_owners_gets_one(cluster):
    cluster.begin()
    with library.firewall(address(1), "reject with tcp reset", 2):
        time.sleep(3)
        cluster.servers[1].ask("clusterer_shtag_set_active", tag="vip/1")
        found = cluster.findings()
    library.free_links(cluster)
    cluster.run(found["tag-active-twice"], 1)
    time.sleep(1)
    if cluster.servers[1].has_tag():
        tool = cluster.launch("tag", "activate", "vip", "--from", f"1={url(1)}", "--release", cluster.release)
        wait("no server has the tag", lambda: not any(server.has_tag() for server in cluster.servers), 20)
        tool.process.terminate()
        tool.finish()
        cluster.run(found["tag-active-twice"], 1)
    wait("one server has the tag", lambda: [server.has_tag() for server in cluster.servers] == [True, False], 10)


def a_missing_row_is_added(cluster):
    for server in cluster.servers:
        for name in ("standard", "clusterer"):
            server.sql(Path(f"{server.checkout}/scripts/sqlite/{name}-create.sql").read_text())
        for node, flags in ((1, "seed"), (2, "")):
            row = f"(1, {node}, '{url(node)}', '{flags}')"
            server.sql(f"INSERT INTO clusterer (cluster_id, node_id, url, flags) VALUES {row}")
    cluster.begin('loadmodule "db_sqlite.so"')
    cluster.servers[0].sql("DELETE FROM clusterer WHERE node_id = 2")
    cluster.servers[0].ask("clusterer_reload")
    assert "ADDRESS" not in cluster.findings(*busy.BOTH, "--seconds", "12")["half-configured-node"]["remedy"]
    cluster.servers[1].kill()
    with library.capture(cluster) as file:
        cluster.servers[1].start()
        time.sleep(8)
    cluster.cure("half-configured-node", 1, file, ending=lambda: [*busy.BOTH, "--seconds", "12"])
    library.free_links(cluster)
    assert cluster.servers[0].link(2) == "Up"


def a_node_that_left_for_good_is_removed(cluster):
    with library.capture(cluster) as file:
        cluster.begin('modparam("clusterer", "node_timeout", 2)')
        time.sleep(8)
    assert cluster.servers[0].link(MEMBER)
    # The doctor leaves out the node of its own configuration.
    cluster.run(cluster.findings(file, "--id", "8", "--listen", url(8))["node-down"], 1)
    wait("the servers forget it", lambda: not any(server.link(MEMBER) for server in cluster.servers), 10)


SCENARIOS = [
    a_tag_without_owner_gets_one,
    a_tag_with_two_owners_gets_one,
    a_node_gets_the_phones_that_it_missed,
    a_disabled_capability_is_enabled,
    a_disabled_node_is_enabled,
    a_missing_row_is_added,
    a_node_that_left_for_good_is_removed,
]

if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("opensips-cli"):
        print("tests of remedies skipped: they need root and opensips-cli")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
