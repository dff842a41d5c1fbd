#!/usr/bin/env python3
"""Turns the output of `llvm-cov export` into the table of parsers in README.md."""

import json
import re
import sys

# The source files of each parser, as a pattern for their paths.
PARSERS = {
    "framing and fields": r"BINWire/(PacketHeader|FieldCursor|Framing|StreamSplitter|Routing|Checksum)",
    "envelopes": r"BINWire/Compression/",
    "addresses and request targets": r"BINWire/(BINEndpoint|HostAndPort|IPAddress|IPEndpoint|RequestTarget)",
    "messages of OpenSIPS": r"BINMessages/(B2B|Cache|Cluster|Di|Drouting|Load|Presence|Pua|Rate|Rtp|Sip|Tm|Usrloc)",
    "decoder, interpreter and sync chunks": r"BINMessages/.*/(Decoder|Describer|Interpreter|OpenedPacket)|/Sync/",
    "contacts, counters and pipes as values": r"BINMessages/Replication/Consuming/",
    "dialog texts and key-values": r"BINMessages/Values/(DialogText|KeyValues|JSONScanner)",
    "users' messages": r"BINMessages/Custom/",
    "schemas": r"BINMessages/Schemas/|SchemaFile|JSONPlace",
    "JSON, and packets in JSON": r"JSONParser|JSONFields|PacketComposer|PacketObject",
    "filters": r"PacketFilter",
    "capture files": r"BINCapture/(PCAP|CaptureFileReader|ByteWindow|HexDump)",
    "IP, tunnels and TCP streams": r"BINCapture/(IPFragments|InternetPacket|LinkLayer|Tunnel|TCP|StreamDecoders)",
    "cluster member": r"ClusterProtocol/(ClusterMember|Link|SequenceRule)",
    "gossip messages": r"BINGossip/(GossipMessage|GossipSeal|GossipMember\+(Receiving|Merging))",
    "answers of servers": r"ManagementProtocol/(AnswerReader|Listed|ClusterListing|ListReading)",
    "configurations and logs of servers": r"ServerFacts/Script|Doctor/Files/Log",
    "provisioning in YAML": r"BINProvisioning/(YAML|Provisioning\+YAML)",
    "messages between agents": r"AgentProtocol/(.*\+Coding|Rows/)",
    "the healing log": r"LedgerEntry\+|PackedEntries",
    "frames for programs": r"BINReplica/Streams/(ChangeFrame|FrameFields)",
    "HTTP request bodies": r"ProgramBody|Contact\+JSON|OpenSIPSBIN/JSON/Settings",
    "SIP URIs": r"SIPSyntax|SIPURI",
    "store readers": r"BINStore/.*(Store\+Search|Store\+Counters|LocationRow|DialogRow|StoredJSON|RedisValue|\+Stored)",
    "the C interface for packets": r"Bindings/Sources/(PacketDecoder|Exports\+Tasks|Batch|Pointers)",
    "the doctor on a capture": r"BINAnalysis/(Doctor/ClusterObserver|CaptureNodes|Timeline)",
}


def main() -> None:
    files = json.load(sys.stdin)["data"][0]["files"]
    print("| parser | lines | reached |\n|---|---|---|")
    for name, pattern in PARSERS.items():
        lines = [file["summary"]["lines"] for file in files if re.search(pattern, file["filename"])]
        total = sum(part["count"] for part in lines)
        if total == 0:
            sys.exit(f"no source file matches the pattern of '{name}'")
        print(f"| {name} | {total:,} | {100 * sum(part['covered'] for part in lines) // total} % |")


main()
