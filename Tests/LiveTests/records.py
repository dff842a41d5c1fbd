#!/usr/bin/env python3
"""Tests the records that commands read from the lists of running servers.

The arguments are those of busy.py; the servers also need the modules db_sqlite and topology_hiding. Run it as root.
"""

import contextlib
import json
import os
import re
import socket
import sqlite3
import sys
import time
import urllib.request
from pathlib import Path

import busy
import copies
import library
import live
from live import address, wait
from phones import HOST, Phones

FIRST = busy.BOTH[:2]
BRANCHES = {"answered": 6100, "cancelled": 6200}
SCRIPT = """route {
  if (is_method("OPTIONS")) {
    $var(limit) = $(hdr(Limit){s.int}); rl_check("trunk/b", $var(limit), "TAILDROP"); send_reply(200, "OK"); exit;
  }
  if (has_totag()) { if (topology_hiding_match() || loose_route()) t_relay(); exit; }
  if (is_method("REGISTER")) { setbflag("NAT"); save("location", , , "vip"); exit; }
  create_dialog(); set_dlg_flag("BILLED"); set_dlg_sharing_tag("host%d");
  $dlg_val(path) = $hdr(Folder); $dlg_val(number) = 7; set_dlg_profile("tenant/b", "acme");
  if ($rU == "forked") { topology_hiding(); %s("sip:b@%s:6200"); } else record_route();
  t_relay();
}
"""
FOLDER = r"Folder: C:\new"


class Server(busy.Server):
    """A server whose records have many fields. With a database, it keeps its contacts only there."""

    database = None

    def configuration(self, seed):
        text = super().configuration(seed).split("route {")[0]
        text = text.replace(f'"udp:{address(1)}:8080"', '"udp:0.0.0.0:8080"')
        text = text.replace('"natping_interval", 2', '"natping_interval", 0')
        more = ['loadmodule "topology_hiding.so"', 'modparam("usrloc", "mi_dump_kv_store", 1)']
        more += ['modparam("usrloc", "pinging_mode", "ownership")', 'modparam("ratelimit", "timer_interval", 1)']
        if self.database:
            text = text.replace("full-sharing-cluster", "sql-only")
            more += ['loadmodule "db_sqlite.so"', f'modparam("usrloc", "db_url", "sqlite:///{self.database}")']
        is_new = "append_msg_branch" in Path(self.checkout, "core_cmds.c").read_text()
        script = SCRIPT % (self.node, "append_msg_branch" if is_new else "append_branch", HOST)
        return "\n".join([text, *more, script.replace(', , , "vip"', "") if self.database else script])


class Cluster(copies.Cluster):
    def __init__(self, checkout, directory):
        super().__init__(checkout, directory)
        self.servers = [Server(checkout, directory, node) for node in (1, 2)]
        Path(directory, "config.yaml").write_text("dialog-flags: [BILLED]\njoin-warning: false\n")

    def begin(self):
        if not self.phones:
            busy.Server.auto_sync = False
            self.prepare(0)
            self.phones = Phones()
        return self.phones

    def records(self, *arguments):
        lines = self.look(*arguments, "--json").splitlines()
        return [json.loads(line) for line in lines if line.startswith("{")]


def rows(path, query):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as store:
        return store.execute(query).fetchall()


def call(phones, name):
    answer = phones.request(1, "INVITE", name, FOLDER)
    time.sleep(0.004)
    phones.request(1, "ACK", name, f"Route: {answer['Record-Route']}", number=answer["CSeq"].split()[0])


def lists_have_tags_flags_variables_and_profiles(cluster):
    phones, path = cluster.begin(), cluster.file()
    phones.register(1, "listed")
    call(phones, "listed")
    (contact,) = cluster.records("contacts", "--aor", "listed", *FIRST)
    assert "vip" in json.dumps(contact["kv"]) and "NAT" in contact["cflags"], contact
    (dialog,) = cluster.records("dialogs", "--call-id", "listed", *FIRST)
    assert {"name": "dlgX_shtag", "type": 1, "value": "host1"} in dialog["vars"] and dialog["userFlags"] == 1, dialog
    assert dialog["profiles"] == [{"name": "tenant", "suffix": "/b", "value": "acme"}], dialog
    cluster.mirror(f"sqlite:{path}", node=0)
    copies.wait_for_health(0)
    query = "SELECT cflags, kv_store FROM location WHERE username = 'listed'"
    stored = wait("the contact is stored", lambda: rows(path, query))
    assert stored == [("NAT", '{"_st":"vip"}')], stored
    query = "SELECT script_flags, CAST(vars AS TEXT), CAST(profiles AS TEXT) FROM dialog WHERE callid = 'listed'"
    ((flags, variables, profiles),) = wait("the call is stored", lambda: rows(path, query))
    assert flags in ("BILLED", 1, "1"), flags
    assert "number#2#7|" in variables and profiles == "tenant/b#1#acme|", (variables, profiles)


def a_new_list_erases_nothing(cluster):
    phones, second = cluster.begin(), cluster.servers[1]
    tool = cluster.launch("watch", "--json", *FIRST)
    cluster.launch("console", "--http", "127.0.0.1:8081", *FIRST)

    def changes():
        return [json.loads(line) for line in tool.text(tool.output).split("\n")[:-1]]

    def is_current():
        return [change["change"] for change in changes() if "kind" not in change][-1:] == ["current"]

    def known():
        return [one for one in changes() if one.get("kind") in ("contact", "dialog") and "known" in one["id"]]

    def shown(kind):
        url = f"http://127.0.0.1:8081/v1/{kind}?limit=1000"
        with contextlib.suppress(OSError), urllib.request.urlopen(url) as answer:
            return [record for record in json.load(answer)[kind] if record["callid"] == "known"]

    def console():
        return [{**record, "node": None} for kind in ("contacts", "dialogs") for record in shown(kind) or []]

    wait("watch is current", is_current, 40)
    phones.register(1, "known")
    call(phones, "known")
    wait("the console has both records", lambda: len(console()) == 2, 40)
    time.sleep(2)
    before, first_shown = known(), console()
    second.kill()
    wait("watch is stale", lambda: not is_current(), 30)
    phones.register(1, "unseen")
    second.start()
    wait("watch is current again", is_current, 60)
    assert any("unseen" in change.get("id", []) for change in changes()), "watch has not read the lists"
    # A sync of the other server repeats each call, so further updates are right if they have the same fields.
    fields = {change["kind"]: change[change["kind"]] for change in before}
    for change in known()[len(before):]:
        kind = change["kind"]
        assert change["change"] == "updated" and change[kind] == fields[kind], f"{change} follows {fields}"

    def has_read():
        # An unknown user is the status 404.
        with contextlib.suppress(OSError), urllib.request.urlopen("http://127.0.0.1:8081/v1/contacts/unseen") as answer:
            return json.load(answer)["contacts"]

    wait("the console has read the lists", has_read, 100)
    time.sleep(1)
    assert console() == first_shown, f"{console()} was {first_shown}"


def a_sync_erases_no_socket(cluster):
    phones, path = cluster.begin(), cluster.file()
    query = "SELECT username, socket FROM location WHERE username LIKE 'socket%' ORDER BY 1"
    tool = cluster.mirror(f"sqlite:{path}")
    copies.wait_for_health()
    for node in (1, 2):
        phones.register(node, f"socket{node}")
    wait("both sockets are stored", lambda: sum(bool(socket) for _, socket in rows(path, query)) == 2)
    before = rows(path, query)
    with library.firewall(f"{address(0)}/30", "reject with tcp reset"):
        wait("the mirror is stale", copies.health)
    copies.wait_for_health()
    assert rows(path, query) == before, f"{rows(path, query)} was {before}"
    tool.stop()
    cluster.mirror(f"sqlite:{path}")
    copies.wait_for_health()
    assert rows(path, query) == before, f"after a restart, {rows(path, query)} was {before}"


def a_restarted_mirror_erases_nothing(cluster):
    phones, path = cluster.begin(), cluster.file()
    library.free_links(cluster)
    queries = ["SELECT * FROM location WHERE username = 'kept'", "SELECT * FROM dialog WHERE callid = 'kept'"]
    tool = cluster.mirror(f"sqlite:{path}", node=0)
    copies.wait_for_health(0)
    phones.register(1, "kept")
    call(phones, "kept")
    time.sleep(2)
    before = [rows(path, query) for query in queries]
    assert all(before), before
    tool.process.terminate()
    tool.process.wait()
    phones.register(1, "later")
    cluster.mirror(f"sqlite:{path}", node=0)
    copies.wait_for_health(0)
    assert rows(path, "SELECT 1 FROM location WHERE username = 'later'"), "the mirror has not read the lists"
    after = [rows(path, query) for query in queries]
    if cluster.release < "3.6":
        # Packets have only the bits of branch flags. The list adds their names.
        before[0] = [tuple("0x1 NAT" if value == "0x1" else value for value in row) for row in before[0]]
    assert after == before, f"{after} was {before}"


def fork(phones, name, sdp):
    """Lets two phones ring, and the first one answer."""
    with contextlib.ExitStack() as stack:
        sockets = {tag: stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for tag in BRANCHES}
        for tag, phone in sockets.items():
            phone.bind((HOST, BRANCHES[tag]))
            phone.settimeout(5)
        # The answers go to a closed port, because the phones read no SDP.
        lines = [f"INVITE sip:forked@{HOST}:6100 SIP/2.0", f"Via: SIP/2.0/UDP {HOST}:6000;branch=z9hG4bK{name}", FOLDER]
        lines += [f"From: <sip:a@{HOST}>;tag=a", f"To: <sip:b@{HOST}>", f"Contact: <sip:a@{HOST}>"]
        phones.send([*lines, f"Call-ID: {name}", "CSeq: 1 INVITE"], (address(1), 5060))
        invites = {tag: phone.recv(65535).decode() for tag, phone in sockets.items()}
        for tag, status in (("answered", 180), ("cancelled", 180), ("answered", 200), ("cancelled", 487)):
            fields = re.findall("(?m)^(?:Via|From|Call-ID|CSeq):.*(?=\r)", invites[tag])
            body = sdp if status == 200 else ""
            fields += [f"To: <sip:b@{HOST}>;tag={tag}", f"Contact: <sip:{tag}@{HOST}>", f"Content-Length: {len(body)}"]
            reply = "\r\n".join([f"SIP/2.0 {status} -", *fields, "Content-Type: application/sdp", "", body])
            sockets[tag].sendto(reply.encode(), (address(1), 5060))
            time.sleep(0.2)


def a_forked_call_has_the_branch_that_answered(cluster):
    phones = cluster.begin()
    fork(phones, "media", "v=0\r\no=b 1 1 IN IP4 127.0.0.1\r\n")
    fork(phones, "silent", "")

    def tags(*servers):
        found = [record for record in cluster.records("dialogs", *servers) if record["callid"] in ("media", "silent")]
        return sorted((record["callid"], record["toTag"]) for record in found)

    assert tags(*FIRST) == [("media", "answered"), ("silent", None)], tags(*FIRST)
    assert tags(*busy.BOTH) == [("media", "answered"), ("silent", "answered")], tags(*busy.BOTH)


def each_dialog_of_a_call_id_is_found(cluster):
    phones, server = cluster.begin(), cluster.servers[0]
    for number in range(300):
        call(phones, f"other{number * 7919}")
    answer = phones.request(1, "INVITE", "twice", FOLDER)
    phones.request(1, "BYE", "twice", f"Route: {answer['Record-Route']}")
    for _ in range(2):
        call(phones, "twice")
    listed = server.ask("dlg_list")["Dialogs"]
    expected = sorted(int(one["db_id"]) for one in listed if one["callid"] == "twice" and one["state"] < 5)
    assert len(expected) == 2, expected
    # A whole list does not fit into a datagram. The server answers from another of its addresses.
    for interface in (FIRST[1], f"udp:{address(1)}:8080"):
        found = cluster.records("dialogs", "--call-id", "twice", "--mi", interface)
        assert sorted(int(record["id"]) for record in found) == expected, found
        assert not cluster.records("dialogs", "--call-id", "absent", "--mi", interface)
    found = cluster.records("dialogs", *FIRST)
    assert {record["callid"] for record in found} == server.calls() and all(record["vars"] for record in found)
    cluster.kill()


def a_pipe_has_its_present_limit(cluster):
    phones, path = cluster.begin(), cluster.file()
    cluster.mirror(f"sqlite:{path}", node=0)
    copies.wait_for_health(0)
    for limit in (10, 500):

        def is_stored(limit=limit):
            phones.request(1, "OPTIONS", "trunk", f"Limit: {limit}")
            return [pipe["limit"] for pipe in cluster.records("pipes", "--store", path)] == [limit]

        wait(f"the store has the limit {limit}", is_stored, 40)


def a_server_whose_phones_have_left_has_no_contacts(cluster):
    cluster.kill()
    phones = cluster.begin()
    phones.register(1, "brief")
    phones.request(1, "REGISTER", "brief", "Expires: 0")
    assert "0 contacts" in cluster.look("contacts", *FIRST)


def contacts_in_a_database_are_not_called_none(cluster):
    cluster.kill()
    try:
        for server in cluster.servers:
            server.database = cluster.file()
            with contextlib.closing(sqlite3.connect(server.database)) as store:
                for name in ("standard", "usrloc"):
                    store.executescript(Path(server.checkout, f"scripts/sqlite/{name}-create.sql").read_text())
            server.start()
        watch = cluster.launch("watch", "--json", *FIRST)
        console = cluster.launch("console", "--http", "127.0.0.1:8081", *FIRST)
        cluster.mirror(f"sqlite:{cluster.file()}", node=0)
        for server in cluster.servers:
            server.register("alice")
        cause = "only in a database"
        assert cause in cluster.look("contacts", *FIRST, status=1)
        tool = cluster.launch("diff", *busy.BOTH)
        assert tool.finish() != 0 and cause in tool.text(tool.errors), tool.text(tool.errors)
        # With mi_dump_kv_store, an answer would crash the server.
        assert cause in cluster.look("contacts", "--aor", "alice", *FIRST, status=1)
        wait("watch names the cause", lambda: cause in watch.text(watch.output), 60)
        wait("the mirror names the cause", lambda: cause in (copies.health(0) or ""), 60)

        def is_stale():
            assert console.process.poll() is None, console.text(console.errors)
            with contextlib.suppress(OSError), urllib.request.urlopen("http://127.0.0.1:8081/v1/nodes") as answer:
                return cause in answer.read().decode()

        wait("the console names the cause", is_stale, 60)
    finally:
        cluster.kill()
        for server in cluster.servers:
            server.database = None


SCENARIOS = [
    lists_have_tags_flags_variables_and_profiles, a_forked_call_has_the_branch_that_answered,
    a_pipe_has_its_present_limit, a_sync_erases_no_socket, a_new_list_erases_nothing,
    a_restarted_mirror_erases_nothing,
    each_dialog_of_a_call_id_is_found, a_server_whose_phones_have_left_has_no_contacts,
    contacts_in_a_database_are_not_called_none,
]

if __name__ == "__main__":
    if os.geteuid() != 0:
        print("tests of records skipped: reading the traffic needs root")
    else:
        sys.exit(live.main(Cluster, SCENARIOS))
