"""Tries a phone on TCP, a ringing call, a busy lamp and a routed call across a takeover. Each loss must be foretold."""

import json
import socket
import threading

import pytest
from harness import mutations
from harness.configuration import edited, modules, parameters, replacing
from harness.floating import FLOATING, TAG, Pair
from harness.hosts import OUTSIDE
from harness.phones import message
from harness.stores import execute
from harness.waiting import happens, wait

FAR_END = f"{OUTSIDE}:5070"
SCRIPT = f"""route {{
  if (is_method("MESSAGE")) {{ if (lookup("location")) t_relay(); exit; }}
  if ($hdr(Subject) == "lamp" || $hdr(Subject) == "ring") {{
    record_route(); create_dialog(); set_dlg_sharing_tag("{TAG}");
    if ($hdr(Subject) == "lamp") dialoginfo_set("A"); else $du = "sip:{FAR_END}";
    t_relay(); exit;
  }}
  if ($hdr(Subject) == "route") {{
    if (do_routing(0)) sl_send_reply(200, "OK"); else sl_send_reply(404, "No route");
    exit;
  }}"""
# The words with which `status` foretells each loss.
WORDS = {"tcp": "1 phone on TCP", "ringing": "ringing calls", "lamp": "busy lamps", "route": "rules of drouting"}


class FarEnd:
    """A presence server, and a callee who answers only when told to."""

    def __init__(self):
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((OUTSIDE, 5070))
        self.lamp, self.answer = "", None
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        while True:
            data, server = self.socket.recvfrom(65535)
            head, body = data.decode().split("\r\n\r\n", 1)
            first, *lines = head.split("\r\n")
            copied = [line + ";tag=b" * line.startswith("To:") for line in lines
                      if line.startswith(("Via", "From", "To:", "Call-ID", "CSeq", "Record-Route"))]
            if first.startswith("PUBLISH"):
                self.lamp = body or self.lamp
                self.socket.sendto(message("SIP/2.0 200 OK", *copied, "SIP-ETag: a", "Expires: 3600"), server)
            elif first.startswith("INVITE"):
                self.answer = message("SIP/2.0 200 OK", *copied, f"Contact: <sip:callee@{FAR_END}>")
                self.socket.sendto(message("SIP/2.0 180 Ringing", *copied), server)


class Users:
    """Each probe begins something, and yields. It then yields whether that has ended well."""

    def __init__(self, pair):
        self.pair, self.traffic, self.far_end = pair, pair.traffic, FarEnd()

    def tcp(self):
        """The phone accepts no connections, as behind NAT."""
        phone = socket.create_connection((FLOATING, 5060), 3)
        place = "%s:%d" % phone.getsockname()
        phone.sendall(message(
            "REGISTER sip:test SIP/2.0", f"Via: SIP/2.0/TCP {place};branch=z9hG4bKtcp", "From: <sip:tcp@test>;tag=a",
            "To: <sip:tcp@test>", "Call-ID: tcp", "CSeq: 1 REGISTER", f"Contact: <sip:tcp@{place};transport=tcp>"))
        assert phone.recv(4096).startswith(b"SIP/2.0 200")
        yield
        self.traffic.request(FLOATING, "MESSAGE", "tcp", call="reach", waits=False)
        received = b""
        try:
            while b"Call-ID: reach" not in received and (data := phone.recv(4096)) and len(received) < 4096:
                received += data
        except OSError:
            pass
        yield b"Call-ID: reach" in received

    def ringing(self):
        self.traffic.request(FLOATING, "INVITE", "callee", "Subject: ring", call="ring", waits=False)
        answer = wait("the callee rings", lambda: self.far_end.answer)
        yield
        self.far_end.socket.sendto(answer, (FLOATING, 5060))
        yield happens(lambda: ("ring", "1 INVITE") in self.traffic.answers and any(
            "ring" in host.server.calls() for host in self.pair.hosts if host.server.is_running()))

    def lamp(self):
        answer = self.traffic.request(FLOATING, "INVITE", "callee", "Subject: lamp", call="lamp")
        route = f"Route: {answer['Record-Route']}"
        self.traffic.request(FLOATING, "ACK", "callee", route, call="lamp", waits=False)
        wait("the lamp is on", lambda: "confirmed" in self.far_end.lamp)
        yield
        self.traffic.request(FLOATING, "BYE", "callee", route, call="lamp", number=2)
        yield happens(lambda: "terminated" in self.far_end.lamp)

    def route(self):
        yield
        yield self.traffic.request(FLOATING, "OPTIONS", "49301", "Subject: route").get("status") == "200"


def prepare(host, shares_lamps, has_route):
    host.sockets["tcp"] = f"tcp:{FLOATING}:5060"
    host.parameters |= {"clusterer.sharing_tag": f"{TAG}/1=backup", "nathelper.natping_tcp": 0}
    if not shares_lamps:
        del host.parameters["pua.cluster_id"], host.parameters["pua.cluster_sharing_tag"]
    if has_route:
        execute(host.database, "insert into dr_rules (groupid, prefix, gwlist) values ('0', '49', 'g5')")
    lines = modules("proto_tcp", "pua_dialoginfo") + parameters("pua_dialoginfo", presence_server=f"sip:{FAR_END}")
    host.server.configure = lambda server: edited(
        host.configuration(server), server, lines + "tcp_connection_lifetime=900", replacing("route {", SCRIPT))


@pytest.mark.parametrize("fault", ["control", "none", "lamps-not-shared", "backup-without-route"])
def test_each_loss_of_a_takeover_is_named_before_it(cluster, fault):
    """The control makes no takeover, and shows that the probes work."""
    pair = Pair(cluster)
    pair.give_address(pair.master)
    for host in pair.hosts:
        prepare(host, fault != "lamps-not-shared", host is pair.master or fault != "backup-without-route")
    mutations.start("none", pair.hosts)
    pair.master.ask("clusterer_shtag_set_active", tag=f"{TAG}/1")
    pair.start_agents()
    users = Users(pair)
    probes = {name: getattr(users, name)() for name in WORDS}
    for probe in probes.values():
        next(probe)
    expected = {"lamps-not-shared": ["wrong-setting"], "backup-without-route": ["different-rows"]}.get(fault, [])

    def settled_status():
        status = pair.status(pair.backup)
        faults = [one["rule"] for one in status["findings"] if one["severity"] != "notice"]
        is_settled = status["state"] == ("faulty" if expected else "healthy") and faults == expected
        return is_settled and WORDS["tcp"] in json.dumps(status["takeovers"]) and status

    status = wait("the status is settled", settled_status, 90, explain=lambda: pair.status(pair.backup))
    if fault != "control":
        pair.take_over()
    failed = {name for name, probe in probes.items() if not next(probe)}

    losses = " ".join(status["takeovers"][0]["lost"])
    print(sorted(failed), status["takeovers"])
    assert [name for name in failed if WORDS[name] not in losses] == []
    assert ("route" in failed) == (WORDS["route"] in losses) == (fault == "backup-without-route")
    assert failed == set() if fault == "control" else failed >= {"tcp", "ringing"}
