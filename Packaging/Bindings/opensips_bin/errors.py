"""The exceptions, one for each code of the library."""

from __future__ import annotations

from typing import Any


class Error(Exception):
    """A call failed. `nodes` are the nodes that the error concerns."""

    def __init__(self, message: str, **details: Any) -> None:
        super().__init__(message)
        self.nodes: list[int] = details.get("nodes", [])


class InvalidError(Error, ValueError):
    """An argument or option is wrong."""


class UnavailableError(Error):
    """The cluster, an agent, the local server or the capture cannot be reached or read; or a lease is lost."""


class RefusedError(Error, ValueError):
    """Servers would refuse a value, so nothing was sent."""


class NotConfirmedError(Error):
    """Some servers may lack the change. The others have it. Repeating the call is safe."""


class StaleError(Error):
    """The copy of the cluster's records did not become current in time."""


class EndedError(Error):
    """The cluster was left."""


class DecodeError(Error, ValueError):
    """Bytes are not a valid packet. `offset` counts from its first byte, and `field` is None in its header."""

    def __init__(self, message: str, **details: Any) -> None:
        super().__init__(message)
        self.reason: str = details.get("reason", "")
        self.offset: int = details.get("offset", 0)
        self.field: str | None = details.get("field")
        #: The packets that `Decoder.feed` found before the fault.
        self.packets: list[Any] = []


class ForkedError(Error):
    """The library was in use before a fork. Use the start method "spawn", or fork first."""


class CaptureWarning(UserWarning):
    """A capture lacks packets."""


BY_CODE: dict[int, type[Error]] = {
    -2: InvalidError,
    -3: UnavailableError,
    -4: RefusedError,
    -5: NotConfirmedError,
    -6: StaleError,
    -7: EndedError,
    -8: DecodeError,
    -9: ForkedError,
}
