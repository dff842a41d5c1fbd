import BINCluster
package import BINMessages
package import BINReplica
import BINTransport
package import BINWire
import Scheduling
import ServiceLifecycle
import Synchronization

/// The data of a stand-in for a server, which a ``ClusterNode`` keeps up to date. It also serves syncs to other nodes.
///
/// Like a server, it does not notice the changes that it misses while a link is down. `Cluster` of `OpenSIPSBIN` does.
///
/// The node waits while the replica is read. For longer work, use `snapshot()`.
package final class LiveReplica: Service {
    /// Called after each applied packet and each removal of expired data. The replica does not change during the call.
    package typealias Observer = @Sendable (borrowing Replica, borrowing ReplicaChanges) -> Void

    private struct State {
        var replica: Replica
        var changes = ReplicaChanges()
    }

    private let state: Mutex<State>
    private let observer: Observer?
    /// The releases of nodes whose release differs from ``release``.
    private let releases: [Int32: Release]
    let release: Release

    /// - Parameter releases: the releases of nodes whose release differs from `configuration.release`.
    package init(_ configuration: ReplicaConfiguration, releases: [Int32: Release] = [:], observer: Observer? = nil) {
        state = Mutex(State(replica: Replica(configuration)))
        release = configuration.release
        self.releases = releases
        self.observer = observer
    }

    /// The handlers for contacts, dialogs, profile counters and rate-limit pipes. Pass them to the ``ClusterNode``.
    package var handlers: [any CapabilityHandler] {
        Set(ClusterRecord.Kind.allCases.map { $0.capability(in: release) }).sorted().map {
            Handler(capability: $0, replica: self)
        }
    }

    /// Calls `body` with the replica. The node cannot apply packets until `body` returns.
    package func read<Result, Failure: Error>(
        _ body: (borrowing Replica) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try state.withLock { state throws(Failure) in try body(state.replica) }
    }

    /// Returns a copy of the replica, which does not change any more.
    package func snapshot() -> Replica { read { copy $0 } }

    /// Changes the replica, for example the counters of this node. The node cannot apply packets until `body` returns.
    package func change<Result, Failure: Error>(
        _ body: (inout Replica) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        try state.withLock { state throws(Failure) in try body(&state.replica) }
    }

    /// The current time, for functions of ``BINReplica/Replica``.
    package var now: ReplicaTime { ReplicaTime(milliseconds: NodeClock.unixMilliseconds) }

    /// Removes expired data every second, until the task is cancelled or a graceful shutdown begins.
    package func run() async {
        await cancelWhenGracefulShutdown {
            while !Task.isCancelled {
                self.advance()
                try? await Task.wait(for: .seconds(1))
            }
        }
    }

    /// Removes expired data in small steps, so that the node can apply packets in between.
    private func advance() {
        var isDone = false
        while !isDone, !Task.isCancelled {
            isDone = state.withLock { state in
                state.changes.removeAll()
                let done = state.replica.advance(to: now, limit: 4096, into: &state.changes)
                observer?(state.replica, state.changes)
                return done
            }
        }
    }

    package func apply(_ packet: [UInt8], _ header: PacketHeader, from node: Int32, chunks: Int?) -> Int {
        state.withLock { state in
            state.changes.removeAll()
            state.replica.apply(
                packet.span.bytes, header, from: node, release: releases[node] ?? release, at: now,
                into: &state.changes)
            observer?(state.replica, state.changes)
            return state.changes.appliedChunks(of: chunks)
        }
    }

    private func chunks(_ subject: ReplicaChunks.Subject, for node: Int32) -> SyncChunkSource? {
        let copy = snapshot()
        guard let chunks = try? ReplicaChunks(of: subject, in: copy, for: releases[node] ?? release, at: now) else {
            return nil
        }
        return SyncChunkSource(chunks)
    }

    /// Applies the packets of one capability to the replica, and serves syncs from it.
    private struct Handler: CapabilityHandler {
        let capability: String
        let replica: LiveReplica

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            _ = replica.apply(delivery.packet, delivery.header, from: delivery.source, chunks: nil)
        }

        func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
            replica.apply(part.packet, part.header, from: part.donor, chunks: part.count)
        }

        func chunks(for node: Int32) -> SyncChunkSource? {
            ReplicaChunks.Subject(rawValue: capability).flatMap { replica.chunks($0, for: node) }
        }
    }
}

extension SyncChunkSource {
    package init(_ chunks: consuming sending ReplicaChunks) {
        let version = chunks.dataVersion
        let source = Mutex(chunks)
        self.init(dataVersion: version) { source.withLock { $0.next() } }
    }
}
