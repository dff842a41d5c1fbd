/// The latest items of a sequence, which readers fetch by their positions. It does no I/O and reads no clock.
package struct BoundedLog<Item: Sendable>: Sendable {
    package struct Entry: Sendable {
        package let item: Item
        /// The bytes that the item takes in a page.
        package let size: Int
        /// The milliseconds on a clock that is never set.
        package let time: Int64
    }

    private var entries: [Entry] = []
    private var bytes = 0
    private let byteLimit: Int
    private let lifetime: Int64?
    /// The position of the oldest item that is kept.
    private var first: Int64 = 0

    /// The memory of an entry besides its ``Entry/size``.
    private static var overhead: Int { 64 }

    /// - Parameter lifetime: the milliseconds after which an item may be forgotten; nil if only the memory is limited.
    package init(byteLimit: Int, lifetime: Int64? = nil) { (self.byteLimit, self.lifetime) = (byteLimit, lifetime) }

    /// The position after the latest item.
    package var end: Int64 { first + Int64(entries.count) }

    /// Returns whether no item from a position on has been forgotten.
    package func reaches(_ position: Int64) -> Bool { (first...end).contains(position) }

    package mutating func append(_ item: Item, size: Int, at time: Int64 = 0) {
        // Forgets about half at a time, because each removal moves the rest.
        if bytes > byteLimit {
            forget(entries.count / 2)
        } else if let lifetime, let oldest = entries.first, time - oldest.time > 2 * lifetime {
            forget(entries.prefix { time - $0.time > lifetime }.count)
        }
        entries.append(Entry(item: item, size: size, time: time))
        bytes += size + Self.overhead
    }

    /// Counts an item without keeping it, and forgets the earlier ones. A reader then finds a gap.
    package mutating func skip() { (first, entries, bytes) = (end + 1, [], 0) }

    /// Returns the first position from `start` on whose item is kept, and has not reached its lifetime.
    package func firstRecent(from start: Int64, at time: Int64) -> Int64 {
        end - Int64(entries(from: start).drop { time - $0.time > lifetime ?? .max }.count)
    }

    /// Returns the entries from a position on that fit into `room` bytes.
    package func page(from start: Int64, limit: Int = .max, room: Int) -> ArraySlice<Entry> {
        var room = room
        return entries(from: start).prefix(limit).prefix { entry in
            room -= entry.size
            return room >= 0
        }
    }

    private func entries(from start: Int64) -> ArraySlice<Entry> {
        entries[Int(min(max(start, first), end) - first)...]
    }

    private mutating func forget(_ count: Int) {
        bytes -= entries[..<count].reduce(0) { $0 + $1.size + Self.overhead }
        entries.removeFirst(count)
        first += Int64(count)
    }
}
