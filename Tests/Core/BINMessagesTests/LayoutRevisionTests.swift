import BINWire
import Testing

@testable import BINMessages

struct LayoutRevisionTests {
    /// A message to which 4.0 adds a field in the middle.
    private struct Note: Message {
        static let name: StaticString = "note"
        var (first, added, last) = (Int32(0), Int32(0), Int32(0))

        static func identity(in layout: ContactLayout) -> MessageIdentity? { layout.identity(type: 99) }

        mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
            try visitor.integer("first", &first, .plain, "")
            if visitor.packetVersion >= 6 { try visitor.integer("added", &added, .plain, "") }
            try visitor.integer("last", &last, .plain, "")
        }
    }

    private let revisions = [
        LayoutRevision(name: "U-L", capability: CapabilityName.contacts, version: 6, since: Release(4, 0, 0))
    ]

    @Test func `a revision takes its releases from the last layout, and has its own fields`() throws {
        let candidates = MessageCandidate.all(of: Note.self, .other, in: .k, revisions)
        #expect(candidates.map { "\($0.layouts[0].name) \($0.releases)" } == ["U-K 3.6", "U-L 4.0–4.1"])
        #expect(candidates.map(\.identity.version) == [5, 6])
        #expect(candidates.map { $0.fields.map(\.name) } == [["first", "last"], ["first", "added", "last"]])
        #expect(MessageCandidate.all(of: Note.self, .other, in: .j, revisions).map(\.identity.version) == [3])
    }

    @Test func `only the revision reads a packet with the further field`() throws {
        let candidates = MessageCandidate.all(of: Note.self, .other, in: .k, revisions)
        var filler = Filler(.small)
        var writer = PacketWriter()
        _ = try ReplicationProducer.begin(Note.self, in: .k, version: 6, with: &writer)
        let start = writer.offset
        try candidates[1].fill(&filler, &writer)
        let body = start..<writer.offset
        try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
        let packet = writer.copyBytes()
        #expect(body.count == 12)
        #expect(candidates.map { $0.check(packet.span.bytes, body) } == [.fails, .fits])
    }

    @Test func `a release reads a revision from its first release on`() {
        let readers = [Release(3, 6, 8), Release(4, 0, 0), Release(4, 1, 0)].map {
            revisions.isRead(6, of: CapabilityName.contacts, by: $0)
        }
        #expect(readers == [false, true, true])
        #expect(!revisions.isRead(6, of: CapabilityName.dialogs, by: Release(4, 1, 0)))
    }
}
