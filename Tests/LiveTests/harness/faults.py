"""Faults of the network, and C functions that replace those of a server (see `Cluster.restart_with`)."""

import contextlib
import itertools
import socket
import struct
import subprocess
import time

from .network import MEMBER, address

RESET = "reject with tcp reset"
# The addresses of the servers 1 to 3.
SUBNET = f"{address(0)}/30"
# Rules that cut server 2 off from the other servers. APART also cuts its agent off.
CUT = "".join(f"ip saddr {address(a)} ip daddr {address(b)} tcp {port}port 5555 tcp flags & rst == 0 {RESET};"
              for a, b in [(1, 2), (2, 1), (2, 3), (3, 2)] for port in "sd")
APART = CUT + "".join(f"ip {end}addr {address(2)} th {port}port 5581 drop;" for end in "sd" for port in "sd")
# Lets the answer to a PING arrive before the server has noted the PING (CL-90).
SLOW_SEND = """
#define _GNU_SOURCE
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
ssize_t send(int socket, const void *bytes, size_t count, int flags) {
    ssize_t sent = sendto(socket, bytes, count, flags, 0, 0);
    if (count == 46 && memmem(bytes, count, "clusterer-internal\\0", 19)) usleep(100000);
    return sent;
}
"""


@contextlib.contextmanager
def filtered(rules):
    """Applies nft rules to all incoming packets."""
    table = f"table ip live {{ chain in {{ type filter hook input priority 0; {rules} }}; }}"
    subprocess.run(["nft", table], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table ip live"], check=True)


def firewall(peer, action, node=MEMBER):
    """Applies "drop" or RESET to all TCP packets between a node and the address `peer`."""
    return filtered("".join(f"ip saddr {a} ip daddr {b} meta l4proto tcp tcp flags & rst == 0 {action};"
                            for a, b in itertools.permutations([address(node), peer])))


def partition(one, other, match=""):
    """Drops the packets between two groups of nodes: all, or those that `match` selects."""
    sides = ["{" + ",".join(map(address, side)) + "}" for side in (one, other)]
    return filtered("".join(f"ip saddr {a} ip daddr {b} {match} drop;" for a, b in (sides, sides[::-1])))


def close_connections(*selection):
    """Closes the TCP connections that the words of `ss` select, and returns their list."""
    return subprocess.run(["ss", "-KHtn", *selection], capture_output=True, text=True, check=True).stdout


def counted(word):
    """Encodes a string of a packet."""
    return struct.pack("<H", len(word)) + word.encode()


def forge(sender, receiver, version, body, seconds):
    """Sends a packet in the name of a server, and keeps the connection open for `seconds`."""
    with socket.create_connection((address(receiver), 5555), source_address=(address(sender), 0)) as connection:
        connection.sendall(b"P4CK" + struct.pack("<IH", len(body) + 10, version) + body)
        time.sleep(seconds)
