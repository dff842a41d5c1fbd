#!/usr/bin/env python3
"""Files of earlier builds open whole. Newer and foreign ones are refused, and stay as they are."""

import contextlib
import json
import lzma
import select
import shutil
import socket
import sqlite3
import struct
import unittest

from bench import HERE, Bench, free_port


def known_part(found, expected):
    """Returns `found` without the keys that later builds added."""
    if isinstance(found, dict) and isinstance(expected, dict):
        return {key: known_part(value, expected[key]) for key, value in found.items() if key in expected}
    if isinstance(found, list) and isinstance(expected, list) and len(found) == len(expected):
        return list(map(known_part, found, expected))
    return found


def in_order(records):
    keys = ("aor", "contact", "callid", "profile", "value", "pipe")
    return sorted(records, key=lambda record: [str(record.get(key)) for key in keys])


class OnBench(unittest.TestCase):
    def setUp(self):
        self.bench = Bench()
        self.addCleanup(self.bench.close)
        self.folder = self.bench.folder
        (self.folder / "history.db").write_bytes(lzma.decompress((self.folder / "history.db.xz").read_bytes()))


class Specimens(OnBench):
    def expect(self, name, found):
        expected = json.loads((HERE / f"stored/expected/{name}.json").read_bytes())
        self.assertEqual(known_part(found, expected), expected)

    def mirror(self, name, release, store):
        kinds = ("contacts", "dialogs", "profiles", "pipes")
        found = {kind: in_order(self.bench.records(f"{kind} --store {store}")) for kind in kinds}
        joining, port = self.bench.node(release), free_port()
        self.bench.start(f"mirror {joining(9)} --to {store} --restore --http {port}")
        self.bench.request(port, "/healthz")
        listing = f"contacts {joining(8)}"
        count = len(json.loads((HERE / f"stored/expected/{name}.json").read_bytes())["restored"])
        restored = self.bench.until("contacts", lambda: len(now := self.bench.records(listing)) >= count and now)
        self.expect(name, found | {"restored": in_order(restored)})

    def test_first_sqlite(self):
        self.mirror("mirror-4.0-8a3db8d.db", "4.0", "sqlite:mirror-4.0-8a3db8d.db")

    def test_sqlite_of_3_4(self):
        self.mirror("mirror-3.4.db", "3.4", "sqlite:mirror-3.4.db")

    def test_sqlite_of_4_0(self):
        self.mirror("mirror-4.0.db", "4.0", "sqlite:mirror-4.0.db")

    def test_redis_of_3_4(self):
        self.mirror("redis-3.4", "3.4", self.bench.redis("redis-3.4.json")[0])

    def test_redis_of_4_0(self):
        url, ask = self.bench.redis("redis-4.0.json")
        self.mirror("redis-4.0", "4.0", url)
        self.bench.until("version", lambda: ask("get", "opensips-bin:version") == b"1\n")

    def test_redis_of_version_2(self):
        url = self.bench.redis("redis-version-2.json")[0]
        kinds = ("contacts", "dialogs")
        self.expect("redis-version-2", {kind: in_order(self.bench.records(f"{kind} --store {url}")) for kind in kinds})

    def test_each_redis_keeps_its_form(self):
        joining = self.bench.node()
        (self.folder / "empty.json").write_text("{}")
        cases = (9, "redis-4.0.json", "--restore", b"1\n"), (8, "empty.json", "", b"2\n")
        for node, specimen, flag, version in cases:
            url, ask = self.bench.redis(specimen)
            self.bench.start(f"mirror {joining(node)} --to {url} {flag}")
            self.bench.until("the version", lambda ask=ask, v=version: ask("get", "opensips-bin:version") == v)
            keys = self.bench.until("a contact", lambda ask=ask: ask("keys", "contacts:*").decode().split())
            value = ask("hvals", keys[0]).decode().splitlines()[0]
            self.assertIn("aor", json.loads(value[35:]))
            self.assertEqual(value[:35].isspace(), version == b"2\n")

    def test_notes_of_mirrors(self):
        self.assertEqual(len(self.bench.records("contacts --store mirror-status.db")), 5)
        for store, time in (("mirror-status.db", "13:17:01"), (self.bench.redis("redis-status.json")[0], "13:17:05")):
            done = self.bench.run(f"contacts --store {store}")
            self.assertEqual(done.returncode, 0)
            self.assertRegex(done.stderr, f"may be stale: .* 2026-12-26 {time}")

    def test_stores_without_a_note(self):
        for store in ("mirror-4.0.db", self.bench.redis("redis-4.0.json")[0]):
            self.assertIn("no mirror has reported on this store", self.bench.run(f"contacts --store {store}").stderr)

    def test_recordings(self):
        for name in ("record.pcap", "listen.pcap"):
            self.expect(name, self.bench.records(f"inspect {name}"))

    def test_json_lines(self):
        self.bench.run("convert packets.jsonl --raw bytes")
        self.expect("packets.jsonl", (self.folder / "bytes").read_bytes().hex())

    def test_schema_with_all_types(self):
        self.bench.run("convert --schema rating-schema.json rating.jsonl --raw bytes")
        self.expect("rating.jsonl", (self.folder / "bytes").read_bytes().hex())

    def test_schema_with_decimals_and_durations(self):
        self.bench.run("convert --schema order-schema.json order.jsonl --raw bytes")
        self.expect("order.jsonl", (self.folder / "bytes").read_bytes().hex())

    def stand_in(self, *address):
        """Takes the address of a node. Returns a function that tells whether somebody has called it."""
        udp = self.bench.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        self.bench.until(f"free {address}", lambda: udp.bind(address) is None)
        tcp = self.bench.enter_context(socket.create_server(address))
        return lambda: select.select([udp, tcp], [], [], 0)[0]

    def decoded(self, packet):
        """Returns what 'inspect' says of a capture with this packet as its only datagram."""
        udp = struct.pack(">4H", 5555, 5555, 8 + len(packet), 0) + packet
        ip = struct.pack(">2HI2BH2I", 0x4500, 20 + len(udp), 0, 64, 17, 0, 0x7F000001, 0x7F000001) + udp
        headers = struct.pack("<I2H8I", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 101, 1, 0, len(ip), len(ip))
        (self.folder / "one.pcap").write_bytes(headers + ip)
        return self.bench.records("inspect one.pcap")

    def memory(self, name, members, command):
        file = self.folder / name
        old = file.read_bytes()
        self.bench.start(command)
        self.bench.until("call to a remembered member", lambda: any(is_called() for is_called in members))
        self.bench.until("new memory", lambda: file.read_bytes() != old)
        before, after = self.decoded(old), self.decoded(file.read_bytes())
        flags = zip(before[0]["fields"]["flags"], after[0]["fields"]["flags"], strict=True)
        return {"content": before, "fences kept": [a["highestFence"] <= b["highestFence"] for a, b in flags]}

    def test_gossip_memory(self):
        self.expect("gossip.memory", self.memory(
            "gossip.memory", [self.stand_in(f"127.0.77.{id}", 25700) for id in (2, 3)],
            "gossip --id 1 --listen bin:127.0.77.1:25700 --memory gossip.memory --flag trunk=1,2,3:quorum "
            "--key-file example.keys"))

    def test_failover_memory_and_plan(self):
        name, port = "failover-1-3-25560", free_port()
        found = self.memory(name, [self.stand_in(f"127.0.34.{id}", 25560) for id in (11, 12)],
                            f"failover --plan failover.yaml --id 3 --witness --memory . --http {port}")
        self.expect(name, found | {"plan": json.load(self.bench.request(port, "/failover"))["tags"]})

    def test_failover_voters_and_orders(self):
        # The memory is of a node that also had the voters 4 and 5.
        shutil.copy(self.folder / "failover-with-quorums", self.folder / "failover-1-1-25560")
        shutil.copy(self.folder / "failover.orders", self.folder / "failover-1-1-25560.orders")
        port = free_port()
        self.bench.start(f"failover --plan failover.yaml --id 1 --memory . --http {port}")

        def status():
            return json.load(self.bench.request(port, "/failover"))

        self.bench.until("drained server", lambda: [node["drained"] for node in status()["nodes"]][:2] == [True, False])
        self.assertIn("a change is not complete: a lease also needs 3 of the nodes 1, 2, 3, 4, 5", status()["notes"])

    def test_configuration(self):
        nodes, port = [self.stand_in(f"127.0.77.{id}", 25555) for id in (1, 2)], free_port()
        self.bench.start(f"join --config config.yaml --http {port}")
        self.bench.until("calls to the nodes", lambda: all(is_called() for is_called in nodes))
        state = json.load(self.bench.request(port, "/nodes"))
        self.expect("config.yaml", state | {"urls": sorted(node["url"] for node in state["nodes"])})

    def test_history(self):
        port = free_port()
        self.bench.start(f"console {self.bench.node()(9)} --history history.db --http {port}")
        self.expect("history.db.xz", {"accepted": self.bench.request(port, "/healthz").status == 200})


class Refusals(OnBench):
    def change(self, name, script):
        with contextlib.closing(sqlite3.connect(self.folder / name)) as database:
            database.executescript(script)

    def refused(self, read, cause, *commands):
        before = read()
        for command in commands:
            done = self.bench.run(command)
            self.assertGreater(done.returncode, 0, command)
            self.assertIn(cause, done.stderr)
            self.assertEqual(read(), before, command)

    def test_newer_tables(self):
        joining, file = self.bench.node(), self.folder / "newer.db"
        newer = {"location": 1014, "dialog": 99, "bin_profiles": 2, "bin_pipes": 2, "bin_status": 2}
        for table, version in newer.items():
            file.write_bytes((self.folder / "mirror-4.0.db").read_bytes())
            self.change(file, f"DELETE FROM version WHERE table_name = '{table}';"
                              f"INSERT INTO version (table_name, table_version) VALUES ('{table}', {version})")
            self.refused(file.read_bytes, f"'{table}' has version {version}",
                         "contacts --store newer.db", f"mirror {joining(9)} --to sqlite:newer.db")

    def test_foreign_database(self):
        self.change("notes.db", "CREATE TABLE history (note); INSERT INTO history VALUES ('keep')")
        joining = self.bench.node()
        self.refused((self.folder / "notes.db").read_bytes, "table", f"mirror {joining(9)} --to sqlite:notes.db",
                     f"console {joining(8)} --history notes.db --http {free_port()}")

    def test_foreign_table_of_versions(self):
        self.change("other.db", "CREATE TABLE version (number)")
        self.refused((self.folder / "other.db").read_bytes, "not an OpenSIPS database", "contacts --store other.db")

    def test_newer_history(self):
        self.change("history.db", "PRAGMA user_version = 2")
        self.refused((self.folder / "history.db").read_bytes, "version 2",
                     f"console {self.bench.node()(9)} --history history.db --http {free_port()}")

    def test_newer_redis(self):
        url, ask = self.bench.redis("redis-4.0.json")
        ask("set", "opensips-bin:version", 3)
        self.refused(lambda: {key: ask("dump", key) for key in ask("keys", "*").decode().splitlines()}, "version 3",
                     f"contacts --store {url}", f"mirror {self.bench.node()(9)} --to {url}")

    def test_unreadable_record_in_redis(self):
        url, ask = self.bench.redis("redis-4.0.json")
        keys = json.loads((self.folder / "redis-4.0.json").read_bytes())
        (key, field, value), other, *_ = (
            (key, *pair) for key in keys for pair in keys[key].get("hash", {}).items() if '"aor"' in pair[1])
        newer = value.replace('"flags":[', '"flags":["of-a-newer-build",').replace(",]", "]")
        self.assertNotEqual(newer, value)
        ask("hset", key, field, newer)
        port = free_port()
        self.bench.start(f"mirror {self.bench.node()(9)} --to {url} --replace --http {port}")
        self.bench.request(port, "/healthz")
        self.bench.until("deletion", lambda: ask("hget", *other[:2]) != other[2].encode() + b"\n")
        self.assertEqual(ask("hget", key, field).decode(), newer + "\n")

    def test_newer_and_foreign_memory(self):
        file = self.folder / "gossip.memory"
        packet = file.read_bytes()
        for content, cause in ((packet[:8] + b"\2" + packet[9:], "version 2"), (b"a note\n", "gossip.memory")):
            file.write_bytes(content)
            self.refused(file.read_bytes, cause, f"gossip --id 1 --listen bin:127.0.0.1:{free_port()} --memory {file}")

    def test_newer_configuration_and_plan(self):
        for name, command in (("config.yaml", "join --config"), ("failover.yaml", "failover --id 3 --witness --plan")):
            file = self.folder / name
            file.write_text("version: 2\n" + file.read_text())
            self.refused(file.read_bytes, "version 2", f"{command} {name}")


unittest.main()
