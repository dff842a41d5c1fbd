import BINWire
import NIOCore
import Scheduling
import Synchronization

/// Sends the packets of a ``PacketSender`` to a listener in the same process.
final class MemoryOutlet: PacketOutlet {
    let repliesInbox = PacketInbox(maximumUnreadBytes: TransportLimits().unreadBytes)
    let counters = TransportCounters(transport: "memory")
    private let socket: MemorySocket
    private let framing: Framing
    private let stream: ReceivedStream
    /// The listener's end.
    private let connection: PacketConnection
    /// The number of packets so far. The lock also keeps their order.
    private let sent = Mutex<UInt64>(0)

    init(_ sender: PacketSender, to socket: MemorySocket) {
        self.socket = socket
        framing = sender.framing
        let (address, inbox) = (socket.localAddress, repliesInbox)
        let answering = PacketConnection(transport: .bin, remote: address, local: address) { _ throws(SendError) in
            throw .closed
        }
        connection = PacketConnection(transport: .bin, remote: address, local: address) { packets throws(SendError) in
            try await Self.answer(packets, in: sender.framing, to: inbox, from: answering)
        } close: {
            inbox.finish()
            socket.phase.subscribers.ring()
        }
        stream = ReceivedStream(isAcknowledged: false, host: connection.host)
    }

    private static func answer(
        _ packets: [UInt8], in framing: Framing, to inbox: PacketInbox, from connection: PacketConnection
    ) async throws(SendError) {
        _ = try PacketCheck.count(packets.span.bytes, framing: framing, maximum: Framing.maximumLength)
        while inbox.isFull {
            do { try await Task.wait(for: .milliseconds(1)) } catch { throw .cancelled }
        }
        inbox.deliver(packets, framing: framing, from: connection)
    }

    var deliveredCount: Int { Int(stream.progress.delivered) }
    private var unhandled: Int { Int(sent.withLock { $0 }) - deliveredCount }
    var isHandled: Bool { unhandled == 0 }

    nonisolated(nonsending) func run(_ feed: nonisolated(nonsending) () async -> Void) async -> OutletReport {
        _ = stream.attach(connection.id, confirmed: 0) { [phase = socket.phase] _ in phase.subscribers.ring() }
        socket.outlets.withLock { $0[ObjectIdentifier(self)] = self }
        if socket.phase.value == .ended { connection.close() }
        await feed()
        try? await waitForDelivery()
        socket.outlets.withLock { $0[ObjectIdentifier(self)] = nil }
        connection.close()
        let failure = TransportError(.packetsLost, "the listener has ended before it had handled \(unhandled) packets")
        return OutletReport(sent: deliveredCount, lost: unhandled, failure: isHandled ? nil : failure)
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
        let limits = socket.configuration.limits
        let count = try PacketCheck.count(packet.span.bytes, framing: framing, maximum: limits.maximumPacketLength)
        try await wait { unhandled < limits.unreadPackets && !socket.packets.isFull }
        guard socket.phase.value == .open, connection.isOpen else { throw .closed }
        sent.withLock { sent in
            let receipt = ReceivedStream.Receipt(stream, numbers: (sent + 1)..<(sent + 1 + UInt64(count)))
            sent += UInt64(count)
            socket.packets.deliver(packet, framing: framing, from: connection, receipt: receipt)
        }
        counters.add(.packetsSent, count)
        socket.counters.add(.packetsReceived, count)
    }

    nonisolated(nonsending) func waitForDelivery() async throws(SendError) { try await wait { isHandled } }

    private nonisolated(nonsending) func wait(until isDone: () -> Bool) async throws(SendError) {
        guard !isDone() else { return }
        do { try await socket.phase.wait { $0 == .ended || isDone() } } catch { throw .cancelled }
        guard socket.phase.value != .ended || isDone() else { throw .closed }
    }
}
