#!/usr/bin/env python3
"""Answers `opensips-bin vectors run --encoder -- python3 Spec/vectors/encode.py`: a BIN encoder in one file.

It knows the three framings and the values of contacts; everything else it reads in ../layouts.json. It skips packets
with other values that have a form of their own, such as the flags and variables of dialogs.
"""

import json
import struct
import sys
import zlib
from pathlib import Path
from typing import Any

Object = dict[str, Any]

MESSAGES: list[Object] = json.loads((Path(__file__).resolve().parent.parent / "layouts.json").read_text())["messages"]
CHUNK_MARKER = 101010101
# The names of bits, from bit 0 on.
BITS = {
    "contactFlags": "memoryOnly extraHop pushNotification".split(),
    "methods": """INVITE CANCEL ACK BYE INFO OPTIONS UPDATE REGISTER MESSAGE SUBSCRIBE NOTIFY PRACK REFER PUBLISH
        OTHER""".split(),
}


class Unsupported(Exception):
    """The packet has a value whose form this program does not know."""


def integer(value: int) -> bytes:
    return struct.pack("<I", value & 0xFFFFFFFF)


def plain(value: Any, meaning: str) -> int | bytes:
    """Returns a value of the vectors as the number or the bytes that are sent."""
    if meaning in BITS:
        names = BITS[meaning]
        bits = (names.index(name) if name in names else int(name[3:]) for name in value if name != "ALL")
        return -1 if "ALL" in value else sum(1 << bit for bit in bits)
    if isinstance(value, dict) and list(value) == ["hex"]:
        return bytes.fromhex(value["hex"])
    if meaning == "flagNames":
        value = " ".join(value)
    if meaning == "keyValues" and isinstance(value, dict):
        value = json.dumps(value, separators=(",", ":"), ensure_ascii=False) if value else ""
    if isinstance(value, (list, dict)) or meaning in ("rawAddress", "variableName", "variableValue"):
        raise Unsupported
    return value.encode() if isinstance(value, str) else int(value)


def holds(condition: Object, value: Any) -> bool:
    if "equals" in condition:
        return bool(value == condition["equals"])
    if "differs" in condition:
        return bool(value != condition["differs"])
    if "equalsText" in condition:
        return bool(value == condition["equalsText"])
    if "isNoneOf" in condition:
        return value not in condition["isNoneOf"]
    return bool(bool(value) == condition["isNotEmpty"])


class Encoder:
    """Writes the packet that one question asks for."""

    def __init__(self, question: Object) -> None:
        self.question = question
        self.framing: str = question["framing"]

    def layout(self, capability: str, kind: int | None, version: int | None) -> list[Object]:
        """Returns the fields of a message. The type of a sync chunk is None, and so is an unknown version."""
        found = [m for m in MESSAGES if (m["capability"], m["type"], m["framing"]) == (capability, kind, self.framing)]
        found = [m for m in found if version in (None, m["version"])]
        names = self.question["layout"].split("|")
        named = [m for m in found if any(layout["name"] in names for layout in m["layouts"])]
        # In some releases, the packets of a sync have the type that its request has in others.
        syncs = [m for m in found if m["message"] == "SYNC" and "carrier" in self.question]
        return list((syncs or named or found)[0]["fields"])

    def string(self, data: bytes) -> bytes:
        return struct.pack("<H" if self.framing == "2.3" else "<i", len(data)) + data

    def fields(self, fields: list[Object], values: Object, outer: Object) -> bytes:
        """`outer` has the values of the enclosing records, which conditions can also look at."""
        return b"".join(self.field(field, values, outer | values) for field in fields)

    def field(self, field: Object, values: Object, known: Object) -> bytes:
        kind, meaning = field["type"], field.get("meaning", "plain")
        if kind == "condition":
            return self.fields(field["fields"], values, known) if holds(field, known[field["field"]]) else b""
        if kind == "remainder":
            return self.fields(field["fields"], values, known) if field["fields"][0]["name"] in values else b""
        value = values[field["name"]]
        if kind == "group":
            return self.fields(field["fields"], value, known)
        if kind == "records":
            return b"".join(self.fields(field["fields"], record, known) for record in value)
        if meaning in ("chunks", "unsizedChunks"):
            return b"".join(self.chunk(chunk, known, meaning == "chunks") for chunk in value)
        elements = value if kind in ("integers", "texts") else [value]
        return b"".join(self.value(kind, plain(element, meaning)) for element in elements)

    def value(self, kind: str, value: int | bytes) -> bytes:
        if isinstance(value, bytes):
            return value if kind == "rest" else self.string(value)
        if kind == "value64":
            return self.string(struct.pack("<Q", value & 0xFFFFFFFFFFFFFFFF))
        return self.string(integer(value)) if kind == "value32" else integer(value)

    def chunk(self, values: Object, sync: Object, has_size: bool) -> bytes:
        body = b""
        if values.keys() - {"size"}:
            body = self.fields(self.layout(sync["capability"], None, sync.get("dataVersion")), values, {})
        return (integer(len(body)) if has_size else b"") + integer(CHUNK_MARKER) + body

    def packet(self) -> bytes:
        question = self.question
        header = question["carrier"] | {"capability": "clusterer-extra"} if "carrier" in question else question
        capability, kind, version = header["capability"], header["type"], header["version"]
        body = self.string(capability.encode()) + integer(kind)
        body += self.fields(self.layout(capability, kind, version), question["fields"], {})
        routing = question.get("routing", {})
        order = ("cluster", "destinationCluster", "source", "destination")
        body += b"".join(integer(routing[name]) for name in order if name in routing)
        if self.framing == "2.1":
            return b"P4CK" + integer(~zlib.crc32(body)) + body
        if self.framing == "2.2":
            return b"P4CK" + struct.pack("<Hxxhxx", 12 + len(body), version) + body
        return b"P4CK" + struct.pack("<Ih", 10 + len(body), version) + body


def answer(question: Object) -> Object:
    try:
        return {"tcId": question["tcId"], "result": "valid", "packet": Encoder(question).packet().hex()}
    except Unsupported:
        return {"tcId": question["tcId"], "result": "skipped"}


for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
