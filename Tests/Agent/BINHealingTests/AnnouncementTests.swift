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

    private func decode(_ packet: [UInt8]) throws -> CapabilityUpdate {
        let bytes = packet.span.bytes
        let body = try OpenedPacket(bytes, PacketHeader(datagram: bytes, framing: .v2_3)).body
        return try CapabilityUpdate(decoding: bytes, range: body, in: layout)
    }

    /// Returns the number, the time and the states of each update that has reached server 2.
    private func passed(_ pair: Pair) throws -> [String] {
        try pair.passed.map { packet in
            let update = try decode(packet)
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

    @Test(arguments: [(6, [1, 2]), (7, [26, 26])] as [(Int32, [Int])])
    func `the path marks repetitions, and keeps many servers from flooding`(peers: Int32, lengths: [Int]) throws {
        var pair = Pair()
        let links = Dictionary(uniqueKeysWithValues: (2...peers + 1).map { ($0, ServerLink(.none)) })
        for number in Int32(0)...1 {
            let now = pair.now
            pair.agents[0]?.tick(links: links, serverStart: pair.starts[0], at: now)
            try announce(number, ["phones": number], in: &pair)
        }
        #expect(try pair.passed.map { try decode($0).path.nodes } == lengths.map { Array(repeating: 1, count: $0) })
    }

    @Test func `a reader gets one unmarked update for each restart, even if it misses the first`() throws {
        var pair = Pair()
        for _ in 0..<2 {
            pair.agentsAreLinked = false
            try announce(0, ["phones": 0], in: &pair)
            pair.agentsAreLinked = true
            try announce(1, ["calls": 1], in: &pair)
            try announce(2, ["phones": 1], in: &pair)
        }
        #expect(try pair.passed.map { try decode($0).path.nodes } == [[1], [1, 1], [1], [1, 1]])
    }

    @Test func `nothing is passed before number 0, which undoes no update that has overtaken it`() throws {
        var pair = Pair()
        try announce(1, ["phones": 1], in: &pair)
        try announce(0, ["calls": 0, "phones": 0], in: &pair)
        #expect(try passed(pair) == ["0 500 calls=0 phones=1"])
    }
}
