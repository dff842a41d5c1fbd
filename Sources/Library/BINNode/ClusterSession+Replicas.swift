import BINMessages
public import BINReplica
import BINTransport
import BINWire
import ClusterProtocol
import Synchronization

extension ClusterSession {
    /// Joins a cluster, fetches all data of a capability from one node, and leaves.
    /// - Parameters:
    ///   - capability: `usrloc-contact-repl` or `dialog-dlg-repl`.
    ///   - donor: the node that sends the data.
    ///   - timeout: the time limit for connecting to the donor, and again for receiving the data.
    ///   - detectsRelease: whether to derive the release of the donor from its packets. Otherwise, it has the release of
    ///     this member.
    /// - Returns: a replica with the data exactly as the donor sent them, including expired records.
    public static func fetch(
        _ capability: String, from donor: Int32, within timeout: Duration,
        detectingRelease detectsRelease: Bool = false, _ configuration: ClusterNode.Configuration
    ) async throws -> Replica {
        try await fetching(capability, within: timeout, detectingRelease: detectsRelease, configuration) { fetch in
            try await fetch(donor)
        }
    }

    /// Joins a cluster once, and lets `task` fetch the data of a capability from any nodes, one after the other.
    package static func fetching<Result: Sendable>(
        _ capability: String, within timeout: Duration, detectingRelease detectsRelease: Bool,
        _ configuration: ClusterNode.Configuration,
        _ task: @escaping @Sendable (_ fetch: (_ donor: Int32) async throws -> Replica) async throws -> Result
    ) async throws -> Result {
        var configuration = configuration
        // Repeats the request after 5 s: a donor that missed the end of an earlier session may ignore the first one.
        configuration.member.timing.syncTimeout = .seconds(5)
        var wanted = CapabilityConfiguration(WireName(capability))
        // A donor that missed the end of an earlier session answers only after this node announces a capability.
        wanted.isAnnounced = true
        configuration.member.capabilities = [wanted]
        // Fails before joining if the release has no such sync.
        var requester = configuration.member
        requester.capabilities[0].syncsAtStart = true
        _ = try ClusterMember(requester)
        let data = SyncedData(capability, configuration.member.release, detectsRelease: detectsRelease)
        return try await ClusterSession(configuration, handlers: [data]).run { node in
            try await task { donor in try await data.fetch(from: donor, over: node, within: timeout) }
        }
    }

    /// Joins a cluster, collects the counters that nodes broadcast during `period`, and leaves. Cancelling the task ends
    /// `period` early.
    /// - Parameters:
    ///   - capability: the capability that transports the counters, such as `dialog-prof-repl`.
    ///   - first: the node that must be connected before `period` begins, within `timeout`.
    ///   - expiry: how long a broadcast value stays valid.
    ///   - detectsReleases: whether to derive the releases of the nodes from their packets. Otherwise, they have the
    ///     release of this member.
    public static func listen(
        to capability: String, for period: Duration, expiry: Duration, reaching first: Int32, within timeout: Duration,
        detectingReleases detectsReleases: Bool = false, _ configuration: ClusterNode.Configuration
    ) async throws -> HeardCounters {
        var configuration = configuration
        var wanted = CapabilityConfiguration(WireName(capability))
        wanted.isAnnounced = true
        configuration.member.capabilities = [wanted]
        var rules = ReplicaConfiguration(release: configuration.member.release, seed: .random(in: 0 ... .max))
        rules.refusesOtherVersions = false
        rules.expireCounters(after: UInt64(clamping: expiry.components.seconds))
        let heard = Mutex((packets: 0, unreadable: 0, reason: ReplicaChange.Reason?.none))
        let replica = LiveReplica(rules, detectsReleases: detectsReleases) { _, changes in
            let reason = changes.changes.lazy.compactMap { change -> ReplicaChange.Reason? in
                switch change.action {
                case .ignored(.unreadable(let error)): .unreadable(error)
                case .ignored(.notOfRelease): .notOfRelease
                default: nil
                }
            }.first
            heard.withLock {
                $0.packets += 1
                if reason != nil { $0.unreadable += 1 }
                $0.reason = $0.reason ?? reason
            }
        }
        let handlers = replica.handlers.filter { $0.capability == capability }
        return try await ClusterSession(configuration, handlers: handlers).run { node in
            try await node.reach(first, within: timeout)
            try? await Task.sleep(for: period)
            var copy = replica.snapshot()
            var changes = ReplicaChanges()
            // Removes counters that are 0 on all nodes, as OpenSIPS does.
            copy.advance(to: replica.now, into: &changes)
            let (packets, unreadable, reason) = heard.withLock { $0 }
            return HeardCounters(replica: copy, packets: packets, unreadable: unreadable, reason: reason)
        }
    }
}

extension ClusterNode {
    /// Waits until it is certain that a node does not share a capability, and returns the error that says so.
    fileprivate func lack(of capability: String, on node: Int32) async -> any Error {
        let start = ContinuousClock.now
        while true {
            do { try await Task.sleep(for: .milliseconds(200)) } catch { return error }
            let names = snapshot.nodes.first { $0.node == node }?.capabilities.map { "\($0.name)" } ?? []
            // Nodes list all their capabilities when a link comes up (CL-30), and send nothing if they have none.
            guard !names.contains(capability), ContinuousClock.now - start > .seconds(names.isEmpty ? 5 : 1) else {
                continue
            }
            return SessionError.noData(
                from: node, capability: capability,
                reason: names.isEmpty ? "it shares no data" : "it shares only \(names.joined(separator: ", "))")
        }
    }
}

/// The counters that other nodes broadcast during a session.
public struct HeardCounters: Sendable {
    /// A replica with the counters, as they were at the end of the session.
    public var replica: Replica
    public var packets: Int
    /// The number of packets that do not have the format of the cluster's release.
    public var unreadable: Int
    /// The reason why the first unreadable packet could not be read.
    public var reason: ReplicaChange.Reason?
}

extension ReplicaConfiguration {
    /// Sets how long broadcast counters stay valid (`replicate_profiles_expire` and `repl_timer_expire` in OpenSIPS).
    public mutating func expireCounters(after seconds: UInt64) {
        profileLimits.expiry = seconds * 1000
        pipeParameters.peerExpiry = seconds * 1000
    }
}

/// Collects the data of one sync in a replica.
private final class SyncedData: CapabilityHandler {
    private struct State {
        var replica: Replica
        var changes = ReplicaChanges()
        var failure: WireError?
        /// Derives the release of the donor; nil if it is known.
        var detector: ReleaseDetector?
    }

    let capability: String
    private let release: Release
    private let state: Mutex<State>

    init(_ capability: String, _ release: Release, detectsRelease: Bool) {
        self.capability = capability
        self.release = release
        var rules = ReplicaConfiguration(release: release, seed: 0)
        rules.hasStrictContacts = true
        state = Mutex(State(replica: Replica(rules), detector: detectsRelease ? ReleaseDetector() : nil))
    }

    var replica: Replica { state.withLock { $0.replica } }
    var failure: WireError? { state.withLock { $0.failure } }

    func fetch(from donor: Int32, over node: ClusterNode, within timeout: Duration) async throws -> Replica {
        try await node.reach(donor, within: timeout)
        let events = node.events()
        await node.requestSync(WireName(capability), from: donor)
        return try await withThrowingTaskGroup(of: Replica.self) { group in
            group.addTask {
                for await event in events {
                    if case .sync(_, .finished) = event.event { return self.replica }
                }
                throw SessionError.ended
            }
            group.addTask {
                try await Task.sleep(for: timeout)
                throw SessionError.noData(
                    from: donor, capability: self.capability,
                    reason: self.failure.map { "\($0)" } ?? "its data are not complete")
            }
            group.addTask { throw await node.lack(of: self.capability, on: donor) }
            defer { group.cancelAll() }
            guard let replica = try await group.next() else { throw SessionError.ended }
            return replica
        }
    }

    func syncRequested() { state.withLock { $0.replica = Replica($0.replica.configuration) } }

    /// Ignores live updates: the session ends with the sync.
    func receive(_ delivery: Delivery, on connection: PacketConnection?) {}

    func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
        state.withLock { state in
            state.changes.removeAll()
            let detected = state.detector?.release(ofSenderOf: part.packet.span.bytes, part.header)
            // Applies the data at time 0, so that expired records are kept too.
            state.replica.apply(
                part.packet.span.bytes, part.header, from: part.donor, release: detected ?? release,
                at: ReplicaTime(milliseconds: 0), into: &state.changes)
            for case .ignored(.unreadable(let error)) in state.changes.changes.map(\.action) {
                state.failure = state.failure ?? error
            }
            return state.changes.appliedChunks(of: part.count)
        }
    }
}
