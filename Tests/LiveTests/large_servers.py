#!/usr/bin/env python3
"""Tests that commands and members spare a server with many phones. The arguments and needs are those of members.py."""

import concurrent.futures
import contextlib
import json
import os
import re
import signal
import sys
import time
from pathlib import Path

import live
import members
from live import url, wait


def fill(cluster, count):
    """Returns the first server, which alone has the phones. The numbers of workers are the defaults."""
    cluster.start_servers(lambda text, _: re.sub(r"\w+_workers=\d+", "", text).replace('_domain", 0', '_domain", 1'))
    server, cluster.settings = cluster.servers[0], ""
    cluster.send_phones(server, "many{n}@test", count)
    wait("the server has the phones", lambda: server.contact_count() >= count, 60)
    return server


def a_search_waits_for_the_copy_of_the_agent(cluster):
    def search(*options):
        return cluster.launch("contacts", "--json", "--config", f"{cluster.directory}/agent1.yaml", *options)

    fill(cluster, 30_000)
    # Without a capture, its copy is stale until the other agents run.
    agent = cluster.agent(1)
    wait("the agent runs", lambda: "beside node 1" in agent.text(agent.errors), 30)
    hasty = search("--timeout", "5")
    assert hasty.finish() == 1 and "no answer in time, because" in hasty.text(hasty.errors), hasty.text(hasty.errors)
    exact, vague = search("--aor", "many7@test"), search("--aor", "many7")
    assert exact.finish() == 0 and "asking only the server" in exact.text(exact.errors), exact.text(exact.errors)
    wait("the search waits", lambda: "waiting up to 60 s" in vague.text(vague.errors))
    for node in (2, 3):
        cluster.agent(node)
    assert vague.finish(90) == 0 and "asked the agent" in vague.text(vague.errors), vague.text(vague.errors)
    assert json.loads(vague.text(vague.output))["aor"] == "many7@test"
    local = search("--aor", "many7", "--local")
    wait("a list comes with a warning", lambda: "management interface is blocked" in local.text(local.errors))


@contextlib.contextmanager
def endless_list(server):
    """Stops the management interface in a list, so that it keeps a lock which each sync needs."""
    (process,) = [item["PID"] for item in server.ask("ps")["Processes"] if "HTTPD" in item["Type"]]

    def ticks():
        return int(Path(f"/proc/{process}/stat").read_text().split()[13])

    before = ticks()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(server.ask, "ul_dump")
        wait("the list has begun", lambda: ticks() > before + 2)
        os.kill(process, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(process, signal.SIGCONT)


def a_blocked_server_gets_no_pile_of_requests(cluster):
    def requests():
        lines = Path(server.log.name).read_text(errors="replace").splitlines()
        return sum("handle_sync_request" in line and "usrloc" in line for line in lines)

    server = fill(cluster, 12_000)
    for other in cluster.servers[1:]:
        other.kill()
    member = ["--from", f"1={url(1)}", "--id", str(live.MEMBER), "--listen", url(live.MEMBER)]
    before = requests()
    with endless_list(server):
        tool = cluster.launch("watch", "--json", *member)
        wait("the member asks", lambda: requests() > before, 40)
        time.sleep(50)
        assert "many" not in tool.text(tool.output), "the list does not block the sync"
        assert requests() - before <= 2, f"{requests() - before} requests"
    wait("the member gets the phones", lambda: tool.text(tool.output).count('"added"') >= 12_000, 200)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("tests of large servers skipped: they need root")
    else:
        scenarios = [a_search_waits_for_the_copy_of_the_agent, a_blocked_server_gets_no_pile_of_requests]
        sys.exit(live.main(members.Cluster, scenarios))
