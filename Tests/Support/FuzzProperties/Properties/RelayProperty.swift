import BINMessages
import BINRelay
import BINReplica
import BINWire

extension FuzzProperty {
    /// Under any cuts and replacements, all servers get each registered phone, and a phone that has left stays away. Valid
    /// messages with extreme numbers stop nothing.
    static let relay = FuzzProperty(
        "relay", largestInput: 120,
        inputs: PlainInputs(examples: [Array(0...60), [0, 8, 5, 3, 8, 6, 8, 7, 8, 0x19, 0x2A]])
    ) { input throws(Violation) in
        var bench = RelayBench()
        for byte in input.array { bench.step(byte) }
        try bench.settle()
    }
}

/// Server 1 changes its release, server 2 has a new one, and server 3 an old one.
private struct RelayBench {
    private static let (old, new) = (Release(3, 4, 18), Release(4, 0, 1))
    private static let times: [UInt64] = [0, 1, .max, .max - 2, 1 << 63, (1 << 63) - 1, 1 << 32, 1_700_009_000]
    private static let numbers: [Int32] = [0, -1, .max, .min]

    private var cluster = RelayedCluster([1: old, 2: new, 3: old])
    private var phones: [Int: Contact] = [:]
    private var number: Int32 = 0

    init() {
        cluster.start()
        // If no phone were left, the relay would conclude that the servers have lost theirs.
        register(4, at: 3)
    }

    mutating func step(_ byte: UInt8) {
        let choice = Int(byte >> 4)
        let node = Int32(choice / 4 % 3 + 1)
        number += 1
        switch byte & 15 {
        case 0, 1, 2: register(choice % 4, at: node)
        case 3, 4:
            guard let contact = phones.removeValue(forKey: choice % 4) else { return }
            try? cluster.broadcast(from: node) { try $0.delete(contact.key) }
        case 5: cluster.isCut = true
        case 6: cluster.isCut = false
        case 7:
            cluster.isCut = false
            cluster.run(for: 3)
            cluster.replace(1, by: choice < 8 ? Self.old : Self.new)
            cluster.run(for: 4)
        case 9, 10: sendExtremes(choice, byte & 1 == 0, from: node)
        default: cluster.run(for: 1 + choice / 8)
        }
    }

    private mutating func register(_ slot: Int, at node: Int32) {
        var contact = Contact(AddressOfRecord("phone\(slot)"), uri: "sip:\(number)@192.0.2.1", expires: 2_000_000_000)
        contact.callID = "\(number)"
        contact = phones[slot] ?? contact
        (contact.cseq, contact.lastModified) = (number, UInt64(cluster.now.unixSeconds))
        phones[slot] = contact
        try? cluster.broadcast(from: node) { try $0.update(contact) }
    }

    private mutating func sendExtremes(_ choice: Int, _ isContact: Bool, from node: Int32) {
        let value = Self.numbers[choice % 4]
        guard !isContact else {
            var contact = Contact(
                AddressOfRecord("odd"), uri: "sip:\(number % 3)", expires: Self.times[Int(number) % 8])
            (contact.callID, contact.cseq, contact.lastModified) = ("\(number % 2)", value, Self.times[choice % 8])
            try? cluster.broadcast(from: node) { choice < 14 ? try $0.update(contact) : try $0.delete(contact.key) }
            return
        }
        var (state, texts) = (DialogState(), TextArena())
        (state.callID, state.hashID, state.state) = (texts.add("call"), value, 4)
        (state.startTime, state.timeout) = (value, Self.numbers[Int(number) % 4])
        try? cluster.broadcast(from: node) { try $0.update(state, texts: texts.bytes, variables: [], profiles: []) }
        let pipe = PipeCount(name: "pipe", algorithm: .tailDrop, limit: value, count: Self.numbers[Int(number) % 4])
        if var producer = try? ReplicationProducer(
            for: Self.old, routing: Routing(cluster: 1, source: 3, destination: 1)),
            let packet = try? producer.pipeCounts([pipe]).first
        {
            try? cluster.broadcast(from: 3) { _ in packet }
        }
    }

    mutating func settle() throws(Violation) {
        cluster.isCut = false
        cluster.run(for: 30)
        try require(cluster.relay.gap == nil, "the relay stays stale")
        let expected = Set(phones.values.map { "\($0.uri) \($0.cseq)" })
        for node: Int32 in [1, 2, 3] {
            let held = Set(cluster.contacts(of: node).filter { $0.aor.name != "odd" }.map { "\($0.uri) \($0.cseq)" })
            // An old server keeps a phone of which the relay has heard neither the arrival nor the departure.
            let isRight = node == 2 ? held == expected : held.isSuperset(of: expected)
            try require(isRight, "server \(node) has \(held.sorted()) instead of \(expected.sorted())")
        }
    }
}
