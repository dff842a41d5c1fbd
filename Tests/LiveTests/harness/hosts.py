"""Servers with all replicating modules, each on a host of its own, and traffic that shows what they share."""

import collections
import itertools
import json
import socket
import threading
import time

from .configuration import modules, parameters, preamble
from .network import shell
from .phones import message
from .waiting import happens, wait

NET = "10.79.0."
OUTSIDE, SHARED = NET + "100", NET + "50"
MODULES = (
    "proto_udp proto_bin httpd mi_http db_sqlite signaling sl tm rr sipmsgops clusterer usrloc registrar nathelper "
    "dialog ratelimit load_balancer dispatcher drouting cachedb_local presence xcap presence_xml pua b2b_entities "
    "uac_auth uac_registrant"
).split()
TABLES = "load_balancer dispatcher drouting presence registrant b2b".split()
GATEWAYS = {number: f"{NET}{200 + number}" for number in range(1, 6)}
ROUTES = """
route {
  if ($socket_in(ip) == "%(shared)s") {
    if (has_totag()) loose_route(); else record_route();
    if (is_method("ACK|CANCEL") && $hdr(Route) == NULL && !t_check_trans()) { %(elsewhere)s exit; }
    t_relay(); exit;
  }
  if (has_totag()) { loose_route(); t_relay(); exit; }
  if (is_method("REGISTER")) { setbflag("NAT"); save("%(table)s"); exit; }
  if (is_method("PUBLISH")) { t_newtran(); handle_publish(); exit; }
  if (is_method("INVITE")) {
    record_route(); create_dialog(); %(tag)s $dlg_val(subject) = $hdr(Subject);
    set_dlg_profile("calls%(calls)s"); %(tenant)s t_relay(); exit;
  }
  $var(answer) = "no";
  switch ($hdr(Subject)) {
    case "find": if (lookup("%(table)s")) $var(answer) = "yes"; break;
    case "store": cache_store("local", $rU, "yes"); break;
    case "fetch": cache_fetch("local", $rU, $var(answer)); break;
    case "count": if (!rl_check("$rU/b", 5, "SBT")) $var(answer) = "yes"; break;
  }
  append_to_reply("Subject: $var(answer)\\r\\n");
  sl_send_reply(200, "OK");
}
"""


class Host:
    """A network namespace with a server. A test changes `parameters`, `sockets` and `script` before it starts."""

    def __init__(self, cluster, node):
        self.cluster, self.node, self.ip = cluster, node, f"{NET}{node}"
        holder = cluster.spawn("unshare", "-n", "sh", "-c", "echo; exec sleep 900")
        wait("the namespace exists", lambda: holder.output)
        self.enter = ["nsenter", "-t", str(holder.process.pid), "-n"]
        self.server = cluster.outsider(node, self.configuration, ip=self.ip, enter=self.enter, memory=(64, 16))
        self.ask, self.database = self.server.try_to_ask, self.write_database()
        shell(f"ip link add name to{node} master lan up type veth peer name eth0 netns {holder.process.pid}")
        self.shell(
            f"ip link set lo up; ip addr add {self.ip}/24 dev eth0; ip link set eth0 up;"
            f"ip addr add {SHARED}/32 dev lo; cd /proc/sys/net/ipv4/conf/all; echo 1 >arp_ignore; echo 2 >arp_announce"
        )
        self.sockets = {
            "sip": f"udp:{self.ip}:5060 tag sip",
            "anycast": f"udp:{SHARED}:5060 anycast",
            "bin": f"bin:{self.ip}:5555",
        }
        self.script = {"table": "location", "calls": "/b", "tenant": 'set_dlg_profile("tenant/b", "acme");',
                       "tag": f'set_dlg_sharing_tag("host{node}");'}
        self.parameters = self.usual_parameters()

    def usual_parameters(self):
        database, other = f"sqlite://{self.database}", 3 - self.node
        shared = {"db_url": database, "cluster_id": 1, "cluster_sharing_tag": "host1"}
        settings = {
            "httpd": {"ip": self.ip, "port": 8888},
            "clusterer": {
                "db_mode": 0,
                "my_node_id": self.node,
                "my_node_info": f"cluster_id=1, url=bin:{self.ip}:5555" + ", flags=seed" * (self.node == 1),
                "neighbor_node_info": f"cluster_id=1, node_id={other}, url=bin:{NET}{other}:5555",
                "sharing_tag": [f"host{n}/1={'active' if n == self.node else 'backup'}" for n in (1, 2)],
            },
            "usrloc": {
                "working_mode_preset": "full-sharing-cluster", "location_cluster": 1, "use_domain": 1,
                "nat_bflag": "NAT", "pinging_mode": "ownership",
            },
            "registrar": {"case_sensitive": 0},
            "nathelper": {
                "natping_interval": 2, "ping_threshold": 1, "sipping_bflag": "NAT", "sipping_from": "sip:ping@test",
                "cluster_id": 1, "cluster_sharing_tag": "host1",
            },
            "dialog": {
                "dialog_replication_cluster": 1, "profile_replication_cluster": 1, "profiles_no_value": "calls/b",
                "profiles_with_value": "tenant/b",
            },
            "ratelimit": {"pipe_replication_cluster": 1},
            "tm": {"tm_replication_cluster": 1},
            "load_balancer": {**shared, "probing_interval": 0},
            "dispatcher": {**shared, "cluster_probing_mode": "by-shtag"},
            "drouting": {**shared, "cluster_probing_mode": "by-shtag", "probing_interval": 0},
            "cachedb_local": {"cachedb_url": "local://", "cache_collections": "default/r", "cluster_id": 1},
            "presence": {"db_url": database, "cluster_id": 1, "cluster_federation_mode": "full-sharing"},
            "xcap": {"db_url": database},
            "presence_xml": {"force_active": 1},
            "pua": shared,
            "b2b_entities": {"db_mode": 0, "cluster_id": 1, "advertised_contact": f"sip:server@{self.ip}"},
            "uac_registrant": {"db_url": database, "enable_clustering": 1, "timer_interval": 10, "hash_size": 2},
        }
        return {f"{module}.{name}": value for module, values in settings.items() for name, value in values.items()}

    def shell(self, script):
        shell(script, *self.enter)

    def spawn(self, *command):
        return self.cluster.spawn(*self.enter, *command, name=" ".join(map(str, command[:2])))

    def write_database(self):
        scripts = []
        for number, ip in GATEWAYS.items():
            scripts += [
                "insert into load_balancer (id, group_id, dst_uri, resources) "
                f"values ({number}, 1, 'sip:{ip}', 'media/b=9');",
                f"insert into dispatcher (setid, destination) values (1, 'sip:{ip}');",
                f"insert into dr_gateways (gwid, address) values ('g{number}', '{ip}');",
            ]
        scripts.append(
            "insert into registrant (registrar, aor, username, password, binding_URI, expiry, cluster_shtag) values"
            f"('sip:{OUTSIDE}', 'sip:trunk@test', 'trunk', 'hidden', 'sip:trunk@{SHARED}', 3600, 'host1/1');"
        )
        return self.server.create_database(self.server.directory / "db", TABLES, "".join(scripts))

    def configuration(self, server):
        text = preamble(server, self.sockets.values(), log_level=3) + modules(*MODULES)
        for key, value in self.parameters.items():
            module, name = key.split(".")
            text += parameters(module, **{name: value})
        elsewhere = "t_anycast_replicate();" * ("tm.tm_replication_cluster" in self.parameters)
        return text + ROUTES % {**self.script, "shared": SHARED, "elsewhere": elsewhere}

    def start(self):
        """Returns whether the server accepts its configuration."""
        self.server.start(waits=False)
        wait("the server starts or ends", lambda: not self.server.is_running() or self.ask("uptime"), 40)
        return self.server.is_running()

    def is_ready(self):
        clusters = self.ask("clusterer_list_cap").get("Clusters", [])
        states = {capability["state"] for cluster in clusters for capability in cluster["Capabilities"]}
        return '"Up"' in json.dumps(self.ask("clusterer_list")) and states == {"Ok"}


class Traffic:
    """Phones, callers and a provider. Each probe changes one server, and returns whether the other one follows."""

    def __init__(self):
        shell("ip link add name lan address 02:00:00:00:00:01 up type bridge")
        shell(f"ip addr add {OUTSIDE}/24 dev lan")
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((OUTSIDE, 5060))
        self.numbers, self.answers, self.senders = itertools.count(1), {}, collections.defaultdict(set)
        # The source of the latest request to each URI.
        self.latest = {}
        self.held, self.repeated, self.counted, self.gateway_numbers = {}, set(), [], iter(GATEWAYS)
        # The length of a variable in each call. A long one needs large segments.
        self.padding = 1
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        while True:
            data, server = self.socket.recvfrom(65535)
            first, *lines = data.decode(errors="replace").split("\r\n\r\n")[0].split("\r\n")
            fields = dict(line.split(": ", 1) for line in lines if ": " in line)
            if first.startswith("SIP/2.0"):
                if not first.startswith("SIP/2.0 1"):
                    self.answers[fields["Call-ID"], fields["CSeq"]] = {**fields, "status": first.split()[1]}
            elif not first.startswith("ACK"):
                self.senders[first.split()[0]].add(server[0])
                self.latest[first.split()[1]] = server
                copied = [line for line in lines if line.startswith(("Via", "From", "Call-ID", "CSeq", "Record-Route"))]
                contact = fields["Contact"] if first.startswith("REGISTER") else f"<sip:callee@{OUTSIDE}>"
                reply = ["SIP/2.0 200 OK", *copied, f"To: {fields['To'].split(';')[0]};tag=b", f"Contact: {contact}"]
                if "session" in first:
                    # A server can crash if this answer comes while it still sets its session up.
                    threading.Timer(0.3, self.send, [reply, server[0]]).start()
                elif server[0] != SHARED:
                    self.send(reply, server[0])
                elif self.held.setdefault(fields["Call-ID"], reply) is not reply:
                    self.repeated.add(fields["Call-ID"])

    def send(self, lines, ip, body=""):
        self.socket.sendto(message(*lines, body=body), (ip, 5060))

    def request(self, ip, method, user, *extra, call=None, number=1, body="", waits=True):
        call = call or f"call{next(self.numbers)}"
        uri = f"sip:{user}@{OUTSIDE if method in ('INVITE', 'ACK', 'BYE') else 'test'}"
        lines = [f"{method} {uri} SIP/2.0", f"Via: SIP/2.0/UDP {OUTSIDE};branch=z9hG4bK{next(self.numbers)}",
                 f"From: <{uri}>;tag=a", f"To: <{uri}>" + ";tag=b" * (method in ("ACK", "BYE")), f"Call-ID: {call}",
                 f"CSeq: {number} {method}"]
        self.send([*lines, f"Contact: <sip:{user}@{OUTSIDE}>", *extra], ip, body)
        if waits:
            happens(lambda: (call, f"{number} {method}") in self.answers)
        return self.answers.get((call, f"{number} {method}"), {})

    def tells(self, host, subject, name):
        return self.request(host.ip, "OPTIONS", name, f"Subject: {subject}").get("Subject")

    def phones(self, one, other):
        user = f"User{next(self.numbers)}"

        def count(host):
            return json.dumps(host.ask("ul_dump")).count(f"sip:{user}@{OUTSIDE}")

        self.request(one.ip, "REGISTER", user, "Expires: 3600")
        # The workers of 4.0 could apply two close changes in the wrong order, and the servers would really differ.
        happens(lambda: count(other), 1)
        # A phone that reboots has a new Call-ID.
        self.request(one.ip, "REGISTER", user, "Expires: 3600")
        return happens(lambda: self.tells(other, "find", user) == "yes" and count(one) == count(other))

    def call(self, host):
        call = f"call{next(self.numbers)}"
        answer = self.request(host.ip, "INVITE", "callee", "Subject: " + "x" * self.padding, call=call)
        route = answer.get("Record-Route", "")
        self.request(host.ip, "ACK", "callee", f"Route: {route}", call=call, waits=False)
        return call, route

    def calls(self, one, other):
        def has(host):
            return any(one["callid"] == call and one["state"] < 5 for one in host.ask("dlg_list").get("Dialogs", []))

        call, route = self.call(one)
        if not happens(lambda: has(other)):
            return False
        self.request(other.ip, "BYE", "callee", f"Route: {route.replace(one.ip, other.ip)}", call=call, number=2)
        return happens(lambda: not has(one) and not has(other))

    def counts(self, one, other):
        def sizes(host):
            found = [host.ask("profile_get_size", profile=name) for name in ("calls/b", "tenant/b")]
            return [size.get("Profile", {}).get("count") for size in found]

        self.counted += [self.call(one) for _ in range(3)]
        return happens(lambda: min(n or 0 for n in sizes(one)) >= len(self.counted) and sizes(one) == sizes(other))

    def limits(self, one, other):
        def is_full(pipe):
            for _ in range(8):
                self.tells(one, "count", pipe)
            time.sleep(1)
            return self.tells(other, "count", pipe) == "yes"

        # The timer of a server can empty a pipe in between.
        return any(is_full(f"pipe{next(self.numbers)}") for _ in range(3))

    def gateways(self, one, other):
        def states(host):
            lists = json.dumps([host.ask(command) for command in ("lb_list", "ds_list", "dr_gw_status")])
            return [lists.count(word) for word in ('"enabled": "no"', "Inactive", "Disabled")]

        # Only the owner of the sharing tag tells the states.
        if one.node != 1:
            return True
        number = next(self.gateway_numbers)
        one.ask("lb_status", destination_id=number, new_status=0)
        one.ask("ds_set_state", state="i", group=1, address=f"sip:{GATEWAYS[number]}")
        one.ask("dr_gw_status", gw_id=f"g{number}", status=0)
        return happens(lambda: states(one) == states(other))

    def cache(self, one, other):
        key = f"key{next(self.numbers)}"
        self.tells(one, "store", key)
        return happens(lambda: self.tells(other, "fetch", key) == "yes")

    def presence(self, one, other):
        user = f"state{next(self.numbers)}"
        body = f'<presence xmlns="urn:ietf:params:xml:ns:pidf" entity="sip:{user}@test">'
        body += '<tuple id="a"><status><basic>open</basic></status></tuple></presence>'
        self.request(
            one.ip, "PUBLISH", user, "Event: presence", "Expires: 3600", "Content-Type: application/pidf+xml", body=body
        )
        return happens(lambda: f"{user}@" in json.dumps(other.ask("pres_phtable_list")))

    def sessions(self, one, other):
        user = f"session{next(self.numbers)}"
        parties = {"to": f"sip:{user}@test", "from": "sip:server@test"}
        one.ask("ua_session_client_start", ruri=f"sip:{user}@{OUTSIDE}", **parties)
        return happens(lambda: f"{user}@" in json.dumps(other.ask("b2be_list")))

    def anycast(self, one, other):
        """The answer to a call reaches the other server. If that does not pass it back, the INVITE is repeated."""
        call = f"call{next(self.numbers)}"
        shell(f"ip route replace {SHARED} via {one.ip}")
        self.request(SHARED, "INVITE", "callee", call=call, waits=False)
        if not happens(lambda: call in self.held):
            return False
        shell(f"ip route replace {SHARED} via {other.ip}")
        self.send(self.held[call], SHARED)
        time.sleep(0.5)
        self.repeated.discard(call)
        return not happens(lambda: call in self.repeated, 2.5)

    def faults(self, hosts, both_ways=True):
        """Returns the names of the probes that fail from the first host to the second, or the other way."""
        pairs = [hosts, hosts[::-1]][:1 + both_ways]
        probes = [self.phones, self.limits, self.gateways, self.cache, self.presence, self.sessions, self.anycast]
        failed = set()

        def run(*series):
            failed.update(probe.__name__ for probe in series for pair in pairs if not probe(*pair))

        threads = [threading.Thread(target=run, args=[probe]) for probe in probes]
        # Calls would change the counts while these are compared.
        threads.append(threading.Thread(target=run, args=[self.counts, self.calls]))
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return failed | {
            name for name, method in (("pings", "OPTIONS"), ("trunks", "REGISTER")) if len(self.senders[method]) > 1
        }
