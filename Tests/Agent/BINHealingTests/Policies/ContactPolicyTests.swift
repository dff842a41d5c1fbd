import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

/// Each test fails without the special case that it names. Contacts with different Call-IDs are twins.
@Suite struct ContactPolicyTests {
    private var scene: Scene

    init() throws { scene = try Scene() }

    /// Returns a registration that has replaced the earlier contacts of its phone.
    private func replacement(_ edit: (inout Contact) -> Void = { _ in }) throws -> LedgerEntry {
        try scene.contact(callID: "new", edit).with { $0.overruledAt = $0.time }
    }

    // MARK: Exact writes

    @Test mutating func `a push contact is written by its parameters until a snapshot has shown its URI`() throws {
        func app(at host: Int) throws -> LedgerEntry {
            try scene.contact(callID: "app") {
                ($0.uri, $0.matching) = ("sip:app@192.0.2.\(host);pn-prid=token", .parameters(["pn-prid"]))
            }
        }
        let entry = try app(at: 2).with { $0.overruledAt = $0.time }
        scene.ledger.put(try app(at: 3).removed.with { $0.isMissing = true })
        func matching(_ entry: LedgerEntry, _ reason: Repair.Reason) -> [RecordVersion.Matching?]? {
            scene.writes(for: entry, reason)?.map { scene.evidence.packets.version(in: $0.packets[0])?.matching }
        }
        #expect(matching(entry, .carried) == [.parameters])
        #expect(matching(entry, .missing) == [.keeps, .keeps])
        #expect(matching(entry.removed, .carried) == [.keeps], "the parameters would find its replacement")
    }

    @Test mutating func `a contact of mid_registrar is replaced by one update, and a second copy is ended`() throws {
        let entry = try scene.contact { $0.keyValues["expO"] = 600 }
        scene.evidence.registrar.midRegistrar = MidRegistrar(entry.version, scene.evidence.packets)
        #expect(scene.messages(for: entry, .outdated, removesFirst: true) == [.contactUpdate])
        var item = RepairQueue.Item(.contact, .outdated, removesFirst: true)
        item.isDoubled = true
        #expect(
            ContactPolicy().writes(for: entry, item, scene.ledger, scene.evidence)?.map {
                Effect(of: $0, scene.evidence.packets, at: 1000)?.removes
            } == [true])
    }

    // MARK: Twins

    @Test mutating func `a contact without a certain time displaces its twins, unless the server keeps twins`() throws {
        scene.ledger.put(try scene.contact(ago: 20))
        let plain = try scene.contact(callID: "new")
        #expect(scene.messages(for: plain) == [.contactInsert])
        for unlogged in [plain.with { $0.isFound = true }, plain.with { $0.slack = 500 }] {
            scene.evidence.traits.keepsTwins = false
            #expect(scene.messages(for: unlogged) == [.contactInsert, .contactDelete])
            scene.evidence.traits.keepsTwins = true
            #expect(scene.messages(for: unlogged) == [.contactInsert])
        }
    }

    @Test mutating func `an order, and a twin that the server lacks, cause no delete`() throws {
        let (twin, entry) = (try scene.contact(ago: 20), try replacement())
        scene.ledger.put(twin)
        #expect(scene.messages(for: entry.with { $0.isOrdered = true }) == [.contactInsert])
        for lacked in [twin.absent, twin.removed] {
            scene.ledger.put(lacked)
            #expect(scene.messages(for: entry) == [.contactInsert])
        }
    }

    @Test mutating func `a replaced contact stays until the server has its replacement`() throws {
        scene.ledger.put(try replacement().absent)
        #expect(scene.objection(to: try scene.contact(ago: 20).removed, .stale) == .awaitsReplacement)
    }

    @Test mutating func `without a log, a twin gives way only to a later contact`()
        throws
    {
        scene.ledger.put(try scene.contact { $0.lastModified = 200 })
        func found(at time: UInt64) throws -> LedgerEntry {
            try scene.contact(callID: "new") { $0.lastModified = time }.with { $0.isFound = true }
        }
        let (earlier, later) = (try found(at: 100), try found(at: 300))
        #expect(scene.objection(to: later) == nil && scene.objection(to: earlier) == .ambiguous)
    }

    @Test mutating func `a replacement does not count against the limit of removals`() throws {
        let gone = try scene.contact(ago: 20).removed
        #expect(ContactPolicy().takesAway(gone, scene.ledger))
        scene.ledger.put(try replacement())
        #expect(!ContactPolicy().takesAway(gone, scene.ledger))
    }

    // MARK: Other cases

    @Test mutating func `no contact is written while the server may keep its changes from the agent`() throws {
        scene.evidence.registrar.sendsContacts = false
        #expect(scene.objection(to: try scene.contact()) == .awaitsLog)
    }

    @Test func `simultaneous changes of two servers collide, unless their CSeqs order them`() throws {
        let (own, theirs) = (try scene.contact(origin: 1), try scene.contact())
        let later = try scene.contact { $0.cseq = 2 }
        #expect(theirs.collides(with: own) && later.collides(with: own.removed))
        #expect(try scene.contact(callID: "new") { $0.cseq = 2 }.collides(with: own))
        #expect(!later.collides(with: own) && !theirs.collides(with: own.with { $0.isFound = true }))
    }
}
