import BINHealing
import BINMessages
import BINWire
import Testing

@Suite struct AnnouncementTests {
    private let layout = ReplicationLayouts(Pair.packets.release).sync ?? .a

    /// Lets server 1 send a CAP_UPDATE.
    private func announce(_ sequence: Int32, _ states: KeyValuePairs<String, Int32>, in pair: inout Pair) throws {
        var (texts, update, node) = (TextArena(), CapabilityUpdate(), NodeCapabilities())
        node.node = 1
        node.capabilities = states.map { name, value in
            var state = CapabilityState()
            (state.capability, state.state) = (texts.add(Array(name.utf8)), value)
            return state
        }
        (update.origin.cluster, update.origin.source, update.path.nodes) = (1, 1, [1])
        (update.sequence, update.timestamp, update.nodes) = (sequence, 500, [node])
        let packet = try #require(update.packet(in: layout, texts: texts.bytes, routing: Pair.packets.routing))
        let now = pair.now
        pair.agents[0]?.log(packet, at: now)
        pair.run(1)
    }

    /// Returns the number, the time and the states of each update that has reached server 2.
    private func passed(_ pair: Pair) throws -> [String] {
        try pair.passed.map { packet in
            let bytes = packet.span.bytes
            let body = try OpenedPacket(bytes, PacketHeader(datagram: bytes, framing: .v2_3)).body
            let update = try CapabilityUpdate(decoding: bytes, range: body, in: layout)
            #expect(update.requiresReply == 1 && update.origin.source == 1 && update.nodes.map(\.node) == [1])
            let states = update.nodes.flatMap(\.capabilities).map {
                "\(String(wire: Array(packet[$0.capability.range])))=\($0.state)"
            }
            return "\(update.sequence) \(update.timestamp) \(states.sorted().joined(separator: " "))"
        }
    }

    @Test func `the peers of a restarted server learn the latest state of each capability`() throws {
        var pair = Pair()
        try announce(0, ["calls": 0, "phones": 0], in: &pair)
        try announce(1, ["phones": 1], in: &pair)
        try announce(2, ["calls": 1], in: &pair)
        #expect(
            try passed(pair) == ["0 500 calls=0 phones=0", "0 501 calls=0 phones=1", "0 502 calls=1 phones=1"])
    }

    @Test(arguments: [(6, 1), (7, 26)])
    func `many servers do not flood number 0`(peers: Int32, length: Int) throws {
        var pair = Pair()
        let (links, now) = (Dictionary(uniqueKeysWithValues: (2...peers + 1).map { ($0, ServerLink(.none)) }), pair.now)
        pair.agents[0]?.tick(links: links, serverStart: pair.starts[0], at: now)
        try announce(0, ["phones": 0], in: &pair)
        let bytes = try #require(pair.passed.first)
        let body = try OpenedPacket(bytes.span.bytes, PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)).body
        let update = try CapabilityUpdate(decoding: bytes.span.bytes, range: body, in: layout)
        #expect(update.path.nodes == Array(repeating: 1, count: length))
    }

    @Test func `nothing is passed before number 0, which undoes no update that has overtaken it`() throws {
        var pair = Pair()
        try announce(1, ["phones": 1], in: &pair)
        try announce(0, ["calls": 0, "phones": 0], in: &pair)
        #expect(try passed(pair) == ["0 500 calls=0 phones=1"])
    }
}
