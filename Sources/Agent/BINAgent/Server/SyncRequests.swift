import BINHealing
import BINManagement
import BINMember
import BINSources
import Scheduling

/// The readers other than the healer that wait for a sync of the gateways or of the cache. The ``SnapshotTaker`` serves them.
final class SyncRequests: Sendable {
    typealias Kind = RecordVersion.Kind

    final class Reader: Sendable {
        let kind: Kind
        let reason: SyncReason
        let receive: SyncReceiver
        fileprivate let result = SharedValue<Result<TimePoint, ServerFailure>?>(nil)
        fileprivate let end = Subscribers()

        fileprivate init(of kind: Kind, because reason: SyncReason, _ receive: @escaping SyncReceiver) {
            (self.kind, self.reason, self.receive) = (kind, reason, receive)
        }

        /// - Parameter result: the time at which the sync began, or the reason why it is not complete.
        func finish(_ result: Result<TimePoint, ServerFailure>) {
            self.result.act { $0 = result }
            end.ring()
        }
    }

    /// Learn of each new reader.
    let arrivals = Subscribers()
    private let readers = SharedValue<[Reader]>([])

    /// Passes the next sync of a kind to `receive`, and returns the time at which that sync began.
    func wait(for kind: Kind, because reason: SyncReason, _ receive: @escaping SyncReceiver) async throws -> TimePoint {
        let reader = Reader(of: kind, because: reason, receive)
        readers.act { $0.append(reader) }
        defer { readers.act { $0.removeAll { $0 === reader } } }
        arrivals.ring()
        return try await reader.end.first { reader.result.act { $0 } }.get()
    }

    var open: [SyncScheduler.Request] { readers.act { $0.map { SyncScheduler.Request($0.kind, $0.reason) } } }

    /// Returns the readers of a kind, which then cease to be ``open``.
    func take(_ kind: Kind) -> [Reader] {
        readers.act { readers in
            defer { readers.removeAll { $0.kind == kind } }
            return readers.filter { $0.kind == kind }
        }
    }
}
