"""Writes each call that ends to a file, once, also across restarts: billing.py calls.jsonl [sip1:5580,sip2:5580]"""

import json
import os
import sys

import opensips_bin

path, agents = sys.argv[1], sys.argv[2] if len(sys.argv) > 2 else None
billed: set[tuple[str, ...]] = set()
cursor = None

with open(path, "ab+") as ledger, opensips_bin.connect(agents, token=os.environ.get("AGENT_TOKEN")) as cluster:
    ledger.seek(0)
    whole = 0
    for line in ledger:
        if line.endswith(b"\n"):
            entry, whole = json.loads(line), whole + len(line)
            cursor = entry["cursor"]
            billed.add(tuple(entry.get("id", ())))
    # A crash can leave half a line.
    ledger.truncate(whole)

    for change in cluster.changes("dialog", after=cursor):
        # The call and its cursor are one write, so a crash cannot part them.
        entry = {"cursor": change.cursor}
        if change.change == "stale":
            print("calls may be missing:", change.reason, file=sys.stderr)
            continue
        elif change.change == "current":
            print("current", flush=True)
        elif change.change in ("removed", "expired") and change.id not in billed:
            # Servers cut the start to whole seconds. An end that was only `found` may have been earlier.
            seconds = max(change.time - change.record.start - 0.5, 0)
            entry |= {"id": change.id, "call": change.record.call_id, "from": change.record.from_uri}
            entry |= {"to": change.record.to_uri, "seconds": round(seconds, 1), "exact": not change.found}
            billed.add(change.id)
        else:
            continue
        ledger.write(json.dumps(entry).encode() + b"\n")
        ledger.flush()
        os.fsync(ledger.fileno())
