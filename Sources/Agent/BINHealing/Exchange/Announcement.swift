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
    private var forms: (first: [UInt8]?, repeated: [UInt8]?)?
    /// A number that changes with the packet.
    private(set) var number: Int32 = 0
    private var numberBeforeRestart: Int32 = 0

    private static let stateLimit = 64

    mutating func forget() { (states, hasRestarted, forms) = ([], false, nil) }

    /// Returns the packet for a reader, unless it has that already.
    /// - Parameter known: the ``number`` that the reader has seen last.
    func packet(after known: Int32?) -> [UInt8]? {
        guard let known else { return forms?.first }
        guard known != number else { return nil }
        return known &- numberBeforeRestart > 0 ? forms?.repeated : forms?.first
    }

    /// Takes an update of the server, and the packet that has its texts.
    /// - Parameter floods: whether servers may forward the announcement. It then also reaches servers whose agent is down.
    mutating func note(_ update: CapabilityUpdate, in texts: [UInt8], _ packets: RecordPackets, floods: Bool) {
        if update.sequence == 0 {
            if hasRestarted { forget() }
            (hasRestarted, numberBeforeRestart) = (true, number)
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
        number &+= 1
        let server = update.origin.source
        let unforwarded = floods ? nil : FloodPath.unforwarded(from: server).nodes
        // The doubled server tells observers that a further number 0 is not another start.
        forms = (
            encode(like: update, packets, path: unforwarded ?? [server]),
            encode(like: update, packets, path: unforwarded ?? [server, server])
        )
    }

    private func encode(like own: CapabilityUpdate, _ packets: RecordPackets, path: [Int32]) -> [UInt8]? {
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
        (update.requiresReply, update.path.nodes) = (1, path)
        return packets.encode(update, packets.sync, texts.bytes)
    }
}
