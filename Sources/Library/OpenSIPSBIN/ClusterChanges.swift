import BINMember
public import BINReplica
import BINSources

/// The changes of a ``Cluster``. It ends when the task is cancelled or the cluster is left.
public struct ClusterChanges: AsyncSequence, Sendable {
    let makeReader: @Sendable () -> any ChangeReader

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let reader: any ChangeReader
        fileprivate var changes: ArraySlice<ClusterChange> = []
        fileprivate var difference: ReplicaDifference?

        /// Whether the next change may take a while. Output should be flushed before it.
        package var isDrained: Bool { changes.isEmpty }

        public mutating func next() async throws(ClusterError) -> ClusterChange? { try await next(isolation: nil) }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(ClusterError) -> ClusterChange? {
            while !Task.isCancelled {
                if let change = changes.popFirst() { return change }
                if let batch = difference?.next() {
                    changes = batch[...]
                    // A large difference must not keep the member from answering PINGs.
                    await Task.yield()
                    continue
                }
                difference = nil
                switch try await reader.next() {
                case .changes(let batch): changes = batch[...]
                case .difference(let next): difference = next
                case nil: return nil
                }
            }
            return nil
        }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(reader: makeReader()) }
}

/// The position of one loop in a stream of changes.
protocol ChangeReader: Sendable {
    /// Returns the next batch; nil at the end.
    func next() async throws(ClusterError) -> ChangeQueue.Batch?
}

final class LiveReader: ChangeReader {
    private let follower: LiveFollower
    private let number: Int

    init(_ follower: LiveFollower, _ kinds: [ClusterRecord.Kind]) {
        self.follower = follower
        number = follower.act { $0.addReader(of: kinds) }
    }

    deinit { follower.act { $0.removeReader(number) } }

    func next() async -> ChangeQueue.Batch? { await follower.next(for: number) }
}
