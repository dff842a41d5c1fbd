"""The streams that give the changes of a cluster."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar, cast

from ._library import Task
from .values import Change, Record

_Record = TypeVar("_Record", bound=Record, covariant=True)

if TYPE_CHECKING:
    from typing_extensions import TypeVar as TypeVarWithDefault

    # With these two views of a Change, a test of `change` tells a type checker the type of `record`.

    class RecordChange(Change, Generic[_Record]):
        change: Literal["added", "updated", "removed", "expired"]
        record: _Record

        @property
        def previous(self) -> _Record | None: ...

    class Mark(Change):
        change: Literal["stale", "current"]
        record: None

    _Kind = TypeVarWithDefault("_Kind", bound=Record, covariant=True, default=Record)
else:
    _Kind = _Record


class Changes(Generic[_Kind]):
    """A stream of changes, for `for` and `async for`. Each loop begins with the present records."""

    def __init__(self, start: Callable[[], Task]) -> None:
        self._start = start

    def __iter__(self) -> ChangeIterator[_Kind]:
        return ChangeIterator(self._start())

    def __aiter__(self) -> AsyncIterator[RecordChange[_Kind] | Mark]:
        return _AsyncChanges(self._start())


class ChangeIterator(Generic[_Kind]):
    """One loop over changes, as `iter` returns it."""

    def __init__(self, task: Task) -> None:
        self._task = task

    def __iter__(self) -> Iterator[RecordChange[_Kind] | Mark]:
        return self

    def next(self, timeout: float | None = None) -> RecordChange[_Kind] | Mark:
        """Returns the next change. After `timeout` seconds it raises TimeoutError, and the loop can go on."""
        return cast("RecordChange[_Kind] | Mark", Change._read(self._task.wait_for_record(timeout)))

    __next__ = next


class _AsyncChanges(AsyncIterator[Any]):
    """Unlike a generator, this goes on after a step was cancelled, as by `asyncio.wait_for`."""

    def __init__(self, task: Task) -> None:
        self._task = task

    async def __anext__(self) -> Change:
        return Change._read(await self._task.next_record())
