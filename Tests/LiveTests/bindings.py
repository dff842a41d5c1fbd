#!/usr/bin/env python3
"""Runs the examples of the Python package against running servers.

The arguments are those of busy.py. Run it with a Python that has the package opensips_bin.
"""

import importlib.util
import subprocess
import sys
from pathlib import Path

import busy
import library
import live
from live import MEMBER, url, wait

EXAMPLES = Path(__file__).parents[2] / "Bindings/examples"


def command(name):
    return [sys.executable, EXAMPLES / name, f"1={url(1)}", str(MEMBER), url(MEMBER)]


def the_producer_reaches_both_servers(cluster):
    library.prepare(cluster)
    subprocess.run(command("producer.py"), check=True, timeout=60)
    for server in cluster.servers:
        wait("the server has the phone", lambda server=server: "alice" in server.users(), 5)
        assert server.ask("profile_get_size", profile="tenant/b", value="acme")["Profile"]["count"] == 12


def the_consumer_sees_a_phone(cluster):
    phones, user = library.prepare(cluster), cluster.user()
    with subprocess.Popen(["timeout", "60", *command("consumer.py")], stdout=subprocess.PIPE, text=True) as consumer:
        assert "current\n" in consumer.stdout
        phones.register(2, user)
        assert any(line.startswith(f"added {user} ") for line in consumer.stdout)
        consumer.terminate()


if __name__ == "__main__":
    if importlib.util.find_spec("opensips_bin"):
        sys.exit(live.main(busy.Cluster, [the_producer_reaches_both_servers, the_consumer_sees_a_phone]))
    print("tests of the Python package skipped: it is not installed")
