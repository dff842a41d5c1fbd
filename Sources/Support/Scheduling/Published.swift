import Synchronization

/// The alarms of the tasks that want to know of an event. An alarm leaves the list when its owner releases it.
package final class Subscribers: Sendable {
    private struct Entry {
        weak var alarm: Alarm?
    }

    private let entries = Mutex<[Entry]>([])

    package init() {}

    package func add(_ alarm: Alarm) {
        entries.withLock { entries in
            entries.removeAll { $0.alarm == nil || $0.alarm === alarm }
            entries.append(Entry(alarm: alarm))
        }
    }

    package func ring() { for alarm in entries.withLock({ $0.compactMap(\.alarm) }) { alarm.ring() } }

    /// Returns the first result of `look` that is not nil. Calls it now, and after each event.
    package nonisolated(nonsending) func first<Result>(_ look: () -> Result?) async throws -> Result {
        let alarm = Alarm()
        add(alarm)
        while true {
            if let result = look() { return result }
            try await alarm.wait()
        }
    }
}

/// A shared value whose changes wake other tasks.
package final class Published<Value: Equatable & Sendable>: Sendable {
    package let subscribers = Subscribers()
    private let stored: Mutex<Value>

    package init(_ value: Value) { stored = Mutex(value) }

    package var value: Value { stored.withLock { $0 } }

    /// Changes the value. Rings the subscribers unless it has stayed the same.
    package func update(_ change: (inout Value) -> Void) {
        let hasChanged = stored.withLock { value in
            let former = value
            change(&value)
            return value != former
        }
        if hasChanged { subscribers.ring() }
    }

    /// Waits until the value meets a condition.
    package nonisolated(nonsending) func wait(until isWanted: (Value) -> Bool) async throws {
        try await subscribers.first { isWanted(value) ? () : nil }
    }
}
