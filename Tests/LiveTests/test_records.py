"""Tests the records that commands read from the lists of running servers."""

import contextlib
import json
import re
import signal
import socket
import time

import pytest
from harness.configuration import edited, modules, parameters, replacing, routing
from harness.faults import RESET, SUBNET, firewall
from harness.mi import BOTH
from harness.network import address, fetch, fetch_json
from harness.phones import HOST
from harness.stores import complaint, rows, wait_for_mirror
from harness.waiting import wait

FIRST = BOTH[:2]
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


def with_many_fields(text, server):
    is_new = "append_msg_branch" in (server.checkout / "core_cmds.c").read_text()
    return edited(
        text, server, replacing(f'"udp:{address(1)}:8080"', '"udp:0.0.0.0:8080"'),
        replacing('"natping_interval", 2', '"natping_interval", 0'), modules("topology_hiding"),
        parameters("usrloc", mi_dump_kv_store=1, pinging_mode="ownership"), parameters("ratelimit", timer_interval=1),
        routing(SCRIPT % (server.node, "append_msg_branch" if is_new else "append_branch", HOST)))


pytestmark = pytest.mark.cluster(
    calls=True, edits=[with_many_fields], config="dialog-flags: [BILLED]\n")


def call(phones, name):
    answer = phones.request(1, "INVITE", name, FOLDER)
    time.sleep(0.004)
    phones.request(1, "ACK", name, f"Route: {answer['Record-Route']}", number=answer["CSeq"].split()[0])


def test_lists_have_tags_flags_variables_and_profiles(cluster):
    phones, path = cluster.start(), cluster.file()
    phones.register(1, "listed")
    call(phones, "listed")
    (contact,) = cluster.look_at_json("contacts", "--aor", "listed", *FIRST)
    assert "vip" in json.dumps(contact["kv"]) and "NAT" in contact["cflags"], contact
    (dialog,) = cluster.look_at_json("dialogs", "--call-id", "listed", *FIRST)
    assert {"name": "dlgX_shtag", "type": 1, "value": "host1"} in dialog["vars"] and dialog["userFlags"] == 1, dialog
    assert dialog["profiles"] == [{"name": "tenant", "suffix": "/b", "value": "acme"}], dialog
    cluster.mirror(f"sqlite:{path}", node=0)
    wait_for_mirror(0)
    query = "SELECT cflags, kv_store FROM location WHERE username = 'listed'"
    stored = wait("the contact is stored", lambda: rows(path, query))
    assert stored == [("NAT", '{"_st":"vip"}')], stored
    query = "SELECT script_flags, CAST(vars AS TEXT), CAST(profiles AS TEXT) FROM dialog WHERE callid = 'listed'"
    ((flags, variables, profiles),) = wait("the call is stored", lambda: rows(path, query))
    assert flags in ("BILLED", 1, "1"), flags
    assert "number#2#7|" in variables and profiles == "tenant/b#1#acme|", (variables, profiles)


def test_a_new_list_erases_nothing(cluster):
    phones, second = cluster.start(), cluster.servers[1]
    tool = cluster.launch("watch", "--json", *FIRST)
    cluster.launch("console", "--http", "127.0.0.1:8081", *FIRST)

    def is_current():
        return [change["change"] for change in tool.objects if "kind" not in change][-1:] == ["current"]

    def known():
        return [one for one in tool.objects if one.get("kind") in ("contact", "dialog") and "known" in one["id"]]

    def shown(kind):
        listed = fetch_json(f"http://127.0.0.1:8081/v1/{kind}?limit=1000", {kind: []})[kind]
        return [record for record in listed if record["callid"] == "known"]

    def console():
        return [{**record, "node": None} for kind in ("contacts", "dialogs") for record in shown(kind)]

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
    assert any("unseen" in change.get("id", []) for change in tool.objects), "watch has not read the lists"
    # A sync of the other server repeats each call, so further updates are right if they have the same fields.
    fields = {change["kind"]: change[change["kind"]] for change in before}
    for change in known()[len(before):]:
        kind = change["kind"]
        assert change["change"] == "updated" and change[kind] == fields[kind], f"{change} follows {fields}"

    def has_read():
        # An unknown user is the status 404.
        return fetch_json("http://127.0.0.1:8081/v1/contacts/unseen", {}).get("contacts")

    wait("the console has read the lists", has_read, 100)
    time.sleep(1)
    assert console() == first_shown, f"{console()} was {first_shown}"


def test_a_sync_erases_no_socket(cluster):
    phones, path = cluster.start(), cluster.file()
    query = "SELECT username, socket FROM location WHERE username LIKE 'socket%' ORDER BY 1"
    tool = cluster.mirror(f"sqlite:{path}")
    wait_for_mirror()
    for node in (1, 2):
        phones.register(node, f"socket{node}")
    wait("both sockets are stored", lambda: sum(bool(socket) for _, socket in rows(path, query)) == 2)
    before = rows(path, query)
    with firewall(SUBNET, RESET):
        wait("the mirror is stale", complaint)
    wait_for_mirror()
    assert rows(path, query) == before, f"{rows(path, query)} was {before}"
    tool.stop()
    cluster.mirror(f"sqlite:{path}")
    wait_for_mirror()
    assert rows(path, query) == before, f"after a restart, {rows(path, query)} was {before}"


def test_a_restarted_mirror_erases_nothing(cluster):
    phones, path = cluster.start(), cluster.file()
    cluster.free_links()
    queries = ["SELECT * FROM location WHERE username = 'kept'", "SELECT * FROM dialog WHERE callid = 'kept'"]
    tool = cluster.mirror(f"sqlite:{path}", node=0)
    wait_for_mirror(0)
    phones.register(1, "kept")
    call(phones, "kept")
    time.sleep(2)
    before = [rows(path, query) for query in queries]
    assert all(before), before
    tool.stop(signal.SIGTERM)
    phones.register(1, "later")
    cluster.mirror(f"sqlite:{path}", node=0)
    wait_for_mirror(0)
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


def test_a_forked_call_has_the_branch_that_answered(cluster):
    phones = cluster.start()
    fork(phones, "media", "v=0\r\no=b 1 1 IN IP4 127.0.0.1\r\n")
    fork(phones, "silent", "")

    def tags(*servers):
        found = cluster.look_at_json("dialogs", *servers)
        return sorted((one["callid"], one["toTag"]) for one in found if one["callid"] in ("media", "silent"))

    assert tags(*FIRST) == [("media", "answered"), ("silent", None)], tags(*FIRST)
    assert tags(*BOTH) == [("media", "answered"), ("silent", "answered")], tags(*BOTH)


def test_each_dialog_of_a_call_id_is_found(cluster):
    phones, server = cluster.start(), cluster.servers[0]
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
    for place in (FIRST[1], f"udp:{address(1)}:8080"):
        found = cluster.look_at_json("dialogs", "--call-id", "twice", "--mi", place)
        assert sorted(int(record["id"]) for record in found) == expected, found
        assert not cluster.look_at_json("dialogs", "--call-id", "absent", "--mi", place)
    found = cluster.look_at_json("dialogs", *FIRST)
    assert {record["callid"] for record in found} == server.calls() and all(record["vars"] for record in found)


def test_a_pipe_has_its_present_limit(cluster):
    phones, path = cluster.start(), cluster.file()
    cluster.mirror(f"sqlite:{path}", node=0)
    wait_for_mirror(0)
    for limit in (10, 500):

        def is_stored(limit=limit):
            phones.request(1, "OPTIONS", "trunk", f"Limit: {limit}")
            return [pipe["limit"] for pipe in cluster.look_at_json("pipes", "--store", path)] == [limit]

        wait(f"the store has the limit {limit}", is_stored, 40)


def test_a_server_whose_phones_have_left_has_no_contacts(cluster):
    phones = cluster.start()
    phones.register(1, "brief")
    phones.request(1, "REGISTER", "brief", "Expires: 0")
    assert "0 contacts" in cluster.look("contacts", *FIRST)


def test_contacts_in_a_database_are_not_called_none(cluster):
    def with_database(text, server):
        file = server.create_database(cluster.file(), ["usrloc"])
        return edited(text, server, modules("db_sqlite"), parameters("usrloc", db_url=f"sqlite:///{file}"))

    def is_stale():
        assert console.process.poll() is None, console.errors
        with contextlib.suppress(OSError):
            return cause in fetch("http://127.0.0.1:8081/v1/nodes")

    cluster.edits += [replacing("full-sharing-cluster", "sql-only"), replacing(', , , "vip"', ""), with_database]
    cluster.restart()
    watch = cluster.launch("watch", "--json", *FIRST)
    console = cluster.launch("console", "--http", "127.0.0.1:8081", *FIRST)
    cluster.mirror(f"sqlite:{cluster.file()}", node=0)
    for server in cluster.servers:
        server.register("alice")
    cause = "only in a database"
    assert cause in cluster.look("contacts", *FIRST, status=1)
    tool = cluster.launch("diff", *BOTH)
    assert tool.finish() != 0 and cause in tool.errors, tool.errors
    # With mi_dump_kv_store, an answer would crash the server.
    assert cause in cluster.look("contacts", "--aor", "alice", *FIRST, status=1)
    wait("watch names the cause", lambda: cause in watch.output, 60)
    wait("the mirror names the cause", lambda: cause in (complaint(0) or ""), 60)
    wait("the console names the cause", is_stale, 60)
