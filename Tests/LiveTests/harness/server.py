"""One OpenSIPS server."""

import contextlib
import os
import re
import signal
import sqlite3
import subprocess
from pathlib import Path

from . import mi
from .network import address
from .phones import ask_once
from .waiting import wait

CAPABILITY = "usrloc-contact-repl"


def release_of(checkout):
    version = subprocess.run([f"{checkout}/opensips", "-V"], capture_output=True, text=True, check=True).stdout
    return tuple(map(int, re.search(r"opensips (\d+)\.(\d+)\.(\d+)", version).groups()))


def packets_differ(older, newer):
    """Returns whether the servers of two checkouts cannot read each other's records."""
    return release_of(older) < (3, 5) <= release_of(newer)


class Server:
    def __init__(self, checkout, directory, node, configure, ip=None, enter=(), memory=(512, 32)):
        """`configure` gets the server at each start, and returns its configuration file.

        `enter` is a command that enters another network namespace. `memory` is the shared and the private memory in MB.
        """
        self.checkout, self.node, self.configure, self.enter, self.memory = checkout, node, configure, enter, memory
        self.ip, self.directory = ip or address(node), Path(directory, f"server{node}")
        self.interface = f"http://{self.ip}:8888/mi"
        self.file, self.log_file = self.directory / "opensips.cfg", self.directory / "log"
        self.process, self.workers, self.is_seed, self.cseq = None, None, node == 1, 0
        self.directory.mkdir(exist_ok=True)
        self.log_file.touch()

    # MARK: Processes

    def start(self, seed=None, waits=True):
        """Starts the server, and waits until it answers. By default, server 1 is the seed."""
        self.is_seed, self.workers = self.node == 1 if seed is None else seed, None
        self.file.write_text(self.configure(self))
        command = [*self.enter, self.checkout / "opensips", "-F", "-f", self.file, "-w", self.directory]
        with self.log_file.open("a") as log:
            self.process = subprocess.Popen([*command, "-m", str(self.memory[0]), "-M", str(self.memory[1])],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        if waits:
            wait(f"server {self.node} answers, see {self.log_file}", self.answers, 30)

    def is_running(self):
        return bool(self.process) and self.process.poll() is None

    def answers(self):
        assert self.is_running(), f"server {self.node} ended, see {self.log_file}"
        with contextlib.suppress(OSError):
            return self.ask("version")

    def kill(self):
        """Kills the server, and waits until its children have given up their ports."""
        def have_ended():
            # Zombies have no files, and the first process of a container may never collect them.
            states = subprocess.run(["ps", "-o", "state=", "-s", str(leader.pid)], capture_output=True, text=True)
            return set(states.stdout.split()) <= {"Z"}

        leader, self.process = self.process, None
        if leader:
            # Children can outlive a server that has ended by itself.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(leader.pid, signal.SIGKILL)
            leader.wait()
            wait(f"the children of server {self.node} end", have_ended)

    def pids(self, kind):
        """Returns the processes whose type contains `kind`. Only the first call asks the server."""
        if not self.workers:
            # The management interface can answer before the workers exist. "TCP main" starts last.
            wait("all processes run", lambda: "TCP main" in str(self.ask("ps")))
            self.workers = self.ask("ps")["Processes"]
        return [worker["PID"] for worker in self.workers if kind in worker["Type"]]

    def send_signal(self, kind, number):
        for pid in self.pids(kind):
            os.kill(pid, number)

    # MARK: Files

    def log(self, start=0):
        return self.log_file.read_bytes()[start:].decode(errors="replace")

    def follow_log(self):
        """Returns a function that gives what the server logs from now on."""
        start = self.log_file.stat().st_size
        return lambda: self.log(start)

    def syncs(self):
        return len(re.findall("(?i)sync request", self.log()))

    def create_database(self, file, tables, statements=""):
        """Creates or replaces an SQLite file with the tables of some modules, and returns the file."""
        for suffix in ("", "-wal", "-shm", "-journal"):
            Path(f"{file}{suffix}").unlink(missing_ok=True)
        scripts = [(self.checkout / f"scripts/sqlite/{name}-create.sql").read_text() for name in ("standard", *tables)]
        with contextlib.closing(sqlite3.connect(file)) as database:
            database.executescript("PRAGMA synchronous = off;" + "".join(scripts) + statements)
        return file

    # MARK: The management interface

    def ask(self, method, **parameters):
        return mi.call(self.interface, method, parameters)

    def try_to_ask(self, method, **parameters):
        """Returns {} if the command fails."""
        with contextlib.suppress(OSError, KeyError):
            return mi.call(self.interface, method, parameters, timeout=5)
        return {}

    def links(self, cluster=1):
        return {node["node_id"]: node for listing in self.ask("clusterer_list")["Clusters"]
                if listing["cluster_id"] == cluster for node in listing["Nodes"]}

    def link(self, node):
        return self.links().get(node, {}).get("link_state")

    def restart_links(self, peers, cluster=1):
        """Frees links that stick after an early PONG (CL-90). This can block a sound link."""
        for peer in peers:
            for status in (0, 1):
                self.ask("clusterer_set_status", cluster_id=cluster, node_id=peer, status=status)

    def free_links(self, peers):
        """Restarts those links to `peers` that are not up, and returns their peers."""
        stuck = [peer for peer in peers if peer != self.node and self.link(peer) != "Up"]
        self.restart_links(stuck)
        return stuck

    def capabilities(self):
        """Returns the state of each capability in cluster 1."""
        return {item["name"]: item["state"] for listing in self.ask("clusterer_list_cap")["Clusters"]
                if listing["cluster_id"] == 1 for item in listing["Capabilities"]}

    def is_synced(self):
        return self.capabilities().get(CAPABILITY) == "Ok"

    def has_tag(self, name="vip"):
        return any(tag["Tag"] == name and tag["State"] == "active" for tag in self.ask("clusterer_list_shtags"))

    def take_tag(self):
        self.ask("clusterer_shtag_set_active", tag="vip/1")

    def dump(self):
        """Returns the contacts of each address of record, with all their fields."""
        tables = self.ask("ul_dump")["Domains"]
        return {record["AOR"]: record["Contacts"] for table in tables for record in table["AORs"]}

    def contacts(self):
        """Returns address of record, URI, Call-ID and CSeq of each contact."""
        return sorted((aor, one["Contact"], one["Callid"], one["Cseq"])
                      for aor, contacts in self.dump().items() for one in contacts)

    def contact_count(self):
        return int(self.ask("get_statistics", statistics=["location-contacts"])["usrloc:location-contacts"])

    def users(self):
        return {contact[0] for contact in self.contacts()}

    def is_reachable(self, user):
        lifetimes = [contact["Expires"] for contact in self.dump().get(user, [])]
        return any(isinstance(seconds, int) or seconds == "permanent" for seconds in lifetimes)

    def calls(self):
        return {dialog["callid"] for dialog in self.ask("dlg_list")["Dialogs"] if dialog["state"] < 5}

    def records(self):
        return {*self.contacts(), *self.calls()}

    def profile_size(self, value="acme"):
        return self.ask("profile_get_size", profile="tenant/b", value=value)["Profile"]["count"]

    # MARK: SIP

    def request(self, method, uri, user, *fields, timeout=5):
        """Sends one request about `user` from a port of its own, and returns the answer."""
        self.cseq += 1
        lines = [f"From: <sip:{user}>;tag=1", f"To: <sip:{user}>", f"CSeq: {self.cseq} {method}", *fields]
        return ask_once(self.ip, f"{method} {uri} SIP/2.0", lines, timeout)

    def register(self, user, expires=3600):
        """Registers a phone that answers no request."""
        fields = [f"Call-ID: {user}", f"Contact: <sip:{user}@10.0.0.1>", f"Expires: {expires}"]
        answer = self.request("REGISTER", "sip:test", f"{user}@test", *fields)
        assert answer.startswith("SIP/2.0 200"), f"server {self.node} refuses {user}"
