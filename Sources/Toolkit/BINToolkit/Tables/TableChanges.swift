public import BINTables
import Scheduling
import Synchronization

/// The changes of a ``TableCopy``. The stream ends when the task is cancelled, or the copy stops following.
///
/// It begins with the rows of the copy as `added`. A reader that is too slow gets `stale`, and then only the differences.
public struct TableChanges<Row: Identifiable & Sendable>: AsyncSequence, Sendable where Row.ID: Sendable {
    let follower: TableFollower<Row>

    /// The same changes in arrays. No batch of the producer spans two of them, so each can be one transaction.
    public var batches: some AsyncSequence<[TableChange<Row>], Never> & Sendable { Batches(follower: follower) }

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let reader: ChangeReader<Row>
        fileprivate var changes: ArraySlice<TableChange<Row>> = []

        public mutating func next() async -> TableChange<Row>? { await next(isolation: nil) }

        public mutating func next(isolation actor: isolated (any Actor)?) async -> TableChange<Row>? {
            if changes.isEmpty { changes = await reader.next(isolation: actor)?[...] ?? [] }
            return changes.popFirst()
        }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(reader: ChangeReader(follower)) }

    private struct Batches: AsyncSequence, Sendable {
        let follower: TableFollower<Row>

        func makeAsyncIterator() -> ChangeReader<Row> { ChangeReader(follower) }
    }
}

/// One reader of a copy, for as long as it exists.
private final class ChangeReader<Row: Identifiable & Sendable>: AsyncIteratorProtocol, Sendable where Row.ID: Sendable {
    private let follower: TableFollower<Row>
    private let number: Int
    private let alarm = Alarm()

    init(_ follower: TableFollower<Row>) {
        self.follower = follower
        number = follower.state.withLock { $0.addReader() }
        follower.subscribers.add(alarm)
    }

    deinit { follower.state.withLock { $0.removeReader(number) } }

    func next() async -> [TableChange<Row>]? { await next(isolation: nil) }

    func next(isolation actor: isolated (any Actor)?) async -> [TableChange<Row>]? {
        while !Task.isCancelled {
            let isLast = follower.hasEnded.load(ordering: .acquiring)
            if let changes = follower.state.withLock({ $0.changes(for: number) })?() {
                if !changes.isEmpty { return changes }
            } else if isLast {
                return nil
            } else {
                try? await alarm.wait()
            }
        }
        return nil
    }
}
