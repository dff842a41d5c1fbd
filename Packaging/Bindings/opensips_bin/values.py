"""The records of a cluster. A byte that is not UTF-8 appears in their texts as a surrogate, as in file names."""

from __future__ import annotations

import dataclasses
import time
from dataclasses import dataclass, field
from typing import Any, Literal, Union

Kind = Literal["contact", "dialog", "profile", "pipe"]
Algorithm = Literal["TAILDROP", "RED", "FEEDBACK", "NETWORK", "SBT"]

# The type of a Boolean variable (Spec/dialog.md, DL-7).
_BOOLEAN = 3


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

    An `aor` such as "sip:alice@example.org" gets the form of the servers, with or without the domain.

    It lasts `expires_in` seconds from each time that it is published. Without that, it ends at the Unix time `expires`,
    where 0 means never. Other fields that are None get defaults, and the Call-ID then follows from AoR and URI.
    """

    aor: str
    uri: str
    expires_in: float | None = None
    #: A contact of the cluster always has it, so type checkers need not ask for a test.
    expires: int | Any = None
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
    #: A text of the cluster that cannot be read is a string, as it came.
    key_values: dict[str, str | int] | Any = field(default_factory=dict)
    last_modified: int | None = None
    id: int | None = None

    @property
    def sharing_tag(self) -> str | None:
        """The tag whose server pings the phone, if the servers have the `pinging_mode` "ownership"."""
        if isinstance(self.key_values, str):
            raise ValueError(f"the key/values of {self.aor} cannot be read, so its sharing tag is unknown")
        tag = self.key_values.get("_st")
        return tag if isinstance(tag, str) else None

    @sharing_tag.setter
    def sharing_tag(self, tag: str | None) -> None:
        others = {key: value for key, value in self.key_values.items() if key != "_st"}
        self.key_values = others if tag is None else {**others, "_st": tag}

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
    #: Strings, integers and Booleans. A text that cannot be read is the only value, and has an empty name.
    variables: dict[str, Any]
    #: Pairs of name and value. A text that cannot be read has an empty name, too.
    profiles: list[tuple[str, str]]
    fields: dict[str, Any] = field(repr=False)

    @classmethod
    def _read(cls, record: dict[str, Any]) -> Dialog:
        def value(item: dict[str, Any]) -> Any:
            return bool(item["value"]) if item.get("type") == _BOOLEAN else _text(item["value"])

        def pairs(key: str) -> list[tuple[str, Any]]:
            items = record.get(key) or []
            if not isinstance(items, list):
                return [("", _text(items))]
            return [(_text(item["name"]), value(item)) for item in items]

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
    #: The Unix time at which the change arrived, also in a capture. If it was `found`, it happened no later.
    #: Through an agent, a change that a partition has delayed has the time at its origin.
    time: float = field(default=0, compare=False)
    #: The earliest time at which it can have happened, if the stream was stale and had been current before.
    not_before: float | None = field(default=None, compare=False)
    #: The node that has sent the change, or that a gap concerns.
    node: int | None = field(default=None, compare=False)
    #: Whether the change was found by reading the state, and not reported. The first records of a stream are.
    found: bool = field(default=False, compare=False)
    #: Whether this removed contact is added again with another Call-ID, as after a reboot. Its phone stays reachable.
    replaced: bool = field(default=False, compare=False)
    _previous: Any = field(default=None, compare=False, repr=False)
    _replaces: tuple[str, ...] = field(default=(), compare=False, repr=False)
    #: The place after this change, for `changes(after=…)`. None without an agent, and among the first records.
    cursor: str | None = field(default=None, compare=False)
    #: Whether this "stale" ends a stream that cannot be resumed. Forget all records: the present ones follow.
    #: The calls that have ended since the cursor come first, as far as the agent has them. Some may come again.
    reset: bool = field(default=False, compare=False)
    #: The id of a change of a contact or a call. It is the same on all agents.
    event: str | None = field(default=None, compare=False)
    #: If this "stale" reports a loss: the Unix times between which changes of `node`, or of any node, may never come.
    missing: tuple[float, float] | None = field(default=None, compare=False)

    @property
    def previous(self) -> Record | None:
        """The record before an update, or the contact that an added one replaces."""
        return None if self._previous is None else _TYPES[self.id[0]]._read(self._previous)

    def apply(self, copy: dict[tuple[str, ...], Any]) -> None:
        """Makes the change in a copy of the records. A replaced contact stays in it until its successor arrives."""
        if self.reset:
            copy.clear()
        elif self.change in ("removed", "expired"):
            if not self.replaced:
                copy.pop(self.id, None)
        elif self.record is not None:
            copy[self.id] = self.record
            copy.pop(self._replaces, None)

    @classmethod
    def _read(cls, line: dict[str, Any]) -> Change:
        get = line.get
        when: tuple[Any, Any, Any] = (get("time", 0), get("not_before"), get("node"))
        if not (kind := get("kind")):
            mark = cls(line["change"], None, (), get("reason"), *when)
            mark.cursor, mark.reset = get("cursor"), "reset" in line
            if period := get("missing"):
                mark.missing = (period["from"], period["until"])
            return mark
        record, key = _TYPES[kind]._read(line[kind]), (kind, *line["id"])
        change = cls(line["change"], record, key, None, *when)
        change.found, change.replaced, change._previous = "found" in line, "replaced" in line, get("previous")
        change.cursor, change.event = get("cursor"), get("event")
        if "replaces" in line:
            change._replaces = (kind, *line["replaces"])
        return change
