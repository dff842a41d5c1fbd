public import BINMessages
public import BINReplica
import Metrics
import Scheduling
import Synchronization

/// Copies the changes of a replica to a database in batches, and retries failed batches.
///
/// This type knows nothing of packets that the replica has missed. `ClusterMirror` of `BINMirror` reads the state again then.
///
/// After the first sync, the mirror deletes records that the cluster no longer has. If the sync has less than half
/// of the stored records, the SIP servers have probably lost the others. The mirror then keeps all stored records.
public final class Mirror: Sendable {
    public struct Status: Hashable, Sendable {
        /// The number of successful record writes.
        public var written: UInt64 = 0
        /// The number of records that were skipped because the store can never accept them.
        public var refused: UInt64 = 0
        /// The number of records waiting to be written.
        public var waiting = 0
        /// The last error of the store; nil after a successful write.
        public var failure: StoreFailure?
        /// The kinds of records whose first sync is completely written.
        public var synced: Set<RecordKind> = []
        /// The number of stored records that were kept, for each kind whose first sync was suspiciously small.
        public var kept: [RecordKind: Int] = [:]

        public init() {}
    }

    /// The changes waiting to be written.
    public let pending: PendingRecords
    private let sink: any RecordSink
    private let replica: any ReadableReplica
    private let interval: Duration
    private let acceptsSmallSyncs: Bool
    private let writer: BatchWriter
    /// The kinds of records whose first sync has ended but is not completely written yet.
    private let ended = Mutex<[RecordKind]>([])
    private let maintained = Mutex(TimePoint.now)
    private let waiting = Gauge(label: "bin_mirror_records_waiting")

    /// - Parameters:
    ///   - pending: the queue to which the replica's observer adds changes.
    ///   - batchLimit: the maximum number of records per write.
    ///   - interval: the pause after all changes were written.
    ///   - acceptsSmallSyncs: whether a sync replaces the stored records even if it has less than half of them.
    ///   - replica: the replica to copy.
    @available(*, deprecated, message: "it does not notice missed changes: use ClusterMirror of BINMirror")
    public init(
        to sink: any RecordSink, pending: PendingRecords = PendingRecords(), batchLimit: Int = 100_000,
        interval: Duration = .milliseconds(50), acceptsSmallSyncs: Bool = false,
        of replica: any ReadableReplica
    ) {
        self.sink = sink
        self.pending = pending
        self.replica = replica
        writer = BatchWriter(batchLimit: batchLimit)
        self.interval = interval
        self.acceptsSmallSyncs = acceptsSmallSyncs
    }

    public var currentStatus: Status {
        var status = writer.status
        status.waiting += pending.count
        return status
    }

    /// Returns the stored contacts that are still valid at `time` (seconds since 1970).
    public func storedContacts(at time: UInt64) async throws(StoreFailure) -> [Contact] {
        try await withBlockingThread { () async throws(StoreFailure) in
            try await sink.contacts(at: time)
        }
    }

    /// Call this after the first sync of contacts or dialogs, when all synced records were added to ``pending``.
    public func synced(_ kind: RecordKind) { ended.withLock { $0.append(kind) } }

    /// Writes changes until the task is cancelled, then tries once more to write the remaining ones.
    public func run() async { await withBlockingThread { await copyChanges() } }

    private func copyChanges() async {
        await writer.insist(on: sink.beginResync)
        while !Task.isCancelled {
            let kinds = ended.withLock { ended in
                defer { ended = [] }
                return ended
            }
            await writePending()
            for kind in kinds { await end(kind) }
            await maintainIfDue()
            waiting.record(pending.count)
            if pending.count == 0 { try? await Task.wait(for: interval) }
        }
        await writePending(untilDone: false)
    }

    /// Calls ``RecordSink/maintain(_:)`` if the last call was at least a second ago.
    private func maintainIfDue() async {
        let isDue = maintained.withLock { maintained in
            guard TimePoint.now - maintained >= .seconds(1) else { return false }
            maintained = .now
            return true
        }
        guard isDue else { return }
        do throws(StoreFailure) {
            pending.appendMissing(try await sink.maintain(replica.snapshot))
            // The store works. Its last error is over, unless a write or sync is still waiting for a retry.
            if ended.withLock({ $0.isEmpty }) { writer.update { if $0.waiting == 0 { $0.failure = nil } } }
        } catch {
            writer.note(error)
        }
    }

    private func end(_ kind: RecordKind) async {
        do throws(StoreFailure) {
            let replica = replica.snapshot()
            let kept = acceptsSmallSyncs ? nil : try await sink.outnumbering(kind, of: replica)
            if kept == nil { _ = try await sink.endResync(of: kind, replica) }
            writer.update { status in
                status.kept[kind] = kept
                status.synced.insert(kind)
            }
        } catch {
            writer.note(error)
            ended.withLock { $0.append(kind) }
        }
    }

    private func writePending(untilDone: Bool = true) async {
        await writer.write(pending, of: replica, untilDone: untilDone, to: sink.write, between: maintainIfDue)
    }
}
