"""The calls of `opensips_bin` for asyncio. They wait on the event loop, and can be cancelled.

async with opensips_bin.aio.connect() as cluster:
    await cluster.hold(contact)
    async for change in cluster.changes("contact"):
        ...
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Any, Literal, overload

from . import cluster as blocking
from ._library import as_json
from .cluster import _bits, _list, _no_lease, _records
from .signals import Lease, Message, Status
from .values import Algorithm, Contact, Dialog, Kind, Pipe, ProfileCount, Record, _text


class Cluster:
    """Like `opensips_bin.Cluster`, which documents the calls. This also takes one that is open."""

    def __init__(self, cluster: blocking.Cluster) -> None:
        self._cluster = cluster
        self.changes, self.signals = cluster.changes, cluster.signals

    async def _run(self, name: str, *arguments: Any) -> list[Any]:
        return await self._cluster._task(name, *arguments).all_records()

    async def close(self) -> None:
        await asyncio.to_thread(self._cluster.close)

    @overload
    async def records(self, kind: Literal["contact"], /) -> list[Contact]: ...
    @overload
    async def records(self, kind: Literal["dialog"], /) -> list[Dialog]: ...
    @overload
    async def records(self, kind: Literal["profile"], /) -> list[ProfileCount]: ...
    @overload
    async def records(self, kind: Literal["pipe"], /) -> list[Pipe]: ...
    @overload
    async def records(self, *kinds: Kind) -> list[Record]: ...
    async def records(self, *kinds: Kind) -> list[Any]:
        return _records(await self._run("records", _bits(kinds)))

    async def contacts(self, aor: str, *, table: str = "location") -> list[Contact]:
        return _records(await self._run("contacts", aor, table))

    async def profile_size(self, name: str, *, value: str | None = None) -> int:
        return int((await self._run("profile_size", name, value))[0]["count"])

    async def pipe_count(self, name: str) -> int:
        return int((await self._run("pipe_count", name))[0]["count"])

    async def publish(self, contacts: Contact | Iterable[Contact]) -> None:
        await self._run("publish", _list(contacts))

    async def hold(self, contacts: Contact | Iterable[Contact]) -> None:
        await self._run("hold", _list(contacts))

    async def check(self, contacts: Contact | Iterable[Contact]) -> None:
        await self._run("check", _list(contacts))

    async def remove(self, contacts: Contact | Iterable[Contact]) -> None:
        await self._run("remove", _list(contacts, expires=0))

    async def set_profile(self, name: str, *, value: str | None = None, count: int) -> None:
        await self._run("set_profile", name, value, count)

    async def set_pipe(self, name: str, *, count: int, limit: int, algorithm: Algorithm = "TAILDROP") -> None:
        await self._run("set_pipe", name, count, limit, algorithm)

    async def status(self, *kinds: Kind) -> Status:
        return Status._read((await self._run("status", _bits(kinds)))[0])

    async def send(self, text: str, *, to: int) -> None:
        await self._run("send", to, text, None)

    async def request(self, text: str, *, of: int) -> str:
        return str(_text((await self._run("request", of, text))[0]["text"]))

    async def reply(self, text: str, *, to: Message) -> None:
        await self._run("send", to.node, text, to.tag)

    async def shared_value(self, key: str) -> str | None:
        value: str | None = _text((await self._run("shared_value", key))[0]["value"])
        return value

    async def share(self, key: str, value: str | None, *, lifetime: int | None = None) -> None:
        await self._run("share", key, value, lifetime or 0)

    @asynccontextmanager
    async def lease(self, name: str, *, timeout: float | None = None) -> AsyncIterator[Lease]:
        """Holds a lease for an `async with`, whose body should `check` it before each step."""
        task = self._cluster._task("lease", name)
        try:
            try:
                record = await asyncio.wait_for(task.next_record(), timeout)
            except asyncio.TimeoutError:
                raise _no_lease(name, timeout) from None
            yield Lease(task, record)
        finally:
            task.close()


@asynccontextmanager
async def _opened(start: Callable[[], blocking.Cluster]) -> AsyncIterator[Cluster]:
    cluster = Cluster(start())
    try:
        await cluster._run("opened")
        yield cluster
    finally:
        await cluster.close()


def connect(agents: str | Iterable[str] | None = None, **options: Any) -> AbstractAsyncContextManager[Cluster]:
    """Uses agents for an `async with`. The options are those of `opensips_bin.connect`."""
    return _opened(lambda: blocking._connecting(agents, **options))


def join(servers: str, *, id: int, listen: str, **options: Any) -> AbstractAsyncContextManager[Cluster]:
    """Joins servers for an `async with`. The options are those of `opensips_bin.join`."""
    return _opened(lambda: blocking._joining(servers, id=id, listen=listen, **options))


def observe(management: str | None = None, **options: Any) -> AbstractAsyncContextManager[Cluster]:
    """Follows the server of this machine for an `async with`. The options are those of `opensips_bin.observe`."""
    return _opened(lambda: blocking.Cluster("observe", management, as_json(options)))
