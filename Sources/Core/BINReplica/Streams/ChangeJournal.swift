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

    package mutating func append(_ changes: ChangeList, of kind: Kind) {
        guard !changes.isEmpty, var shelf = shelves.removeValue(forKey: kind) else { return }
        var bytes = 200
        for index in changes.indices {
            if let record = changes.changes[index].record {
                bytes += record.size + (changes.details[index].previous?.size ?? 300)
            } else {
                bytes += 600
                shelf.mark = changes[index]
            }
        }
        shelf.pages.append(Page(kind: kind, start: end, changes: changes, bytes: bytes))
        end += UInt64(changes.count)
        shelf.bytes += bytes
        if shelf.bytes > limit {
            // Forgets an eighth at a time, because each removal moves the rest.
            var count = 0
            while shelf.bytes > limit - limit / 8, count < shelf.pages.count - 1 {
                let page = shelf.pages[count]
                (shelf.floor, shelf.since) = (page.end, page.changes.details.last?.time ?? shelf.since)
                shelf.bytes -= page.bytes
                count += 1
            }
            shelf.pages.removeFirst(count)
        }
        shelves[kind] = shelf
    }

    func mark(of kind: Kind) -> (change: ClusterChange, details: ChangeDetails)? { shelves[kind]?.mark }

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

    /// Returns the ends of calls from a time on.
    func endedCalls(since time: ReplicaTime) -> ChangeList {
        var ends = ChangeList()
        for page in shelves[.dialog]?.pages ?? [] where page.changes.details.last?.time ?? time >= time {
            for (change, details) in page.changes where change.isEnd && details.time >= time {
                ends.append(change, details)
            }
        }
        return ends
    }
}
