"""The addresses of the nodes, network namespaces, and HTTP requests."""

import contextlib
import ctypes
import json
import os
import signal
import subprocess
import urllib.request
from pathlib import Path

NODES = (1, 2, 3)
# The ids of the member that all servers list, of one that no server lists, and of the row of the agents.
MEMBER, STRANGER, ROW = 9, 12, 20
CLONE_NEWNET = 0x40000000


def address(node):
    return f"127.0.34.{node}"


def url(node):
    return f"bin:{address(node)}:5555"


def shell(script, *enter):
    subprocess.run([*enter, "sh", "-ec", script], check=True)


@contextlib.contextmanager
def own_network():
    """Moves this thread into a new network namespace. At the end, kills the processes that are left in it."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    namespace = os.readlink("/proc/thread-self/ns/net")
    shell("ip link set lo up")
    try:
        yield
    finally:
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if os.readlink(process / "ns/net") == namespace and int(process.name) != os.getpid():
                    os.kill(int(process.name), signal.SIGKILL)


def fetch(request, timeout=10):
    with urllib.request.urlopen(request, timeout=timeout) as answer:
        return answer.read().decode()


def fetch_json(request, otherwise):
    """Returns the answer, or `otherwise` if the request fails."""
    with contextlib.suppress(OSError):
        return json.loads(fetch(request))
    return otherwise
