#!/usr/bin/env python3
"""Turns the output of `llvm-cov export` into the table of parsers in README.md.

    llvm-cov export … | Fuzz/parsers.py     print the table
    Fuzz/parsers.py --check                 only look for the source files; needs no build

Both fail if any pattern below matches no file, so a row cannot lose a part of its parser unnoticed.
"""

import json
import sys
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent

# The source files of each parser. A pattern is a part of a path that begins after a slash, and `*` stands for any text.
PARSERS = {
    "framing and fields": """BINWire/PacketHeader BINWire/FieldCursor BINWire/Framing BINWire/StreamSplitter
        BINWire/Routing BINWire/Checksum""",
    "receive path and acknowledgements": """BINTransport/*/PacketReadHandler BINTransport/*/PacketIntake
        BINTransport/Acknowledgements/ BINTransport/*/SenderState BINWire/StreamControl""",
    "envelopes": "BINWire/Compression/",
    "addresses and request targets": """BINWire/BINEndpoint BINWire/HostAndPort BINWire/IPAddress BINWire/IPEndpoint
        BINFormats/RequestTarget""",
    "messages of OpenSIPS": """BINMessages/B2B BINMessages/Cache BINMessages/Cluster BINMessages/Dialog
        BINMessages/Dispatcher BINMessages/Drouting BINMessages/Load BINMessages/Presence BINMessages/Pua
        BINMessages/Rate BINMessages/Rtp BINMessages/Sip BINMessages/Tm BINMessages/Usrloc""",
    "decoder, interpreter and sync chunks": """BINMessages/*/Decoder BINMessages/*/Describer BINMessages/*/Interpreter
        BINMessages/*/OpenedPacket BINMessages/Sync/""",
    "contacts, counters and pipes as values": "BINMessages/Replication/Consuming/",
    "dialog texts and key-values": """BINMessages/Values/DialogText BINMessages/Values/KeyValues
        BINMessages/Values/JSONScanner""",
    "users' messages": "BINMessages/Custom/",
    "replicated tables": "BINTables/",
    "schemas": "BINMessages/Schemas/ SchemaFile JSONPlace",
    "JSON, and packets in JSON": "JSONParser JSONFields PacketComposer PacketObject",
    "filters": "PacketFilter",
    "capture files": "BINCapture/PCAP BINCapture/CaptureFileReader BINCapture/ByteWindow BINCapture/HexDump",
    "IP, tunnels and TCP streams": """BINCapture/IPFragments BINCapture/InternetPacket BINCapture/LinkLayer
        BINCapture/Tunnel BINCapture/TCP BINCapture/StreamDecoders""",
    "cluster member": "BINCluster/ClusterMember BINCluster/Link BINCluster/SequenceRule",
    "gossip messages": """BINGossip/GossipMessage BINGossip/GossipSeal BINGossip/GossipMember+Receiving
        BINGossip/GossipMember+Merging""",
    "answers of servers": """ManagementProtocol/AnswerReader ManagementProtocol/Listed ManagementProtocol/ClusterListing
        ManagementProtocol/ListReading""",
    "configurations and logs of servers": "ServerFacts/Script/ ServerFacts/NodeTableAddress Doctor/Logs/",
    "provisioning in YAML": "BINProvisioning/YAML BINProvisioning/Provisioning+YAML",
    "messages between agents": "AgentProtocol/*+Coding AgentProtocol/DeflatedMessage AgentProtocol/Rows/",
    "the healing log": "LedgerEntry+ PackedEntries",
    "frames for programs": "BINReplica/Streams/ChangeFrame BINReplica/Streams/FrameFields",
    "HTTP request bodies": "ProgramBody Contact+JSON OpenSIPSBIN/JSON/Settings",
    "SIP URIs": "SIPSyntax SIPURI",
    "store readers": """BINStore/*Store+Search BINStore/*Store+Counters BINStore/*LocationRow BINStore/*DialogRow
        BINStore/*StoredJSON BINStore/*RedisValue BINStore/*+Stored""",
    "the C interface for packets": "Bindings/PacketDecoder Bindings/Exports+Tasks Bindings/OpenBatch Bindings/Pointers",
    "the doctor on a capture": "BINAnalysis/Doctor/ClusterObserver BINAnalysis/CaptureNodes BINAnalysis/Timeline",
}


def files_of_parsers(paths: list[Path]) -> dict[str, set[Path]]:
    """Returns the files of each parser. Ends the program if a pattern matches none of the paths."""
    names = {path: f"/{path.relative_to(ROOT)}" for path in paths if path.is_relative_to(ROOT / "Sources")}
    files: dict[str, set[Path]] = {parser: set() for parser in PARSERS}
    missing = []
    for parser, patterns in PARSERS.items():
        for pattern in patterns.split():
            found = {path for path, name in names.items() if fnmatchcase(name, f"*/{pattern}*")}
            if not found:
                missing.append(f"Fuzz/parsers.py: no source file matches '{pattern}' of the row '{parser}'")
            files[parser] |= found
    if missing:
        sys.exit("\n".join(missing))
    return files


def main() -> None:
    if sys.argv[1:] == ["--check"]:
        files_of_parsers(list(ROOT.glob("Sources/**/*.swift")))
        return
    exported = json.load(sys.stdin)["data"][0]["files"]
    lines = {Path(file["filename"]).resolve(): file["summary"]["lines"] for file in exported}
    parsers = files_of_parsers(list(lines))
    print("| parser | lines | reached |\n|---|---|---|")
    for parser, files in parsers.items():
        total, covered = (sum(lines[file][key] for file in files) for key in ("count", "covered"))
        print(f"| {parser} | {total:,} | {100 * covered // total} % |")


main()
