import Synchronization

/// Lets tasks do something one after the other, in the order in which they ask.
package final class Turns: Sendable {
    /// The waiting tasks; nil if no task has the turn.
    private let waiting = Mutex<ArraySlice<CheckedContinuation<Void, Never>>?>(nil)

    package init() {}

    package func take() async {
        await withCheckedContinuation { continuation in
            let isFree = waiting.withLock { waiting in
                guard waiting?.append(continuation) == nil else { return false }
                waiting = []
                return true
            }
            if isFree { continuation.resume() }
        }
    }

    package func pass() {
        let next = waiting.withLock { waiting in
            if waiting?.isEmpty == true { waiting = nil }
            return waiting?.popFirst()
        }
        next?.resume()
    }
}
