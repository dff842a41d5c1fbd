"""The calls of `opensips_bin` for asyncio. They wait on the event loop, and can be cancelled.

async with opensips_bin.aio.join("1=bin:sip1:5555", id=9, listen="bin:app1:5555") as cluster:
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
from .cluster import _bits, _list, _records
from .values import Algorithm, Contact, Dialog, Kind, Pipe, ProfileCount, Record


class Cluster:
    """Like `opensips_bin.Cluster`, which documents the calls. This also takes one that is open."""

    def __init__(self, cluster: blocking.Cluster) -> None:
        self._cluster = cluster
        self.changes = cluster.changes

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


@asynccontextmanager
async def _opened(start: Callable[[], blocking.Cluster]) -> AsyncIterator[Cluster]:
    cluster = Cluster(start())
    try:
        await cluster._run("opened")
        yield cluster
    finally:
        await cluster.close()


def join(servers: str, *, id: int, listen: str, **options: Any) -> AbstractAsyncContextManager[Cluster]:
    """Joins servers for an `async with`. The options are those of `opensips_bin.join`."""
    return _opened(lambda: blocking._joining(servers, id=id, listen=listen, **options))


def observe(management: str | None = None, **options: Any) -> AbstractAsyncContextManager[Cluster]:
    """Follows the server of this machine for an `async with`. The options are those of `opensips_bin.observe`."""
    return _opened(lambda: blocking.Cluster("observe", management, as_json(options)))
