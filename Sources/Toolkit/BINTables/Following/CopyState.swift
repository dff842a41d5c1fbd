/// The state machine of a follower's copy: its rows, whether they are current, and what each reader has yet to get.
///
/// Times count from any fixed moment, on the follower's own clock.
package struct CopyState<Row: Identifiable & Sendable>: Sendable where Row.ID: Sendable {
    /// The time between two probes.
    package static var probePeriod: Duration { .milliseconds(500) }
    /// How long after its probe an answer keeps the copy current (TB-14).
    package static var lifetime: Duration { .seconds(4) }

    private let format: RowFormat<Row>
    private let wanted: RowKind?
    private let maximumRows: Int
    package private(set) var rows: [Row.ID: Row] = [:]
    /// The state of the table that `rows` equal; nil before the first snapshot is whole.
    package private(set) var position: TablePosition?
    /// The table, if the next connection may go on from `position`.
    private var resumable: RowKind?
    /// The time of the latest probe that was answered.
    package private(set) var confirmed: Duration?
    /// The reason that readers were last told; nil at the start, and while the copy is current.
    package private(set) var staleReason: String?
    private var readers: ChangeReaders<Row>

    /// - Parameter queueLimit: the number of changes that may wait for a reader before they are merged.
    package init(_ format: RowFormat<Row>, wanted: RowKind?, maximumRows: Int, queueLimit: Int = 65536) {
        readers = ChangeReaders(limit: queueLimit)
        self.format = format
        self.wanted = wanted
        self.maximumRows = maximumRows
    }

    private static var unconfirmed: String { "the producer is silent, or its changes arrive too slowly" }

    /// Returns nil if the copy is current.
    package func staleness(at now: Duration) -> String? {
        guard staleReason == nil else { return staleReason }
        guard let confirmed else { return "the first snapshot has not arrived yet" }
        return now < confirmed + Self.lifetime ? nil : Self.unconfirmed
    }

    // MARK: The connection

    /// Returns the state for a new connection.
    package func follower() -> FollowerState<Row> {
        let place = resumable.flatMap { kind in position.map { (kind, $0) } }
        return FollowerState(format, wanted: wanted, resuming: place, maximumRows: maximumRows)
    }

    /// Returns the PROBE to send now. Call this each ``probePeriod``, because it also notices a silent producer.
    package mutating func probe(at now: Duration) -> [UInt8] {
        if staleReason == nil, confirmed != nil, let reason = staleness(at: now) { becomeStale(reason) }
        return TablePacket.probe(revision: resumable == nil ? 0 : position?.revision ?? 0, probe: now.probe).bytes
    }

    package mutating func take(_ step: consuming FollowerState<Row>.Step, at now: Duration) throws(TableFault) {
        switch consume step {
        case .snapshotBegins:
            resumable = nil
            if staleReason == nil, confirmed != nil { becomeStale("the copy has fallen behind, and needs a snapshot") }
        case .edits(var edits, let revision):
            var changes: [TableChange<Row>]? = readers.prepare(at: rows) ? [] : nil
            format.apply(&edits, &rows, &changes)
            position?.revision = revision
            if let changes { readers.tell(changes) }
            guard rows.count <= maximumRows else { throw .tooManyRows(maximumRows) }
        case .current(let snapshot, let kind, let position, let rowCount, let probe):
            let count = snapshot?.count ?? rows.count
            guard count == rowCount else {
                throw TableFault(
                    "the copy has \(count) rows and the table \(rowCount), so both sides differ in the key 'id'")
            }
            if let snapshot {
                readers.suspend(at: rows)
                rows = snapshot
            }
            self.position = position
            resumable = kind
            confirm(asOf: min(now, .nanoseconds(probe)), at: now)
        }
    }

    private mutating func confirm(asOf time: Duration, at now: Duration) {
        confirmed = max(time, confirmed ?? time)
        guard now < time + Self.lifetime else { return becomeStale(Self.unconfirmed) }
        staleReason = nil
        readers.tell(.current, at: rows)
    }

    /// Notes the end of a connection.
    /// - Parameter needsSnapshot: true after a fault. Going on from the same revision would meet that fault again.
    package mutating func disconnect(because reason: String, needsSnapshot: Bool) {
        if needsSnapshot { resumable = nil }
        becomeStale(reason)
    }

    private mutating func becomeStale(_ reason: String) {
        staleReason = reason
        readers.tell(.stale(reason), at: rows)
    }

    // MARK: Readers

    /// Returns the number of a new reader, whose first changes are the rows of the copy.
    package mutating func addReader() -> Int { readers.add() }

    /// The number of changes that wait for the slowest reader.
    package var waitingChanges: Int { readers.longestQueue }

    package mutating func removeReader(_ number: Int) { readers.remove(number) }

    /// Returns a function that gives the waiting changes of a reader; nil if none wait. They end with a whole batch.
    ///
    /// The function can take long for a large table, so call it after releasing a lock.
    package mutating func changes(for number: Int) -> (@Sendable () -> [TableChange<Row>])? {
        switch readers.take(number) {
        case nil: return nil
        case .changes(let changes)?: return { changes }
        case .difference(let former, let status)?:
            return { [format, rows] in format.difference(from: former, to: rows) + status }
        }
    }
}
