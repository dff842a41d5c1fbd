"""The file of results, its table, and the goals."""

import fcntl
import json
import statistics
from collections.abc import Iterator
from pathlib import Path
from typing import TypedDict

from scenes import SCENES

# The agent's outage may be this many seconds longer than that of keepalived.
MARGIN = 1
# The status must not be `healthy` when an outage has lasted this many seconds.
HEALTHY_LIMIT = 10


class Run(TypedDict):
    seconds: float
    # Whether the phone was served at the end of the window.
    recovered: bool
    # The first and the last second of each outage.
    outages: list[tuple[float, float]]
    # The age of the outage, the host, and its verdict.
    statuses: list[tuple[float, str, str]]
    # The longest time between two questions of the phone.
    longest_pause: float


# The runs by scene and product.
Results = dict[str, dict[str, list[Run]]]


def load(path: Path) -> Results:
    results: Results = json.loads(path.exists() and path.read_text() or "{}")
    return results


def store(path: Path, name: str, product: str, runs: list[Run]) -> None:
    """Replaces the runs of one product in one scene. Several trials may share the file."""
    with path.open("a") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        results = load(path)
        results.setdefault(name, {})[product] = runs
        path.write_text(json.dumps(results, indent=1, sort_keys=True) + "\n")


def seconds(runs: list[Run]) -> float:
    return statistics.median(run["seconds"] for run in runs)


def recovers(runs: list[Run]) -> bool:
    return all(run["recovered"] for run in runs)


def table(results: Results) -> str:
    """Returns Markdown with one row for a scene and its variant for IPv6."""
    def figure(name: str, product: str) -> str:
        runs = results.get(name, {}).get(product)
        return f"{seconds(runs):.1f}{'' if recovers(runs) else '+'}" if runs else "?"

    def cell(name: str, product: str) -> str:
        return figure(name, product) + (f" ({figure(name + '-ipv6', product)})" if name + "-ipv6" in results else "")

    rows = [f"| {scene.title} | {cell(name, 'keepalived')} | {cell(name, 'agent')} |" for name, scene in SCENES.items()
            if not name.endswith("-ipv6") and (name in results or name + "-ipv6" in results)]
    return "\n".join(["| scene | keepalived | agent |", "|---|---|---|", *rows])


def misses(results: Results, name: str) -> Iterator[str]:
    theirs, ours = (results.get(name, {}).get(product) for product in ("keepalived", "agent"))
    if not theirs or not ours:
        yield f"no result for {'the agent' if theirs else 'keepalived'}"
    elif recovers(theirs) and not recovers(ours):
        yield "the service does not return with the agent"
    elif not SCENES[name].loses_majority and seconds(ours) > seconds(theirs) + MARGIN:
        yield f"{seconds(ours):.2f} s with the agent, {seconds(theirs):.2f} s with keepalived"
    late = [(age, host) for run in ours or [] for age, host, verdict in run["statuses"]
            if verdict == "healthy" and age > HEALTHY_LIMIT]
    if late:
        yield f"{max(late)[1]} is healthy after {max(late)[0]} s of outage"
