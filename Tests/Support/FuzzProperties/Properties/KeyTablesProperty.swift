import BINGossip
import BINMessages
import BINWire

extension FuzzProperty {
    /// Two members change their tables while packets are lost, repeated or late, and while they restart. Afterwards, each
    /// knows the values of the other, and both agree on the value that counts.
    static let keyTables = FuzzProperty(
        "key-tables", largestInput: 300, inputs: PlainInputs(examples: [Array(0...120)])
    ) { input throws(Violation) in
        var pair = TablePair()
        for byte in input.array.prefix(300) { pair.step(byte) }
        for _ in 0..<60 {
            pair.wait(.milliseconds(500))
            for _ in 0..<1000 where !pair.packets.isEmpty { pair.deliver(at: 0) }
        }
        let views = pair.members.map { member in
            [1, 2].map { member.sharedKeys(of: $0, at: pair.now).map { [$0.key, $0.value] } }
        }
        try require(views[0] == views[1], "the members know different values")
        for key: UInt8 in 0..<4 {
            let values = pair.members.map { $0.currentValue(of: [key], at: pair.now)?.value }
            try require(values[0] == values[1], "the members disagree on the value that counts")
        }
    }
}

private struct TablePair {
    var members: [GossipMember] = []
    var packets: [(message: GossipMessage, sender: Int)] = []
    var now = Instant(nanoseconds: 0, unixSeconds: 1_790_000_000)

    init() { members = [fresh(0), fresh(1)] }

    private func url(_ index: Int) -> BINEndpoint { BINEndpoint(host: "10.0.0.\(index + 1)", port: 5555) }

    private func fresh(_ index: Int) -> GossipMember {
        var configuration = GossipConfiguration(cluster: 1, node: Int32(index + 1), url: url(index))
        configuration.neighbours = [url(1 - index)]
        (configuration.limits.keys, configuration.limits.datagramBytes, configuration.limits.packetBytes) = (
            4, 200, 400
        )
        var member = GossipMember(configuration, seed: UInt64(index), at: now)
        member.start(at: now)
        return member
    }

    private mutating func act(_ index: Int, _ body: (inout GossipMember, Instant) -> Void) {
        body(&members[index], now)
        for case .send(let packet) in exchange(&members[index].actions, with: []) where packets.count < 200 {
            packets.append((packet.message, index))
        }
    }

    mutating func wait(_ time: Duration) {
        now = now.advanced(by: time)
        for index in members.indices { act(index) { $0.tick(at: $1) } }
    }

    mutating func deliver(at position: Int) {
        guard !packets.isEmpty else { return }
        let (message, sender) = packets.remove(at: position % packets.count)
        let source = PacketSource(address: url(sender).address ?? .unspecified, connection: 1, isStream: true)
        act(1 - sender) { $0.take(message, from: Int32(sender + 1), source, at: $1) }
    }

    mutating func step(_ byte: UInt8) {
        let (index, key) = (Int(byte >> 7), [byte >> 4 & 3])
        switch byte & 15 {
        case 0...5:
            let value = byte & 15 < 2 ? nil : [UInt8](repeating: byte, count: Int(byte % 90))
            let lifetime: Duration? = byte & 15 == 5 ? .seconds(3) : nil
            act(index) { try? $0.share(key, value, lifetime: lifetime, replaces: byte & 64 != 0, at: $1) }
        case 6...9: for _ in 0...byte >> 4 { deliver(at: 0) }
        case 10: deliver(at: Int(byte >> 4))
        case 11: packets.removeFirst(min(packets.count, Int(byte >> 4)))
        case 12: packets += packets.prefix(2)
        case 13, 14: wait(.milliseconds(3 + 70 * Int(byte >> 4)))
        default:
            now = now.advanced(by: .seconds(2))
            members[index] = fresh(index)
        }
    }
}
