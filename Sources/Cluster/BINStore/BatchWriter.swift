package import BINReplica
import Metrics
import Scheduling
import Synchronization

/// Writes records in batches, repeats failed ones, and keeps the status of a mirror.
package final class BatchWriter: Sendable {
    private let batchLimit: Int
    private let state = Mutex(MirrorStatus())
    private let writtenCounter = Counter(label: "bin_mirror_records_written")
    private let failures = Counter(label: "bin_mirror_failures")
    private let batchTime = Timer(label: "bin_mirror_batch")

    /// - Parameter batchLimit: the maximum number of records per write.
    package init(batchLimit: Int) { self.batchLimit = max(1, batchLimit) }

    /// The status. Its waiting records are those of the running call of ``write(_:to:)``.
    package var status: MirrorStatus { state.withLock { $0 } }

    package func update(_ body: (inout MirrorStatus) -> Void) { state.withLock { body(&$0) } }

    package func note(_ failure: StoreFailure) {
        failures.increment()
        update { $0.failure = failure }
    }

    /// Writes all pending changes. To isolate a record that the store rejects, failed batches are halved.
    /// A failed write is repeated until the task is cancelled. The rest then stays pending.
    package func write(_ pending: PendingRecords, to store: ([RecordChange]) async throws(StoreFailure) -> Void) async {
        var taken = pending.take()[...]
        var size = batchLimit
        defer { update { $0.waiting = 0 } }
        while !taken.isEmpty {
            update { $0.waiting = taken.count }
            size = min(size, taken.count)
            let batch = Array(taken.prefix(size))
            let began = TimePoint.now
            do throws(StoreFailure) {
                try await store(batch)
                taken.removeFirst(size)
                size = min(batchLimit, size * 2)
                writtenCounter.increment(by: batch.count)
                batchTime.recordSeconds((TimePoint.now - began) / .seconds(1))
                update { ($0.written, $0.waiting, $0.failure) = ($0.written + UInt64(batch.count), taken.count, nil) }
            } catch {
                note(error)
                if error.concernsRecord {
                    if size == 1 {
                        taken.removeFirst(1)
                        update { $0.refused += 1 }
                    }
                    size = max(1, size / 2)
                    continue
                }
                guard !Task.isCancelled else { return pending.putBack(taken) }
                try? await Task.wait(for: .milliseconds(500))
            }
        }
    }

    /// Repeats a call of the store until it succeeds. Returns nil if the task is cancelled first.
    @discardableResult
    package func insist<Result>(on call: () async throws(StoreFailure) -> Result) async -> Result? {
        while !Task.isCancelled {
            do {
                let result = try await call()
                update { $0.failure = nil }
                return result
            } catch {
                note(error)
                try? await Task.wait(for: .milliseconds(500))
            }
        }
        return nil
    }
}

extension RecordSink {
    /// Returns the number of stored records if the first sync has less than half of them; otherwise nil.
    package func outnumbering(_ kind: RecordKind, of replica: Replica) async throws(StoreFailure) -> Int? {
        let stored = try await count(of: kind, at: replica.time.seconds)
        return (kind == .contacts ? replica.contacts.count : replica.dialogs.count) * 2 < stored ? stored : nil
    }
}
