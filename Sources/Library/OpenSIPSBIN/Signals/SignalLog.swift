import BINFormats

/// The latest signals of one server, for the agents of the others (PG-15). It does no I/O and reads no clock.
struct SignalLog: Sendable {
    /// A number that changes whenever signals may be missing, and the position after the latest one that a reader has.
    struct Place: Equatable {
        var run: Int64
        var next: Int64
    }

    /// Whether an agent has ever asked. Until then, nothing is kept.
    private(set) var isRead = false
    private var lines: [String] = []
    private var first: Int64 = 0
    private var bytes = 0
    private var run: Int64

    private static let byteLimit = 4 << 20

    init(run: Int32) { self.run = Int64(run) }

    var end: Place { Place(run: run, next: first + Int64(lines.count)) }

    mutating func append(_ signal: ClusterSignal) {
        guard isRead else { return }
        let line = signal.json.text
        guard line.utf8.count <= ProgramRoute.pieceLimit else { return interrupt() }
        if bytes > Self.byteLimit {
            first += Int64(lines.count / 2)
            lines.removeFirst(lines.count / 2)
            bytes = lines.reduce(0) { $0 + $1.utf8.count }
        }
        lines.append(line)
        bytes += line.utf8.count
    }

    mutating func interrupt() { run += 1 }

    /// Returns the signals after a place. If the log lacks that, the page is not `whole`, and begins at the end.
    mutating func page(after place: Place?) -> JSONValue {
        isRead = true
        let end = end.next
        let start = place.flatMap { $0.run == run && (first...end).contains($0.next) ? $0.next : nil }
        var size = 0
        let page = lines[Int((start ?? end) - first)...].prefix { line in
            size += line.utf8.count + 1
            return size <= ProgramRoute.pieceLimit + 1
        }
        let next = (start ?? end) + Int64(page.count)
        return [
            "run": .of(run), "next": .of(next), "whole": .bool(start != nil), "more": .bool(next < end),
            "signals": .array(page.map(JSONValue.verbatim)),
        ]
    }
}
