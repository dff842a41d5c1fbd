"""Users who register and call at the floating address, and remember what the servers have confirmed."""

import itertools
import socket
import threading
import time

from network import Host
from pair import ask
from phone import PATIENCE

PORT = 5070
# The number of times that a request is sent before it counts as failed.
ATTEMPTS = 8


class Users:
    """Adds a phone and a call five times per second, and ends every other call. One socket plays both parties."""

    def __init__(self, own: str, server: str) -> None:
        self.own, self.server = f"{own}:{PORT}", (server, 5060)
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((own, PORT))
        self.socket.settimeout(PATIENCE)
        self.phones: set[str] = set()
        # The Route header of each call that is going on.
        self.calls: dict[str, str] = {}
        self.failures: list[str] = []
        self.numbers = itertools.count()
        self.resume()

    def resume(self) -> None:
        self.is_ending = False
        self.thread = threading.Thread(target=self._act, daemon=True)
        self.thread.start()

    def end(self) -> None:
        self.is_ending = True
        self.thread.join()

    def lost_records(self, server: Host) -> list[str]:
        """Returns a sentence for each phone and call that a server lacks, or has too many."""
        has_prefixes = "ul_dump" not in ask(server, "which")
        domains = ask(server, "usrloc:dump" if has_prefixes else "ul_dump")["Domains"]
        phones = {record["AOR"].split("@")[0] for record in domains[0]["AORs"]}
        dialogs = ask(server, "dialog:list" if has_prefixes else "dlg_list")["Dialogs"]
        calls = {dialog["callid"] for dialog in dialogs if dialog["state"] < 5}
        return [f"{server.name} is wrong about {name}" for name in (phones ^ self.phones) | (calls ^ set(self.calls))]

    def _act(self) -> None:
        for number in itertools.takewhile(lambda _: not self.is_ending, self.numbers):
            if self._request("REGISTER", phone := f"phone{number}", 1, "Expires: 3600"):
                self.phones.add(phone)
            if answer := self._request("INVITE", call := f"call{number}", 1):
                self.calls[call] = f"Route: {answer['Record-Route']}"
                # Servers can apply two packets about one call in the wrong order if they follow each other closely.
                time.sleep(0.05)
                self._send(*self._lines("ACK", call, 1), self.calls[call])
            if number % 2 and (older := f"call{number - 10}") in self.calls:
                self._request("BYE", older, 2, self.calls.pop(older))
            time.sleep(0.15)

    def _lines(self, method: str, name: str, sequence: int) -> list[str]:
        # Each call goes to the phone with its number.
        uri, tag = f"sip:{name.replace('call', 'phone')}@{self.own}", ";tag=b" if method in ("ACK", "BYE") else ""
        return [f"{method} {uri} SIP/2.0", f"Via: SIP/2.0/UDP {self.own};branch=z9hG4bK{method}{name}",
                f"From: <{uri}>;tag=a", f"To: <{uri}>{tag}", f"Contact: <{uri}>", f"Call-ID: {name}",
                f"CSeq: {sequence} {method}", "Max-Forwards: 70"]

    def _send(self, *lines: str) -> None:
        self.socket.sendto("\r\n".join([*lines, "Content-Length: 0", "", ""]).encode(), self.server)

    def _request(self, method: str, name: str, sequence: int, *further: str) -> dict[str, str]:
        """Returns the header fields of the answer 200, or none after a failure."""
        for _ in range(ATTEMPTS):
            self._send(*self._lines(method, name, sequence), *further)
            try:
                while True:
                    fields = self._receive()
                    if (fields.get("Call-ID"), fields.get("CSeq")) == (name, f"{sequence} {method}"):
                        return fields
            except TimeoutError:
                continue
        self.failures.append(f"{method} of {name}")
        return {}

    def _receive(self) -> dict[str, str]:
        """Answers a request as the callee, or returns the header fields of an answer 200."""
        first, *lines = self.socket.recv(65535).decode().strip().split("\r\n")
        fields = dict(line.split(": ", 1) for line in lines)
        if first.startswith(("INVITE", "BYE")):
            copied = [line for line in lines if not line.startswith(("To:", "Content-Length:"))]
            self._send("SIP/2.0 200 OK", *copied, f"To: {fields['To'].split(';')[0]};tag=b")
        return fields if first.startswith("SIP/2.0 200") else {}
