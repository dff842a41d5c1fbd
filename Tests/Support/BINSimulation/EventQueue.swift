import HeapModule

/// A queue of future events, sorted by time. Events at the same time keep the order in which they were added.
struct EventQueue<Event> {
    private struct Entry: Comparable {
        let time: Int64
        let order: UInt64
        let event: Event

        static func < (left: Self, right: Self) -> Bool { (left.time, left.order) < (right.time, right.order) }
        static func == (left: Self, right: Self) -> Bool { left.order == right.order }
    }

    private var heap = Heap<Entry>()
    private var order: UInt64 = 0

    var nextTime: Int64? { heap.min?.time }

    mutating func add(_ event: Event, at time: Int64) {
        heap.insert(Entry(time: time, order: order, event: event))
        order += 1
    }

    mutating func removeFirst() -> (time: Int64, event: Event)? { heap.popMin().map { ($0.time, $0.event) } }
}
