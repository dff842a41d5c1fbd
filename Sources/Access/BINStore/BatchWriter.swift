package import BINReplica
import Metrics
import Scheduling
import Synchronization

/// Writes records in batches, repeats failed ones, and keeps the status of a mirror.
package final class BatchWriter: Sendable {
    private let batchLimit: Int
    private let state = Mutex(Mirror.Status())
    private let writtenCounter = Counter(label: "bin_mirror_records_written")
    private let failures = Counter(label: "bin_mirror_failures")
    private let batchTime = Timer(label: "bin_mirror_batch")

    /// - Parameter batchLimit: the maximum number of records per write.
    package init(batchLimit: Int) { self.batchLimit = max(1, batchLimit) }

    /// The status. Its waiting records are those of the running call of ``write(_:of:untilDone:to:between:)``.
    package var status: Mirror.Status { state.withLock { $0 } }

    package func update(_ body: (inout Mirror.Status) -> Void) { state.withLock { body(&$0) } }

    package func note(_ failure: StoreFailure) {
        failures.increment()
        update { $0.failure = failure }
    }

    /// Writes all pending changes. To isolate a record that the store rejects, failed batches are halved.
    /// - Parameters:
    ///   - replica: the replica of the contacts that wait as handles; nil if all changes are values.
    ///   - untilDone: whether to repeat a failed write until the task is cancelled. The rest stays pending.
    ///   - between: called after each attempt.
    package func write(
        _ pending: PendingRecords, of replica: (any ReadableReplica)?, untilDone: Bool = true,
        to store: ([RecordChange]) async throws(StoreFailure) -> Void, between: () async -> Void = {}
    ) async {
        var taken = pending.take()
        var size = batchLimit
        defer { update { $0.waiting = 0 } }
        while taken.count > 0 {
            update { $0.waiting = taken.count }
            size = min(size, taken.count)
            let batch = taken.prefix(size, from: replica)
            guard !batch.isEmpty else {
                taken.removeFirst(size)
                continue
            }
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
                guard untilDone, !Task.isCancelled else { return pending.putBack(taken) }
                try? await Task.wait(for: .milliseconds(500))
            }
            if untilDone { await between() }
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
