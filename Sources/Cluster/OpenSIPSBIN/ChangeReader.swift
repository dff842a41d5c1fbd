import BINMember
import BINReplica
import BINSources

/// The position of one loop in the changes of a follower.
final class ChangeReader: BatchReader {
    private let follower: LiveFollower
    private let source: any ClusterSource
    private let number: Int
    /// The end of a source that is not live: nil until it is reached, and then its failure, if any.
    private let end = SharedValue<ClusterError??>(nil)

    /// Creates a reader of a live source that the follower observes.
    init(_ follower: LiveFollower, _ source: any ClusterSource, _ kinds: [ClusterRecord.Kind], isDetailed: Bool) {
        (self.follower, self.source) = (follower, source)
        number = follower.act {
            $0.addReader(of: kinds, silence: source.isLive ? .seconds(5) : .zero, isDetailed: isDetailed)
        }
    }

    /// Creates the only reader of a source that is not live. The source goes on no faster than the changes are read.
    convenience init(
        pulling source: any ClusterSource, _ kinds: [ClusterRecord.Kind], _ options: Cluster.Options, isDetailed: Bool
    ) {
        self.init(LiveFollower(options.follower), source, kinds, isDetailed: isDetailed)
        follower.attach(to: source)
        // The state before the first change is empty.
        follower.act { _ = $0.take(for: number) }
    }

    /// Returns the reader that `make` creates, or a failing one for a cursor. Only agents keep earlier changes.
    static func unless(_ cursor: ChangeCursor?, _ make: () -> ChangeReader) -> any BatchReader {
        cursor == nil ? make() : Feed<ChangeQueue.Batch>(failing: .needsAgent)
    }

    deinit { follower.act { $0.removeReader(number) } }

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
