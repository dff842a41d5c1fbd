package import BINManagement
package import BINReplica
package import ManagementProtocol
package import Scheduling

/// The way to get all records of a kind from a server.
package enum SnapshotMethod: Sendable {
    case sync
    /// A sync will probably be possible soon.
    case wait(ClusterGap)
    case list
}

/// What an agent adds to the ``ServerSource`` of its server: syncs instead of lists, and the changes that the traffic lacks.
package protocol SourceSupplement: Sendable {
    /// Makes the source tick before its time.
    var alarm: Alarm { get }

    /// Works until the task is cancelled.
    func run() async

    /// Returns the observers of the traffic, which pass to `observers` what the supplement does not replace.
    func gate(before observers: SourceObservers) -> SourceObservers

    /// Records the state of the sockets, and returns the time until they are read again.
    /// - Parameter cost: the time that reading them took.
    func note(_ sockets: [Int32: PeerSockets]?, after cost: Duration) -> Duration

    /// Passes on the changes that are due, and returns the gaps and doubts that last.
    /// - Parameters:
    ///   - traffic: the gaps and doubts of the traffic.
    ///   - isBehind: whether the traffic arrives faster than it is read.
    func tick(_ server: Server, traffic: [SourceEvent], isBehind: Bool, to observers: SourceObservers) -> [SourceEvent]

    func snapshotMethod(for kind: ClusterRecord.Kind) -> SnapshotMethod

    /// Passes a sync to `receive`.
    func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) async throws

    /// Passes on the server's own changes that the observers still lack. A snapshot has these changes, but not their times.
    func passOwnChanges(of server: Server, to observers: SourceObservers)
}
