import BINWire
import NIOCore
import Synchronization

/// The open connections of a listener, with their number and packet rate per host (``IPAddress/hostPrefix``).
final class ConnectionRegistry: Sendable {
    enum Refusal: String {
        case total = "total_limit"
        case address = "address_limit"
    }

    private struct Peer {
        var connections = 0
        var rate: PacketRate?
    }

    private struct State {
        var channels: [ObjectIdentifier: (channel: any Channel, closing: CloseReasonBox)] = [:]
        var peers: [IPAddress: Peer] = [:]
        var closed = false
    }

    private let limits: TransportLimits
    private let state = Mutex(State())

    init(limits: TransportLimits) {
        self.limits = limits
    }

    var count: Int { state.withLock { $0.channels.count } }

    /// Registers a connection, or returns the limit that it would exceed.
    func enter(_ channel: any Channel, address: IPAddress, closing: CloseReasonBox) -> Refusal? {
        state.withLock { state in
            guard !state.closed, state.channels.count < limits.connections else { return .total }
            var peer = state.peers[address.hostPrefix] ?? Peer()
            guard peer.connections < limits.connectionsPerAddress else { return .address }
            peer.connections += 1
            state.peers[address.hostPrefix] = peer
            state.channels[ObjectIdentifier(channel)] = (channel, closing)
            return nil
        }
    }

    func leave(_ channel: any Channel, address: IPAddress) {
        state.withLock { state in
            guard state.channels.removeValue(forKey: ObjectIdentifier(channel)) != nil else { return }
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

    /// Refuses further connections and returns the open ones, for the caller to close.
    func close() -> [any Channel] {
        state.withLock { state in
            state.closed = true
            for entry in state.channels.values { entry.closing.set(.shutdown) }
            return state.channels.values.map(\.channel)
        }
    }
}
