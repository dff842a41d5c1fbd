import BINCapture
import BINFormats
import BINMessages
import BINTables
import BINToolkit
import BINTransport
import BINWire
import Scheduling

/// Follows a replicated table, and prints its changes.
struct TableWatch: Sendable {
    /// A row as the tools show it.
    private struct Row: Identifiable, Sendable {
        /// The bytes of the key.
        let id: [UInt8]
        /// The fields as a JSON object.
        let json: String
    }

    private let follower: TableFollower<Row>
    private let printsJSON: Bool

    init(_ producer: BINEndpoint, _ options: TableOptions, _ catalogue: Catalogue, printsJSON: Bool) throws {
        let format = RowFormat<Row>(
            decode: { try Self.decode($0, catalogue, into: &$1) }, comparison: { { $0.json == $1.json } })
        follower = try TableFollower(format, of: nil, from: PacketSender(to: producer), options)
        self.printsJSON = printsJSON
    }

    /// Reads each row as the body of a packet, so that a schema describes it like any message.
    private static func decode(_ entries: ReceivedEntries, _ catalogue: Catalogue, into edits: inout [RowEdit<Row>])
        throws
    {
        var (interpreter, description) = (Interpreter(release: nil, showing: catalogue), PacketDescription())
        var writer = PacketWriter()
        for index in 0..<entries.count {
            let (key, row, version) = entries[index]
            let id = Array(entries.packet[key])
            guard let version else {
                edits.append(.remove(id))
                continue
            }
            try writer.begin(capability: entries.kind.capability, type: entries.kind.type, version: version)
            try writer.writeRaw(entries.packet.span.bytes.extracting(row))
            try writer.finish(routing: Routing(cluster: 0, source: 0, destination: 0))
            let header = try PacketHeader(datagram: writer.bytes, framing: .v2_3)
            interpreter.interpret(writer.bytes, header, from: .unspecified, into: &description)
            if let failure = description.failure { throw failure }
            let output = OutputBuffer(descriptor: -1, flushThreshold: 256)
            FieldJSON(output).object(description.nodes, writer.bytes)
            edits.append(.set(Row(id: id, json: output.string)))
        }
    }

    /// Returns when the reader has closed the output, or the task is cancelled.
    func run() async throws {
        try await race([
            { @Sendable in try await follower.run() },
            { @Sendable in
                for await changes in follower.changes.batches {
                    // A full pipe must not block the connection.
                    guard await BlockingWork.run({ _ in write(changes) }) else { return }
                }
                // The stream also ends with the follower, whose error must win.
                try await Task.wait(for: .seconds(1))
            },
        ])
    }

    /// Returns false if the reader has closed the output.
    private func write(_ changes: [TableChange<Row>]) -> Bool {
        let (output, now) = (OutputBuffer(), CaptureTime.now)
        let (seconds, time) = (
            JSONValue.seconds(now).text,
            WallClock.local.text(secondsSinceEpoch: now.nanosecondsSinceEpoch / 1_000_000_000)
        )
        for change in changes {
            var reason: String?
            if case .stale(let text) = change { reason = text }
            if printsJSON {
                let detail =
                    change.row.map { #","row":\#($0.json)"# }
                    ?? reason.map { #","reason":\#(JSONValue.string($0).text)"# }
                output.append(#"{"time":\#(seconds),"change":"\#(change.name)"\#(detail ?? "")}"# + "\n")
            } else {
                output.append(
                    line: "\(time)  \(change.name)"
                        + (change.row.map { " \($0.json)" } ?? reason.map { ": \($0)" } ?? ""))
            }
            output.flushIfFull()
        }
        output.flush()
        return !output.isClosed
    }
}
