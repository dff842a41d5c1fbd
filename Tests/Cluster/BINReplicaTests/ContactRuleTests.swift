import BINMessages
import BINReplica
import BINWire
import TestSupport
import Testing

/// The effect of contact packets by the rules of each release.
@Suite struct ContactRuleTests {
    @Test func `every undamaged chunk of a sync counts as applied, even an empty one`() throws {
        func packet(_ sizes: [Int32], _ content: [UInt8]) throws -> TestPacket {
            var arena = Arena()
            var sync = SyncPacket()
            sync.capability = arena.text("usrloc-contact-repl")
            sync.dataVersion = 5
            var chunks: [UInt8] = []
            for size in sizes {
                chunks.append(littleEndian: size)
                chunks.append(littleEndian: SyncChunks.marker)
                chunks += content.prefix(Int(size))
            }
            sync.chunks = arena.data(chunks)
            return try TestPacket(sync, arena, from: 1, release: newest)
        }
        for (sizes, applied) in [([0, 0], 2), ([], 0), ([0, 4], 1)] as [([Int32], Int)] {
            var replica = replica()
            let packet = try packet(sizes, [1, 0, 0, 0])
            var changes = ReplicaChanges()
            replica.apply(
                packet.bytes.span.bytes, packet.header, from: 1, release: newest, at: ReplicaTime(seconds: 1),
                into: &changes)
            #expect(changes.appliedChunks(of: sizes.count) == applied)
        }
    }

    @Test(arguments: [Release(2, 4, 0), Release(2, 4, 6), Release(3, 0, 0)])
    func `an empty last chunk in sync v1 leaves the contacts before it`(release: Release) throws {
        var producer = try ContactSyncProducer(
            for: release, routing: Routing(cluster: 1, source: 1, destination: 2))
        var packet: [UInt8] = []
        let aor = AddressOfRecord("alice")
        for uri in ["sip:a@192.0.2.1", "sip:b@192.0.2.1"] {
            try producer.add(Contact(aor, uri: uri, expires: 2_000_000_000)) { _ in }
        }
        try producer.end { if packet.isEmpty { packet = $0.array } }
        packet = withEmptyLastChunk(packet)
        var replica = replica(release)
        var changes = ReplicaChanges()
        replica.apply(
            packet.span.bytes, try PacketHeader(datagram: packet.span.bytes, framing: .v2_3), from: 1, release: release,
            at: ReplicaTime(seconds: 1_700_000_000), into: &changes)
        #expect(changes.changes.allSatisfy { $0.action == .inserted })
        #expect(replica.contacts.count == 2)
    }

    @Test(arguments: [false, true]) func `a contact is inserted, updated and deleted`(hasIndexes: Bool) throws {
        var replica = replica { $0.hasContactIndexes = hasIndexes }
        var contact = TestContact()
        #expect(replica.apply(try contact.insertAoR(newest, label: 5)).map(\.action) == [.inserted])
        #expect(replica.apply(try contact.insert(newest)).map(\.action) == [.inserted])
        contact.cseq = 2
        contact.userAgent = "a much longer user agent that does not fit where the shorter one stood before"
        #expect(last(replica.apply(try contact.update(newest))) == .updated)
        let aor = try #require(replica.contacts.addressOfRecord("alice"))
        let handle = try #require(replica.contacts.contacts(of: aor).first)
        let view = try #require(replica.held(handle))
        #expect(view.userAgent == contact.userAgent)
        #expect(view.cseq == 2)
        #expect(replica.contacts.contacts(callID: "c1") == [handle])
        #expect(replica.contacts.contacts(uri: contact.uri) == [handle])
        #expect(last(replica.apply(try contact.delete(newest))) == .deleted)
        // A deleted record remains readable until the next change.
        #expect(replica.held(handle)?.uri == contact.uri)
        #expect(replica.contacts.count == 0)
        #expect(replica.contacts.contacts(callID: "c1").isEmpty)
        #expect(last(replica.apply(try contact.deleteAoR(newest))) == .deleted)
        #expect(replica.contacts.aorCount == 0)
        #expect(replica.contacts.contacts(of: aor).isEmpty)
    }

    @Test func `a copy of a contact equals the registered contact`() throws {
        var replica = replica()
        var contact = TestContact()
        contact.keyValues = "{\"_st\":\"vip\"}"
        contact.instance = "<urn:uuid:1>"
        contact.id = 0xF7DD << 46 | 3
        replica.apply(try contact.insert(newest))
        let handle = try #require(replica.contacts.contacts(callID: "c1").first)
        var expected = Contact(AddressOfRecord("alice"), uri: contact.uri, expires: contact.expires)
        expected.id = ContactID(contact.id)
        expected.callID = "c1"
        expected.userAgent = "UA"
        expected.instance = contact.instance
        expected.cseq = 1
        expected.lastModified = contact.lastModified
        expected.sharingTag = "vip"
        #expect(replica.contacts.copy(of: handle) == expected)
    }

    struct Case {
        var release: Release
        var mode: Int32
        var change: (inout TestContact) -> Void
        var insert: ReplicaChange.Action
        var update: ReplicaChange.Action

        init(
            _ release: Release, _ mode: Int32, insert: ReplicaChange.Action, update: ReplicaChange.Action,
            _ change: @escaping (inout TestContact) -> Void
        ) {
            self.release = release
            self.mode = mode
            self.change = change
            self.insert = insert
            self.update = update
        }
    }

    nonisolated(unsafe) static let cases: [Case] = [
        // Up to 2.3 an insert always adds a contact.
        Case(Release(2, 1, 5), -1, insert: .inserted, update: .updated) { _ in },
        Case(Release(2, 2, 8), -1, insert: .inserted, update: .updated) { _ in },
        Case(Release(2, 3, 6), -1, insert: .inserted, update: .updated) { _ in },
        Case(Release(2, 4, 11), -1, insert: .ignored(.sameCSeq), update: .updated) { _ in },
        Case(newest, -1, insert: .ignored(.sameCSeq), update: .updated) { _ in },
        Case(newest, -1, insert: .ignored(.olderCSeq), update: .ignored(.sameCSeq)) { $0.cseq = 9 },
        Case(newest, -1, insert: .ignored(.olderCSeq), update: .ignored(.olderCSeq)) { $0.cseq = 8 },
        Case(newest, -1, insert: .updated, update: .updated) { $0.cseq = 11 },
        // Mode 0: the same URI with another Call-ID is a new registration of the contact, whatever its CSeq.
        Case(newest, 0, insert: .updated, update: .updated) {
            $0.callID = "c2"; $0.cseq = 1
        },
        // Mode 1: the same URI with another Call-ID is another contact.
        Case(newest, 1, insert: .inserted, update: .inserted) { $0.callID = "c2" },
        // The receiver's own mode applies, which compares only URIs.
        Case(Release(3, 0, 5), -1, insert: .updated, update: .updated) { $0.callID = "c2" },
        Case(Release(3, 4, 18), -1, insert: .updated, update: .updated) { $0.callID = "c2" },
        // Up to 3.1.6 and 3.2.3, URIs are compared byte by byte.
        Case(Release(3, 1, 6), 0, insert: .inserted, update: .inserted) { $0.uri = "SIP:alice@192.0.2.1:5060" },
        Case(Release(3, 1, 7), 0, insert: .ignored(.sameCSeq), update: .updated) {
            $0.uri = "SIP:alice@192.0.2.1:5060"
        },
        Case(Release(3, 2, 3), 0, insert: .inserted, update: .inserted) { $0.uri = "sip:alice@192.0.2.1:5060;x=1" },
        Case(Release(3, 2, 4), 0, insert: .ignored(.sameCSeq), update: .updated) {
            $0.uri = "sip:alice@192.0.2.1:5060;x=1"
        },
        Case(newest, 0, insert: .inserted, update: .inserted) { $0.uri = "sip:Alice@192.0.2.1:5060" },
        Case(newest, 0, insert: .inserted, update: .inserted) { $0.uri = "sip:alice@192.0.2.1:5060;transport=tcp" },
        Case(newest, 0, insert: .ignored(.sameCSeq), update: .updated) { $0.uri = "sip:%61lice@192.0.2.1:5060" },
        // Mode 2: a parameter that is missing in one of the URIs counts as equal.
        Case(newest, 2, insert: .updated, update: .updated) {
            $0.matchParameters = ["rinstance"]; $0.uri = "sip:x@198.51.100.7"; $0.callID = "c9"
        },
        Case(newest, 3, insert: .ignored(.unknownMatchMode), update: .ignored(.unknownMatchMode)) { _ in },
    ]

    @Test(arguments: cases.indices)
    func `a second packet for a contact has the effect that the release defines`(index: Int) throws {
        let test = Self.cases[index]
        var first = TestContact()
        first.cseq = 10
        var second = first
        second.matchMode = test.mode
        test.change(&second)
        for (packet, expected) in [
            (try second.insert(test.release), test.insert), (try second.update(test.release), test.update),
        ] {
            var replica = replica(test.release)
            replica.apply(try first.insert(test.release))
            #expect(last(replica.apply(packet)) == expected, "\(test.release) mode \(test.mode)")
        }
    }

    @Test func `a delete with an old CSeq or for an unknown contact has no effect`() throws {
        var replica = replica()
        var contact = TestContact()
        contact.cseq = 10
        replica.apply(try contact.insert(newest))
        contact.matchMode = 1
        contact.cseq = 9
        #expect(last(replica.apply(try contact.delete(newest))) == .ignored(.sameCSeq))
        contact.cseq = 8
        #expect(last(replica.apply(try contact.delete(newest))) == .ignored(.olderCSeq))
        contact.callID = "another"
        #expect(last(replica.apply(try contact.delete(newest))) == .ignored(.unknownContact))
        contact.aor = "bob"
        #expect(last(replica.apply(try contact.delete(newest))) == .ignored(.unknownAddressOfRecord))
        #expect(replica.contacts.count == 1)
    }

    @Test func `an update keeps the contact URI, the instance, and key-values that it does not replace`() throws {
        var replica = replica()
        var contact = TestContact()
        contact.uri = "sip:alice@192.0.2.1;rinstance=1"
        contact.instance = "<urn:uuid:1>"
        contact.keyValues = "{\"_st\":\"vip\"}"
        replica.apply(try contact.insert(newest))
        contact.uri = "sip:alice@192.0.2.99;rinstance=1"
        contact.instance = "<urn:uuid:2>"
        contact.keyValues = ""
        contact.callID = "c2"
        contact.matchMode = 2
        contact.matchParameters = ["rinstance"]
        #expect(last(replica.apply(try contact.update(newest))) == .updated)
        let handle = try #require(replica.contacts.contacts(callID: "c2").first)
        let view = try #require(replica.held(handle))
        #expect(view.uri == "sip:alice@192.0.2.1;rinstance=1")
        #expect(view.instance == "<urn:uuid:1>")
        #expect(view.sharingTag == "vip")
        #expect(replica.contacts.contacts(callID: "c1").isEmpty)
    }

    @Test(arguments: [
        (Release(3, 4, 9), true), (Release(3, 4, 10), false), (Release(3, 5, 2), true), (Release(3, 5, 3), false),
        (Release(2, 4, 11), true), (Release(3, 6, 0), false),
    ])
    func `contact IDs are kept or computed again, depending on the release`(release: Release, isKept: Bool) throws {
        var replica = replica(release)
        var contact = TestContact()
        replica.apply(try contact.insertAoR(release, label: 5, nextContactLabel: 200))
        // The id has the hash of alice, another record label than the AoR, and the contact label 100.
        contact.id = 0xF7DD << 46 | 77 << 14 | 100
        replica.apply(try contact.insert(release))
        let handle = try #require(replica.contacts.contacts(callID: "c1").first)
        let id = replica.held(handle)?.id
        #expect(id == (isKept ? contact.id : 0xF7DD << 46 | 5 << 14 | 200))
        // Releases from 3.1.4 on that keep the id also give its record label to an AoR without contacts.
        let aor = try #require(replica.contacts.addressOfRecord("alice"))
        #expect(replica.contacts.record(of: aor)?.label == (isKept && release > Release(3, 0, 0) ? 77 : 5))
    }

    @Test(arguments: [Release(3, 4, 9), Release(4, 0, 1)])
    func `an update for an unknown contact keeps the id, and the label of the AoR`(release: Release) throws {
        var replica = replica(release)
        var contact = TestContact()
        replica.apply(try contact.insertAoR(release, label: 5, nextContactLabel: 200))
        contact.id = 0xF7DD << 46 | 77 << 14 | 100
        replica.apply(try contact.update(release))
        let handle = try #require(replica.contacts.contacts(callID: "c1").first)
        #expect(replica.held(handle)?.id == contact.id)
        let aor = try #require(replica.contacts.addressOfRecord("alice"))
        #expect(replica.contacts.record(of: aor)?.label == 5)
    }

    @Test func `the key-values of an AoR can arrive in a contact`() throws {
        var replica = replica()
        var contact = TestContact()
        contact.keyValues =
            #"{"_urec_kvs":"{\"a\":\"a value that makes the record of the address grow beyond its size\"}"}"#
        replica.apply(try contact.insert(newest))
        let aor = try #require(replica.contacts.addressOfRecord("alice"))
        var map: KeyValues?
        if let view = replica.contacts.aor(aor) { map = KeyValues(view.keyValues) }
        #expect(
            map?["a"] == .string("a value that makes the record of the address grow beyond its size"))
        #expect(replica.contacts.contacts(of: aor).count == 1)
    }

    @Test func `contacts beyond the limits are refused with the reason`() throws {
        var replica = replica { configuration in
            configuration.contactLimits.contacts = 3
            configuration.contactLimits.contactsPerAoR = 2
            configuration.contactLimits.aors = 2
            configuration.domains = ["location"]
        }
        var contact = TestContact()
        for number in 0..<2 {
            contact.callID = "c\(number)"
            contact.uri = "sip:\(number)@192.0.2.1"
            #expect(last(replica.apply(try contact.insert(newest))) == .inserted)
        }
        contact.uri = "sip:3@192.0.2.1"
        #expect(last(replica.apply(try contact.insert(newest))) == .ignored(.limit(.contactsPerAoR)))
        contact.aor = "bob"
        #expect(last(replica.apply(try contact.insert(newest))) == .inserted)
        contact.aor = "carol"
        #expect(last(replica.apply(try contact.insert(newest))) == .ignored(.limit(.addressesOfRecord)))
        contact.aor = "bob"
        contact.uri = "sip:4@192.0.2.1"
        #expect(last(replica.apply(try contact.insert(newest))) == .ignored(.limit(.contacts)))
        contact.domain = "elsewhere"
        #expect(last(replica.apply(try contact.insert(newest))) == .ignored(.unknownDomain))
        contact.domain = "location"
        contact.aor = ""
        #expect(last(replica.apply(try contact.insert(newest))) == .ignored(.emptyAddressOfRecord))
    }

    @Test func `the memory for contacts is limited`() throws {
        var replica = replica { $0.contactLimits.bytes = 1 << 20 }
        var refused = 0
        for number in 0..<8000 {
            var contact = TestContact()
            contact.aor = "user\(number)"
            contact.callID = "call\(number)"
            if case .ignored(.limit(.memory))? = last(replica.apply(try contact.insert(newest))) { refused += 1 }
        }
        #expect(refused > 2000)
        #expect(replica.contacts.count > 1000)
    }

    @Test func `packet versions that the release refuses are ignored, unless configured otherwise`() throws {
        var replica = replica(Release(3, 4, 18))
        let contact = TestContact()
        #expect(last(replica.apply(try contact.insert(newest))) == .ignored(.versionNotAccepted(5)))
        #expect(last(replica.apply(try contact.insert(Release(3, 4, 0)))) == .inserted)
        var lenient = BINReplicaTests.replica(Release(3, 4, 18)) { $0.refusesOtherVersions = false }
        #expect(last(lenient.apply(try contact.insert(newest))) == .inserted)
    }
}
