"""Lets phones register at the servers of Tests/Benchmarks/agent."""

import math
import select
import socket
import time
from collections.abc import Sequence

from hosts import PHONES, address

# The texts of a phone. They make a packet of about 280 bytes.
USER, CONTACT, CALL_ID = "user{n}", "sip:user{n}@192.0.2.1:5060;ob;line={n}", "{n}-{n}-{n}@192.0.2.1"
USER_AGENT = "Desk phone 1.0 (firmware 2026-11, with provisioning)"
REQUEST = (
    f"REGISTER sip:test SIP/2.0\r\nVia: SIP/2.0/UDP {address(PHONES)};branch=z9hG4bK{{cseq}}\r\n"
    f"From: <sip:{USER}@test>;tag=1\r\nTo: <sip:{USER}@test>\r\nCall-ID: {CALL_ID}\r\nCSeq: {{cseq}} REGISTER\r\n"
    f"Contact: <{CONTACT}>\r\nUser-Agent: {USER_AGENT}\r\nExpires: 36000\r\nContent-Length: 0\r\n\r\n")
# The seconds after which a request counts as lost, with an infinite delay.
PATIENCE = 2


class Phones:
    def __init__(self) -> None:
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        self.socket.bind((address(PHONES), 5060))
        self.sequence = 100

    def register(
        self, numbers: Sequence[int], nodes: range, rate: int, window: int = 200, seconds: float = math.inf
    ) -> list[float]:
        """Returns the sorted delays of the answers. Each phone has one of the nodes.

        With `window` unanswered requests, the next one waits, so a server that cannot keep up lowers the rate.
        None is sent after `seconds`.
        """
        start, sent = time.monotonic(), 0
        waiting: dict[int, float] = {}
        delays: list[float] = []
        while sent < len(numbers) or waiting:
            now, pause = time.monotonic(), 0.1
            if now - start > seconds:
                numbers, sent = [], 0
            while waiting and now - waiting[oldest := next(iter(waiting))] > PATIENCE:
                del waiting[oldest]
                delays.append(math.inf)
            if sent < len(numbers) and len(waiting) < window:
                pause = start + sent / rate - now
            if pause <= 0:
                self.sequence += 1
                request = REQUEST.format(n=numbers[sent], cseq=self.sequence).encode()
                self.socket.sendto(request, (address(nodes[numbers[sent] % len(nodes)]), 5060))
                waiting[self.sequence], sent = now, sent + 1
            if select.select([self.socket], [], [], max(pause, 0))[0]:
                answer = self.socket.recv(4096)
                began = waiting.pop(int(answer.partition(b"CSeq: ")[2].split()[0]), None)
                if began and answer.startswith(b"SIP/2.0 200"):
                    delays.append(time.monotonic() - began)
        return sorted(delays)
