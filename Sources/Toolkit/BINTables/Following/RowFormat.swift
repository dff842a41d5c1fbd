public import BINMessages
import BINWire

/// A change of one row in a copy.
@usableFromInline @frozen
package enum RowEdit<Row: Identifiable & Sendable>: Sendable where Row.ID: Sendable {
    case set(Row)
    case remove(Row.ID)
}

/// The entries of an UPDATE.
@usableFromInline
package struct ReceivedEntries {
    @usableFromInline package let packet: [UInt8]
    package let kind: RowKind
    let entries: [TableEntry]

    @usableFromInline package var count: Int { entries.count }

    /// The places of a key and of a row's fields in the packet. The version is nil for a removal.
    @usableFromInline
    package subscript(index: Int) -> (key: Range<Int>, row: Range<Int>, version: Int16?) {
        let entry = entries[index]
        return (entry.key.range, entry.row.range, entry.rowVersion == 0 ? nil : Int16(clamping: entry.rowVersion))
    }
}

/// The work of a follower that is done for each row.
///
/// These are closures, so that an inlinable initialiser can specialise them, and the rest of a follower need not be inlinable.
@usableFromInline
package struct RowFormat<Row: Identifiable & Sendable>: Sendable where Row.ID: Sendable {
    @usableFromInline
    let decode: @Sendable (ReceivedEntries, inout [RowEdit<Row>]) throws -> Void
    /// Applies and removes edits. If there is an array of changes, it gets each one.
    @usableFromInline
    let apply: @Sendable (inout [RowEdit<Row>], inout [Row.ID: Row], inout [TableChange<Row>]?) -> Void
    /// Returns a function that compares rows. That function is for one task.
    @usableFromInline
    let comparison: @Sendable () -> (Row, Row) -> Bool

    /// - Parameter decode: appends an edit for each entry.
    @inlinable
    package init(
        decode: @escaping @Sendable (ReceivedEntries, inout [RowEdit<Row>]) throws -> Void,
        comparison: @escaping @Sendable () -> (Row, Row) -> Bool
    ) {
        self.decode = decode
        self.comparison = comparison
        apply = { edits, rows, changes in
            // Moving the rows out of the array saves counting their references.
            edits.reverse()
            let isReported = changes != nil
            while let edit = edits.popLast() {
                switch consume edit {
                case .set(let row):
                    let id = row.id
                    if isReported { changes?.append(rows.index(forKey: id) == nil ? .added(row) : .updated(row)) }
                    rows[id] = row
                case .remove(let id):
                    if let row = rows.removeValue(forKey: id) { changes?.append(.removed(row)) }
                }
            }
        }
    }

    /// Returns the changes that turn one state of a table into another.
    package func difference(from former: [Row.ID: Row], to rows: [Row.ID: Row]) -> [TableChange<Row>] {
        let areEqual = comparison()
        var changes: [TableChange<Row>] = former.compactMap { rows[$0.key] == nil ? .removed($0.value) : nil }
        for (id, row) in rows {
            guard let old = former[id] else {
                changes.append(.added(row))
                continue
            }
            if !areEqual(old, row) { changes.append(.updated(row)) }
        }
        return changes
    }
}

extension RowFormat where Row: TableRow {
    @inlinable
    package init() {
        self.init(
            decode: { entries, edits in
                let packet = entries.packet
                unsafe try FieldCoder.reading(packet.span.bytes) { coder in
                    for index in 0..<entries.count {
                        let (key, row, version) = entries[index]
                        if let version {
                            edits.append(.set(try coder.read(Row.self, in: row, version: version)))
                        } else {
                            edits.append(.remove(try coder.read(key: Row.ID.self, of: Row.self, in: key)))
                        }
                    }
                }
            }, comparison: Self.comparingBytes)
    }

    /// Rows need not be `Equatable`, and their bytes also tell a NaN from a change.
    @usableFromInline @Sendable
    static func comparingBytes() -> (Row, Row) -> Bool {
        var coder = FieldCoder(writer: PacketWriter())
        var first: [UInt8] = []
        return { left, right in
            var areEqual = false
            first.removeAll(keepingCapacity: true)
            try? coder.write(left) { bytes, _ in first.append(bytes) }
            try? coder.write(right) { bytes, _ in areEqual = bytes.isEqual(first) }
            return areEqual
        }
    }
}
