import BINMessages
import BINWire

// These test cases request a sync to see whether the target stored an invalid contact.

extension ConformanceCase {
    static var hostileContactCases: [ConformanceCase] {
        [
            ConformanceCase(
                .robustness, 14, ["RX-3", "FR-6"], sent: "contact-insert, truncated after each byte of its fields",
                expected: "the next sync contains no such contact"
            ) { conversation in
                try await refuses(conversation) { insert in
                    (insert.body..<(insert.bytes.count - 12)).map { insert.with(insert.bytes[..<$0]) }
                }
            },
            ConformanceCase(
                .robustness, 15, ["RX-20"], sent: "contact-insert with 1, 4 and 600 bytes after its last field",
                expected: "the next sync contains no such contact"
            ) { conversation in
                try await refuses(conversation) { insert in
                    [1, 4, 600].map { insert.with(insert.bytes.dropLast(12) + [UInt8](repeating: 0, count: $0)) }
                }
            },
            ConformanceCase(
                .robustness, 16, ["RX-19", "FR-19"],
                sent: "contact-insert with a contact id of 0, 4, 7, 9 and 64 bytes",
                expected: "the next sync contains no such contact"
            ) { conversation in
                try await refuses(conversation) { insert in
                    // In every release that sends a contact id, the id follows the URI as a string of 8 bytes.
                    let start = insert.endOfURI
                    guard Array(insert.bytes[start..<(start + 2)]) == [8, 0] else { return [] }
                    return [UInt8(0), 4, 7, 9, 64].map { size in
                        let id = [size, 0] + [UInt8](repeating: 1, count: Int(size))
                        return insert.with(insert.bytes[..<start] + id + insert.bytes.dropLast(12)[(start + 10)...])
                    }
                }
            },
            ConformanceCase(
                .robustness, 17, ["RX-30", "RX-4"],
                sent: "contact-insert with unknown match modes, and with invalid numbers of URI parameters",
                expected: "the next sync contains no such contact"
            ) { conversation in
                try await refuses(conversation) { insert in
                    guard insert.hasMatch else { return [] }
                    let head = insert.bytes.dropLast(16)
                    let modes: [Int32] = [.min, -2, 3, 99, .max]
                    let counts: [Int32] = [.min, -1, 1, 65, 65_536, .max]
                    return modes.map { insert.with(head + [UInt8](littleEndian: $0)) }
                        + counts.map { insert.with(head + [UInt8](littleEndian: 2) + [UInt8](littleEndian: $0)) }
                }
            },
        ]
    }

    /// Sends packets with invalid contacts, and expects that the next sync contains none of these contacts.
    private static func refuses(
        _ conversation: Conversation, _ packets: (EncodedInsert) -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        try conversation.requireVisibleData(of: CapabilityName.contacts)
        let insert = try EncodedInsert(conversation)
        let packets = packets(insert)
        guard !packets.isEmpty else { throw SkippedCase("contacts have no such field in this release") }
        for packet in packets { try await conversation.first.send(packet) }
        guard try await conversation.settle() else { return .failed("no PONG") }
        let isStored = try await conversation.data(of: CapabilityName.contacts).contains { packet in
            String(decoding: packet.bytes, as: UTF8.self).contains(insert.name)
        }
        return .check(!isStored, "\(packets.count) packets, the contact is \(isStored ? "" : "not ")in the sync")
    }
}

/// A valid contact-insert packet, and the offsets at which the cases change it.
private struct EncodedInsert {
    let name: String
    let bytes: [UInt8]
    /// The offset of the first field after the header.
    let body: Int
    let endOfURI: Int
    /// Whether the last field of the packet is the match mode.
    let hasMatch: Bool

    init(_ conversation: Conversation) throws {
        var contact = conversation.newContact()
        var producer = try conversation.producer()
        name = contact.aor.name
        let bytes = try producer.insert(contact)
        self.bytes = bytes
        let uri = Array(contact.uri.utf8)
        contact.matching = .uri
        hasMatch = try producer.insert(contact) != bytes
        body = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3).bodyOffset
        guard let start = bytes.indices.first(where: { bytes[$0...].starts(with: uri) }) else {
            throw ConformanceFault(description: "the packet does not contain the URI of its contact")
        }
        endOfURI = start + uri.count
    }

    /// Returns a packet that consists of `fields` and the original trailer, with a correct length field.
    func with(_ fields: some Collection<UInt8>) -> [UInt8] { (Array(fields) + bytes.suffix(12)).withOwnLength() }
}
