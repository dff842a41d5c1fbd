import BINWire
import NIOCore
import Scheduling
import Synchronization

/// The socket of a listener in memory. Each ``MemoryOutlet`` puts its packets straight into the inbox.
final class MemorySocket: ListeningSocket {
    enum Phase { case open, closing, ended }

    let packets: PacketInbox
    let counters = TransportCounters(transport: "memory")
    let localAddress: SocketAddress
    let configuration: PacketListener.Configuration
    /// Its subscribers also learn of the consumer's progress.
    let phase = Published(Phase.open)
    /// The outlets that a closing socket waits for.
    let outlets = Mutex<[ObjectIdentifier: MemoryOutlet]>([:])

    init(_ configuration: PacketListener.Configuration) {
        guard let address = try? SocketAddress(ipAddress: "127.0.0.1", port: 0) else {
            preconditionFailure("it is valid")
        }
        localAddress = address
        self.configuration = configuration
        packets = PacketInbox(acknowledgesByItself: !configuration.acknowledges)
    }

    func serve() async throws {
        defer { phase.update { $0 = .ended } }
        try? await phase.wait { $0 != .open }
        _ = try? await within(configuration.drainTimeout) {
            try await self.phase.wait { _ in self.outlets.withLock { Array($0.values) }.allSatisfy(\.isHandled) }
        }
        for outlet in outlets.withLock({ Array($0.values) }) { outlet.repliesInbox.finish() }
    }

    func close() { phase.update { if $0 == .open { $0 = .closing } } }
}
