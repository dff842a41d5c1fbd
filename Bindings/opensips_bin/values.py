"""The records of a cluster. A byte that is not UTF-8 appears in their texts as a surrogate, as in file names."""

from __future__ import annotations

import dataclasses
import time
from dataclasses import dataclass, field
from typing import Any, Literal, Union

Kind = Literal["contact", "dialog", "profile", "pipe"]


def _text(value: Any) -> Any:
    if isinstance(value, dict) and value.keys() == {"hex"}:
        return bytes.fromhex(value["hex"]).decode(errors="surrogateescape")
    return value


def _wire(value: Any) -> Any:
    return value.encode(errors="surrogateescape") if isinstance(value, str) and not value.isascii() else value


# The names that differ from those in Spec/usrloc.md.
_CONTACT_NAMES = {
    "uri": "contact",
    "table": "domain",
    "call_id": "callid",
    "user_agent": "userAgent",
    "attributes": "attr",
    "socket": "sock",
    "branch_flags": "cflags",
    "last_modified": "lastModified",
    "key_values": "kv",
    "id": "contactId",
}


@dataclass
class Contact:
    """A registration. `q` is its priority in thousandths, or -1.

    It lasts `expires_in` seconds from each time that it is published. Without that, it ends at the Unix time `expires`,
    where 0 means never. Other fields that are None get defaults, and the Call-ID then follows from AoR and URI.
    """

    aor: str
    uri: str
    expires_in: float | None = None
    expires: int | None = None
    table: str = "location"
    call_id: str | None = None
    cseq: int | None = None
    user_agent: str | None = None
    received: str = ""
    path: str = ""
    socket: str = ""
    instance: str = ""
    attributes: str = ""
    q: int = -1
    flags: list[str] = field(default_factory=list)
    #: Names from OpenSIPS 3.6 on, otherwise bits.
    branch_flags: list[str] | int = field(default_factory=list)
    methods: list[str] | None = None
    key_values: dict[str, str | int] = field(default_factory=dict)
    last_modified: int | None = None
    id: int | None = None

    @classmethod
    def _read(cls, record: dict[str, Any]) -> Contact:
        return cls(**{name: _text(record[key]) for name, key in _CONTACT_KEYS if key in record})

    def _record(self) -> dict[str, Any]:
        record = {key: _wire(getattr(self, name)) for name, key in _CONTACT_KEYS}
        return record if self.expires_in is None else {**record, "expires": int(time.time() + self.expires_in)}


_CONTACT_KEYS = [
    (item.name, _CONTACT_NAMES.get(item.name, item.name))
    for item in dataclasses.fields(Contact)
    if item.name != "expires_in"
]


@dataclass
class Dialog:
    """A call. `fields` has all its fields, with the names in Spec/dialog.md."""

    call_id: str
    from_uri: str
    to_uri: str
    from_tag: str
    to_tag: str
    #: 3 is answered, 4 acknowledged.
    state: int
    start: int
    variables: dict[str, Any]
    #: Pairs of name and value.
    profiles: list[tuple[str, str]]
    fields: dict[str, Any] = field(repr=False)

    @classmethod
    def _read(cls, record: dict[str, Any]) -> Dialog:
        def pairs(key: str) -> list[tuple[str, Any]]:
            items = record.get(key)
            return [(_text(item["name"]), _text(item["value"])) for item in items] if isinstance(items, list) else []

        keys = ("callid", "fromUri", "toUri", "fromTag", "toTag", "state", "startTs")
        values: list[Any] = [*(_text(record[key]) for key in keys), dict(pairs("vars")), pairs("profiles"), record]
        return cls(*values)


@dataclass
class ProfileCount:
    """The calls in a dialog profile or in one of its values: on all nodes, and by node id."""

    profile: str
    value: str | None
    count: int
    nodes: dict[int, int]

    @classmethod
    def _read(cls, record: dict[str, Any]) -> ProfileCount:
        return cls(_text(record["profile"]), _text(record["value"]), record["count"], _nodes(record))


@dataclass
class Pipe:
    """The requests in a rate-limit pipe during the last interval: on all nodes, and by node id."""

    name: str
    algorithm: str
    limit: int
    count: int
    nodes: dict[int, int]

    @classmethod
    def _read(cls, record: dict[str, Any]) -> Pipe:
        return cls(_text(record["pipe"]), str(record["algorithm"]), record["limit"], record["count"], _nodes(record))


def _nodes(record: dict[str, Any]) -> dict[int, int]:
    return {int(node): count for node, count in record["nodes"].items()}


Record = Union[Contact, Dialog, ProfileCount, Pipe]
_TYPES: dict[str, type[Record]] = {"contact": Contact, "dialog": Dialog, "profile": ProfileCount, "pipe": Pipe}


@dataclass
class Change:
    """A change of a record. After "stale", changes may be missing until the next "current"."""

    change: Literal["added", "updated", "removed", "expired", "stale", "current"]
    #: The new state, or the last one of a record that is gone.
    record: Record | None = None
    #: A key that stays the same while the record changes.
    id: tuple[str, ...] = ()
    #: Why the stream is stale.
    reason: str | None = None

    def apply(self, copy: dict[tuple[str, ...], Record]) -> None:
        """Makes the change in a copy of the records."""
        if self.change in ("removed", "expired"):
            copy.pop(self.id, None)
        elif self.record is not None:
            copy[self.id] = self.record

    @classmethod
    def _read(cls, line: dict[str, Any]) -> Change:
        if kind := line.get("kind"):
            return cls(line["change"], _TYPES[kind]._read(line[kind]), (kind, *line["id"]))
        return cls(line["change"], reason=line.get("reason"))
