"""The functions of opensips-bin.h, and its tasks as Python objects. ctypes releases the GIL during each call."""

from __future__ import annotations

import ctypes
import json
import math
import os
import time
from collections import deque
from collections.abc import Iterator
from ctypes import POINTER, c_char_p, c_int, c_int32, c_int64, c_size_t, c_uint, c_void_p
from pathlib import Path
from typing import Any, NoReturn

from .errors import BY_CODE, Error, InvalidError

_AGAIN = -1
_TEXTS = (str, bytes, type(None))
# The types of the result and of the arguments.
_FUNCTIONS: dict[str, list[Any]] = {
    "next": [c_int, c_void_p, c_int],
    "fd": [c_int, c_void_p],
    "free": [None, c_void_p],
    "lines": [c_char_p, c_void_p, c_void_p],
    "decoder_new": [c_void_p, c_char_p],
    "decoder_free": [None, c_void_p],
    "decode": [c_void_p, c_void_p, c_char_p, c_size_t],
    "feed": [c_void_p, c_void_p, c_char_p, c_size_t],
    "encode": [c_void_p, c_char_p],
    "read": [c_void_p, POINTER(c_char_p), c_size_t, c_char_p],
    "read_changes": [c_void_p, POINTER(c_char_p), c_size_t, c_uint, c_char_p],
    "join": [c_void_p, c_char_p, c_int32, c_char_p, c_char_p],
    "observe": [c_void_p, c_char_p, c_char_p],
    "test_servers": [c_void_p, c_int, c_char_p],
    "opened": [c_void_p, c_void_p],
    "close": [None, c_void_p],
    "some_changes": [c_void_p, c_void_p, c_uint, c_char_p],
    "log": [c_void_p, c_void_p],
    "records": [c_void_p, c_void_p, c_uint],
    "contacts": [c_void_p, c_void_p, c_char_p, c_char_p],
    "profile_size": [c_void_p, c_void_p, c_char_p, c_char_p],
    "pipe_count": [c_void_p, c_void_p, c_char_p],
    "publish": [c_void_p, c_void_p, c_char_p],
    "hold": [c_void_p, c_void_p, c_char_p],
    "remove": [c_void_p, c_void_p, c_char_p],
    "check": [c_void_p, c_void_p, c_char_p],
    "set_profile": [c_void_p, c_void_p, c_char_p, c_char_p, c_int64],
    "set_pipe": [c_void_p, c_void_p, c_char_p, c_int64, c_int64, c_char_p],
    "connect": [c_void_p, c_char_p, c_char_p],
    "status": [c_void_p, c_void_p, c_uint],
    "signals": [c_void_p, c_void_p, c_char_p],
    "send": [c_void_p, c_void_p, c_int32, c_char_p, c_char_p],
    "request": [c_void_p, c_void_p, c_int32, c_char_p],
    "shared_value": [c_void_p, c_void_p, c_char_p],
    "share": [c_void_p, c_void_p, c_char_p, c_char_p, c_int32],
    "lease": [c_void_p, c_void_p, c_char_p],
    "test_agent": [c_void_p, c_void_p, c_int32],
    "begin_call": [c_void_p, c_void_p, c_char_p, c_char_p],
    "end_call": [c_void_p, c_void_p, c_char_p],
    "set_agent_reachable": [c_void_p, c_void_p, c_char_p, c_int],
    "set_reachable": [c_void_p, c_void_p, c_int32, c_int],
}

library = ctypes.CDLL(str(Path(__file__).with_name("libopensips-bin.so.1")))
for _name, _types in _FUNCTIONS.items():
    _function = getattr(library, f"osbin_{_name}")
    _function.restype, _function.argtypes = _types[0], _types[1:]


def call(name: str, *arguments: Any) -> Any:
    """Calls a function. Refuses the texts and numbers that ctypes would cut without a word."""
    converted = []
    for kind, argument in zip(_FUNCTIONS[name][1:], arguments):
        is_number = kind in (c_int, c_int32, c_int64)
        if not isinstance(argument, int) if is_number else kind is c_char_p and not isinstance(argument, _TEXTS):
            raise TypeError(f"{'an integer' if is_number else 'a text'} is expected, not {argument!r}")
        if isinstance(argument, str):
            if "\0" in argument:
                raise InvalidError(f"{argument!r} has a zero byte")
            argument = argument.encode(errors="surrogateescape")
        elif is_number and kind(argument).value != argument:
            raise InvalidError(f"{argument} is out of range")
        converted.append(argument)
    return getattr(library, f"osbin_{name}")(*converted)


def _plain(value: Any) -> Any:
    return {"hex": value.hex()} if isinstance(value, (bytes, bytearray)) else os.fspath(value)


#: Returns JSON in which bytes and paths have the form that the library reads.
as_json = json.JSONEncoder(default=_plain, allow_nan=False, separators=(",", ":")).encode


def _next_batch(task: int | None, milliseconds: int) -> bytes | None:
    """Returns the next batch, which is empty if none came in time; None at the end."""
    code = library.osbin_next(task, milliseconds)
    if code in (0, _AGAIN):
        return b"" if code else None
    lines: bytes = library.osbin_lines(task, None)
    if code < 0:
        raise BY_CODE.get(code, Error)(**json.loads(lines))
    return lines


def only_record(task: int) -> Any:
    """Returns the record of a task that is done at once, and frees the task. This is faster than a `Task`."""
    try:
        return json.loads((_next_batch(task, 0) or b"").decode())
    finally:
        library.osbin_free(task)


class Owner:
    """An object that frees a handle of the library. A copy would free it twice."""

    _handle: int | None = None

    def __reduce__(self) -> NoReturn:
        raise TypeError(f"a {type(self).__name__} cannot be copied or pickled")


class Task(Owner):
    """An operation of the library. Its records come in batches, as lines of JSON."""

    #: Keeps the cluster open while this task is in use.
    owner: object = None

    def __init__(self, name: str, *arguments: Any) -> None:
        self._free = library.osbin_free
        self._waiting: deque[Any] = deque()
        self._handle = call(name, *arguments)

    def __del__(self) -> None:
        self.close()

    def close(self) -> None:
        handle, self._handle = self._handle, None
        if handle:
            self._free(handle)
        self.owner = None

    def batches(self) -> Iterator[bytes]:
        try:
            # Python runs its signal handlers only between calls, and a signal may go to another thread.
            while (lines := _next_batch(self._handle, 100)) is not None:
                if lines:
                    yield lines
        finally:
            self.close()

    def __iter__(self) -> Iterator[Any]:
        for lines in self.batches():
            yield from parse(lines)

    def wait_for_record(self, timeout: float | None) -> Any:
        """Returns the next record. Neither a timeout nor an interruption loses anything."""
        end = None if timeout is None or self._waiting else time.monotonic() + timeout
        while not self._waiting:
            left = 0.1 if end is None else min(max(end - time.monotonic(), 0), 0.1)
            try:
                lines = _next_batch(self._handle, math.ceil(left * 1000)) if self._handle else None
            except Error:
                self.close()
                raise
            if lines is None:
                self.close()
                raise StopIteration
            self._waiting.extend(parse(lines))
            if not lines and left == 0:
                raise TimeoutError(f"nothing came within {timeout} seconds")
        return self._waiting.popleft()

    async def all_records(self) -> list[Any]:
        """Waits for the end. A cancellation also ends the operation."""
        records = []
        try:
            while True:
                records.append(await self.next_record())
        except StopAsyncIteration:
            return records
        finally:
            self.close()

    async def next_record(self) -> Any:
        """Returns the next record. A cancellation loses nothing."""
        import asyncio  # Importing it takes longer than loading the library.

        while not self._waiting:
            lines = _next_batch(self._handle, 0)
            if lines is None:
                raise StopAsyncIteration
            self._waiting.extend(parse(lines))
            # Also after a batch, so that other coroutines run while the library is fast.
            loop, descriptor, readable = asyncio.get_running_loop(), library.osbin_fd(self._handle), asyncio.Event()
            if lines:
                await asyncio.sleep(0)
                continue
            loop.add_reader(descriptor, readable.set)
            try:
                await readable.wait()
            finally:
                loop.remove_reader(descriptor)
        return self._waiting.popleft()


def parse(lines: bytes) -> list[Any]:
    records: list[Any] = json.loads(b"[%b]" % lines[:-1].replace(b"\n", b","))
    return records
