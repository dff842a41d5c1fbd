"""Plays scenes at one pair, and prints a line of JSON for each. `trial` runs this in namespaces that end with it."""

import json
import random
import sys
import threading
import time
from pathlib import Path

from machines import TrialError
from network import Host
from pair import Pair
from phone import PATIENCE
from products import PRODUCTS
from results import Run
from scenes import SCENES, Scene

# Shorter outages are measured without the load of `status`.
FIRST_STATUS = 5


def watch_status(pair: Pair, host: Host, end: float, samples: list[tuple[float, str, str]]) -> None:
    """Asks a host for its status during outages, and notes how old the outage was."""
    while time.monotonic() < end:
        if (age := pair.phone.present_outage()) > FIRST_STATUS and host.is_running:
            status = pair.product.status(host)
            if status and pair.phone.present_outage() > age:
                samples.append((round(age, 1), host.name, status))
        time.sleep(1)


def measure(pair: Pair, scene: Scene, log: Path) -> Run:
    """Returns the result, even if the harm cannot be undone. The pair then fails to settle."""
    # The timers of the product began at a fixed time before this moment.
    time.sleep(random.random())
    start, clock = time.monotonic(), time.time()
    end = start + scene.window
    samples: list[tuple[float, str, str]] = []
    for host in pair.hosts:
        threading.Thread(target=watch_status, args=(pair, host, end, samples), daemon=True).start()
    run = None
    try:
        with scene.play(pair):
            time.sleep(max(0, end + PATIENCE - time.monotonic()))
            outages = pair.phone.outages(start, end)
            run = Run(
                seconds=round(sum(last - first for first, last in outages), 2),
                recovered=not outages or outages[-1][1] < end,
                outages=[(round(first - start, 2), round(last - start, 2)) for first, last in outages],
                statuses=[(age, host, status.split(":")[0]) for age, host, status in samples],
                longest_pause=round(pair.phone.longest_pause(start, end), 2))
    except TrialError as error:
        if run is None:
            raise
        print(f"{log.stem}: {error}", file=sys.stderr)
    finally:
        write_log(pair, log, clock, [f"{host} after {age} s of outage: {status}" for age, host, status in samples])
    return run


def write_log(pair: Pair, log: Path, start: float, notes: list[str]) -> None:
    """Writes the journals of all hosts, with the seconds since `start`."""
    lines = [line.split(" ", 1) for host in pair.hosts for line in host.journal(start - 2).splitlines()]
    entries = [(float(line[0]) - start, line[1]) for line in lines if line[0][:1].isdigit()]
    entries.sort(key=lambda entry: entry[0])
    log.write_text("\n".join([*(f"{seconds:7.2f} {text}" for seconds, text in entries), *notes, ""]))


def main(folder: str, image: str, tree: str, logs: str, product: str, *names: str) -> None:
    pair = Pair(PRODUCTS[product], SCENES[names[0]].layout, Path(folder), Path(image), Path(tree))
    for number, name in enumerate(names):
        clock = time.time()
        try:
            if number == 0:
                pair.start()
            # A new pair is quicker than a long wait for one that a scene has left with a finding.
            pair.settle(30 if number else 60)
        except TrialError as error:
            log = Path(logs, f"{product}-before-{name}.log")
            write_log(pair, log, clock, [pair.product.status(host) for host in pair.hosts if host.is_running])
            sys.exit(f"{product}: this pair is given up: {error}; see {log}")
        print(json.dumps(measure(pair, SCENES[name], Path(logs, f"{product}-{name}.log"))), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
