import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINTransport
import BINWire
import ServiceLifecycle
import Synchronization

final class ReceivedPackets: Service {
    enum Style {
        case lines, fields, json, nothing
    }

    private let inbox: PacketInbox
    private let style: Style
    private let display: DisplayArguments
    private let filter: PacketFilter
    private let release: Release?
    private let limit: Int
    private let recorder: CaptureRecorder?
    private let state = Mutex((received: 0, hasFailed: false))

    init(
        inbox: PacketInbox, style: Style, _ display: DisplayArguments, filter: PacketFilter, release: Release?,
        limit: Int,
        recorder: CaptureRecorder?
    ) {
        self.inbox = inbox
        self.style = style
        self.display = display
        self.filter = filter
        self.release = release
        self.limit = limit
        self.recorder = recorder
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
        let sinkStyle: InspectSink.Style =
            switch style {
            case .lines: .text(PacketText(output, display.terminal, .line, display.columns))
            case .fields: .text(PacketText(output, display.terminal, .fields, display.columns))
            case .json: .json(PacketJSON(output))
            case .nothing: .nothing
            }
        var sink = InspectSink(
            output, sinkStyle, filter: filter, release: release, verifies: false, statistics: false,
            flushesEachPacket: false)
        var remaining = limit
        for await batch in inbox {
            let connection = batch.connection
            let origin = PacketOrigin(
                time: .now, transport: connection.transport == .udp ? .udp : .tcp,
                source: IPEndpoint(connection.remoteAddress), destination: IPEndpoint(connection.localAddress))
            let count = min(batch.count, remaining)
            for index in 0..<count {
                batch.withPacket(at: index) { bytes, header in
                    if style != .nothing { sink.receive(bytes, header, from: origin) }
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
