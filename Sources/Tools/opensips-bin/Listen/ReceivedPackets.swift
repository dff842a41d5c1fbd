import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINTransport
import BINWire
import ServiceLifecycle
import Synchronization

final class ReceivedPackets: Service {
    private let command: ListenCommand
    private let inbox: PacketInbox
    private let filter: PacketFilter
    private let interpreter: Interpreter
    private let recorder: CaptureRecorder?
    private let state = Mutex((received: 0, hasFailed: false))

    init(_ command: ListenCommand, inbox: PacketInbox) throws {
        self.command = command
        self.inbox = inbox
        filter = try command.selection.filter
        interpreter = try command.selection.interpreter(for: command.release)
        recorder = try command.write.map { try CaptureRecorder(path: $0) }
    }

    /// The number of received packets, and whether writing to the capture file failed.
    var outcome: (received: Int, hasFailed: Bool) { state.withLock { $0 } }

    func run() async {
        await withGracefulShutdownHandler {
            do throws(CaptureRecorder.Failure) {
                try await show()
            } catch {
                Terminal.complain("\(error)")
                state.withLock { $0.hasFailed = true }
            }
        } onGracefulShutdown: {
            self.inbox.finish()
        }
    }

    private func show() async throws(CaptureRecorder.Failure) {
        let output = OutputBuffer()
        var sink = InspectSink(
            output, command.style(output), filter: filter, interpreter: interpreter, verifies: false,
            statistics: false, flushesEachPacket: false)
        let isQuiet = command.quiet
        var remaining = command.count ?? .max
        for await batch in inbox {
            let connection = batch.connection
            let origin = PacketOrigin(
                time: .now, transport: connection.transport == .udp ? .udp : .tcp,
                source: IPEndpoint(connection.remoteAddress), destination: IPEndpoint(connection.localAddress))
            var count = 0
            for index in 0..<batch.count where count < remaining {
                batch.withPacket(at: index) { bytes, header in
                    count += Envelope.statedContent(bytes, header)?.packets ?? 1
                    if !isQuiet { sink.receive(bytes, header, from: origin) }
                    do throws(CaptureError) { try recorder?.append(bytes, from: origin) } catch {
                        Terminal.complain("a packet from \(origin.source) is not recorded: \(error)")
                    }
                }
            }
            state.withLock { $0.received += count }
            remaining -= count
            sink.flush()
            try recorder?.flush()
            // An acknowledged batch has no envelopes, so its count is that of its packets.
            if !output.isClosed { batch.acknowledge(first: count) }
            if remaining <= 0 || output.isClosed { break }
        }
    }
}
