import BINMessages
import BINWire

/// The state machine of a follower on one connection. It collects snapshots and batches until they are whole.
///
/// This state is separate from the ``CopyState``, so that decoding does not delay look-ups.
package struct FollowerState<Row: Identifiable & Sendable>: Sendable where Row.ID: Sendable {
    /// The effect of a packet on the copy.
    package enum Step {
        case snapshotBegins
        /// Whole batches.
        case edits([RowEdit<Row>], revision: Int)
        /// The producer had no further revision when it got a probe. `snapshot` is the new copy, if one has ended.
        case current(snapshot: [Row.ID: Row]?, RowKind, TablePosition, rowCount: Int, probe: UInt64)
    }

    private let format: RowFormat<Row>
    private let wanted: RowKind?
    private let maximumRows: Int
    /// The table, and the revision in the last packet; nil until a SNAPSHOT, unless the follower has a copy.
    private var place: (kind: RowKind, position: TablePosition)?
    private var snapshot: [Row.ID: Row]?
    /// The edits of a batch that goes on in the next packet.
    private var batch: [RowEdit<Row>] = []
    private var isInBatch = false

    /// The maximum number of rows to reserve memory for, because the count in a SNAPSHOT can be wrong.
    private static var reservedRows: Int { 1 << 20 }

    init(_ format: RowFormat<Row>, wanted: RowKind?, resuming place: (RowKind, TablePosition)?, maximumRows: Int) {
        self.format = format
        self.wanted = wanted
        self.place = place
        self.maximumRows = maximumRows
    }

    /// Returns the first packet of the connection.
    package func follow(at now: Duration) -> [UInt8] {
        TablePacket.follow(wanted, place?.position ?? TablePosition(), probe: now.probe).bytes
    }

    /// - Throws: the reason why the connection must end, and the copy must be replaced by a snapshot.
    package mutating func receive(_ packet: [UInt8]) throws(TableFault) -> Step? {
        switch try TablePacket(unsafe packet.span.bytes) {
        case nil: return nil
        case .refusal(let reason)?: throw TableFault(String(reason.prefix(300)).printable)
        case .follow?, .probe?: throw TableFault("the peer is a follower, and not the producer of a table")
        case .snapshot(let kind, let position, let rowCount)?:
            if let wanted, wanted != kind { throw TableFault("the producer has the table \(kind), and not \(wanted)") }
            place = (kind, position)
            snapshot = Dictionary(minimumCapacity: min(rowCount, maximumRows, Self.reservedRows))
            batch = []
            isInBatch = false
            return .snapshotBegins
        case .update(let previous, let revision, let continues, let entries)?:
            guard let (kind, position) = place, previous == position.revision, revision >= previous else {
                throw Self.gap
            }
            place?.position.revision = revision
            isInBatch = continues
            try decode(ReceivedEntries(packet: packet, kind: kind, entries: entries))
            return try endUpdate(at: revision)
        case .current(let revision, let rowCount, let probe)?:
            guard let (kind, position) = place, revision == position.revision, !isInBatch else { throw Self.gap }
            return .current(snapshot: snapshot.take(), kind, position, rowCount: rowCount, probe: probe)
        }
    }

    private static var gap: TableFault { TableFault("the producer's packets do not continue the copy") }

    private mutating func decode(_ entries: ReceivedEntries) throws(TableFault) {
        batch.reserveCapacity(entries.count)
        do { try format.decode(entries, &batch) } catch { throw TableFault("a row cannot be read: \(error)".printable) }
        // A batch may remove all rows, and then set as many.
        guard batch.count / 2 <= maximumRows else { throw .tooManyRows(maximumRows) }
    }

    private mutating func endUpdate(at revision: Int) throws(TableFault) -> Step? {
        guard !isInBatch else { return nil }
        guard var rows = snapshot.take() else { return .edits(exchange(&batch, with: []), revision: revision) }
        var unreported: [TableChange<Row>]?
        format.apply(&batch, &rows, &unreported)
        guard rows.count <= maximumRows else { throw .tooManyRows(maximumRows) }
        snapshot = rows
        return nil
    }
}

extension TableFault {
    static func tooManyRows(_ limit: Int) -> TableFault {
        TableFault("the table has more than \(limit) rows, which is the limit maximumRows")
    }
}

extension Duration {
    /// The number in a probe that is sent at this time. The producer returns it, so the follower need not remember it.
    var probe: UInt64 { UInt64(clamping: wholeNanoseconds) }
}
