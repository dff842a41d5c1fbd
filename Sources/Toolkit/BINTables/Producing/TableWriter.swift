public import BINMessages
import BINWire

/// Turns the rows of a producer into an ``EntryBatch``, and knows the slot of each key.
///
/// This is the only part of a producer that depends on the type of its rows. It is inlinable, so that it is specialised.
@usableFromInline
package struct TableWriter<Row: TableRow>: ~Copyable, Sendable {
    @usableFromInline var coder: FieldCoder
    @usableFromInline package var slots: [Row.ID: Int] = [:]
    @usableFromInline var freeSlots: [Int] = []
    /// The result of the last call of `prepare`.
    @usableFromInline package var batch = EntryBatch()

    package init() throws {
        try Row.checkDeclaration()
        coder = FieldCoder(writer: PacketWriter(maximumLength: EntryBatch.rowLimit))
    }

    /// Makes the next ``batch``, which the caller must commit. After an error, nothing has changed.
    @inlinable
    package mutating func prepare(setting rows: some Collection<Row>, removing ids: some Collection<Row.ID>) throws {
        batch.removeAll()
        for row in rows {
            var fits = false
            try coder.write(key: row.id, of: Row.self) { batch.beginEntry(key: $0) }
            try coder.write(row) { fits = batch.endEntry(row: $0, version: $1) }
            guard fits else { throw Self.tooLong }
        }
        for id in ids {
            guard let slot = slots.removeValue(forKey: id) else { continue }
            batch.removals.append(slot)
            freeSlots.append(slot)
        }
        for row in rows {
            let id = row.id
            let slot = slots[id] ?? newSlot(for: id)
            batch.slots.append(slot)
        }
    }

    @inlinable
    mutating func newSlot(for id: Row.ID) -> Int {
        let slot = freeSlots.popLast() ?? slots.count
        slots[id] = slot
        return slot
    }

    /// Decodes the entry of a slot.
    @inlinable
    package static func row(in entry: [UInt8]) throws -> Row {
        let (range, version) = EntryBatch.row(in: entry)
        return unsafe try FieldCoder.reading(entry.span.bytes) { try $0.read(Row.self, in: range, version: version) }
    }

    @usableFromInline
    static var tooLong: MessageTooLong {
        MessageTooLong(message: Row.messageName, field: nil, limit: EntryBatch.rowLimit)
    }
}
