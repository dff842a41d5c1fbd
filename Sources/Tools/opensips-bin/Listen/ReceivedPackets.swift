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
    private let recorder: CaptureRecorder?
    private let state = Mutex((received: 0, hasFailed: false))

    init(_ command: ListenCommand, inbox: PacketInbox, recorder: CaptureRecorder?) throws {
        self.command = command
        self.inbox = inbox
        self.recorder = recorder
        filter = try command.selection.filter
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
            output, command.style(output), filter: filter, release: command.release, verifies: false,
            statistics: false, flushesEachPacket: false)
        let isQuiet = command.quiet
        var remaining = command.count ?? .max
        for await batch in inbox {
            let connection = batch.connection
            let origin = PacketOrigin(
                time: .now, transport: connection.transport == .udp ? .udp : .tcp,
                source: IPEndpoint(connection.remoteAddress), destination: IPEndpoint(connection.localAddress))
            let count = min(batch.count, remaining)
            for index in 0..<count {
                batch.withPacket(at: index) { bytes, header in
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
            if remaining == 0 || output.isClosed { break }
        }
    }
}
