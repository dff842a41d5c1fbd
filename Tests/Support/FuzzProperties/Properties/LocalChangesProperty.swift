import BINMessages
import BINReplica
import BINWire

extension FuzzProperty {
    /// The traffic of a server is any packets. Each change in it is of its own kind, concerns the server, and counts once
    /// for all peers. Silence is a gap.
    static let localChanges = FuzzProperty(
        "local-changes", largestInput: 4096,
        inputs: PacketInputs(
            fixed: nil,
            capabilities: Set(ClusterRecord.Kind.allCases.map(\.capability) + ["clusterer", "clusterer-extra"]))
    ) { input throws(Violation) in
        var servers: [Int32: LocalChanges] = [:]
        try forEachPacket(input) { bytes, header throws(Violation) in
            guard let packet = try? OpenedPacket(bytes, header), let node = packet.node else { return }
            var server = servers[node] ?? LocalChanges(of: node, release: nil)
            defer { servers[node] = server }
            guard let change = server.receive(bytes, header) else { return }
            try require(change.node == node, "a change of node \(node) counts for node \(change.node)")
            try require(change.kind.capability == packet.capability.validatedString(), "a change has another kind")
            // The receiver is in the last four bytes.
            var (copy, later) = (bytes.array, server)
            copy[copy.count - 1] ^= 0x40
            try require(later.receive(copy.span.bytes, header) == nil, "the copy for another peer counts again")
            var other = LocalChanges(of: max(node, packet.routing?.destination ?? 0) &+ 1, release: nil)
            let isInvolved = [node, packet.routing?.destination].contains(.max)
            try require(isInvolved || other.receive(bytes, header) == nil, "a packet between others counts")
        }
        for var server in servers.values {
            server.gaps = []
            server.tick(at: .seconds(10))
            try require(server.gaps.map(\.kinds) == [ClusterRecord.Kind.allCases], "silence is no gap")
        }
    }
}
