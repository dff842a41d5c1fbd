import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINTransport
import BINWire
import Scheduling
import ServiceLifecycle
import Synchronization

final class ReceivedPackets: Service {
    private let command: ListenCommand
    private let inbox: PacketInbox
    private let filter: PacketFilter
    private let interpreter: Interpreter
    private let recorder: CaptureRecorder?
    private let state = Mutex((received: 0, hasFailed: false))

    /// The number of packets that are printed before they are acknowledged.
    private static let packetsAtOnce = 32

    init(
        _ command: ListenCommand, _ inbox: PacketInbox, _ filter: PacketFilter, _ interpreter: Interpreter,
        _ recorder: CaptureRecorder?
    ) {
        self.command = command
        self.inbox = inbox
        self.filter = filter
        self.interpreter = interpreter
        self.recorder = recorder
    }

    /// The number of received packets, and whether writing to the capture file failed.
    var outcome: (received: Int, hasFailed: Bool) { state.withLock { $0 } }

    func run() async {
        await withGracefulShutdownHandler {
            do throws(CommandFailure) {
                try await withBlockingThread { () throws(CommandFailure) in try await show() }
            } catch {
                Terminal.complain("\(error)")
                state.withLock { $0.hasFailed = true }
            }
        } onGracefulShutdown: {
            self.inbox.finish()
        }
    }

    private func show() async throws(CommandFailure) {
        let output = OutputBuffer()
        var sink = InspectSink(
            output, command.style(output), filter: filter, interpreter: interpreter, verifies: false,
            statistics: false, flushesEachPacket: false)
        var remaining = command.count ?? .max
        for await batch in inbox {
            let origin = Self.origin(of: batch)
            let (taken, count) = record(batch, from: origin, atMost: remaining)
            remaining -= count
            try recorder?.flush()
            if batch.needsAcknowledgement { try await synchronise() }
            for index in 0..<taken where command.printsPackets && !output.isClosed {
                batch.withPacket(at: index) { sink.receive($0, $1, from: origin) }
                // A slow reader of the output must not look like one that has stopped.
                guard index % Self.packetsAtOnce == Self.packetsAtOnce - 1 else { continue }
                sink.flush()
                if !output.isClosed { batch.acknowledge(first: index + 1) }
            }
            sink.flush()
            if !output.isClosed { batch.acknowledge(first: taken) }
            if remaining <= 0 || output.isClosed { break }
        }
        try await synchronise()
    }

    /// Counts and records the first packets of a batch. Returns their number, and that number with the packets in envelopes.
    private func record(_ batch: InboundPackets, from origin: PacketOrigin, atMost limit: Int) -> (
        taken: Int, count: Int
    ) {
        var (taken, count) = (0, 0)
        while taken < batch.count, count < limit {
            batch.withPacket(at: taken) { bytes, header in
                count += Envelope.statedContent(bytes, header)?.packets ?? 1
                do throws(CaptureError) { try recorder?.append(bytes, from: origin) } catch {
                    Terminal.complain("a packet from \(origin.source) is not recorded: \(error)")
                    state.withLock { $0.hasFailed = true }
                }
            }
            taken += 1
        }
        state.withLock { $0.received += count }
        return (taken, count)
    }

    private func synchronise() async throws(CommandFailure) {
        guard let file = recorder?.file else { return }
        try await BlockingWork.run { (_) throws(CommandFailure) in try file.synchronise() }
    }

    private static func origin(of batch: InboundPackets) -> PacketOrigin {
        let connection = batch.connection
        let (source, local) = (IPEndpoint(connection.remoteAddress), IPEndpoint(connection.localAddress))
        // A socket at [::] also gets datagrams of IPv4, and does not tell their destination.
        let isMixed = local.address.isIPv6 && !source.address.isIPv6
        return PacketOrigin(
            time: .now, transport: connection.transport == .udp ? .udp : .tcp, source: source,
            destination: isMixed ? IPEndpoint(.unspecified, port: local.port) : local)
    }
}
