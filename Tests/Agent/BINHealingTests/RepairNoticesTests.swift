import BINHealing
import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct RepairNoticesTests {
    private var notices = RepairNotices(Pair.packets)

    private func time(_ milliseconds: Int64) -> Instant {
        Instant(nanoseconds: milliseconds * 1_000_000, unixSeconds: 0)
    }

    private mutating func repair(_ kind: Repair.Subject.Kind, _ reason: Repair.Reason, at milliseconds: Int64) {
        notices.note([Repair(.store, Repair.Subject(kind), reason, origin: 2)], at: time(milliseconds))
    }

    /// Returns the reader, the server and the capability of each notice that is due.
    private mutating func told(at milliseconds: Int64) throws -> [String] {
        try notices.take(for: [7, 8], at: time(milliseconds)).flatMap(\.packets).map { packet in
            let bytes = packet.span.bytes
            let opened = try OpenedPacket(bytes, PacketHeader(datagram: bytes, framing: .v2_3))
            let layout = ReplicationLayouts(Pair.packets.release).sync ?? .a
            let message = try GenericMessage(decoding: bytes, range: opened.body, in: layout)
            let subject = RepairNotice(
                tag: Array(packet[message.tag.range]), message: Array(packet[message.message.range]))
            return "\(opened.routing?.destination ?? 0): \(subject?.server ?? 0) \(subject?.capability ?? "")"
        }
    }

    @Test mutating func `each reader hears once of the repairs of half a second`() throws {
        for milliseconds: Int64 in [0, 400] { repair(.contact, .missing, at: milliseconds) }
        let answers = try [499, 500, 10_000].map { try told(at: $0) }
        #expect(answers == [[], ["7: 1 usrloc-contact-repl", "8: 1 usrloc-contact-repl"], []])
    }

    @Test mutating func `carried changes are told once they pause`() throws {
        for milliseconds: Int64 in [0, 4000] { repair(.dialog, .carried, at: milliseconds) }
        let answers = try [8999, 9000].map { try told(at: $0) }
        #expect(answers == [[], ["7: 1 dialog-dlg-repl", "8: 1 dialog-dlg-repl"]])
    }

    @Test mutating func `carried changes that never pause are told once a minute`() throws {
        var times: [Int64] = []
        for second: Int64 in 0...130 {
            repair(.contact, .carried, at: second * 1000)
            if try !told(at: second * 1000).isEmpty { times.append(second) }
        }
        #expect(times == [60, 121])
    }

    @Test mutating func `repairs that change no copy are not told`() throws {
        repair(.contact, .conflict, at: 0)
        repair(.gateway, .missing, at: 0)
        let answer = try told(at: 10_000)
        #expect(answer == [])
        #expect(RepairNotice(tag: Array("script".utf8), message: Array("1 usrloc-contact-repl".utf8)) == nil)
    }
}
