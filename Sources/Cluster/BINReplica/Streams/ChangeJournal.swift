import BINWire

/// The latest changes of a follower, numbered, for readers that come and go. It does no I/O and reads no clock.
///
/// Each kind has its own limit, so that counters cannot push out the calls.
package struct ChangeJournal: Sendable {
    package typealias Kind = ClusterRecord.Kind

    /// Consecutive changes of one kind.
    struct Page: Sendable {
        let kind: Kind
        /// The position before the first change.
        let start: UInt64
        let changes: ChangeList
        let bytes: Int
        /// The latest time of a change up to the end of this page.
        let time: ReplicaTime
        /// The time after which changes of peers may still be appended; nil if none are awaited.
        let horizon: ReplicaTime?

        var end: UInt64 { start + UInt64(changes.count) }
    }

    private struct Shelf {
        var pages: [Page] = []
        var bytes = 0
        /// The position and the time after which no change was forgotten.
        var floor: UInt64
        var since: ReplicaTime
        /// The latest `current` or `stale`.
        var mark: (change: ClusterChange, details: ChangeDetails)?

        /// Returns the index of the first page that ends after a position.
        func index(after position: UInt64) -> Int { pages.index(afterAll: { $0.end <= position }) }
    }

    package let run: UInt64
    /// The position after the latest change.
    package private(set) var end: UInt64 = 0
    private let limit: Int
    private var shelves: [Kind: Shelf] = [:]

    /// - Parameters:
    ///   - run: a random number other than 0.
    ///   - limit: the memory for each kind, in bytes.
    package init(run: UInt64, limit: Int) { (self.run, self.limit) = (run, limit) }

    package mutating func begin(_ kind: Kind, at now: ReplicaTime) {
        shelves[kind] = shelves[kind] ?? Shelf(floor: end, since: now)
    }

    /// Returns whether the first state of each kind has arrived, or the reason for its absence.
    package func hasMarks(of kinds: [Kind]) -> Bool { kinds.allSatisfy { shelves[$0]?.mark != nil } }

    /// Returns the time since which the journal has the changes of a kind.
    package func start(of kind: Kind) -> ReplicaTime? { shelves[kind]?.since }

    /// - Parameter horizon: the time after which changes may still be appended; nil if none are awaited.
    package mutating func append(_ changes: ChangeList, of kind: Kind, horizon: ReplicaTime? = nil) {
        guard !changes.isEmpty, var shelf = shelves.removeValue(forKey: kind) else { return }
        var (bytes, time) = (200, shelf.pages.last?.time ?? shelf.since)
        for index in changes.indices {
            time = max(time, changes.details[index].time)
            if let record = changes.changes[index].record {
                bytes += record.size + (changes.details[index].previous?.size ?? 300)
            } else {
                bytes += 600
                shelf.mark = changes[index]
            }
        }
        shelf.pages.append(Page(kind: kind, start: end, changes: changes, bytes: bytes, time: time, horizon: horizon))
        end += UInt64(changes.count)
        shelf.bytes += bytes
        if shelf.bytes > limit {
            // Forgets an eighth at a time, because each removal moves the rest.
            var count = 0
            while shelf.bytes > limit - limit / 8, count < shelf.pages.count - 1 {
                let page = shelf.pages[count]
                (shelf.floor, shelf.since) = (page.end, page.time)
                shelf.bytes -= page.bytes
                count += 1
            }
            shelf.pages.removeFirst(count)
        }
        shelves[kind] = shelf
    }

    func mark(of kind: Kind) -> (change: ClusterChange, details: ChangeDetails)? { shelves[kind]?.mark }

    func horizon(of kind: Kind) -> ReplicaTime? { shelves[kind]?.pages.last?.horizon }

    /// Returns a position before all changes of a kind from a time on.
    func position(of kind: Kind, at time: ReplicaTime) -> UInt64 {
        guard let pages = shelves[kind]?.pages, case let index = pages.index(afterAll: { $0.time < time }),
            index < pages.count
        else { return end }
        return pages[index].start
    }

    /// Returns whether the journal has all changes of some kinds after a cursor.
    func continues(_ cursor: ChangeCursor, of kinds: [Kind]) -> Bool {
        cursor.run == run && cursor.position <= end
            && kinds.allSatisfy { cursor.position >= shelves[$0]?.floor ?? .max }
    }

    /// Returns the next pages with changes between two positions, in their order.
    func pages(of kinds: [Kind], after position: UInt64, upTo last: UInt64) -> [Page] {
        let most = 64
        let found = kinds.flatMap { kind in
            shelves[kind].map { $0.pages[$0.index(after: position)...].prefix(most).filter { $0.start < last } } ?? []
        }
        return Array(found.sorted { $0.start < $1.start }.prefix(most))
    }

    /// Returns the ends of calls from a time on, and the marks that report losses.
    func endedCalls(since time: ReplicaTime) -> ChangeList {
        var ends = ChangeList()
        for page in shelves[.dialog]?.pages ?? [] where page.time >= time {
            for (change, details) in page.changes where (change.isEnd || details.isLoss) && details.time >= time {
                ends.append(change, details)
            }
        }
        return ends
    }
}
