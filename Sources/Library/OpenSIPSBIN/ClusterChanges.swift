import BINMember
public import BINReplica
import BINSources

/// The changes of a ``Cluster``. It ends when the task is cancelled or the cluster is left.
public struct ClusterChanges: AsyncSequence, Sendable {
    let makeReader: @Sendable () -> ChangeReader

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let reader: ChangeReader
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
final class ChangeReader: Sendable {
    private let follower: LiveFollower
    private let source: any ClusterSource
    private let number: Int
    /// The end of a source that is not live: nil until it is reached, and then its failure, if any.
    private let end = SharedValue<ClusterError??>(nil)

    /// Creates a reader of a live source that the follower observes.
    init(_ follower: LiveFollower, _ source: any ClusterSource, _ kinds: [ClusterRecord.Kind]) {
        (self.follower, self.source) = (follower, source)
        number = follower.act { $0.addReader(of: kinds, silence: source.isLive ? .seconds(5) : .zero) }
    }

    /// Creates the only reader of a source that is not live. The source goes on no faster than the changes are read.
    convenience init(pulling source: any ClusterSource, _ kinds: [ClusterRecord.Kind], _ options: Cluster.Options) {
        self.init(LiveFollower(options.follower), source, kinds)
        follower.attach(to: source)
        // The state before the first change is empty.
        follower.act { _ = $0.take(for: number) }
    }

    deinit { follower.act { $0.removeReader(number) } }

    /// Returns the next batch; nil at the end.
    func next() async throws(ClusterError) -> ChangeQueue.Batch? {
        guard !source.isLive else { return await follower.next(for: number) }
        let batch = SharedValue<ChangeQueue.Batch?>(nil)
        @Sendable func take() -> Bool {
            let next = follower.act { $0.replica.time.milliseconds > 0 ? $0.take(for: number) : nil }
            batch.act { $0 = next }
            return next != nil
        }
        while batch.act({ $0 == nil }), !take(), !Task.isCancelled {
            if let failure = end.act({ $0 }) { if let failure { throw failure } else { return nil } }
            do {
                if try await !source.advance(until: take) { end.act { $0 = .some(nil) } }
            } catch {
                end.act { $0 = ClusterError(.unavailable, "\(error)") }
            }
        }
        return batch.act { $0 }
    }
}
