import BINMessages
import BINWire

// These test cases request a sync to see whether the target stored a contact.

extension ConformanceCase {
    static var contactCases: [ConformanceCase] {
        [
            ConformanceCase(
                .contacts, 1, ["CL-80", "UL-33"], sent: "contact-insert of a member",
                expected: "the next sync contains the contact"
            ) { try await stores($0, 1) { [try $0.insert($1)] } },
            ConformanceCase(
                .contacts, 2, ["UL-33", "RX-31"], sent: "the same contact-insert twice",
                expected: "the next sync contains the contact once"
            ) { try await stores($0, 1) { [try $0.insert($1), try $0.insert($1)] } },
            ConformanceCase(
                .contacts, 3, ["UL-34"], sent: "contact-update of an unknown contact",
                expected: "the next sync contains the contact"
            ) { try await stores($0, 1) { [try $0.update($1)] } },
            ConformanceCase(
                .contacts, 4, ["CL-80"], sent: "contact-insert, then contact-delete",
                expected: "the next sync does not contain the contact"
            ) { try await stores($0, 0) { [try $0.insert($1), try $0.delete($1.key)] } },
            ConformanceCase(
                .contacts, 5, ["CL-19", "RX-8"], sent: "contact-insert with an unknown node as its source",
                expected: "the next sync does not contain the contact"
            ) { try await stores($0, 0, source: 30_000) { [try $0.insert($1)] } },
            ConformanceCase(
                .contacts, 6, ["RX-22", "FR-31"], sent: "contact-insert with version 32767",
                expected: "the next sync does not contain the contact"
            ) { conversation in
                let layout = ContactLayout.allCases.first { $0.releases.contains(conversation.target.release) }
                guard let layout, ContactInsert.reading(version: .max, in: layout) == nil else {
                    throw SkippedCase("this release accepts contacts of any version")
                }
                return try await stores(conversation, 0) { producer, contact in
                    var packet = try producer.insert(contact)
                    (packet[8], packet[9]) = (0xFF, 0x7F)
                    return [packet]
                }
            },
            ConformanceCase(
                .contacts, 7, ["CL-19", "RX-8"],
                sent: "contact-insert of a member from an address that belongs to no member",
                expected: "the next sync does not contain the contact"
            ) { try await stores($0, 0, from: try $0.foreignAddress) { [try $0.insert($1)] } },
            ConformanceCase(
                .contacts, 8, ["RX-16", "TR-8"],
                sent:
                    "contact-insert, then 50 contact-updates in one piece, with equal CSeq and different user agents",
                expected: "the next sync contains the last user agent"
            ) { conversation in
                try await stores(conversation, 1, userAgent: "agent-50") { producer, contact in
                    var contact = contact
                    let insert = try producer.insert(contact)
                    var updates: [UInt8] = []
                    for number in 1...50 {
                        contact.userAgent = "agent-\(number)"
                        updates += try producer.update(contact)
                    }
                    return [insert, updates]
                }
            },
        ]
    }

    /// Sends packets about a new contact, and expects the contact `expected` times in the next sync.
    private static func stores(
        _ conversation: Conversation, _ expected: Int, source: Int32? = nil, from host: String? = nil,
        userAgent: String? = nil, _ packets: (inout ReplicationProducer, Contact) throws -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        try conversation.requireVisibleData(of: CapabilityName.contacts)
        let contact = conversation.newContact()
        var producer = try conversation.producer(source: source)
        for packet in try packets(&producer, contact) { try await conversation.reactions(to: packet, from: host) }
        var consumer = ReplicationConsumer(release: conversation.target.release)
        var agents: [String] = []
        for packet in try await conversation.data(of: CapabilityName.contacts) {
            for event in try consumer.events(of: packet.bytes.span.bytes, packet.header) {
                guard case .contactSynced(let other) = event.change, other.aor.name == contact.aor.name else {
                    continue
                }
                agents.append(other.userAgent)
            }
        }
        if let userAgent { return .check(agents == [userAgent], "the user agents are \(agents)") }
        return .check(agents.count == expected, "the sync contains it \(agents.count) times")
    }
}

extension Conversation {
    func newContact() -> Contact {
        let (name, now) = (uniqueName(), target.unixTime())
        var contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.1:5060", expires: UInt64(now + 600))
        contact.callID = "\(name)@192.0.2.1"
        contact.cseq = 1
        contact.lastModified = UInt64(now)
        return contact
    }

    func producer(source: Int32? = nil) throws -> ReplicationProducer {
        try ReplicationProducer(
            for: target.release,
            routing: Routing(cluster: target.cluster, source: source ?? first.id, destination: targetNode))
    }
}
