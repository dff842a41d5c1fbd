"""A phone that asks the floating addresses all the time, and remembers when they did not answer."""

import contextlib
import os
import re
import select
import socket
import threading
import time
from dataclasses import dataclass

INTERVAL = 0.05
# A later answer counts as none. After this time, a real phone repeats its request (T1 of RFC 3261).
PATIENCE = 0.5


def options_request(number: int) -> str:
    return "\r\n".join([
        "OPTIONS sip:example.org SIP/2.0", f"Via: SIP/2.0/UDP phone.invalid;rport;branch=z9hG4bK{number}",
        "From: <sip:phone@example.org>;tag=1", "To: <sip:example.org>", f"Call-ID: {number}", "CSeq: 1 OPTIONS",
        "Max-Forwards: 70", "Content-Length: 0", "", ""])


@dataclass
class Question:
    time: float
    # The addresses that have not answered.
    silent: set[str]


class Phone:
    def __init__(self, addresses: list[str]) -> None:
        self.addresses = addresses
        self.questions: list[Question] = []
        self.socket = socket.socket(socket.AF_INET6 if ":" in addresses[0] else socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setblocking(False)
        threading.Thread(target=self._ask, daemon=True).start()

    def _ask(self) -> None:
        os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), -20)
        while True:
            question = Question(time.monotonic(), set(self.addresses))
            self.questions.append(question)
            for address in self.addresses:
                with contextlib.suppress(OSError):
                    self.socket.sendto(options_request(len(self.questions) - 1).encode(), (address, 5060))
            while select.select([self.socket], [], [], max(0, question.time + INTERVAL - time.monotonic()))[0]:
                answer, sender = self.socket.recvfrom(4096)
                if match := re.match(rb"SIP/2.0 200 .*Call-ID: (\d+)", answer, re.DOTALL):
                    asked = self.questions[int(match[1])]
                    if time.monotonic() - asked.time <= PATIENCE:
                        asked.silent.discard(sender[0])

    def outages(self, start: float, end: float) -> list[tuple[float, float]]:
        """Returns the periods in which an address did not answer. `end` must be older than PATIENCE."""
        periods: list[tuple[float, float]] = []
        questions = self.questions[:]
        for question, following in zip(questions, questions[1:], strict=False):
            if question.silent and start <= question.time < end:
                begin = periods.pop()[0] if periods and periods[-1][1] == question.time else question.time
                periods.append((begin, min(following.time, end)))
        return periods

    def present_outage(self) -> float:
        """Returns the seconds since the last question that all addresses have answered."""
        answered = next((question for question in reversed(self.questions) if not question.silent), None)
        return time.monotonic() - answered.time if answered else float("inf")

    def longest_pause(self, start: float, end: float) -> float:
        """Returns the longest time between two questions, which grows if this machine is overloaded."""
        times = [question.time for question in self.questions if start <= question.time <= end]
        return max(later - earlier for earlier, later in zip(times, times[1:], strict=False))
