"""Following and publishing the records of a cluster."""

from __future__ import annotations

import threading
from collections.abc import AsyncIterator, Callable, Iterable, Iterator, Sequence
from typing import Any, TypeVar, cast, get_args

from ._library import Owner, Task, as_json, call, library
from .errors import EndedError, InvalidError
from .packets import Path, Paths, _files
from .values import Change, Contact, Dialog, Kind, Record

_Self = TypeVar("_Self", bound="_Session")


def _bits(kinds: Iterable[Kind]) -> int:
    known = get_args(Kind)
    if unknown := set(kinds) - set(known):
        raise InvalidError(f"unknown kind {unknown.pop()!r}: there are {', '.join(known)}")
    return sum(1 << known.index(kind) for kind in set(kinds))


def _list(contacts: Contact | Iterable[Contact], **replaced: Any) -> str:
    listed = [contacts] if isinstance(contacts, Contact) else list(contacts)
    if not all(isinstance(contact, Contact) for contact in listed):
        raise TypeError("a Contact is expected, or several")
    return as_json([{**contact._record(), **replaced} for contact in listed])


class Changes:
    """A stream of changes, for `for` and `async for`. Each loop begins with the present records."""

    def __init__(self, start: Callable[[], Task]) -> None:
        self._start = start

    def __iter__(self) -> Iterator[Change]:
        return map(Change._read, self._start())

    def __aiter__(self) -> AsyncIterator[Change]:
        return _AsyncChanges(self._start())


class _AsyncChanges(AsyncIterator[Change]):
    """Unlike a generator, this goes on after a step was cancelled, as by `asyncio.wait_for`."""

    def __init__(self, task: Task) -> None:
        self._task = task

    async def __anext__(self) -> Change:
        return Change._read(await self._task.next_record())


class _Session(Owner):
    """The calls that a cluster and test servers share. They wait for their result, and any thread may make them."""

    def __init__(self, name: str, *arguments: Any) -> None:
        self._lock, self._close = threading.RLock(), library.osbin_close
        self._handle = call(name, *arguments)
        try:
            self._opening = self._run("opened")
        except BaseException:
            self.close()
            raise

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __del__(self) -> None:
        self.close()

    def close(self) -> None:
        """Leaves the cluster. Loops over its changes end."""
        with self._lock:
            handle, self._handle = self._handle, None
        if handle:
            self._close(handle)

    def _task(self, name: str, *arguments: Any) -> Task:
        with self._lock:
            if not self._handle:
                raise EndedError("the cluster was left")
            return Task(name, self._handle, *arguments)

    def _run(self, name: str, *arguments: Any) -> list[Any]:
        return list(self._task(name, *arguments))

    def _records(self, name: str, *arguments: Any) -> list[Any]:
        return [Change._read(line).record for line in self._task(name, *arguments)]

    def records(self, *kinds: Kind) -> list[Record]:
        """Returns all records of some kinds, or of all. Like each question, it waits until the copy is current."""
        return self._records("records", _bits(kinds))

    def contacts(self, aor: str, *, table: str = "location") -> list[Contact]:
        """Returns the registered contacts of an address of record."""
        return self._records("contacts", aor, table)

    def profile_size(self, name: str, *, value: str | None = None) -> int:
        """Returns the calls in a dialog profile on all nodes, including this one."""
        return int(self._run("profile_size", name, value)[0]["count"])

    def pipe_count(self, name: str) -> int:
        """Returns the requests in a rate-limit pipe on all nodes, including this one."""
        return int(self._run("pipe_count", name)[0]["count"])

    def publish(self, contacts: Contact | Iterable[Contact]) -> None:
        """Inserts or updates contacts on all servers. A list is much faster. If one is refused, none is sent."""
        self._run("publish", _list(contacts))

    def remove(self, contacts: Contact | Iterable[Contact]) -> None:
        """Removes the contacts with these AoRs and URIs from all servers."""
        self._run("remove", _list(contacts, expires=0))

    def set_profile(self, name: str, *, value: str | None = None, count: int) -> None:
        """Sets the calls of this node in a dialog profile. The library repeats the count until it is 0."""
        self._run("set_profile", name, value, count)

    def set_pipe(self, name: str, *, count: int, limit: int, algorithm: str = "TAILDROP") -> None:
        """Sets the requests of this node in a rate-limit pipe during the last interval."""
        self._run("set_pipe", name, count, limit, algorithm)


class Cluster(_Session):
    """The contacts, calls and counters that servers share. `join` and `observe` return one."""

    # Keeps test servers running while the cluster is in use.
    _servers: TestServers | None = None

    def changes(self, *kinds: Kind) -> Changes:
        """Returns the present records as "added", then "current", and then each change."""
        bits = _bits(kinds)
        return Changes(lambda: self._task("changes", bits))

    def check(self, contacts: Contact | Iterable[Contact]) -> None:
        """Raises the error with which `publish` would refuse a contact. Sends nothing."""
        self._run("check", _list(contacts))


class TestServers(_Session):
    """Stand-ins for OpenSIPS servers on loopback addresses. Publishing and questions act on these servers.

    Programs may count in a profile without values only after `set_profile` has made it known here.
    """

    __test__ = False  # Keeps pytest from collecting this class.

    def __init__(self, count: int = 1, *, release: str | None = None) -> None:
        super().__init__("test_servers", count, as_json({"release": release}))
        self._release = release
        #: The arguments with which node 9 joins.
        self.servers: str = self._opening[0]["servers"]
        self.address: str = self._opening[0]["address"]

    def join(self, **options: Any) -> Cluster:
        """Joins these servers as node 9."""
        cluster = join(self.servers, id=9, listen=self.address, **{"release": self._release, **options})
        cluster._servers = self
        return cluster

    def begin_call(self, caller: str, callee: str) -> Dialog:
        return cast(Dialog, self._records("begin_call", caller, callee)[0])

    def end_call(self, dialog: Dialog) -> None:
        self._run("end_call", dialog.call_id)

    def set_reachable(self, is_reachable: bool, *, server: int = 0) -> None:
        """Cuts one server off, or all, or lets them return."""
        self._run("set_reachable", server, int(is_reachable))


def join(
    servers: str,
    *,
    id: int,
    listen: str,
    cluster: int = 1,
    release: str | None = None,
    timeout: float = 30,
    skips_down_servers: bool = False,
    tables: Sequence[str] = ("location",),
    matches_call_id: bool = False,
    sip_address: str | None = None,
    bind_address: str | None = None,
    queue_limit: int | None = None,
    certificate: Path | None = None,
    key: Path | None = None,
    trust: Path | None = None,
) -> Cluster:
    """Joins servers such as "1=bin:sip1:5555, 2=bin:sip2:5555" as the node `id`, which they reach at `listen`.

    Each node that comes up makes servers with a backup sharing tag sync their dialogs. `observe` does not.
    """
    options = {name: value for name, value in locals().items() if name not in ("servers", "id", "listen")}
    return Cluster("join", servers, id, listen, as_json(options))


def observe(management: str | None = None, *, timeout: float = 30, matches_call_id: bool = False) -> Cluster:
    """Follows the server of this machine without joining. That needs libpcap, and root or CAP_NET_RAW."""
    return Cluster("observe", management, as_json({"timeout": timeout, "matches_call_id": matches_call_id}))


def read_changes(paths: Paths, *kinds: Kind, cluster: int | None = None, release: str | None = None) -> Changes:
    """Returns the changes in a capture. It does not show the state before it, so they are never "current"."""
    arguments = (*_files(paths), _bits(kinds), as_json({"cluster": cluster, "release": release}))
    return Changes(lambda: Task("read_changes", *arguments))
