"""Applies the stream of changes that 'watch --json' prints, and compares the result with the servers."""

import collections
import itertools
import json
import os
import time

from .waiting import wait

# Each test with random faults takes the next seed, and names it when it fails.
SEEDS = itertools.count(int(os.environ.get("SEED", 1)))


def copy_of(tool):
    """Applies the output of 'watch'. Returns contacts, calls and counts, or the reason why they are not current."""
    records, reason = {}, "nothing yet"
    for change in tool.objects:
        if "kind" not in change:
            reason = change.get("reason")
            continue
        key = (change["kind"], *change["id"])
        assert (key not in records) == (change["change"] == "added"), f"{change} does not fit"
        records[key] = change[change["kind"]]
        if change["change"] in ("removed", "expired"):
            del records[key]
    contacts = {(*key[2:], record["cseq"]) for key, record in records.items() if key[0] == "contact"}
    calls = {key[1] for key in records if key[0] == "dialog"}
    return reason or {*contacts, *calls, records.get(("profile", "tenant", "acme"), {}).get("count", 0)}


def expect_equal(tool, servers, context):
    def differences():
        copy = copy_of(tool)
        return [copy if isinstance(copy, str) else copy ^ {*s.records(), s.profile_size()} for s in servers]

    wait(context, lambda: not any(differences()), 45,
         explain=lambda: f"by server: {differences()}; status {tool.process.poll()}")


class Copy:
    """The contacts and calls in the output of 'watch', which is read piece by piece."""

    def __init__(self, tool):
        self.tool, self.position, self.records, self.reason = tool, 0, {}, "nothing yet"
        # The latest marks, with the times at which they were read.
        self.marks = collections.deque(maxlen=8)

    def read(self):
        with self.tool.output_file.open("rb") as output:
            output.seek(self.position)
            data = output.read()
        data = data[:data.rfind(b"\n") + 1]
        self.position += len(data)
        for change in map(json.loads, data.splitlines()):
            if "kind" not in change:
                self.reason = change.get("reason")
                self.marks.append((time.monotonic(), self.reason or "current"))
            elif change["change"] in ("removed", "expired"):
                del self.records[tuple(change["id"])]
            else:
                record = (*change["id"][1:], change["contact"]["cseq"]) if "contact" in change else change["id"][0]
                self.records[tuple(change["id"])] = record

    def history(self, start):
        return [f"{at - start:.1f} s: {mark[:70]}" for at, mark in self.marks]

    def fault(self, servers):
        """Returns the records that no server has, or that all have and the copy lacks. Servers may differ."""
        states = [server.records() for server in servers]
        self.read()
        own = set(self.records.values())
        return (own - set.union(*states)) | (set.intersection(*states) - own)

    def check(self, servers, context, delay=1):
        """Fails if the copy stays both current and wrong for `delay` seconds. Returns whether it is current."""
        end = time.monotonic() + delay
        while (fault := self.fault(servers)) and not self.reason:
            surplus = fault & set(self.records.values())
            assert time.monotonic() < end, (
                f"{context}: current after {self.history(end - delay)}, but has {surplus} and lacks {fault - surplus}")
            time.sleep(0.1)
        return not self.reason
