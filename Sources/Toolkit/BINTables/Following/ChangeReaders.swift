/// The changes that wait for the readers of a copy.
///
/// A reader that cannot get single changes is *suspended*: it keeps the rows that it knows, and later gets their difference
/// from the present ones. That serves a new reader, a new snapshot and a slow reader, whose memory is thus bounded.
struct ChangeReaders<Row: Identifiable & Sendable>: Sendable where Row.ID: Sendable {
    enum Status: Equatable {
        case current
        case stale(String)

        var change: TableChange<Row> { if case .stale(let reason) = self { .stale(reason) } else { .current } }
    }

    enum Delivery {
        case changes([TableChange<Row>])
        /// The difference from these rows is due, and then the status if it has changed.
        case difference(from: [Row.ID: Row], then: [TableChange<Row>])
    }

    private struct Reader {
        var queue: [TableChange<Row>] = []
        /// The rows that the reader has after its queue; nil unless it is suspended.
        var known: [Row.ID: Row]? = [:]
        var told: Status?

        mutating func tell(_ status: Status?) {
            guard let status, status != told else { return }
            told = status
            queue.append(status.change)
        }
    }

    private var readers: [Int: Reader] = [:]
    private var lastNumber = 0
    private var status: Status?
    /// The number of waiting changes at which a reader is suspended.
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    var longestQueue: Int { readers.values.map(\.queue.count).max() ?? 0 }

    mutating func add() -> Int {
        lastNumber += 1
        readers[lastNumber] = Reader()
        return lastNumber
    }

    mutating func remove(_ number: Int) { readers[number] = nil }

    /// Suspends the readers whose queue is full. Returns whether any reader wants the next changes of `rows`.
    mutating func prepare(at rows: [Row.ID: Row]) -> Bool {
        forEachActive { [limit] reader in
            guard reader.queue.count >= limit else { return }
            reader.tell(.stale("this reader is too slow, so its changes are merged"))
            reader.known = rows
        }
        return readers.values.contains { $0.known == nil }
    }

    mutating func tell(_ changes: [TableChange<Row>]) { forEachActive { $0.queue += changes } }

    mutating func tell(_ new: Status, at rows: [Row.ID: Row]) {
        status = new
        if prepare(at: rows) { forEachActive { $0.tell(new) } }
    }

    /// Call this before other rows replace these.
    mutating func suspend(at rows: [Row.ID: Row]) { forEachActive { $0.known = rows } }

    mutating func take(_ number: Int) -> Delivery? {
        guard var reader = readers.removeValue(forKey: number) else { return nil }
        defer { readers[number] = reader }
        guard reader.queue.isEmpty else { return .changes(exchange(&reader.queue, with: [])) }
        guard let known = reader.known.take() else { return nil }
        reader.tell(status)
        return .difference(from: known, then: exchange(&reader.queue, with: []))
    }

    private mutating func forEachActive(_ change: (inout Reader) -> Void) {
        var index = readers.startIndex
        while index != readers.endIndex {
            if readers.values[index].known == nil { change(&readers.values[index]) }
            readers.formIndex(after: &index)
        }
    }
}
