"""Following and publishing the records of a cluster."""

from __future__ import annotations

import threading
from collections.abc import Iterable, Sequence
from typing import Any, Literal, Optional, TypeVar, cast, get_args, overload

from . import _logging
from ._library import Owner, Task, as_json, call, library
from .changes import Changes
from .errors import EndedError, InvalidError
from .packets import Path, Paths, _files
from .signals import Lease, Message, SignalKind, Signals, Status
from .values import Algorithm, Change, Contact, Dialog, Kind, Pipe, ProfileCount, Record, _text

_Self = TypeVar("_Self", bound="_Session")
_Texts = Optional[Iterable[str]]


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


def _selection(aors: _Texts, call_ids: _Texts) -> dict[str, list[str] | None]:
    def listed(texts: _Texts) -> list[str] | None:
        return None if texts is None else [texts] if isinstance(texts, str) else list(texts)

    return {"aors": listed(aors), "call_ids": listed(call_ids)}


def _no_lease(name: str, timeout: float | None) -> TimeoutError:
    cause = "another program has it, or no majority of its agents runs"
    if timeout is not None and timeout < 2.5:
        cause = "even a free lease takes more than two seconds"
    return TimeoutError(f"the lease {name!r} was not granted within {timeout} seconds: {cause}")


def _records(lines: Iterable[Any]) -> list[Any]:
    return [Change._read(line).record for line in lines]


class _Session(Owner):
    """The calls that a cluster and test servers share. They wait for their result, and any thread may make them."""

    def __init__(self, name: str, *arguments: Any) -> None:
        self._lock, self._close = threading.RLock(), library.osbin_close
        self._handle = call(name, *arguments)
        if name in ("join", "connect"):
            _logging.forward(Task("log", self._handle))

    def _open(self: _Self) -> _Self:
        try:
            self._opening = self._run("opened")
        except BaseException:
            self.close()
            raise
        return self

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
            task = Task(name, self._handle, *arguments)
        task.owner = self
        return task

    def _run(self, name: str, *arguments: Any) -> list[Any]:
        return list(self._task(name, *arguments))

    @overload
    def records(self, kind: Literal["contact"], /) -> list[Contact]: ...
    @overload
    def records(self, kind: Literal["dialog"], /) -> list[Dialog]: ...
    @overload
    def records(self, kind: Literal["profile"], /) -> list[ProfileCount]: ...
    @overload
    def records(self, kind: Literal["pipe"], /) -> list[Pipe]: ...
    @overload
    def records(self, *kinds: Kind) -> list[Record]: ...
    def records(self, *kinds: Kind) -> list[Any]:
        """Returns all records of some kinds, or of all. Like each question, it waits until the copy is current."""
        return _records(self._task("records", _bits(kinds)))

    def contacts(self, aor: str, *, table: str = "location") -> list[Contact]:
        """Returns the registered contacts of an address of record."""
        return _records(self._task("contacts", aor, table))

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

    def set_pipe(self, name: str, *, count: int, limit: int, algorithm: Algorithm = "TAILDROP") -> None:
        """Sets the requests of this node in a rate-limit pipe during the last interval."""
        self._run("set_pipe", name, count, limit, algorithm)


class Cluster(_Session):
    """The contacts, calls and counters that servers share. `connect`, `join` and `observe` return one."""

    # Keeps test servers running while the cluster is in use.
    _servers: object = None

    @overload
    def changes(
        self, kind: Literal["contact"], /, *, aors: _Texts = ..., call_ids: _Texts = ..., after: str | None = ...
    ) -> Changes[Contact]: ...
    @overload
    def changes(
        self, kind: Literal["dialog"], /, *, aors: _Texts = ..., call_ids: _Texts = ..., after: str | None = ...
    ) -> Changes[Dialog]: ...
    @overload
    def changes(
        self, kind: Literal["profile"], /, *, aors: _Texts = ..., call_ids: _Texts = ..., after: str | None = ...
    ) -> Changes[ProfileCount]: ...
    @overload
    def changes(
        self, kind: Literal["pipe"], /, *, aors: _Texts = ..., call_ids: _Texts = ..., after: str | None = ...
    ) -> Changes[Pipe]: ...
    @overload
    def changes(
        self, *kinds: Kind, aors: _Texts = ..., call_ids: _Texts = ..., after: str | None = ...
    ) -> Changes[Record]: ...
    def changes(
        self, *kinds: Kind, aors: _Texts = None, call_ids: _Texts = None, after: str | None = None
    ) -> Changes[Any]:
        """Returns the present records as "added", then "current", and then each change.

        With `aors`, other contacts are left out, and with `call_ids` other dialogs. Through an agent, `after` takes the
        `cursor` of a change of an earlier run, and the stream goes on from there.
        """
        arguments = (_bits(kinds), as_json({**_selection(aors, call_ids), "after": after}))
        return Changes(lambda: self._task("some_changes", *arguments))

    def status(self, *kinds: Kind) -> Status:
        """Returns the servers, and whether the copy of some kinds is current, or of those in use. It does not wait."""
        return Status._read(self._run("status", _bits(kinds))[0])

    def signals(self, *kinds: SignalKind) -> Signals:
        """Returns the present gateways and entries of the cache, then their changes and the messages of scripts."""
        return Signals(lambda: self._task("signals", as_json({"kinds": kinds})))

    def send(self, text: str, *, to: int) -> None:
        """Sends a generic message to the script of a server."""
        self._run("send", to, text, None)

    def request(self, text: str, *, of: int) -> str:
        """Sends a generic message to the script of a server, and returns its reply."""
        return str(_text(self._run("request", of, text)[0]["text"]))

    def reply(self, text: str, *, to: Message) -> None:
        """Answers the request of a script."""
        self._run("send", to.node, text, to.tag)

    def shared_value(self, key: str) -> str | None:
        """Returns a value of the state that the agents share with each other, and with routing scripts."""
        return cast(Optional[str], _text(self._run("shared_value", key)[0]["value"]))

    def share(self, key: str, value: str | None, *, lifetime: int | None = None) -> None:
        """Sets a value of that state for some seconds, and at most as long as its agent runs. None deletes it."""
        self._run("share", key, value, lifetime or 0)

    def lease(self, name: str, *, timeout: float | None = None) -> Lease:
        """Waits until this program holds a lease of the agents, for a `with`. Raises TimeoutError after `timeout`."""
        task = self._task("lease", name)
        try:
            return Lease(task, task.wait_for_record(timeout))
        except BaseException as error:
            task.close()
            if isinstance(error, TimeoutError):
                raise _no_lease(name, timeout) from None
            raise

    def hold(self, contacts: Contact | Iterable[Contact]) -> None:
        """Publishes contacts, and keeps them registered until `remove` or `close`, also through restarts of servers."""
        self._run("hold", _list(contacts))

    def check(self, contacts: Contact | Iterable[Contact]) -> None:
        """Raises the error with which `publish` would refuse a contact. Publishes nothing."""
        self._run("check", _list(contacts))


class TestAgent:
    """A stand-in for an agent at `address`. It runs until `close`, or the end of its `with`."""

    __test__ = False

    def __init__(self, task: Task) -> None:
        self._task = task
        self.address: str = task.wait_for_record(None)["address"]

    def __enter__(self) -> TestAgent:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        self._task.close()


class TestServers(_Session):
    """Stand-ins for OpenSIPS servers on loopback addresses. Publishing and questions act on these servers.

    Programs may count in a profile without values only after `set_profile` has made it known here.
    """

    __test__ = False  # Keeps pytest from collecting this class.

    def __init__(self, count: int = 1, *, release: str | None = None) -> None:
        super().__init__("test_servers", count, as_json({"release": release}))
        self._open()
        self._release = release
        #: The arguments with which node 9 joins.
        self.servers: str = self._opening[0]["servers"]
        self.address: str = self._opening[0]["address"]

    def join(self, **options: Any) -> Cluster:
        """Joins these servers as node 9."""
        cluster = join(self.servers, id=9, listen=self.address, **{"release": self._release, **options})
        cluster._servers = self
        return cluster

    def agent(self, *, port: int = 0) -> TestAgent:
        """Starts a stand-in for an agent. It lets programs publish, and grants each lease."""
        return TestAgent(self._task("test_agent", port))

    def connect(self, **options: Any) -> Cluster:
        """Connects to a new stand-in for an agent."""
        agent = self.agent()
        cluster = connect(agent.address, **options)
        cluster._servers = agent
        return cluster

    def begin_call(self, caller: str, callee: str) -> Dialog:
        return cast(Dialog, _records(self._task("begin_call", caller, callee))[0])

    def end_call(self, dialog: Dialog) -> None:
        self._run("end_call", dialog.call_id)

    def set_reachable(self, is_reachable: bool, *, server: int = 0) -> None:
        """Cuts one server off, or all, or lets them return."""
        self._run("set_reachable", server, int(is_reachable))

    def set_agent_reachable(self, agent: str, is_reachable: bool) -> None:
        """Cuts the stand-in for an agent with this address off, or lets it return. Programs still reach it."""
        self._run("set_agent_reachable", agent, int(is_reachable))


def connect(
    agents: str | Iterable[str] | None = None,
    *,
    token: str | None = None,
    timeout: float = 30,
    skips_down_servers: bool = False,
    tables: Sequence[str] = ("location",),
    certificate: Path | None = None,
    key: Path | None = None,
    trust: Path | None = None,
) -> Cluster:
    """Uses agents such as "sip1:5580, sip2:5580", or that of this machine. The servers do not notice the program.

    If an agent fails, streams and calls go on with the next one. `token` is the content of their token file.
    """
    return _connecting(**locals())._open()


def _connecting(agents: str | Iterable[str] | None, **options: Any) -> Cluster:
    listed = agents if agents is None or isinstance(agents, str) else ",".join(agents)
    return Cluster("connect", listed, as_json({**options, "log": True}))


def join(
    servers: str,
    *,
    id: int,
    listen: str,
    cluster: int = 1,
    release: str | None = None,
    timeout: float = 30,
    skips_down_servers: bool = False,
    allow_dialog_sync: bool = False,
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

    A new node can make servers delete calls without a sharing tag, unless their `cluster_auto_sync` is 0.
    So if they share dialogs, the agent of this machine must show that joining is harmless, or `allow_dialog_sync`
    must be set.
    """
    return _joining(**locals())._open()


def _joining(servers: str, *, id: int, listen: str, **options: Any) -> Cluster:
    return Cluster("join", servers, id, listen, as_json({**options, "log": True}))


def observe(management: str | None = None, *, timeout: float = 30, matches_call_id: bool = False) -> Cluster:
    """Follows the server of this machine without joining. That needs libpcap, and root or CAP_NET_RAW."""
    return Cluster("observe", management, as_json({"timeout": timeout, "matches_call_id": matches_call_id}))._open()


def read_changes(
    paths: Paths,
    *kinds: Kind,
    cluster: int | None = None,
    release: str | None = None,
    aors: _Texts = None,
    call_ids: _Texts = None,
) -> Changes[Record]:
    """Returns the changes in a capture. It does not show the state before it, so they are never "current"."""
    options = {"cluster": cluster, "release": release, **_selection(aors, call_ids)}
    arguments = (*_files(paths), _bits(kinds), as_json(options))
    return Changes(lambda: Task("read_changes", *arguments))
