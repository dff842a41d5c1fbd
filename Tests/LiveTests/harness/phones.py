"""Phones that register and call all the time, and remember what the servers have confirmed."""

import collections
import itertools
import socket
import threading
import time

from .network import address
from .waiting import wait

HOST = address(100)


def message(*lines, body=""):
    return "\r\n".join([*lines, f"Content-Length: {len(body)}", "", body]).encode()


def ask_once(ip, first_line, fields, timeout):
    """Sends a request from a port of its own, and returns the first answer."""
    with socket.socket(type=socket.SOCK_DGRAM) as phone:
        phone.bind((HOST, 0))
        phone.settimeout(timeout)
        via = f"Via: SIP/2.0/UDP {HOST}:{phone.getsockname()[1]};branch=z9hG4bK{time.monotonic_ns()}"
        phone.sendto(message(first_line, via, *fields), (ip, 5060))
        return phone.recv(65535).decode()


class Phones:
    def __init__(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self.socket.bind((HOST, 5060))
        self.socket.settimeout(0.2)
        self.numbers, self.answers, self.pinged = itertools.count(1), {}, {}
        self.users, self.calls, self.short_calls = set(), set(), collections.deque()
        # Holding the lock pauses the load.
        self.lock, self.answered, self.ended = threading.Lock(), threading.Condition(), threading.Event()
        self.failure, self.threads = None, []
        self.background(self.receive)

    def background(self, step):
        def repeat():
            try:
                while not self.ended.is_set():
                    step()
            except AssertionError as error:
                self.failure = error

        self.threads.append(threading.Thread(target=repeat, daemon=True))
        self.threads[-1].start()

    def close(self):
        self.ended.set()
        for thread in self.threads:
            thread.join()
        self.socket.close()

    def send(self, lines, server):
        self.socket.sendto(message(*lines), server)

    def receive(self):
        try:
            data, server = self.socket.recvfrom(65535)
        except TimeoutError:
            return
        first, *lines = data.decode().strip().split("\r\n")
        fields = dict(line.split(": ", 1) for line in lines)
        if first.startswith("SIP/2.0 200"):
            with self.answered:
                self.answers[fields["CSeq"]] = fields
                self.answered.notify_all()
        elif first.startswith("OPTIONS"):
            self.pinged[first.split(":")[1].split("@")[0]] = time.monotonic()
        elif first.startswith(("INVITE", "BYE", "REGISTER")):
            copied = [line for line in lines if not line.startswith(("To:", "Content-Length:"))]
            self.send(["SIP/2.0 200 OK", *copied, f"To: {fields['To'].split(';')[0]};tag=b"], server)

    def request(self, node, method, name, *extra, number=None, call_id=None):
        """Returns the header fields of the answer 200. The name is the user, and by default the Call-ID."""
        sequence, uri = f"{number or next(self.numbers)} {method}", f"sip:{name}@{HOST}"
        tag = ";tag=b" if method in ("ACK", "BYE") or any(line.startswith("Route:") for line in extra) else ""
        lines = [f"{method} {uri} SIP/2.0", f"Via: SIP/2.0/UDP {HOST};branch=z9hG4bK{next(self.numbers)}"]
        lines += [f"From: <{uri}>;tag=a", f"To: <{uri}>{tag}", f"Contact: <{uri}>", f"Call-ID: {call_id or name}"]
        self.send([*lines, f"CSeq: {sequence}", *extra], (address(node), 5060))
        with self.answered:
            is_answered = method == "ACK" or self.answered.wait_for(lambda: sequence in self.answers, 5)
            assert is_answered or self.ended.is_set(), f"server {node} does not confirm {method} of {name}"
            return self.answers.pop(sequence, collections.defaultdict(lambda: "0"))

    def register(self, node, name):
        self.request(node, "REGISTER", name, "Expires: 3600")
        self.users.add(name)

    def call(self, node, ending="", may_confirm=lambda name: True):
        """Sets up a call, and returns the arguments of its BYE. The ACK waits for `may_confirm`."""
        name = f"call{next(self.numbers)}{ending}"
        answer = self.request(node, "INVITE", name)
        route = f"Route: {answer['Record-Route']}"
        # Servers can apply two packets about one dialog in the wrong order if they follow each other closely.
        time.sleep(0.004)
        wait(f"{name} may be confirmed", lambda: may_confirm(name))
        self.request(node, "ACK", name, route, number=answer["CSeq"].split()[0])
        self.calls.add(name)
        return node, "BYE", name, route

    def traffic(self, dice, seconds, nodes=(1, 2)):
        """Lets 30 phones come and go at random, and makes short calls."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            node = dice.choice(nodes)
            self.request(node, "REGISTER", f"phone{dice.randrange(30)}", f"Expires: {dice.choice([0, 3600, 3600])}")
            if dice.random() < 0.2:
                self.short_calls.append(self.call(node))
            if len(self.short_calls) > 8 and self.short_calls[0][0] in nodes:
                self.request(*self.short_calls.popleft())
            time.sleep(0.05)

    def begin_load(self):
        """Makes lasting calls and phones behind NAT, then adds phones and calls in the background."""
        # A donor sends one extra packet per call, and a server of 4.0 breaks off a sync of more than 278 packets.
        for number in range(140):
            self.call(1 + number % 2)
        for number in range(60):
            self.register(1 + number % 2, f"nat{number}")
        self.background(self.step)

    def step(self):
        with self.lock:
            for node in (1, 2):
                self.register(node, f"user{next(self.numbers)}")
                self.short_calls.append(self.call(node))
            while len(self.short_calls) > 40:
                bye = self.short_calls.popleft()
                self.request(*bye)
                self.calls.remove(bye[2])
        time.sleep(0.1)

    def unpinged(self):
        """Returns the phones behind NAT that get no ping in the next two intervals and a half."""
        start = time.monotonic()
        time.sleep(5)
        return [name for name in list(self.users) if name.startswith("nat") and self.pinged.get(name, 0) < start]
