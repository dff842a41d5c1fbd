import BINMessages
import BINWire

/// The capabilities of a restarted server, as one CAP_UPDATE with number 0 (HE-19).
///
/// The server's own packets would not do: number 0 calls all capabilities unsynced, and each later update corrects only one.
struct Announcement: Sendable {
    private struct State: Sendable {
        let name: [UInt8]
        let value: Int32
        let sequence: Int32
    }

    private var states: [State] = []
    private var hasRestarted = false
    private var timestamp = Int32.min
    /// Nil until the server has sent number 0.
    private(set) var packet: [UInt8]?
    /// A number that changes with ``packet``.
    private(set) var number: Int32 = 0

    private static let stateLimit = 64

    mutating func forget() { (states, hasRestarted, packet) = ([], false, nil) }

    /// Takes an update of the server, and the packet that has its texts.
    /// - Parameter floods: whether servers may forward the announcement. It then also reaches servers whose agent is down.
    mutating func note(_ update: CapabilityUpdate, in texts: [UInt8], _ packets: RecordPackets, floods: Bool) {
        if update.sequence == 0 {
            if hasRestarted { forget() }
            hasRestarted = true
        }
        for state in update.nodes.filter({ $0.node == update.origin.source }).flatMap(\.capabilities) {
            let name = Array(texts[state.capability.range])
            // The processes of a server can send two updates in the wrong order (CL-23).
            states.removeAll { $0.name == name && $0.sequence <= update.sequence }
            guard states.count < Self.stateLimit, (1...WireName.maximumLength).contains(name.count),
                !states.contains(where: { $0.name == name })
            else { continue }
            states.append(State(name: name, value: state.state, sequence: update.sequence))
        }
        guard hasRestarted else { return }
        // A server takes a further number 0 only with a later time (CL-21).
        timestamp = max(update.timestamp, timestamp &+ 1)
        (packet, number) = (encode(like: update, packets, floods: floods), number &+ 1)
    }

    private func encode(like own: CapabilityUpdate, _ packets: RecordPackets, floods: Bool) -> [UInt8]? {
        var (texts, node) = (TextArena(), NodeCapabilities())
        node.node = own.origin.source
        node.capabilities = states.map { state in
            var listed = CapabilityState()
            (listed.capability, listed.state) = (texts.add(state.name), state.value)
            return listed
        }
        var update = CapabilityUpdate()
        (update.origin, update.timestamp, update.nodes) = (own.origin, timestamp, [node])
        // The reply tells the server its donors.
        (update.requiresReply, update.path.nodes) = (1, [node.node])
        if !floods { update.path = .unforwarded(from: node.node) }
        return packets.encode(update, packets.sync, texts.bytes)
    }
}
