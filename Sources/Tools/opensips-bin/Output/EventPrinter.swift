import BINAnalysis
import BINCapture
import BINCluster
import BINFormats
import BINMessages
import BINNode
import BINServices
import BINTransport
import BINWire
import Synchronization

/// Prints events and received packets immediately. Several tasks can use one printer at the same time.
final class EventPrinter: CapabilityHandler {
    private struct State: ~Copyable {
        let output = OutputBuffer()
        let json: PacketJSON
        let text: PacketText
        var interpreter: Interpreter
        var description = PacketDescription()
        var packets: UInt64 = 0

        init(_ interpreter: Interpreter) {
            json = PacketJSON(output)
            text = PacketText(output, Terminal(), .line, PacketColumns(width: Terminal.width))
            self.interpreter = interpreter
        }
    }

    let isJSON: Bool
    let capability = "*"
    private let filter: PacketFilter?
    private let hep: HEPSender?
    private let state: Mutex<State>

    /// Prints no packets if `filter` is nil.
    /// - Parameter hep: also gets the packets that are printed, or all if `filter` is nil.
    init(isJSON: Bool, interpreter: Interpreter = Interpreter(), filter: PacketFilter? = nil, hep: HEPSender? = nil) {
        self.isJSON = isJSON
        self.filter = filter
        self.hep = hep
        state = Mutex(State(interpreter))
    }

    /// The number of received packets, including those that are not printed.
    var packets: UInt64 { state.withLock { $0.packets } }

    /// Whether the program that reads the output, such as `head`, has closed it.
    var isClosed: Bool { state.withLock { $0.output.isClosed } }

    func show(_ report: EventReport) {
        state.withLock { state in
            if ["command_failed", "disobeyed"].contains(report.name) {
                state.output.append(JournalPriority.error.prefix(on: 1))
            }
            if isJSON {
                state.output.append(
                    line: .object([("time", .seconds(.now)), ("event", .string(report.name))] + report.values))
            } else {
                state.text.event(report.sentence, at: .now)
            }
            state.output.flush()
        }
    }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {
        show(delivery.packet, delivery.header, connection)
    }

    func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
        show(part.packet, part.header, connection)
        return part.count ?? 0
    }

    private func show(_ bytes: [UInt8], _ header: PacketHeader, _ connection: PacketConnection?) {
        state.withLock { state in
            state.packets += 1
            guard filter != nil || hep != nil else { return }
            let packet = bytes.span.bytes
            let unknown = IPEndpoint(.unspecified, port: 0)
            let origin = PacketOrigin(
                time: .now, transport: .tcp, source: connection.map { IPEndpoint($0.remoteAddress) } ?? unknown,
                destination: connection.map { IPEndpoint($0.localAddress) } ?? unknown)
            state.interpreter.interpret(packet, header, from: origin.source.address, into: &state.description)
            state.text.learn(state.description, from: origin)
            if let filter, !filter.isEmpty, !filter.matches(packet, header, state.description, at: origin.time) {
                return
            }
            hep?.send(packet, header, state.description, from: origin)
            guard filter != nil else { return }
            if isJSON {
                state.output.append("{\"time\":" as StaticString)
                state.output.append(seconds: .now)
                state.output.append(",\"event\":\"packet\",\"packet\":" as StaticString)
                state.json.packet(packet, header, state.description, from: origin)
                // Replaces the line break after the packet by the end of the outer object.
                state.output.truncate(to: state.output.count - 1)
                state.output.append("}\n" as StaticString)
            } else {
                state.text.packet(packet, header, state.description, from: origin)
                state.text.flush()
            }
            state.output.flush()
        }
    }
}

extension EventPrinter: EventOutput {
    func complain(_ sentence: String) { Terminal.complain(sentence) }
}
