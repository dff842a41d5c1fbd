import BINMessages
import BINReplica

/// The way in which a ``Cluster`` reaches the servers: with a copy of its own, or through agents.
protocol ClusterAccess: Sendable {
    func reader(of kinds: [ClusterRecord.Kind], after cursor: ChangeCursor?, isDetailed: Bool) -> any BatchReader
    func records(of kind: ClusterRecord.Kind) async throws(ClusterError) -> [ClusterRecord]
    func contacts(of aor: String, table: String) async throws(ClusterError) -> [Contact]
    /// Returns the size of a profile or of one of its values, or the count of a pipe.
    func count(of kind: ClusterRecord.Kind, named name: String, value: String?) async throws(ClusterError) -> Int
    /// - Parameter kinds: none for those in use.
    func status(of kinds: [ClusterRecord.Kind]) async throws(ClusterError) -> ClusterStatus

    func send(_ contacts: [Contact], as intent: Publisher.Intent) async throws(ClusterError)
    func check(_ contacts: [Contact]) async throws(ClusterError)
    /// Sets counts of one kind.
    func set(_ counts: [OwnCount]) async throws(ClusterError)
    /// Removes the held contacts, before the cluster is left.
    func releaseContacts() async

    /// Returns signals in which each `current` follows the whole state.
    func signals(of kinds: Set<ClusterSignal.Kind>) -> Feed<[ClusterSignal]>
    func send(_ message: ClusterSignal.Message) async throws(ClusterError)
}

/// The position of one loop in a stream of changes.
protocol BatchReader: Sendable {
    /// Returns the next batch; nil at the end.
    func next() async throws(ClusterError) -> ChangeQueue.Batch?
}
