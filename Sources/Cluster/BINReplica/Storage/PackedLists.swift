/// Lists of records of bytes, each found by a hash. A record needs about 25 bytes more than its content, and no allocation.
///
/// A *place* names a record until that is removed or replaced.
package struct PackedLists: Sendable {
    /// The offsets in a record.
    private enum Field {
        static let next = 0
        static let length = 4
        static let content = 8
    }

    private var arena = RecordArena(byteLimit: 4 << 30)
    private var firsts = RecordIndex()

    package init() {}

    package var reservedBytes: Int { arena.reservedBytes + firsts.bytes }

    // MARK: Reading

    /// Returns the place of the oldest record in a list.
    package func first(in list: UInt32) -> UInt32? {
        var search = firsts.search(list)
        return firsts.next(&search)
    }

    package func next(after place: UInt32) -> UInt32? {
        let next = arena.load32(place, Field.next)
        return next == 0 ? nil : next
    }

    @_lifetime(borrow self)
    package func content(at place: UInt32) -> RawSpan {
        arena.bytes(at: place).extracting(Field.content..<Field.content + Int(arena.load32(place, Field.length)))
    }

    /// Passes whole lists from a hash on, until at least `limit` records have been passed.
    /// - Returns: the hash from which to go on; nil after the last list.
    @discardableResult
    package func forEach(from start: UInt32 = 0, limit: Int = .max, _ body: (_ list: UInt32, _ place: UInt32) -> Void)
        -> UInt32?
    {
        var (count, highest, rest) = (0, start, UInt32?.none)
        firsts.forEachPage(from: start) { slots in
            guard count < max(limit, 1) else {
                rest = highest + 1
                return false
            }
            for slot in slots where slot != 0 && slot >> 32 >= start {
                let list = UInt32(truncatingIfNeeded: slot >> 32)
                var place: UInt32? = UInt32(truncatingIfNeeded: slot)
                while let current = place {
                    body(list, current)
                    (place, count) = (next(after: current), count + 1)
                }
                highest = max(highest, list)
            }
            return true
        }
        return rest
    }

    // MARK: Changing

    /// Returns false if the record is too long, or the arena is full.
    package mutating func append(_ content: RawSpan, to list: UInt32) -> Bool {
        guard let place = store(content, before: 0) else { return false }
        guard var last = first(in: list) else {
            if firsts.insert(list, place) { return true }
            release(place)
            return false
        }
        while let next = next(after: last) { last = next }
        arena.store32(last, Field.next, place)
        return true
    }

    /// Keeps the order of the list. Returns false if the record is too long, or the arena is full.
    package mutating func replace(_ place: UInt32, in list: UInt32, by content: RawSpan) -> Bool {
        guard let other = store(content, before: arena.load32(place, Field.next)) else { return false }
        unlink(place, in: list, for: other)
        return true
    }

    package mutating func remove(_ place: UInt32, from list: UInt32) {
        unlink(place, in: list, for: arena.load32(place, Field.next))
    }

    /// Moves the records together if a fifth of the memory lies in holes, as after many have grown. All places then change.
    package mutating func closeHoles() {
        guard arena.reservedBytes - arena.usedBytes > max(arena.usedBytes / 4, 2 * RecordArena.chunkSize) else {
            return
        }
        var packed = PackedLists()
        // The same records and hashes fit again.
        forEach { list, place in _ = packed.append(content(at: place), to: list) }
        self = packed
    }

    private mutating func store(_ content: RawSpan, before next: UInt32) -> UInt32? {
        let size = Field.content + content.byteCount
        guard size <= RecordArena.recordLimit, let place = arena.allocate(units: RecordArena.units(size)) else {
            return nil
        }
        arena.store32(place, Field.next, next)
        arena.store32(place, Field.length, UInt32(content.byteCount))
        arena.copy(content, to: place, Field.content)
        return place
    }

    /// - Parameter successor: the place that the list has instead; 0 for its end.
    private mutating func unlink(_ place: UInt32, in list: UInt32, for successor: UInt32) {
        var previous = first(in: list)
        if previous == place {
            if successor == 0 { firsts.remove(list, place) } else { firsts.replace(list, place, by: successor) }
        } else {
            while let current = previous, next(after: current) != place { previous = next(after: current) }
            guard let previous else { return }
            arena.store32(previous, Field.next, successor)
        }
        release(place)
    }

    private mutating func release(_ place: UInt32) {
        arena.release(place, units: RecordArena.units(Field.content + Int(arena.load32(place, Field.length))))
    }
}
