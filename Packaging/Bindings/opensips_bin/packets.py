"""Packets: decoding, encoding, and reading captures."""

from __future__ import annotations

import ctypes
import os
import warnings
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import Any, Union

from ._library import Owner, Task, as_json, library, only_record, parse
from .errors import CaptureWarning, DecodeError, InvalidError

Path = Union[str, "os.PathLike[str]"]
Paths = Union[Path, Sequence[Path]]


@dataclass
class Packet:
    """A packet, as `opensips-bin inspect --json` prints it. A text that is not UTF-8 is `{"hex": …}`."""

    capability: str | None
    type: int | None
    fields: dict[str, Any]
    #: The keys are cluster, source and destination.
    routing: dict[str, int] | None = None
    version: int | None = None
    message: str | None = None
    layout: str | None = None
    framing: str | None = None
    length: int | None = None
    #: The Unix time and the addresses of a captured packet.
    time: float | None = None
    transport: str | None = None
    source: str | None = None
    destination: str | None = None
    #: The position in a connection, for `Decoder.feed`.
    offset: int | None = None
    #: The offset and the reason, if the packet cannot be read to its last byte.
    error: dict[str, Any] | None = None
    #: The packets inside a compressed one.
    packets: list[Packet] = field(default_factory=list)

    @classmethod
    def _read(cls, record: dict[str, Any]) -> Packet:
        for name in record.keys() - _NAMES:
            del record[name]
        packet = cls(**record)
        if packet.packets:
            packet.packets = [cls._read(inner) for inner in record["packets"]]
        return packet


_NAMES = {item.name for item in fields(Packet)}


class Decoder(Owner):
    """Decodes packets, and learns the release of each sender unless `release` names it."""

    def __init__(self, *, release: str | None = None, framing: str | None = None) -> None:
        self._free = library.osbin_decoder_free
        is_default = release is None and framing is None
        options = None if is_default else as_json({"release": release, "framing": framing}).encode()
        self._handle = library.osbin_decoder_new(options)
        if not is_default:
            # The library reports wrong options with the first task.
            self.feed(b"")

    def __del__(self) -> None:
        if self._handle:
            self._free(self._handle)

    def decode(self, data: bytes) -> Packet:
        """Returns one whole packet, or raises DecodeError."""
        data = bytes(memoryview(data))
        return Packet._read(only_record(library.osbin_decode(self._handle, data, len(data))))

    def feed(self, data: bytes) -> list[Packet]:
        """Returns the packets that the next bytes of a connection complete.

        A DecodeError has the whole packets before the fault in `packets`. After it, close the connection.
        """
        data, packets = bytes(memoryview(data)), []
        try:
            for record in Task("feed", self._handle, data, len(data)):
                packets.append(Packet._read(record))
        except DecodeError as error:
            error.packets = packets
            raise
        return packets


def decode(data: bytes, *, release: str | None = None, framing: str | None = None) -> Packet:
    """Returns one whole packet, or raises DecodeError."""
    return Decoder(release=release, framing=framing).decode(data)


def encode(packet: Packet | Mapping[str, Any]) -> bytes:
    """Returns the bytes of a packet."""
    if isinstance(packet, Packet):
        names = ("capability", "type", "version", "layout", "framing", "fields", "routing", "error")
        packet = {name: getattr(packet, name) for name in names}
    record = only_record(library.osbin_encode(as_json(dict(packet)).encode()))
    return bytes.fromhex(record["packet"]["hex"])


def _files(paths: Paths) -> tuple[Any, int]:
    names = [os.fsencode(path) for path in ([paths] if isinstance(paths, (str, bytes, os.PathLike)) else paths)]
    if any(b"\0" in name for name in names):
        raise InvalidError("a path has a zero byte")
    return (ctypes.c_char_p * len(names))(*names), len(names)


def read(paths: Paths, *, release: str | None = None) -> Iterator[Packet]:
    """Yields the packets of a capture, or of several by time. Gives a CaptureWarning where bytes are missing."""
    for record in Task("read", *_files(paths), as_json({"release": release})):
        if "notice" in record:
            warnings.warn(record["notice"], CaptureWarning, stacklevel=2)
        else:
            yield Packet._read(record)


def select(paths: Paths, *names: str, release: str | None = None) -> Iterator[list[Any]]:
    """Yields the values of some fields, for each packet or synced record that has them all. Much faster than `read`.

    The names are keys of `Packet.fields`, "time" or, beside others, "message". One that the capture never has gives a
    CaptureWarning.
    """
    for lines in Task("read", *_files(paths), as_json({"release": release, "select": names})).batches():
        if b'{"notice":' not in lines:
            yield from parse(lines)
            continue
        for row in parse(lines):
            if isinstance(row, dict):
                warnings.warn(row["notice"], CaptureWarning, stacklevel=2)
            else:
                yield row
