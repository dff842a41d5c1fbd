#if SQLite
    import BINMessages
    import BINReplica
    import Testing

    @testable import BINStore

    /// Records that cannot be written, and first syncs that are too small.
    @Suite struct MirrorTests {
        @available(*, deprecated)
        @Test func `records that no table can hold are skipped, and all others are written`() async throws {
            let file = TemporaryFile()
            let store = try SQLiteStore(path: file.path, .writing)
            let empty = Replica(ReplicaConfiguration(release: Release(4, 0, 1), seed: 1))
            let mirror = Mirror(to: store, batchLimit: 64, interval: .milliseconds(1), of: empty)
            let hostile = ["version", "Dialog", "bin_profiles", "x\"; DROP TABLE version; --", ""]
            for number in 0..<500 {
                let domain = number % 100 == 50 ? hostile[number / 100] : "location"
                let contact = Contact(
                    AddressOfRecord("user\(number)", domain: domain), uri: "sip:user@10.0.0.1", expires: 2_000_000_000)
                mirror.pending.append([.contact(serial: UInt64(number + 1), contact)])
            }
            let running = Task { await mirror.run() }
            let end = ContinuousClock.now + .seconds(120)
            while mirror.currentStatus.written + mirror.currentStatus.refused < 500, ContinuousClock.now < end {
                try await Task.sleep(for: .milliseconds(5))
            }
            #expect(mirror.currentStatus.written == 495)
            #expect(mirror.currentStatus.refused == 5)
            #expect(try store.count(of: .contacts, at: 0) == 495)
            // The mirror continues to write.
            let late = Contact(AddressOfRecord("late"), uri: "sip:late@10.0.0.1", expires: 2_000_000_000)
            mirror.pending.append([.contact(serial: 501, late)])
            while try store.count(of: .contacts, at: 0) < 496, ContinuousClock.now < end {
                try await Task.sleep(for: .milliseconds(5))
            }
            #expect(mirror.currentStatus.failure == nil)
            running.cancel()
            await running.value
        }

        /// Mirrors a first sync to a file with 30 contacts. Returns the number of contacts that the file has then, and
        /// the status of the mirror.
        @available(*, deprecated)
        private static func sync(_ numbers: Range<Int>, _ acceptsSmallSyncs: Bool) async throws -> (Int, Mirror.Status)
        {
            let file = TemporaryFile()
            let old = (0..<30).map { number in
                var contact = Contact(
                    AddressOfRecord("user\(number)"), uri: "sip:user@10.0.0.1", expires: 2_000_000_000)
                contact.callID = "call-\(number)"
                return contact
            }
            do {
                let store = try SQLiteStore(path: file.path, .writing)
                var expired = old[0]
                expired.uri = "sip:expired@10.0.0.1"
                expired.expires = 1_600_000_000
                try store.write((old + [expired]).enumerated().map { .contact(serial: UInt64($0.offset), $0.element) })
            }
            let source = try ReplicatedSource()
            // The replica learns the time from this packet.
            try source.confirm(1)
            for number in numbers { try source.update(old[number]) }
            let store = try SQLiteStore(path: file.path, .writing)
            let mirror = Mirror(
                to: store, pending: source.pending, interval: .milliseconds(1), acceptsSmallSyncs: acceptsSmallSyncs,
                of: source)
            mirror.synced(.contacts)
            let running = Task { await mirror.run() }
            while mirror.currentStatus.synced.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
            running.cancel()
            await running.value
            return (try store.count(of: .contacts, at: 0), mirror.currentStatus)
        }

        @available(*, deprecated)
        @Test(arguments: [
            // Before the sync, the file has 30 contacts that have not expired, and one that has.
            (0..<0, false, 31), (0..<14, false, 31), (0..<15, false, 15), (0..<30, false, 30), (0..<0, true, 0),
        ])
        func `a sync with less than half of the stored records replaces them only on request`(
            synced: Range<Int>, accepts: Bool, left: Int
        ) async throws {
            let (count, status) = try await Self.sync(synced, accepts)
            #expect(count == left)
            #expect(status.kept == (left == 31 ? [.contacts: 30] : [:]))
        }
    }
#endif
