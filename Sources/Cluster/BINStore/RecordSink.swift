public import BINMessages
public import BINReplica

/// The kinds of records that a cluster synchronises.
public enum RecordKind: String, Hashable, Sendable, CaseIterable {
    case contacts
    case dialogs
}

/// A database to which a `ClusterMirror` copies the records of a replica. Calls may block the thread.
public protocol RecordSink: Sendable {
    /// Stores changes permanently. The mirror repeats failed writes, so storing a change twice must be harmless.
    /// - Parameter changes: at most one for each record.
    func write(_ changes: [RecordChange]) async throws(StoreFailure)

    /// Prepares the store for the first sync. Records of earlier runs remain until ``endResync(of:_:)``.
    func beginResync() async throws(StoreFailure)

    /// Returns the number of stored records of a kind that are still valid at `time` (seconds since 1970).
    func count(of kind: RecordKind, at time: UInt64) async throws(StoreFailure) -> Int

    /// Returns the stored contacts that are still valid at `time` (seconds since 1970).
    func contacts(at time: UInt64) async throws(StoreFailure) -> [Contact]

    /// Deletes the stored records that the first sync of a kind did not contain, and returns their number.
    func endResync(of kind: RecordKind, _ replica: Replica) async throws(StoreFailure) -> Int

    /// Called about once per second, for example to detect restarted servers.
    /// - Returns: records that the mirror must write again, for example because a server may have lost them.
    func maintain(_ replica: @Sendable () -> Replica) async throws(StoreFailure) -> [RecordChange]
}

extension RecordSink {
    public func maintain(_ replica: @Sendable () -> Replica) async throws(StoreFailure) -> [RecordChange] { [] }
}
