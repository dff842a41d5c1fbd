"""Asks the doctor, and runs the remedies that it prints."""

import subprocess

from .agents import without_advice
from .configuration import edited, modules, parameters, without
from .mi import BOTH
from .network import url
from .stores import execute


def diagnose(cluster, *source):
    tool = cluster.launch("doctor", "--json", *(source or (*BOTH, "--seconds", "3")))
    assert tool.finish() in (0, 3), tool.errors
    return {finding["rule"]: finding for finding in without_advice(tool.objects)}


def run_remedy(cluster, finding, node):
    """Runs the commands of a finding on a server, as they are printed. Lines for its file are left out."""
    cluster.choose_local_server(node)
    foreign = "# before 4.0" if cluster.release >= "4" else "# from 4.0 on"
    for command in finding["remedy"].splitlines()[1:]:
        if command.strip().startswith(("INSERT", "UPDATE")):
            execute(cluster.servers[node - 1].directory / "nodes", command)
        elif not command.endswith(foreign) and not command.startswith("modparam"):
            done = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=30)
            assert done.returncode == 0 and "ERROR" not in done.stdout + done.stderr, f"{command}: {done}"


def node_table(cluster, seed=1):
    """Gives each of two servers a table clusterer, and returns the edit that makes them use it."""
    def with_table(text, server):
        table = parameters("clusterer", db_url=f"sqlite://{server.directory}/nodes")
        return edited(text, server, without('_node_info|"db_mode"'), modules("db_sqlite"), table)

    rows = ", ".join(f"(1, {node}, '{url(node)}', '{'seed' * (node == seed)}')" for node in (1, 2))
    for server in cluster.servers:
        server.create_database(server.directory / "nodes", ["clusterer"],
                               f"INSERT INTO clusterer (cluster_id, node_id, url, flags) VALUES {rows}")
    return with_table
