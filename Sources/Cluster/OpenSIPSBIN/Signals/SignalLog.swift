import BINFormats
import BINReplica

/// The latest signals of one server, for the agents of the others (PG-15). It does no I/O and reads no clock.
struct SignalLog: Sendable {
    /// A number that changes whenever signals may be missing, and the position after the latest one that a reader has.
    struct Place: Equatable {
        var run: Int64
        var next: Int64
    }

    /// Whether an agent has ever asked. Until then, nothing is kept.
    private(set) var isRead = false
    private var lines = BoundedLog<String>(byteLimit: 4 << 20)
    private var run: Int64

    init(run: Int32) { self.run = Int64(run) }

    var end: Place { Place(run: run, next: lines.end) }

    mutating func append(_ signal: ClusterSignal) {
        guard isRead else { return }
        let line = signal.json.text
        guard line.utf8.count <= ProgramRoute.pieceLimit else { return interrupt() }
        // A comma separates the lines in a page.
        lines.append(line, size: line.utf8.count + 1)
    }

    mutating func interrupt() { run += 1 }

    /// Returns the signals after a place. If the log lacks that, the page is not `whole`, and begins at the end.
    mutating func page(after place: Place?) -> JSONValue {
        isRead = true
        let end = end.next
        let start = place.flatMap { $0.run == run && lines.reaches($0.next) ? $0.next : nil }
        let page = lines.page(from: start ?? end, room: ProgramRoute.pieceLimit + 1).map(\.item)
        let next = (start ?? end) + Int64(page.count)
        return [
            "run": .of(run), "next": .of(next), "whole": .bool(start != nil), "more": .bool(next < end),
            "signals": .array(page.map(JSONValue.verbatim)),
        ]
    }
}
