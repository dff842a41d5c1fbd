"""A master and a backup with a floating address and an agent beside each, and what their users notice of a takeover."""

import json
import time

from .hosts import NET, OUTSIDE, Host, Traffic
from .network import shell
from .waiting import happens

FLOATING = NET + "60"
TAG = "host1"


class Pair:
    """A test changes the hosts before it starts their servers. Host 1 has the address and the sharing tag."""

    def __init__(self, cluster):
        self.cluster, self.traffic = cluster, Traffic()
        self.hosts = self.master, self.backup = [Host(cluster, node) for node in (1, 2)]
        self.agents, self.users, self.calls = {}, [], []
        for host in self.hosts:
            host.shell("echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind")
            host.sockets = {"floating": f"udp:{FLOATING}:5060", **host.sockets}
            host.script["tag"] = f'set_dlg_sharing_tag("{TAG}");'
            host.parameters["clusterer.sharing_tag"] = f"{TAG}/1={'active' if host is self.master else 'backup'}"

    def give_address(self, *holders):
        for host in self.hosts:
            change = "replace" if host in holders else "del"
            host.shell(f"ip addr {change} {FLOATING}/32 dev eth0 2>/dev/null || true")
        shell("ip neighbour flush dev lan")

    # MARK: Agents

    def start_agents(self, settings="heal: on"):
        for host in self.hosts:
            config = host.server.directory / "agent.yaml"
            config.write_text(f"mi: {host.server.interface}\n{settings}\n"
                              f"agent: {{key-file: {self.cluster.directory}/key, row: '9=bin:127.0.0.1:5566'}}\n")
            state = host.server.directory / "state"
            self.agents[host] = host.spawn(
                self.cluster.tool, "agent", "--stop-unlinks", "--config", config, "--state", state)

    def status(self, host):
        time.sleep(1)
        tool = host.spawn(self.cluster.tool, "status", "--json")
        tool.finish()
        return json.loads(tool.output or '{"state": "absent", "findings": [], "takeovers": []}')

    def faults(self, host):
        """Returns the warnings and critical findings, by rule."""
        return {one["rule"]: one for one in self.status(host)["findings"] if one["severity"] != "notice"}

    def is_healthy(self):
        return all(self.status(host)["state"] == "healthy" for host in self.hosts)

    # MARK: Phones and calls

    def register(self, user):
        number = next(self.traffic.numbers)
        return self.traffic.request(FLOATING, "REGISTER", user, "Expires: 3600", call=user, number=number)

    def call(self):
        name = f"call{next(self.traffic.numbers)}"
        answer = self.traffic.request(FLOATING, "INVITE", "callee", "Subject: x", call=name)
        route = f"Route: {answer.get('Record-Route', '')}"
        self.traffic.request(FLOATING, "ACK", "callee", route, call=name, waits=False)
        return name, route, answer.get("status")

    def add_users(self, count=3):
        for _ in range(count):
            user = f"Phone{next(self.traffic.numbers)}"
            if self.register(user).get("status") == "200":
                self.users.append(user)
                self.calls.append(self.call())

    def other_faults(self):
        """Returns the probes that fail before any takeover. The master also pings from the floating address."""
        failed = self.traffic.faults(self.hosts, both_ways=False)
        return failed if len(self.traffic.senders["OPTIONS"] - {FLOATING}) > 1 else failed - {"pings"}

    def take_over(self):
        """Kills the master, and does what keepalived would do."""
        self.master.server.kill()
        self.master.shell("ip link set eth0 down")
        self.give_address(self.backup)
        self.backup.ask("clusterer_shtag_set_active", tag=f"{TAG}/1")

    def complaints(self):
        """Returns what the phones and callers of the former master miss on the backup."""
        traffic, found = self.traffic, set()

        def live_calls():
            return {one["callid"] for one in self.backup.ask("dlg_list").get("Dialogs", []) if one["state"] < 5}

        def is_pinged(user):
            return traffic.latest.get(f"sip:{user}@{OUTSIDE}") == (FLOATING, 5060)

        def is_found(user):
            return traffic.request(FLOATING, "OPTIONS", user, "Subject: find").get("Subject") == "yes"

        if self.register("Newcomer").get("status") != "200":
            return {"no phone can register"}
        traffic.latest.clear()
        if not all(map(is_found, self.users)):
            found.add("a phone is not found")
        elif not happens(lambda: all(map(is_pinged, self.users)), 8):
            found.add("a phone gets no pings from the floating address")
        for name, route, _ in self.calls:
            if name not in live_calls():
                found.add("a call is unknown")
            elif traffic.request(FLOATING, "BYE", "callee", route, call=name, number=2).get("status") != "200":
                found.add("a BYE fails")
            elif not happens(lambda name=name: name not in live_calls()):
                found.add("a call outlasts its BYE")
        if self.call()[2] != "200":
            found.add("a new call fails")
        return found
