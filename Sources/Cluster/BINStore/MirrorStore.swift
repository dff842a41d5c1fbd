package import BINMessages
package import BINReplica

/// A store that a follower keeps equal to a cluster, and from which the cluster can get its records back.
///
/// A sync cannot tell a phone that has left from one that the servers have lost. So the records that a sync removes are
/// *swept*: set aside until they expire, or return.
package protocol MirrorStore: RecordSink {
    /// Marks the store as that of a cluster. Throws, and changes nothing, if it is that of another, or if it admits only
    /// one mirror and has one.
    func claim(cluster: Int32) async throws(StoreFailure)

    /// Ends the claim of this mirror, so that another one can start.
    func release() async

    /// Leaves a note for readers, which counts for some seconds.
    /// - Parameter problem: why the store may differ from the servers; nil if it is current.
    func report(problem: String?) async throws(StoreFailure)

    /// The reason why the store loses records, as of the last ``RecordSink/maintain(_:)``; nil if it keeps them.
    var problem: String? { get async }

    /// Stores the state of the servers, also in place of versions that look newer. Removed records are swept.
    func repair(_ changes: [RecordChange]) async throws(StoreFailure)

    /// Whether the store may have lost records that ``RecordSink/maintain(_:)`` has not returned yet.
    var mayLackRecords: Bool { get async }

    /// Returns the stored and the swept records of a kind that are valid at `time` (seconds since 1970).
    func recoverable(_ kind: RecordKind, at time: UInt64) async throws(StoreFailure) -> RecoverableRecords

    /// Discards the swept records that have expired at `time`, and the calls that began at or after `oldestCall`.
    func discardSwept(_ kind: RecordKind, at time: UInt64, oldestCall: UInt64) async throws(StoreFailure)

    /// Gives the tables the form that servers of these releases load.
    /// - Parameter servers: for each server, the releases that it may run.
    /// - Parameter dialogBuckets: the `hash_size` of `dialog` that a server has shown. A stated one takes precedence.
    func adapt(to servers: [ReleaseSet], dialogBuckets: UInt32?) async throws(StoreFailure)

    /// Settings that can lose records, such as those that a server needs to load the store, as sentences.
    var warnings: [String] { get async }
}

/// The database of a program, which has only the abilities of a ``RecordSink``. It sets no records aside.
package struct PlainStore: MirrorStore {
    private let sink: any RecordSink

    package init(_ sink: any RecordSink) { self.sink = sink }

    package var mayLackRecords: Bool { false }
    package var problem: String? { nil }
    package var warnings: [String] { [] }

    package func claim(cluster: Int32) {}
    package func release() {}
    package func report(problem: String?) {}
    package func recoverable(_ kind: RecordKind, at time: UInt64) -> RecoverableRecords { RecoverableRecords() }
    package func discardSwept(_ kind: RecordKind, at time: UInt64, oldestCall: UInt64) {}
    package func adapt(to servers: [ReleaseSet], dialogBuckets: UInt32?) {}

    package func repair(_ changes: [RecordChange]) async throws(StoreFailure) { try await sink.write(changes) }
    package func write(_ changes: [RecordChange]) async throws(StoreFailure) { try await sink.write(changes) }
    package func beginResync() async throws(StoreFailure) { try await sink.beginResync() }

    package func count(of kind: RecordKind, at time: UInt64) async throws(StoreFailure) -> Int {
        try await sink.count(of: kind, at: time)
    }

    package func contacts(at time: UInt64) async throws(StoreFailure) -> [Contact] { try await sink.contacts(at: time) }

    package func endResync(of kind: RecordKind, _ replica: Replica) async throws(StoreFailure) -> Int {
        try await sink.endResync(of: kind, replica)
    }

    package func maintain(_ replica: @Sendable () -> Replica) async throws(StoreFailure) -> [RecordChange] {
        try await sink.maintain(replica)
    }
}

package struct RecoverableRecords: Sendable {
    package var records: [ClusterRecord] = []
    /// The number of records that a server must not get, because they are damaged.
    package var damaged = 0

    package init() {}

    /// - Parameter dialog: nil for a stored call that cannot be read.
    mutating func add(_ dialog: Dialog?) {
        if let dialog, !dialog.hasDamagedText { records.append(.dialog(dialog)) } else { damaged += 1 }
    }
}

extension DialogStore {
    /// The start of the oldest running call, in seconds since 1970. Servers that still have it have not lost later ones.
    package var oldestStart: UInt64 {
        handles.lazy.compactMap(dialog).filter { $0.state.state < 5 }.map { UInt64(clamping: $0.state.startTime) }.min()
            ?? .max
    }
}
