"""Questions to the agents that `Cluster.agent` starts."""

import contextlib
import json
import time

from .network import NODES, address, fetch
from .waiting import wait


def without_advice(findings):
    """Leaves out the notices that any cluster of these tests gets for its release, or for a tag that starts active."""
    return [one for one in findings if one["rule"] not in ("known-bugs", "declared-owner")]


def at(node):
    """Returns the options that name an agent to a command."""
    return ["--http", f"{address(node)}:5580"]


def get(node, path):
    return json.loads(fetch(f"http://{address(node)}:5580{path}"))


def status(cluster, node):
    time.sleep(0.5)
    tool = cluster.launch("status", "--json", *at(node))
    tool.finish()
    state = json.loads(tool.output or '{"state": "absent"}')
    return state | {"findings": without_advice(state["findings"])} if "findings" in state else state


def findings(node):
    return without_advice(get(node, "/v1/findings")["findings"])


def steps(node):
    return {step["name"]: step for step in get(node, "/v1/nodes")["view"]["steps"]}


def repairs(node):
    return get(node, "/v1/repairs")["repairs"]


def healing_problem(node):
    state = get(node, "/v1/repairs?limit=1")
    return state["obstacle"] or state["doubt"]


def is_healing(node):
    with contextlib.suppress(OSError):
        return not healing_problem(node)


def wait_for_health(cluster):
    for node in cluster.nodes:
        wait(f"agent {node} is healthy", lambda node=node: status(cluster, node)["state"] == "healthy", 90,
             explain=lambda node=node: [status(cluster, node).get(key) for key in ("findings", "notChecked")])


def wait_for_healing():
    """Waits until no agent has an obstacle or a doubt. Fails if an agent does not answer."""
    wait("the agents heal", lambda: not any(map(healing_problem, NODES)), 60)
