import BINWire
import Synchronization

/// The open connections of a listener, with their number and packet rate per host (``IPAddress/hostPrefix``).
final class ConnectionRegistry: Sendable {
    enum Refusal: String {
        case total = "total_limit"
        case address = "address_limit"

        /// The reason for the peer and for the log.
        func explanation(_ limits: TransportLimits) -> String {
            switch self {
            case .total: "it is closing, or has reached its limit of \(limits.connections) connections"
            case .address: "it has reached its limit of \(limits.connectionsPerAddress) connections per address"
            }
        }
    }

    private struct Peer {
        var connections = 0
        var rate: PacketRate?
    }

    private struct State {
        var open: [ObjectIdentifier: AnswerWriter] = [:]
        var peers: [IPAddress: Peer] = [:]
        var closed = false
    }

    private let limits: TransportLimits
    private let state = Mutex(State())
    /// Whether the listener has closed a connection on which packets still arrived.
    let hasCutOff = Atomic(false)

    init(limits: TransportLimits) {
        self.limits = limits
    }

    var count: Int { state.withLock { $0.open.count } }

    /// Registers a connection, or returns the limit that it would exceed.
    func enter(_ connection: AnswerWriter, address: IPAddress) -> Refusal? {
        state.withLock { state in
            guard !state.closed, state.open.count < limits.connections else { return .total }
            var peer = state.peers[address.hostPrefix] ?? Peer()
            guard peer.connections < limits.connectionsPerAddress else { return .address }
            peer.connections += 1
            state.peers[address.hostPrefix] = peer
            state.open[ObjectIdentifier(connection)] = connection
            return nil
        }
    }

    func leave(_ connection: AnswerWriter) { state.withLock { $0.open[ObjectIdentifier(connection)] = nil } }

    /// Call this when a connection can bring no further packets. While it waits for the consumer, its host may open another.
    func endInput(from address: IPAddress) {
        state.withLock { state in
            guard var peer = state.peers[address.hostPrefix] else { return }
            peer.connections -= 1
            state.peers[address.hostPrefix] = peer.connections > 0 ? peer : nil
        }
    }

    /// Counts `packets` towards the packet rate of an address. Returns how long to pause reading from that address.
    func charge(_ packets: Int, address: IPAddress) -> Duration {
        guard let perSecond = limits.packetsPerSecond else { return .zero }
        return state.withLock { state in
            guard var peer = state.peers[address.hostPrefix] else { return .zero }
            let now = ContinuousClock.now
            var rate = peer.rate ?? PacketRate(perSecond: perSecond, now: now)
            let wait = rate.take(packets, now: now)
            peer.rate = rate
            state.peers[address.hostPrefix] = peer
            return wait
        }
    }

    /// Refuses further connections, and begins to close the open ones, which it returns.
    @discardableResult
    func close(_ request: CloseRequest) -> [AnswerWriter] {
        let open = state.withLock { state in
            state.closed = true
            return Array(state.open.values)
        }
        for connection in open { connection.close(request) }
        return open
    }
}
