"""What a cluster tells besides its records: its servers, messages, gateways, the shared cache, and leases."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass
from typing import Any, Literal, Union

from ._library import Task
from .errors import EndedError, Error
from .values import _text

SignalKind = Literal["message", "gateway", "cache"]


@dataclass
class Server:
    """A server. Members that are None are unknown."""

    id: int
    #: "up", "down" or "unknown"; later versions may add others.
    state: str
    address: str | None
    release: str | None
    #: The sharing tags that are active on it.
    tags: list[str] | None


@dataclass
class Status:
    """The servers of a cluster, and whether the copy of their records is current."""

    servers: list[Server]
    current: bool
    #: Why the copy may be stale.
    reason: str | None

    @classmethod
    def _read(cls, record: dict[str, Any]) -> Status:
        return cls([Server(**server) for server in record["servers"]], record["current"], _text(record["reason"]))


@dataclass
class Message:
    """A generic message from the script of the server `node`. A request and its reply have the same `tag`."""

    node: int
    text: str
    tag: str
    request: bool


@dataclass
class Gateway:
    """A gateway or carrier of drouting, or a destination of dispatcher or load_balancer."""

    #: "dispatcher", "load_balancer", "drouting" or "drouting-carrier".
    module: str
    partition: str
    set: int
    name: str
    #: "working", "failed", "off" or "removed".
    state: str
    #: The server that has sent it; None for a state that was read.
    node: int | None


@dataclass
class CacheEntry:
    """An entry of a replicated collection of cachedb_local. Its `value` is None if it is gone."""

    collection: str
    key: str
    value: str | None
    expires: float | None
    node: int | None


@dataclass
class SignalMark:
    """After "stale", signals may be missing until the next "current". Later versions may add other marks."""

    signal: str
    reason: str | None


Signal = Union[Message, Gateway, CacheEntry, SignalMark]
_TYPES: dict[str, type[Signal]] = {"message": Message, "gateway": Gateway, "cache": CacheEntry}


def _signal(record: dict[str, Any]) -> Signal:
    kind = _TYPES.get(record["signal"], SignalMark)
    return kind(**{name: _text(record.get(name)) for name in kind.__dataclass_fields__})


class Signals:
    """A stream of signals, for `for` and `async for`. Each loop begins with the present gateways and entries."""

    def __init__(self, start: Callable[[], Task]) -> None:
        self._start = start

    def __iter__(self) -> SignalIterator:
        return SignalIterator(self._start())

    def __aiter__(self) -> SignalIterator:
        return SignalIterator(self._start())


class SignalIterator(Iterator[Signal], AsyncIterator[Signal]):
    """One loop over signals."""

    def __init__(self, task: Task) -> None:
        self._task = task

    def next(self, timeout: float | None = None) -> Signal:
        """Returns the next signal. After `timeout` seconds it raises TimeoutError, and the loop can go on."""
        return _signal(self._task.wait_for_record(timeout))

    __next__ = next

    async def __anext__(self) -> Signal:
        return _signal(await self._task.next_record())


class Lease:
    """A lease that this program holds until the end of its `with`, unless it is lost before."""

    def __init__(self, task: Task, record: dict[str, Any]) -> None:
        self._task = task
        #: A number that is higher than that of each earlier holder.
        self.fence: int = record["fence"]

    def __enter__(self) -> Lease:
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()

    def release(self) -> None:
        self._task.close()

    def check(self) -> None:
        """Raises an error unless the lease is held. Call it before each step that needs the lease."""
        try:
            self._task.wait_for_record(0)
        except TimeoutError:
            return
        except StopIteration:
            pass
        raise EndedError("the lease has ended")

    @property
    def held(self) -> bool:
        try:
            self.check()
        except Error:
            return False
        return True
