#if SQLite
    import BINMessages
    import BINMirror
    import BINReplica
    import OpenSIPSBIN
    import StandIns
    import TestSupport
    import Testing

    @testable import BINStore

    /// Records that cannot be written, and first syncs that are too small.
    @Suite struct MirrorTests {
        @Test func `records that no table can hold are skipped, and all others are written`() async throws {
            let file = TemporaryFile()
            let store = try SQLiteStore(path: file.path, .writing)
            let (writer, pending) = (BatchWriter(batchLimit: 64), PendingRecords())
            let hostile = ["version", "Dialog", "bin_profiles", "x\"; DROP TABLE version; --", ""]
            for number in 0..<500 {
                let domain = number % 100 == 50 ? hostile[number / 100] : "location"
                let contact = Contact(
                    AddressOfRecord("user\(number)", domain: domain), uri: "sip:user@10.0.0.1", expires: 2_000_000_000)
                pending.append([.contact(serial: UInt64(number + 1), contact)])
            }
            await writer.write(pending, to: store.write)
            #expect(writer.status.written == 495)
            #expect(writer.status.refused == 5)
            #expect(try store.count(of: .contacts, at: 0) == 495)
            pending.append([.contact(serial: 501, phone(501))])
            await writer.write(pending, to: store.write)
            #expect(try store.count(of: .contacts, at: 0) == 496)
            #expect(writer.status.failure == nil)
        }

        @Test(arguments: [
            // Before the sync, the file has 30 contacts that have not expired, and one that has.
            (0..<0, false, 31), (0..<14, false, 31), (0..<15, false, 15), (0..<30, false, 30), (0..<0, true, 0),
        ])
        func `a sync with less than half of the stored records replaces them only on request`(
            synced: Range<Int>, replaces: Bool, left: Int
        ) async throws {
            let file = TemporaryFile()
            var old = (0...30).map { phone($0) }
            old[30].expires = 1_600_000_000
            try SQLiteStore(path: file.path, .writing)
                .write(old.enumerated().map { .contact(serial: UInt64($0.offset), $0.element) })
            let store = try SQLiteStore(path: file.path, .writing)
            try await TestCluster.run { servers in
                for number in synced { try await servers.register(old[number]) }
                try await servers.mirror(to: store, replaces: replaces) { mirror in
                    try #require(await happens { mirror.status.synced.contains(.contacts) })
                    #expect(mirror.status.kept == (left == 31 ? [.contacts: 30] : [:]))
                    #expect(try store.count(of: .contacts, at: 0) == left)
                }
            }
        }
    }
#endif
