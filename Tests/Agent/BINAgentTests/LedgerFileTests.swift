#if SQLite
    import BINHealing
    import BINMessages
    import BINServices
    import BINStore
    import BINWire
    import Foundation
    import SQLiteFile
    import TestSupport
    import Testing

    @testable import BINAgent

    @Suite final class LedgerFileTests {
        private let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID()).db").path
        /// A minute after the specimen was written.
        private let now = Instant(nanoseconds: 0, unixSeconds: 1_798_400_467)

        init() throws { try copy("agent-heal.db") }

        private func copy(_ specimen: String) throws {
            try? FileManager.default.removeItem(atPath: path)
            try FileManager.default.copyItem(atPath: Repository.path("Tests/Released/stored/\(specimen)"), toPath: path)
        }

        deinit { for suffix in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + suffix) } }

        private func open(_ release: Release = Release(3, 6, 8)) throws -> Healer {
            let packets = try #require(RecordPackets(release, routing: Routing(cluster: 1, source: 9, destination: 1)))
            var settings = Healer.Settings(node: 1)
            settings.restore = .all
            var healer = Healer(settings, packets, run: 1, at: now)
            _ = try LedgerSaver.open(path, for: &healer)
            return healer
        }

        @Test(arguments: [
            ("agent-heal.db", false), ("agent-heal.db", true), ("agent-heal-2.db", false), ("agent-heal-2.db", true),
            ("agent-heal-checksums.db", false),
        ])
        func `a log of each version opens whole, and restores a restarted server`(name: String, isWritten: Bool) throws
        {
            try copy(name)
            if isWritten {
                let file = try LedgerFile(path: path)
                try file.write(file.read().values, batch: nil, keeps: nil)
            }
            var healer = try open()
            #expect(healer.status.size.entries == 15)
            healer.tick(links: [:], serverStart: "later", at: now)
            healer.note(tags: [], among: [])
            var traits = ServerTraits()
            traits.keepsTwins = false
            healer.note(traits)
            let repairs = healer.repairs(limit: 100, at: now)
            let stored = repairs.filter { $0.action == .store }.map(\.subject.kind)
            #expect(stored.count { $0 == .contact } == 5 && stored.count { $0 == .dialog } == 3)
            #expect(repairs.allSatisfy { $0.reason == .restored })
            // One insert comes with the delete of the contact that it has replaced.
            #expect(repairs.count { $0.action == .remove } == 1 && repairs.allSatisfy { $0.packets.count == 1 })
        }

        @Test(arguments: [
            ("PRAGMA user_version = 3", "version 3"), ("UPDATE ledger SET entries = substr(entries, 2)", "damaged"),
            ("DELETE FROM healer WHERE name = 'clock'", "damaged"), ("PRAGMA user_version = 0", "other tables"),
        ])
        func `a newer, damaged or foreign log is refused and kept`(change: String, words: String) throws {
            try SQLiteFile(path: path, .writing, patience: 0).use { try $0.execute(change) }
            let before = FileManager.default.contents(atPath: path)
            let error = #expect(throws: LedgerFile.Failure.self) { try self.open() }
            #expect(error?.description.contains(words) == true)
            #expect(error?.isDamage == (words != "version 3"))
            #expect(FileManager.default.contents(atPath: path) == before)
        }

        private func change(_ script: String) throws {
            try SQLiteFile(path: path, .writing, patience: 0).use { try $0.execute(script) }
        }

        /// Returns all that the file gives a healer; nil if it is refused.
        private func content() -> [[UInt8]]? {
            do {
                let file = try LedgerFile(path: path)
                // The time on the wall clock has no checksum, and neither has the list of repairs.
                let values = try file.read().values.filter { $0.key != "unix-time" }
                var (position, parts) = (Int64(0), values.map { Array("\($0)=\($1)".utf8) })
                while let batch = try file.batch(after: &position) { parts += [batch.forgotten, batch.entries] }
                return parts.sorted { $0.lexicographicallyPrecedes($1) }
            } catch {
                return nil
            }
        }

        @Test func `a changed bit, a sector of zeros or a missing end never changes what is read`() throws {
            try copy("agent-heal-checksums.db")
            let bytes = Array(try #require(FileManager.default.contents(atPath: path)))
            let whole = try #require(content())
            var random = SeededRandom(seed: 1)
            var variants = bytes.indices.filter { bytes[$0] != 0 }.shuffled(using: &random).prefix(400).map { index in
                var changed = bytes
                changed[index] ^= 1 << UInt8.random(in: 0..<8, using: &random)
                return changed
            }
            for start in stride(from: 512, to: bytes.count, by: 512) {
                variants.append(bytes[..<start] + [UInt8](repeating: 0, count: 512) + bytes[(start + 512)...])
                variants.append(Array(bytes[..<start]))
            }
            var refused = 0
            for (number, variant) in variants.enumerated() {
                for suffix in ["-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + suffix) }
                try Data(variant).write(to: URL(fileURLWithPath: path))
                guard let found = content() else {
                    refused += 1
                    continue
                }
                #expect(found == whole, "variant \(number)")
            }
            #expect(refused > 200)
        }

        @Test(arguments: [
            "UPDATE changes SET entries = CAST(substr(entries, 1, 99) || x'ff' || substr(entries, 101) AS BLOB)",
            "UPDATE changes SET checksum = NULL",
            "DELETE FROM changes WHERE number = (SELECT max(number) FROM changes)",
            "DELETE FROM changes WHERE number = (SELECT min(number) FROM changes)", "DELETE FROM healer",
            "UPDATE healer SET value = value + 1 WHERE name = 'clock'",
        ])
        func `a changed or missing part is damage`(script: String) throws {
            try copy("agent-heal-checksums.db")
            try change(script)
            #expect(#expect(throws: LedgerFile.Failure.self) { try self.open() }?.isDamage == true)
        }

        @Test func `the first write gives a former log the checksums of the specimen`() throws {
            try copy("agent-heal-checksums.db")
            let expected = try #require(content())
            try copy("agent-heal-2.db")
            do {
                let file = try LedgerFile(path: path)
                try file.write(file.read().values, batch: nil, keeps: nil)
            }
            #expect(content() == expected)
        }

        @Test func `a log opens after a build without checksums has continued it`() throws {
            try copy("agent-heal-checksums.db")
            // Such a build replaces all values, and names only its own columns.
            try change(
                """
                DELETE FROM healer WHERE name IN ('checksum', 'rows');
                INSERT INTO changes (forgotten, entries) SELECT forgotten, entries FROM changes ORDER BY number
                """)
            #expect(try open().status.size.entries == 15)
            do {
                let file = try LedgerFile(path: path)
                try file.write(file.read().values, batch: nil, keeps: nil)
            }
            #expect(try open().status.size.entries == 15)
        }

        @Test func `a cancelled reading is no damage`() throws {
            var healer = try open()
            let error = #expect(throws: LedgerFile.Failure.self) {
                _ = try LedgerSaver.open(self.path, for: &healer) { true }
            }
            #expect(error?.isDamage == false)
        }

        @Test func `a batch ends the ones that it does not need`() throws {
            let file = try LedgerFile(path: path)
            for (byte, keeps) in [(1, nil), (2, nil), (3, 2)] as [(UInt8, Int?)] {
                try file.write([:], batch: ([], [byte]), keeps: keeps)
            }
            var (position, entries) = (Int64(0), [[UInt8]]())
            while let batch = try file.batch(after: &position) { entries.append(batch.entries) }
            #expect(entries == [[2], [3]])
        }

        @Test func `the latest repairs are kept`() throws {
            let file = try LedgerFile(path: path)
            #expect(try file.read().repairs.count == 2)
            try file.append(repairs: ["a", "b", "c"], keeping: 2)
            #expect(try file.read().repairs == ["b", "c"])
        }

        @Test(arguments: [Release(3, 2, 19), Release(3, 4, 18), Release(4, 0, 1)])
        func `a log of another release restores the server in its own layouts`(release: Release) throws {
            var healer = try open(release)
            healer.tick(links: [:], serverStart: "later", at: now)
            healer.note(tags: [], among: [])
            healer.note(flags: ["NAT"])
            let packets = healer.repairs(limit: 100, at: now).flatMap(\.packets)
            var consumer = ReplicationConsumer(release: release)
            var (contacts, calls) = (0, 0)
            for packet in packets {
                for event in try consumer.events(of: packet) {
                    if case .contactInserted = event.change { contacts += 1 }
                }
                if String(decoding: packet, as: UTF8.self).contains(CapabilityName.dialogs) { calls += 1 }
            }
            #expect(contacts == 5)
            #expect(calls == 3)
        }

        @Test func `the time without an agent is known only within one boot`() {
            #expect(BootClock.since(BootClock.now).map { $0 >= 0 } == true)
            #expect(BootClock.since("00000000-0000-0000-0000-000000000000 1") == nil)
        }
    }
#endif
