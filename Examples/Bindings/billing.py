"""Writes each call that ends to a file, once, also across restarts: billing.py calls.jsonl [sip1:5580,sip2:5580]"""

import json
import os
import sys
from typing import Any

import opensips_bin

path, agents = sys.argv[1], sys.argv[2] if len(sys.argv) > 2 else None
# The latest line about each call, and of all.
calls: dict[tuple[str, ...], dict[str, Any]] = {}
entry: dict[str, Any] = {"cursor": None}

with open(path, "ab+") as ledger, opensips_bin.connect(agents, token=os.environ.get("AGENT_TOKEN")) as cluster:
    ledger.seek(0)
    whole = 0
    for line in ledger:
        if line.endswith(b"\n"):
            entry, whole = json.loads(line), whole + len(line)
            calls[tuple(entry.get("id", ()))] = entry
    # A crash can leave half a line.
    ledger.truncate(whole)

    for change in cluster.changes("dialog", after=entry["cursor"]):
        # A result and its cursor are one write, so a crash cannot part them.
        entry, known = {"cursor": change.cursor, "id": change.id}, calls.get(change.id, {})
        if change.change == "stale":
            print("calls may be missing:" if change.missing else "waiting:", change.reason, file=sys.stderr)
            if not change.missing:
                continue
            entry |= {"missing": change.missing, "node": change.node}
        elif change.change == "current":
            print("current", flush=True)
        elif change.change == "added" and not change.found and not known:
            entry["began"] = change.time
        elif change.change in ("removed", "expired") and "call" not in known:
            # Servers cut their start to whole seconds. An end that was only `found` may have been earlier.
            seconds = max(change.time - known.get("began", change.record.start + 0.5), 0)
            entry |= {"call": change.record.call_id, "from": change.record.from_uri, "to": change.record.to_uri}
            entry |= {"seconds": round(seconds, 1), "exact": not change.found}
        else:
            continue
        calls[change.id] = entry
        ledger.write(json.dumps(entry).encode() + b"\n")
        ledger.flush()
        os.fsync(ledger.fileno())
