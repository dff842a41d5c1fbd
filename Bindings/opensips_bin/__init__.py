"""Follow, publish, decode and encode the cluster traffic of OpenSIPS."""

from .changes import ChangeIterator, Changes
from .cluster import Cluster, TestServers, join, observe, read_changes
from .errors import (
    CaptureWarning,
    DecodeError,
    EndedError,
    Error,
    ForkedError,
    InvalidError,
    NotConfirmedError,
    RefusedError,
    StaleError,
    UnavailableError,
)
from .packets import Decoder, Packet, decode, encode, read, select
from .values import Algorithm, Change, Contact, Dialog, Kind, Pipe, ProfileCount, Record

__all__ = [
    "Algorithm",
    "CaptureWarning",
    "Change",
    "ChangeIterator",
    "Changes",
    "Cluster",
    "Contact",
    "DecodeError",
    "Decoder",
    "Dialog",
    "EndedError",
    "Error",
    "ForkedError",
    "InvalidError",
    "Kind",
    "NotConfirmedError",
    "Packet",
    "Pipe",
    "ProfileCount",
    "Record",
    "RefusedError",
    "StaleError",
    "TestServers",
    "UnavailableError",
    "decode",
    "encode",
    "join",
    "observe",
    "read",
    "read_changes",
    "select",
]
