"""Makes large captures of OpenSIPS 4.0 for the benchmarks of commands."""

import struct
from collections import Counter
from collections.abc import Iterable, Iterator

CONTACTS, START = b"usrloc-contact-repl", 1_790_000_000
# The sender and the receiver of a packet.
Link = tuple[int, int]


def text(value: bytes) -> bytes:
    return struct.pack("<H", len(value)) + value


def packet(kind: int, fields: bytes, capability: bytes = CONTACTS, version: int = 5, link: Link = (1, 2)) -> bytes:
    body = text(capability) + struct.pack("<i", kind) + fields + struct.pack("<3i", 1, *link)
    return b"P4CK" + struct.pack("<IH", 10 + len(body), version) + body


def phone(number: int, now: int, sequence: int = 1) -> tuple[bytes, bytes]:
    """Returns the fields of an AoR, and those of its contact (Spec/usrloc.md). Above CSeq 1, they are an update."""
    user, empty, when = b"u%07d" % number, text(b""), text(struct.pack("<q", now))
    names = [text(b"location"), text(user)]
    contact = [
        *(text(b"sip:%b@192.0.2.1:5060" % user), text(user + b"@phone")),
        *(text(b"Desk phone 1.0"), empty * 4, text(struct.pack("<q", now + 3600)), text(struct.pack("<i", -1))),
        *(text(b"udp:10.0.0.1:5060"), struct.pack("<2i", sequence, 0), empty, struct.pack("<i", -1), when, empty),
        struct.pack("<i", -1),
    ]
    contact.insert(1 if sequence == 1 else -1, text(struct.pack("<q", number + 1)))
    return b"".join([*names, struct.pack("<2i", number % 16_384, 0), empty]), b"".join(names + contact)


def frames(bursts: Iterable[list[bytes]]) -> Iterator[bytes]:
    """Yields a pcap file with 1,000 bursts of packets per second. Each burst has one link, and is acknowledged."""
    yield struct.pack("<I2H4I", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)
    sent: Counter[tuple[int, ...]] = Counter()
    for number, burst in enumerate(bursts):
        link = struct.unpack("<2i", burst[0][-8:])
        for data in [*burst, b""]:
            offset = sent[link] + 1
            hosts, ends = (link, (40_000, 5555, offset, 1)) if data else (link[::-1], (5555, 40_000, 1, offset))
            ip = struct.pack(">2HI2BH2I", 0x4500, 40 + len(data), 0, 64, 6, 0, *(0x0A000000 + n for n in hosts))
            frame = bytes(12) + b"\x08\x00" + ip + struct.pack(">2H2I4H", *ends, 0x5010, 512, 0, 0) + data
            yield struct.pack("<4I", START + number // 1000, number % 1000 * 1000, len(frame), len(frame)) + frame
            sent[link] += len(data)


def registrations(phones: int) -> Iterator[bytes]:
    """Yields a pcap file in which the phones register one after the other."""
    records = (phone(number, START + number // 1000) for number in range(phones))
    return frames([packet(1, aor), packet(3, contact)] for aor, contact in records)


def updates(phones: int) -> Iterator[bytes]:
    """Yields a pcap file of three nodes. The phones register at them in turn, and then once more."""

    def bursts() -> Iterator[list[bytes]]:
        for step in range(2 * phones):
            sequence, number = divmod(step, phones)
            (aor, contact), node = phone(number, START + step // 500, sequence + 1), number % 3 + 1
            changes = [(4, contact)] if sequence else [(1, aor), (3, contact)]
            for peer in {1, 2, 3} - {node}:
                yield [packet(kind, fields, link=(node, peer)) for kind, fields in changes]

    return frames(bursts())


def sync_packet(phones: range) -> bytes:
    """Returns a SYNC with a chunk for each AoR and contact (Spec/clusterer.md)."""
    contents = [struct.pack("<i", kind) + data for number in phones for kind, data in enumerate(phone(number, START))]
    chunks = b"".join(struct.pack("<2i", len(content), 101010101) + content for content in contents)
    return packet(11, text(CONTACTS) + struct.pack("<i", 5) + chunks, b"clusterer-extra", 3)


def sync(phones: int) -> Iterator[bytes]:
    """Yields a pcap file with a sync of the phones, in packets of about 32 KB."""
    return frames([sync_packet(range(first, min(first + 140, phones)))] for first in range(0, phones, 140))
