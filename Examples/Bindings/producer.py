"""Registers a phone and counts calls: producer.py 1=bin:sip1:5555 10 bin:app1:5555"""

import sys

import opensips_bin

with opensips_bin.join(sys.argv[1], id=int(sys.argv[2]), listen=sys.argv[3]) as cluster:
    cluster.publish(opensips_bin.Contact("sip:alice@example.org", "sip:alice@192.0.2.1", expires_in=600))
    cluster.set_profile("tenant", value="acme", count=12)
