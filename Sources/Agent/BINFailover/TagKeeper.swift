public import BINMessages
import Phrases

/// Keeps the sharing tags of one OpenSIPS server in step with the leases of its node. A tag is active on the server only
/// while the node has the lease. This is a state machine without sockets or clocks (Spec/extensions/failover.md).
///
/// The caller looks at the server regularly (``serverAnswered(_:askedAt:at:)``, ``serverSilent(isDown:at:)``), passes on
/// changes of leases, and performs the ``actions`` after each call.
public struct TagKeeper: Sendable {
    /// The actions that the caller must perform and then remove.
    public var actions: [TagAction] = []
    public internal(set) var tags: [Tag]
    /// Whether the server can have tags now.
    package internal(set) var readiness = Readiness.unknown
    /// Whether an operator has withdrawn this server, for example for maintenance.
    package private(set) var isDrained = false
    /// The server that may own the tags without a majority, and has not agreed to the end of that yet (FO-19).
    private(set) var favoured: Int32?
    /// Whether the keeper gives up its tags for good (``stop(at:)``).
    package private(set) var isStopping = false
    /// Whether an operator has paused failover. The keeper then follows the server, and never takes a tag away (FO-15).
    package internal(set) var isPaused = false

    private let node: Int32
    let timing: Timing
    private var answeredAt: Instant?
    var unsyncedSince: Instant?
    var health = ServerHealth()

    public struct Timing: Hashable, Sendable {
        /// How long the server may leave questions unanswered before another server gets its tags.
        package var silence: Duration
        /// How long the node waits for the server to confirm that it gave up a tag, before it gives up the lease.
        public var handover: Duration
        /// The interval between two requests to give up a tag. It rises to ten times this value.
        package var fenceInterval = Duration.milliseconds(100)
        /// How long a server without synced data is passed over for another one. Afterwards it can have tags, because
        /// its data may never be complete.
        package var syncPatience = Duration.seconds(30)
        /// How long a hand-over waits for the end of the work that depends on a tag (``TagKeeper/workEnded(_:at:)``).
        public var work = Duration.zero
        /// How long the other nodes do not compete for a tag after an order to move it to a certain node.
        package var reservation: Duration
        /// How long a server leaves a tag to the others after the work of the tag has failed on it.
        var penalty = Duration.seconds(300)
        let lease: Duration

        /// - Parameter lease: the duration of a lease.
        public init(lease: Duration) {
            silence = lease
            handover = Swift.min(lease / 2, .seconds(1))
            reservation = lease
            self.lease = lease
        }
    }

    public struct Tag: Hashable, Sendable {
        public let name: WireName
        /// The fencing number of this node's lease on the tag; nil without a lease.
        public internal(set) var lease: UInt64?
        /// Whether the tag is active on the server; nil if this is unknown since the last change.
        package internal(set) var isActive: Bool?
        /// The lease that was announced with ``TagAction/started(_:fence:)``.
        var startedLease: UInt64?
        var isActivating = false
        /// The number of requests to activate the tag during this lease, since it was last active.
        var attempts = 0
        /// When the server was first asked to bring the tag into its present state. Earlier reports are outdated.
        var changedAt: Instant?
        /// The number of requests to give up the tag that the server has not confirmed yet; nil if none is needed.
        package internal(set) var fences: Int?
        var fencedAt: Instant?
        var handover: Handover?
        /// Until when the tag is reserved for another node.
        var reservedUntil: Instant?
        /// Whether the server answers, but has kept the tag against ten requests.
        package internal(set) var isStuck = false
        /// The tag of the server that this name resembles, if the server does not have this one.
        package internal(set) var lookalike: String?
        /// Whether the server has waited for its sync for as long as this tag can wait without an owner (FO-6).
        var hasAwaitedSync = false
        /// The checks of the tag's address.
        var health = ServerHealth()
        /// The latest failure of the SIP probe at that address, as long as it counts.
        var silence: Silence?
        /// Until when each kind of work of the tag counts as failed on this server.
        var failedUntil: [Work: Instant] = [:]
        /// How often the server has left the tag to another one because of its trunks, since they last worked.
        var trunkFailures = 0
        /// Why the node last gave up the lease, as a phrase after "because".
        package internal(set) var handoverReason: String?
        var adoption: Adoption?
        /// During an adoption, the time from which the voters that have just started can vote; nil afterwards.
        var votersReadyAt: Instant?
        var peers = PeerView()
        var marks: Set<TagReport.Mark> = []
        /// Until when the work goes on without a lease, after this node has stood still.
        var graceUntil: Instant?
        /// Whether the server has ended with the tag during the present pause, and has not had it since.
        var awaitsReturn = false
        /// The value of the latest ``TagAction/setCandidate(_:_:)``.
        var isOffered = false

        /// Whether the server had the tag before its first lease, and has kept it since.
        package internal(set) var hasAdoptedWork = false

        /// Returns whether the server leaves the tag to others, because some work has failed.
        package func hasFailed(_ work: Work) -> Bool { failedUntil[work] != nil }

        /// Whether the tag is left as it is, because no node has had a lease on it yet.
        package var isBeingAdopted: Bool { adoption != nil }
    }

    struct Silence: Hashable, Sendable {
        var cause: String
        var until: Instant
    }

    struct Handover: Hashable, Sendable {
        var successor: Int32?
        var until: Instant
        /// Until when the work that depends on the tag may continue; nil after its end.
        var workUntil: Instant?
    }

    /// Whether a server can have tags, and the reason if it cannot.
    public enum Readiness: Hashable, Sendable {
        case unknown
        case ready
        /// The server does not answer management commands.
        case silent
        /// No process listens on the management address.
        case down
        /// The server has not received the data of these capabilities yet.
        case unsynced([String])

        /// The word by which nodes tell each other of this state.
        public var word: String {
            switch self {
            case .unknown: "unknown"
            case .ready: "ready"
            case .silent: "silent"
            case .down: "down"
            case .unsynced: "unsynced"
            }
        }
    }

    /// The state of a server, as its management interface reports it.
    public struct Report: Hashable, Sendable {
        /// The names of the tags of the cluster, each with whether it is active on the server.
        public var tags: [WireName: Bool]
        /// The capabilities whose data the server has not received yet.
        package var unsynced: [String]

        public init(tags: [WireName: Bool], unsynced: [String] = []) {
            self.tags = tags
            self.unsynced = unsynced
        }
    }

    /// - Parameter node: the node whose server can have the tags.
    public init(_ node: Int32, tags: [WireName], _ timing: Timing) {
        self.node = node
        self.tags = tags.map { Tag(name: $0) }
        self.timing = timing
        actions = tags.map { .setCandidate($0, false) }
    }

    // MARK: Leases

    /// Call this when the node gets a lease.
    public mutating func acquired(_ tag: WireName, fence: UInt64, at now: Instant) {
        guard let index = index(of: tag) else { return }
        tags[index].lease = fence
        tags[index].attempts = 0
        tags[index].adoption = nil
        tags[index].handover = nil
        // The node may have asked for the lease before it stopped being a candidate.
        if !isCandidate(index), !isPaused { handOver(index, to: nil, at: now) }
        update(at: now)
    }

    /// Call this when the lease has ended for any reason.
    public mutating func lost(_ tag: WireName, at now: Instant) {
        guard let index = index(of: tag), tags[index].lease != nil else { return }
        tags[index].lease = nil
        endOwnership(index)
        update(at: now)
    }

    /// Call this instead of ``lost(_:at:)`` if the lease has run out while the node stood still (FO-20).
    ///
    /// The server has served meanwhile. It goes on for a moment, in which the node can get a new lease.
    package mutating func lostInStall(_ tag: WireName, at now: Instant) {
        guard let index = index(of: tag), isWanted(index), tags[index].startedLease != nil, !isPaused else {
            return lost(tag, at: now)
        }
        tags[index].lease = nil
        tags[index].graceUntil = now.advanced(by: timing.lease / 3)
        update(at: now)
    }

    // MARK: The server

    /// Call this with each report of the server.
    /// - Parameter askedAt: when the server was asked. An answer says nothing about later changes.
    public mutating func serverAnswered(_ report: Report, askedAt: Instant, at now: Instant) {
        answeredAt = now
        for index in tags.indices {
            if let changedAt = tags[index].changedAt, askedAt <= changedAt { continue }
            // A server does not list a tag that it does not know yet.
            let isActive = report.tags[tags[index].name] ?? false
            tags[index].isActive = isActive
            if !isActive { (tags[index].fences, tags[index].isStuck) = (nil, false) }
            tags[index].lookalike = report.tags[tags[index].name] == nil ? lookalike(of: index, in: report) : nil
        }
        if report.unsynced.isEmpty {
            unsyncedSince = nil
        } else if unsyncedSince == nil {
            unsyncedSince = now
        }
        let isLate = unsyncedSince.map { $0.advanced(by: timing.syncPatience) <= now } ?? true
        setReadiness(isLate ? .ready : .unsynced(report.unsynced))
        update(at: now)
    }

    private func lookalike(of index: Int, in report: Report) -> String? {
        "\(tags[index].name)".nearest(
            in: report.tags.keys.filter { self.index(of: $0) == nil }.map { "\($0)" }.sorted())
    }

    /// Call this when a question to the server fails.
    /// - Parameter isDown: whether the host refused the connection, so that no server can be running.
    public mutating func serverSilent(isDown: Bool, at now: Instant) {
        if isDown {
            for index in tags.indices {
                (tags[index].isActive, tags[index].isStuck, tags[index].silence) = (nil, false, nil)
            }
            unsyncedSince = nil
            setReadiness(.down)
        } else if answeredAt.map({ $0.advanced(by: timing.silence) <= now }) ?? true {
            setReadiness(.silent)
        }
        update(at: now)
    }

    /// Call this when the server has answered ``TagAction/activate(_:fence:)``, or when the request has failed.
    public mutating func activationEnded(_ tag: WireName, at now: Instant) {
        guard let index = index(of: tag) else { return }
        tags[index].isActivating = false
        // Reports from before this moment are outdated.
        tags[index].isActive = nil
        tags[index].changedAt = now
        // The server may have activated the tag after the lease ended.
        if !isWanted(index), !isPaused { requireFence(index) }
        update(at: now)
    }

    // MARK: Operators

    /// Withdraws the server, so that other servers get its tags, or allows it to have tags again.
    public mutating func setDrained(_ isDrained: Bool, at now: Instant) {
        guard isDrained != self.isDrained else { return }
        self.isDrained = isDrained
        announceReadiness()
        update(at: now)
    }

    /// Leaves all tags to a server that may own them without a majority; nil ends that.
    package mutating func leaveTags(to server: Int32?, at now: Instant) {
        guard exchange(&favoured, with: server) != server else { return }
        update(at: now)
    }

    /// Moves a tag to a node. All nodes must call this, because each of them then leaves the tag to that node for a while.
    public mutating func move(_ tag: WireName, to successor: Int32, at now: Instant) {
        guard let index = index(of: tag), !isPaused else { return }
        tags[index].reservedUntil = successor == node ? nil : now.advanced(by: timing.reservation)
        if successor == node { (tags[index].failedUntil, tags[index].silence) = ([:], nil) }
        offer(index)
        if successor != node, tags[index].lease != nil { handOver(index, to: successor, at: now) }
        update(at: now)
    }

    /// Call this when the work that depended on a tag has ended after ``TagAction/ended(_:fence:)``.
    public mutating func workEnded(_ tag: WireName, at now: Instant) {
        guard let index = index(of: tag) else { return }
        tags[index].handover?.workUntil = nil
        update(at: now)
    }

    /// Gives up all tags. Afterwards, ``hasStopped`` is true.
    public mutating func stop(at now: Instant) {
        isStopping = true
        announceReadiness()
        update(at: now)
    }

    public var hasStopped: Bool { isStopping && tags.allSatisfy { $0.lease == nil } }

    /// Whether the server answers, but the state of a tag is unknown. The caller should then look at the server at once.
    package var isWaiting: Bool { answers && tags.contains { $0.isActive == nil } }

    package var answers: Bool {
        switch readiness {
        case .ready, .unsynced: true
        case .unknown, .silent, .down: false
        }
    }

    // MARK: Time

    /// Repeats requests that the server has not confirmed. Call this about every 50 ms.
    public mutating func tick(at now: Instant) { update(at: now) }
}
