import BINAnalysis
import BINCapture
import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct NodeCopiesTests {
    private struct Scene {
        var copies = NodeCopies(release: .newest)
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 9000)
        let other = Contact(AddressOfRecord("bob"), uri: "sip:bob@192.0.2.1", expires: 9000)
        let now: UInt64 = 5000

        var expiries: [UInt64] {
            copies.data(at: time).nodes.flatMap { $0.contacts.siblings(of: contact) }.map(\.expires)
        }
        private var time: CaptureTime { CaptureTime(nanosecondsSinceEpoch: Int64(now) * 1_000_000_000) }

        init() throws {
            contact.lastModified = now
            try take(sync(of: [other]))
        }

        mutating func send(_ action: ContactPublisher.Action, from node: Int32) throws {
            var publisher = try ContactPublisher(for: .newest, routing: routing(node))
            var packets: [[UInt8]] = []
            try publisher.append(action, contact, to: &packets)
            try take(packets)
        }

        /// Returns the packets of a sync from node 1: one with these contacts, and the end.
        func sync(of contacts: [Contact]) throws -> [[UInt8]] {
            var contents = try ChunkContents(for: .newest)
            var packer = try SyncPacker(
                CapabilityName.contacts, dataVersion: contents.contactVersion ?? 0, for: .newest, routing: routing(1))
            var packets: [[UInt8]] = []
            for contact in contacts { try packer.add(try contents.content(of: contact)) { packets.append($0.array) } }
            try packer.end { packets.append($0.array) }
            return packets
        }

        private func routing(_ node: Int32) -> Routing { Routing(cluster: 1, source: node, destination: 9) }

        mutating func take(_ packets: [[UInt8]]) throws {
            for packet in packets {
                let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
                copies.take(packet.span.bytes, header, from: .unspecified, at: time)
            }
        }
    }

    @Test(arguments: [ContactPublisher.Action.insert, .update])
    func `a contact that its sender removes and sends again is there`(action: ContactPublisher.Action) throws {
        var scene = try Scene()
        try scene.send(.insert, from: 1)
        try scene.send(.delete, from: 1)
        #expect(scene.expiries.isEmpty)
        try scene.send(action, from: 1)
        #expect(scene.expiries == [9000])
        scene.contact.expires = 9500
        try scene.send(.update, from: 2)
        #expect(scene.expiries == [9500])
        try scene.send(.delete, from: 1)
        #expect(scene.expiries.isEmpty)
    }

    @Test func `another sender restores a contact only with a later change`() throws {
        var scene = try Scene()
        try scene.send(.delete, from: 2)
        try scene.send(.insert, from: 1)
        #expect(scene.expiries.isEmpty)
        scene.contact.lastModified += 1
        try scene.send(.update, from: 1)
        #expect(scene.expiries == [9000])
    }

    @Test(arguments: [false, true])
    func `a sync does not bring back what was removed while it ran`(isRemoved: Bool) throws {
        var scene = try Scene()
        let firstPacket = try scene.sync(of: [scene.other]).dropLast()
        let rest = try scene.sync(of: [scene.contact])
        try scene.take(Array(firstPacket))
        if isRemoved { try scene.send(.delete, from: 1) }
        try scene.take(rest)
        #expect(scene.expiries == (isRemoved ? [] : [9000]))
    }
}
