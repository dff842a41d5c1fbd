#!/usr/bin/env python3
"""Former commands and options do the same as their successors."""

import unittest

from bench import Bench, free_port


class FormerNames(unittest.TestCase):
    def setUp(self):
        self.bench = Bench()
        self.addCleanup(self.bench.close)

    def same(self, former, present):
        expected = self.bench.until(present, lambda: self.bench.records(present))
        self.assertEqual(self.bench.records(former), expected)

    def test_captures(self):
        file = "corpus/captures/4.0.1/usrloc.pcap"
        self.same(f"contacts --capture {file} --node 1", f"contacts {file} --node 1")

    def test_gossip(self):
        port = free_port()
        self.bench.start(f"gossip --id 5 --listen bin:127.0.0.1:{free_port()} --flag duty=5 --http {port}")
        self.bench.listening(port)
        member = f"--http 127.0.0.1:{port}"
        self.bench.records(f"state set colour red {member}")
        self.same(f"state get colour --of 5 {member}", f"gossip state get colour --node 5 {member}")
        self.assertEqual(self.bench.run(f"state get colour --of 6 {member}").returncode, 3)
        self.assertEqual([row["node"] for row in self.bench.records(f"members {member}")], [5])

    def test_diff(self):
        urls = [f"bin:127.0.0.1:{free_port()}" for _ in range(3)]
        for id in (1, 2):
            self.bench.start(f"join --open --seed --id {id} --listen {urls[id]} -r 4.0 --serve usrloc-contact-repl")
        line = f"diff --a 1={urls[1]} --b 2={urls[2]} --id 9 --listen {urls[0]} -r 4.0"
        self.bench.until("comparison", lambda: "0 contacts on node 1, 0 on node 2" in self.bench.run(line).stderr)

    def test_commands_of_bin_dev(self):
        self.assertIn("rounds", self.bench.records("simulate gossip --nodes 5")[0])


unittest.main()
