"""Prints the registrations of a cluster as they change: consumer.py 1=bin:sip1:5555 10 bin:app1:5555"""

import sys

import opensips_bin

with opensips_bin.join(sys.argv[1], id=int(sys.argv[2]), listen=sys.argv[3]) as cluster:
    for change in cluster.changes("contact"):
        if isinstance(change.record, opensips_bin.Contact):
            print(change.change, change.record.aor, change.record.uri, flush=True)
        else:
            print(change.change, flush=True)
