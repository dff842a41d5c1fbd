package import BINFailover
import BINGossip
package import BINManagement
package import BINMember
package import BINMessages
package import BINNode
package import BINWire
package import Logging
import Scheduling
import ServiceLifecycle

/// Moves the sharing tags of one OpenSIPS server: makes a tag active on the server while this node owns the flag of the
/// same name in the gossip, and only then.
///
/// ``BINFailover/TagKeeper`` has the rules. This type looks at the server, and carries out the actions. Run the node, its
/// ``gossip`` and its ``cluster`` member at the same time. Stop this node first, because it hands its tags over.
package actor FailoverNode: Service {
    package struct Configuration: Sendable {
        package var cluster: Int32
        /// The ID of the OpenSIPS server in its cluster.
        package var server: Int32
        package var tags: [WireName]
        /// The duration of a lease. It must be that of ``gossip``.
        package var lease: Duration
        /// The IDs of the other servers that can have the tags.
        package var otherServers: [Int32] = []
        /// How long a more preferred server must be able to have a tag before it gets the tag back. Other tags stay where
        /// they are.
        package var handBack: [WireName: Duration] = [:]
        /// How long the next server waits until the caller has ended the work that depends on a tag
        /// (``FailoverNode/workEnded(_:)``). A server that fails cannot keep the next one waiting.
        package var workLimit = Duration.zero
        package var logger = Logger(label: "bin.failover")
        /// The address at which the server takes SIP over UDP, and whether it is more than a guess.
        package var sip: (address: HostAndPort, isCertain: Bool)?
        /// Returns whether the server works, within the duration of a lease.
        package var check: (@Sendable () async -> Bool)?
        /// How long a hand-over waits after ``FailoverEvent/disobeyed(_:)``.
        package var lastResortLimit = Duration.zero
        /// Whether tags stay as they are until their first lease (FO-12).
        package var adopts = false
        /// Returns whether an operator has paused failover (FO-15).
        package var isPaused: @Sendable () -> Bool = { false }
        /// Returns whether an operator has ordered this node to own its tags alone (FO-18).
        package var isAlone: @Sendable () -> Bool = { false }
        /// Ends that order, because the majority has returned.
        package var endAlone: @Sendable () -> Void = {}
        /// The floating addresses of the tags that this server can have.
        package var addresses: [WireName: IPAddress] = [:]
        /// The file that keeps drained servers over a restart of all nodes.
        package var orderFile: String?
        /// The file that keeps the ``Waivers``; nil to give and take none.
        package var waiverFile: String?
        /// The file that lists trunks while they are switched off and on.
        package var trunkFile: String?

        package init(cluster: Int32, server: Int32, tags: [WireName], lease: Duration) {
            self.cluster = cluster
            self.server = server
            self.tags = tags
            self.lease = lease
        }
    }

    /// The member of the gossip that votes on the tags.
    package nonisolated let gossip: GossipNode
    /// The member of the OpenSIPS cluster that makes the server give up a tag. Servers obey only other members.
    package nonisolated let cluster: ClusterNode

    nonisolated let configuration: Configuration
    nonisolated let server: any ServerManagement
    let clock = NodeClock()
    private let hub = NodeEvents<FailoverEvent>()
    private let gossipEvents: AsyncStream<GossipNodeEvent>
    let orders: AsyncStream<GossipStateChange>
    private let actions: AsyncStream<TagAction>
    private let queue: AsyncStream<TagAction>.Continuation
    let startedAt: Instant
    let metrics: FailoverMetrics
    var keeper: TagKeeper
    private var unsynced: [String] = []
    /// The time of the latest order to move each tag.
    var moves: [WireName: UInt64] = [:]
    /// The orders in ``Configuration/orderFile``.
    var storedOrders: Set<Order> = []
    /// The problems that were logged, as long as they last.
    var loggedProblems: Set<String> = []
    var reasons = TagReasons()
    /// The trunks that are not registered, for each tag of this server that has any, as a phrase.
    var trunkFaults: [WireName: String] = [:]
    /// The latest failures of the work of each tag.
    var workFailures: [WireName: [TagKeeper.Work: FailedCommand]] = [:]
    /// The faults of the addresses, apart from failed checks.
    var addressFaults: [WireName: [TagFault]] = [:]
    /// The same for the probes. Those of the server's own address have no tag.
    var probeFaults: [WireName?: TagFault] = [:]
    var reachFaults: [WireName: TagFault] = [:]
    /// The tags whose addresses this host has for them.
    var heldAddresses: Set<WireName> = []
    private(set) var hasBegun = false
    /// The stored state.
    var waivers = Waivers()
    /// The reasons why this node needs no majority.
    private var lone = (isOrdered: false, isUnrivalled: false)
    private(set) var stalls: StallWatch
    /// The tags whose addresses have answered the latest probe of this node on another host.
    var servedElsewhere: Set<WireName> = []
    /// The tags that this node leaves to a silent owner for a while.
    private var awaited: Set<WireName> = []
    private var syncAskedAt: Instant?
    private var lastFailure: ManagementError?
    /// For each tag of this server, the more preferred server that could have it, and since when.
    private var better: [WireName: (node: Int32, since: Instant)] = [:]

    /// How often this node looks at the server, as a part of the lease.
    private var lookInterval: Duration { configuration.lease / 8 }
    private static let shortestLook = Duration.milliseconds(20)

    package init(
        _ configuration: Configuration, gossip: GossipNode, cluster: ClusterNode, server: any ServerManagement
    ) {
        self.configuration = configuration
        self.gossip = gossip
        self.cluster = cluster
        self.server = server
        gossipEvents = gossip.events()
        orders = gossip.stateChanges()
        (actions, queue) = AsyncStream.makeStream()
        startedAt = clock.now
        stalls = StallWatch(lease: configuration.lease)
        var timing = TagKeeper.Timing(lease: configuration.lease)
        timing.work = configuration.workLimit
        timing.handover += configuration.lastResortLimit
        keeper = TagKeeper(configuration.server, tags: configuration.tags, timing)
        metrics = FailoverMetrics(configuration.cluster, configuration.tags)
    }

    /// Returns a new stream of the events that happen after this call.
    package nonisolated func events() -> AsyncStream<FailoverEvent> { hub.stream() }

    /// Whether the server can have tags now, and the reason if it cannot.
    package var readiness: TagKeeper.Readiness { keeper.readiness }
    package var isPaused: Bool { keeper.isPaused }
    var isAlone: Bool { lone.isOrdered || lone.isUnrivalled }

    /// Call this when the work that depended on a tag has ended after ``FailoverEvent/ended(_:fence:)``.
    package func workEnded(_ tag: WireName) { act { $0.workEnded(tag, at: $1) } }

    /// Call this when some work of a tag has failed repeatedly, and with nil when it succeeds.
    package func setWork(_ work: TagKeeper.Work, of tag: WireName, failure: FailedCommand?) {
        workFailures[tag, default: [:]][work] = failure
        act { $0.setWork(work, of: tag, hasFailed: failure.map { !$0.isAdopted } ?? false, at: $1) }
    }

    /// Returns whether the work of a tag was adopted. Waits until the server has said whether it has the tag.
    package func hasAdoptedWork(of name: WireName) async -> Bool {
        while configuration.adopts, !Task.isCancelled {
            if hasBegun, let tag = keeper.tags.first(where: { $0.name == name }) {
                guard tag.isBeingAdopted || keeper.isPaused else { return tag.hasAdoptedWork }
                if let isActive = tag.isActive { return isActive }
                // A server that seems to be down may only have another management address.
                if keeper.isStopping { return true }
            }
            try? await Task.wait(for: .milliseconds(20))
        }
        return false
    }

    /// The key with which a node announces the ``readiness`` of its server in the gossip.
    package static let serverKey = Array("failover/server".utf8)

    /// Runs until the task is cancelled or a graceful shutdown begins. A graceful shutdown hands the tags over first.
    package func run() async {
        await restoreOrders()
        await restoreWaivers()
        for tag in configuration.tags where configuration.adopts {
            if await !gossip.wasRequested(tag) { keeper.adopt(tag) }
        }
        keeper.setPaused(configuration.isPaused(), at: clock.now)
        hasBegun = true
        await withDiscardingTaskGroup { group in
            group.addTask { await self.perform() }
            act { _, _ in }
            group.addTask { await self.followLeases() }
            group.addTask { await self.followOrders() }
            group.addTask { await self.keepWaivers() }
            group.addTask { await self.watchServer() }
            group.addTask { await self.keepTime() }
            if let sip = configuration.sip { group.addTask { await ServerProber(self, own: sip).run() } }
            group.addTask { await self.runChecks() }
            group.addTask { await self.keepTrunks() }
            try? await gracefulShutdown()
            // After a cancellation, no task could carry out the actions.
            if !Task.isCancelled { await handOverAll() }
            group.cancelAll()
            queue.finish()
        }
        hub.finish()
    }

    private func handOverAll() async {
        act { $0.setPaused(configuration.isPaused(), at: $1) }
        act { $0.stop(at: $1) }
        let end = clock.now.advanced(by: configuration.lease + configuration.workLimit)
        while !keeper.hasStopped, clock.now < end { try? await Task.wait(for: .milliseconds(5)) }
        // Lets the last actions reach the other nodes.
        try? await Task.wait(for: .milliseconds(20))
    }

    func act(_ body: (inout TagKeeper, Instant) -> Void) {
        let now = clock.now
        stalls.noteStep(at: now)
        body(&keeper, now)
        for action in keeper.actions { queue.yield(action) }
        keeper.actions.removeAll(keepingCapacity: true)
    }

    // MARK: Inputs

    private func followLeases() async {
        for await event in gossipEvents {
            switch event.event {
            case .acquired(let tag, let fence):
                guard await gossip.owns(tag) == fence, lease(on: tag) != fence else { continue }
                act { $0.acquired(tag, fence: fence, at: $1) }
            case .lost(let tag, let reason):
                await checkLeases()
                await noteLoss(of: tag, reason)
            default: break
            }
        }
    }

    private func keepTime() async {
        while !Task.isCancelled {
            act { $0.setPaused(configuration.isPaused(), at: $1) }
            act { $0.tick(at: $1) }
            await followLoneOrder()
            await awaitSilentOwners()
            await checkLeases()
            await exchangeReports()
            await announceReasons()
            await handBack()
            try? await Task.wait(for: .milliseconds(50))
        }
    }

    private func lease(on tag: WireName) -> UInt64? { keeper.tags.first { $0.name == tag }?.lease }

    /// Ends the work of each tag whose lease has ended. Events are not enough for that, because they wait until the
    /// memory file is written.
    func checkLeases() async {
        for tag in keeper.tags {
            guard let lease = tag.lease, case let present = await gossip.owns(tag.name), present != lease,
                self.lease(on: tag.name) == lease
            else { continue }
            // A lone owner that has just exceeded a rival may use its new number only after a write.
            if present == nil, await gossip.read({ $0.owns(tag.name, at: $1) != nil }), isAlone { continue }
            stalls.noteStep(at: clock.now)
            if let present {
                act { $0.acquired(tag.name, fence: present, at: $1) }
            } else if stalls.hasJustStalled(at: clock.now) {
                act { $0.lostInStall(tag.name, at: $1) }
            } else {
                act { $0.lost(tag.name, at: $1) }
            }
        }
    }

    /// Hosts that all stand still now and then would keep taking the address from each other, although it answers.
    private func awaitSilentOwners() async {
        let present = stalls.isUnsteady(at: clock.now) ? servedElsewhere : []
        for tag in exchange(&awaited, with: present).symmetricDifference(present) {
            await gossip.setPatience(present.contains(tag) ? configuration.lease * 2 : .zero, for: tag)
        }
    }

    func setUnrivalled(_ isUnrivalled: Bool) async {
        if exchange(&lone.isUnrivalled, with: isUnrivalled) != isUnrivalled { await announceLoneOwnership() }
    }

    private func announceLoneOwnership() async {
        await gossip.setAlone(lone.isOrdered ? .ordered : lone.isUnrivalled ? .unrivalled : nil)
    }

    private func followLoneOrder() async {
        let isOrdered = configuration.isAlone()
        if exchange(&lone.isOrdered, with: isOrdered) != isOrdered { await announceLoneOwnership() }
        // The order ends a waiver of this node, and so must last until that is stored.
        guard isOrdered, !waivers.given.isOpen, await gossip.hasRegainedMajority else { return }
        configuration.logger.notice("the majority has returned, so this node no longer owns its tags alone")
        configuration.endAlone()
    }

    private func handBack() async {
        for (tag, patience) in configuration.handBack {
            guard await gossip.owns(tag) != nil, let node = await gossip.betterCandidate(for: tag),
                await gossip.tagReport(of: node)?[tag]?.isSound != false
            else {
                better[tag] = nil
                continue
            }
            let now = clock.now
            if better[tag]?.node != node { better[tag] = (node, now) }
            guard let since = better[tag]?.since, since.advanced(by: patience) <= now else { continue }
            better[tag] = nil
            act { $0.move(tag, to: node, at: $1) }
        }
    }

    private func watchServer() async {
        while !Task.isCancelled {
            let askedAt = clock.now
            do throws(ManagementError) {
                let report = try await look()
                if keeper.readiness == .unknown, !keeper.isPaused { noteTagsWithoutLease(in: report) }
                metrics.noteAnswer(after: clock.now.nanoseconds - askedAt.nanoseconds)
                act { $0.serverAnswered(report, askedAt: askedAt, at: $1) }
                if case .refused = lastFailure {} else { lastFailure = nil }
            } catch {
                note(error)
                act { $0.serverSilent(isDown: error.isDown, at: $1) }
            }
            metrics.record(keeper)
            let pause = keeper.isWaiting ? Self.shortestLook : lookInterval
            let next = askedAt.advanced(by: pause)
            try? await Task.wait(for: .nanoseconds(max(next.nanoseconds - clock.now.nanoseconds, 1_000_000)))
        }
    }

    private func noteTagsWithoutLease(in report: TagKeeper.Report) {
        for tag in keeper.tags where report.tags[tag.name] == true && tag.lease == nil {
            let hint = configuration.adopts ? "" : "; to introduce failover, use --adopt"
            configuration.logger.notice(
                tag.isBeingAdopted
                    ? "\(tag.name) stays on this server until the nodes give it the first lease"
                    : "the server has \(tag.name) without a lease, and loses it\(hint)")
        }
    }

    private func look() async throws(ManagementError) -> TagKeeper.Report {
        let tags = try await server.tags(of: configuration.cluster, within: configuration.lease / 2)
        // Asks for the capabilities less often, because they rarely change while the server runs. A restart also drops its tags.
        let hasLostTag = keeper.tags.contains { $0.isActive == true && tags[$0.name] != true }
        let isDue = syncAskedAt.map { clock.now >= $0.advanced(by: .seconds(2)) } ?? true
        if keeper.readiness != .ready || hasLostTag || isDue {
            syncAskedAt = clock.now
            unsynced = try await server.unsyncedCapabilities(
                of: configuration.cluster, within: configuration.lease / 2)
        }
        return TagKeeper.Report(tags: tags, unsynced: unsynced)
    }

    private func note(_ error: ManagementError) {
        guard !Task.isCancelled else { return }
        if error != lastFailure { configuration.logger.notice("\(error)") }
        lastFailure = error
    }

    // MARK: Actions

    private func perform() async {
        await withDiscardingTaskGroup { group in
            for await action in actions {
                switch action {
                // Runs beside the other actions, because the server may be slow.
                case .activate(let tag, let fence): group.addTask { await self.activate(tag, fence) }
                case .fence(let tag):
                    do throws(NodeError) {
                        try await cluster.deactivate(tag: tag, on: configuration.server)
                    } catch {
                        configuration.logger.error(
                            "cannot make the server give up a tag", metadata: ["tag": "\(tag)", "reason": "\(error)"])
                    }
                case .setCandidate(let tag, let isCandidate): await gossip.setCandidate(isCandidate, for: tag)
                case .giveUp(let tag, let successor): await gossip.giveUp(tag, for: successor)
                case .disobeyed(let tag): hub.post(.disobeyed(tag))
                case .started(let tag, let fence): hub.post(.started(tag, fence: fence))
                case .ended(let tag, let fence): hub.post(.ended(tag, fence: fence))
                case .readinessChanged(let readiness):
                    try? await gossip.set(Self.serverKey, to: Array(readiness.word.utf8))
                    hub.post(.readinessChanged(readiness))
                }
            }
            group.cancelAll()
        }
    }

    private func activate(_ tag: WireName, _ fence: UInt64) async {
        // The lease may have ended since the keeper decided, for instance while this process was paused.
        if await gossip.owns(tag) == fence {
            // An earlier owner that is suspended finds this message when it goes on, and gives the tag up at once.
            for other in configuration.otherServers { try? await cluster.deactivate(tag: tag, on: other) }
            do throws(ManagementError) {
                try await server.activate(tag, of: configuration.cluster, within: configuration.lease / 2)
            } catch {
                note(error)
            }
        }
        act { $0.activationEnded(tag, at: $1) }
    }
}
