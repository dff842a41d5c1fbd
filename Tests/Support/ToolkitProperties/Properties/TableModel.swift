import BINMessages
import BINTables
import BINWire

/// A producer, two followers, and a network that an input controls. Packets and logs are tiny, so that each limit is reached.
package struct TableModel: ~Copyable {
    struct Row: TableRow, Equatable {
        static let capability = "model-rows"
        var id = ""
        var value: Int32 = 0

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("id", &id)
            coder.field("value", &value)
        }
    }

    private struct Connection {
        var follower: FollowerState<Row>
        var feed: TableSource.Feed?
        var requests: [[UInt8]]
        var answers: [[UInt8]] = []
    }

    private struct Follower {
        var copy = CopyState(RowFormat<Row>(), wanted: RowKind(Row.self), maximumRows: 100, queueLimit: 8)
        var connection: Connection?
        /// The state that a reader of the changes has built.
        var read: [String: Row] = [:]
        var hasReadCurrent = false

        init() { _ = copy.addReader() }
    }

    private var writer: TableWriter<Row>
    private var source: TableSource
    private var epoch: UInt64 = 1
    private var rows: [String: Row] = [:]
    /// Each state of the table, with the time at which the next one has replaced it.
    private var history: [TablePosition: (rows: [String: Row], end: Duration?)] = [:]
    private var followers = [Follower(), Follower()]
    private var now = Duration.zero
    private var random = SeededRandom(seed: 0)
    /// How often a follower has had a current copy after a step.
    package private(set) var currentCopies = 0

    package init() throws(Violation) {
        do { writer = try TableWriter() } catch { throw Violation("\(error)") }
        source = Self.source(epoch: 1)
        history[position] = (rows, nil)
    }

    static func source(epoch: UInt64) -> TableSource {
        var sizes = TableSource.Sizes()
        (sizes.packet, sizes.write, sizes.log) = (60, 200, 100)
        return TableSource(RowKind(Row.self), epoch: epoch, sizes: sizes)
    }

    private var position: TablePosition { TablePosition(epoch: epoch, revision: source.revision) }

    package mutating func step(_ byte: UInt8) throws(Violation) {
        let (amount, index) = (Int(byte >> 5), Int(byte >> 4 & 1))
        switch byte & 15 {
        case 0, 1: try write(setting: 1, removing: 0)
        case 2: try write(setting: amount * 3, removing: index * amount)
        case 3, 4, 5: try serve(index)
        case 6, 7, 8, 9: try deliver(to: index, 1 + amount * amount)
        case 10, 11: pass(.milliseconds(amount * amount * 50))
        case 12: try read(index)
        case 13 where amount < 4: cut(index)
        case 14 where amount == 0: followers[index] = Follower()
        case 15 where amount == 0: try restart()
        default: break
        }
        for index in followers.indices { try check(index) }
    }

    /// Lets the network work, until each copy and each reader must have the table.
    package mutating func finish() throws(Violation) {
        for index in followers.indices {
            for _ in 0..<40 {
                pass(.milliseconds(10))
                try serve(index)
                try deliver(to: index, .max)
                try read(index)
            }
            let follower = followers[index]
            try require(follower.copy.staleness(at: now) == nil && follower.copy.rows == rows, "a copy stays stale")
            try require(follower.hasReadCurrent && follower.read == rows, "a reader does not get the table")
        }
    }

    // MARK: The producer

    private mutating func write(setting count: Int, removing removals: Int) throws(Violation) {
        // The first two keys are equal, but differ in their bytes.
        let keys = ["\u{E9}", "e\u{301}"] + (0..<20).map { "k\($0)" }
        let removed = (0..<removals).map { _ in keys[random.below(keys.count)] }
        let changed = (0..<count).map { _ in Row(id: keys[random.below(keys.count)], value: Int32(random.below(4))) }
        try write(changed, removing: removed)
    }

    private mutating func write(_ changed: [Row], removing removed: [String]) throws(Violation) {
        let former = position
        do { try writer.prepare(setting: changed, removing: removed) } catch { throw Violation("\(error)") }
        for key in removed { rows[key] = nil }
        for row in changed { rows[row.id] = row }
        guard source.commit(writer.batch) else { return try require(history[former]?.rows == rows, "a change is lost") }
        history[former]?.end = now
        history[position] = (rows, nil)
    }

    private mutating func restart() throws(Violation) {
        history[position]?.end = now
        let kept = rows.values.sorted { $0.id < $1.id }.dropFirst()
        epoch += 1
        do { writer = try TableWriter() } catch { throw Violation("\(error)") }
        source = Self.source(epoch: epoch)
        rows = [:]
        history[position] = (rows, nil)
        try write(Array(kept), removing: [])
        for index in followers.indices { cut(index) }
    }

    private mutating func serve(_ index: Int) throws(Violation) {
        var connection = followers[index].connection ?? connect(followers[index].copy)
        for request in exchange(&connection.requests, with: []) {
            do { try source.receive(request.span.bytes, for: &connection.feed) } catch { throw Violation("\(error)") }
        }
        if var feed = connection.feed {
            connection.answers += splitPackets(source.next(for: &feed))
            connection.feed = feed
        }
        followers[index].connection = connection
    }

    // MARK: The followers

    private func connect(_ copy: CopyState<Row>) -> Connection {
        let follower = copy.follower()
        return Connection(follower: follower, requests: [follower.follow(at: now)])
    }

    private mutating func cut(_ index: Int) {
        followers[index].connection = nil
        followers[index].copy.disconnect(because: "cut", needsSnapshot: false)
    }

    private mutating func pass(_ time: Duration) {
        now += time
        for index in followers.indices {
            let probe = followers[index].copy.probe(at: now)
            followers[index].connection?.requests.append(probe)
        }
    }

    private mutating func deliver(to index: Int, _ count: Int) throws(Violation) {
        let packets = followers[index].connection?.answers.prefix(count) ?? []
        followers[index].connection?.answers.removeFirst(packets.count)
        for packet in packets {
            do throws(TableFault) {
                guard let step = try followers[index].connection?.follower.receive(packet) else { continue }
                try followers[index].copy.take(step, at: now)
            } catch {
                throw Violation("a follower refuses its producer: \(error)")
            }
            try check(index)
        }
    }

    private mutating func read(_ index: Int) throws(Violation) {
        guard let changes = followers[index].copy.changes(for: 1)?() else { return }
        for change in changes {
            let former = change.row.flatMap { followers[index].read[$0.id] }
            switch change {
            case .added: try require(former == nil, "a known row is added")
            case .updated: try require(former != nil, "an unknown row is updated")
            case .removed(let row): try require(former == row, "a removal has another row than the reader")
            case .current, .stale: followers[index].hasReadCurrent = change == .current
            }
            change.apply(to: &followers[index].read)
        }
        let read = followers[index].read
        try require(history.values.contains { $0.rows == read }, "a reader has a part of a batch")
    }

    private mutating func check(_ index: Int) throws(Violation) {
        let copy = followers[index].copy
        guard let position = copy.position else { return }
        try require(history[position]?.rows == copy.rows, "a copy differs from the table at its revision")
        guard copy.staleness(at: now) == nil else { return }
        currentCopies += 1
        let age = now - (history[position]?.end ?? now)
        try require(age < CopyState<Row>.lifetime, "a current copy lacks a change for \(age)")
    }
}

/// Returns the packets at the beginning of a stream.
func splitPackets(_ stream: [UInt8]) -> [[UInt8]] {
    var packets: [[UInt8]] = []
    var rest = stream.span.bytes
    while let header = try? PacketHeader(parsing: rest, framing: .v2_3) {
        packets.append(rest.extracting(first: header.length).array)
        rest = rest.extracting(droppingFirst: header.length)
    }
    return packets
}
