import AgentProtocol
import BINCapture
import BINCluster
import BINManagement
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import BINWire
import ManagementProtocol
import Scheduling

/// An agent as a member of its own server, once for each cluster that has a ``LoopbackNode``.
///
/// A member gets syncs of all records of the server, but only the changes that begin there. It logs them for the other agents.
final class LoopbackMembers: SourceObserver {
    typealias Kind = ClusterRecord.Kind
    /// Gives a member its certificates and its logger.
    typealias Preparation = @Sendable (inout ClusterNode.Configuration) throws -> Void
    /// Tells whether something runs `agent unlink` before a process of the server stops. It may block.
    typealias StopHook = @Sendable (_ process: Int32?) -> Bool

    /// The connection to the healing of an agent.
    protocol Tap: Sendable {
        /// Gets the changes and short packets of the server in a cluster.
        /// - Parameter isRoutine: whether the server sends such packets all the time, as it does PINGs and counts.
        func receive(_ packet: [UInt8], in cluster: Int32, isRoutine: Bool)
        func noteGap(in cluster: Int32)
        /// Tells whether other agents pass on the first CAP_UPDATE of the server in a cluster (HE-19).
        func comesUpAlone(in cluster: Int32) -> Bool
    }

    private struct Membership {
        let row: LoopbackNode
        var member: (source: MemberSource, server: BINEndpoint)?
        /// Why the member cannot run, until a new one listens.
        var failure: String?
        /// The earliest time of the next attempt after a failure.
        var retryAt = Duration.zero
        /// The latest gap. One that lasts is repeated with each tick.
        var gap: (reason: String, time: Duration)?
        /// For each kind, the start of the wait for a sync: the latest time at which one was possible, or the server was silent.
        var settledAt: [Kind: Duration]
        var entry = LoopbackEntry()
        let peerStarts = PeerStarts()
    }

    private struct State {
        var server: Server?
        var stop: StopGuard
        /// The result of the latest count of contacts, for a member that joins before the next one.
        var size = SyncSize()
        var seats: [Int32: Membership] = [:]
        var log = ChangeLog(run: .random(in: .min ... .max))
        /// The time until which the log has readers. Agents that capture the traffic do not read it.
        var logIsReadUntil = Duration.zero

        var stopObstacle: String? {
            server.flatMap { stop.obstacle(beside: Array($0.clusters.values), release: $0.release) }
        }
    }

    private let choice: LoopbackNode.Choice
    private let prepare: Preparation
    private let isUnlinked: StopHook
    let tap: (any Tap)?
    /// The changes of contacts and calls that the traffic has yet to show.
    let ownChanges = SharedValue(OwnChanges())
    /// Learn when the log has grown or was interrupted.
    let logReaders = Subscribers()
    /// Learn of each gap of a member. One that lasts is repeated ten times a second.
    let linkChanges = Subscribers()
    /// Learn when a member needs a verdict.
    let verdictNeeds = Subscribers()
    private let state: SharedValue<State>
    private let answers = AsyncStream.makeStream(of: Server.self, bufferingPolicy: .bufferingNewest(1))
    private let start = TimePoint.now

    /// How long a list is put off for a sync. A server gives up its own sync after 15 seconds, and the healing then
    /// completes that (HE-23). It needs the management interface for this, which a long list would block.
    private static let listDelay = (short: Duration.seconds(15), long: Duration.seconds(60))

    private static let retryPause = Duration.seconds(2)

    init(
        _ choice: LoopbackNode.Choice, tap: (any Tap)? = nil, isUnlinked: @escaping StopHook,
        prepare: @escaping Preparation
    ) {
        state = SharedValue(State(stop: StopGuard(isUnlinked: isUnlinked(nil))))
        self.isUnlinked = isUnlinked
        self.choice = choice
        self.tap = tap
        self.prepare = prepare
    }

    var uptime: Duration { .now - start }

    /// The rows that are used, by cluster.
    var rows: [Int32: LoopbackNode] { state.act { $0.seats.mapValues(\.row) } }

    /// The clusters in which a member runs, in ascending order.
    var joinedClusters: [Int32] { rows.keys.sorted().filter { member(in: $0) != nil } }

    /// Returns the running member of a cluster, and the endpoint of its server.
    func member(in cluster: Int32) -> (node: ClusterNode, server: BINEndpoint)? {
        state.act { $0.seats[cluster].flatMap { $0.failure == nil ? $0.member : nil } }.map { ($0.node, $1) }
    }

    func source(in cluster: Int32) -> MemberSource? { state.act { $0.seats[cluster]?.member?.source } }

    /// Returns the address at which the server takes part in a cluster.
    func serverAddress(in cluster: Int32) -> IPAddress? { member(in: cluster).flatMap { IPAddress($0.server.host) } }

    /// Lets the healing log a packet as a change of the server.
    func log(asOwn packet: [UInt8], in cluster: Int32) { tap?.receive(packet, in: cluster, isRoutine: false) }

    /// Returns whether the member of a cluster and its server have links to each other.
    func isLinked(in cluster: Int32) -> Bool {
        source(in: cluster)?.roster.peers.contains(where: \.isLinked) ?? false
    }

    /// Returns why the member of a cluster misses changes; nil if it gets all.
    func obstacle(in cluster: Int32) -> LoopbackObstacle? {
        let (server, seat) = state.act { ($0.server, $0.seats[cluster]) }
        let cause =
            seat.map { self.cause(at: $0, server?.clusters[cluster] ?? ClusterListing()) } ?? .noRow(cluster: cluster)
        return cause.map { LoopbackObstacle(cause: $0, server: server?.name ?? "the server") }
    }

    private func cause(at seat: Membership, _ listing: ClusterListing) -> LoopbackObstacle.Cause? {
        if let failure = seat.failure { return .failed(failure) }
        guard let row = choice.row(in: listing) else { return .rowRemoved(seat.row) }
        guard row == seat.row else { return .rowChanged(seat.row) }
        guard seat.member != nil else { return listing.hasLink(besides: row) ? .addressNotFound : .addressHidden }
        guard let gap = seat.gap, uptime - gap.time < .milliseconds(500) else { return nil }
        let (hazard, hasLooked) = state.act { ($0.stopObstacle, $0.stop.hasLooked) }
        if let hazard {
            return hasLooked ? .endangersStop(hazard) : .gap("the agent has not read the settings of its server")
        }
        if let verdict = seat.entry.objection, listing.hasLink(besides: row) { return .endangersCalls(verdict) }
        guard let own = listing.peers[row.node] else { return .unlisted(row) }
        guard own.isEnabled else { return .disabled(row) }
        if own.link == .up { return .gap(gap.reason) }
        guard listing.hasLink(besides: row) else { return .awaitsOtherLink }
        return seat.entry.awaitsSync
            ? .gap("the agent joins only after the server has synced its calls") : .unlinked(row)
    }

    /// Why a link could make the server hang when it stops; nil if it cannot.
    var stopObstacle: String? { state.act { $0.stopObstacle } }

    /// Why the log lacks changes at present; nil if it is complete.
    var obstacle: LoopbackObstacle? {
        guard let server = state.act({ $0.server }) else { return LoopbackObstacle(cause: .noAnswerYet, server: "") }
        // A lazy `compactMap` would ask twice, and trap if the obstacle ends in between.
        return Set(Kind.allCases.compactMap(server.cluster(sharing:))).sorted().compactMap(obstacle(in:)).first
    }

    func page(from next: Int64?) -> ChangePage {
        state.act { state in
            state.logIsReadUntil = uptime + .seconds(10)
            return state.log.page(from: next, at: uptime)
        }
    }

    // MARK: Syncs

    func snapshotMethod(for kind: Kind) -> SnapshotMethod {
        guard let (cluster, seat) = seat(sharing: kind), seat.failure == nil else { return .list }
        if kind == .contact, let reason = seat.member?.source.syncObstacle { return .wait(ClusterGap(reason)) }
        if canSync(kind) { return .sync }
        if obstacle(in: cluster)?.isLasting == true { return .list }
        let delaysHealing = kind == .contact && tap != nil && state.act { $0.size.hasLongList }
        let listDelay = delaysHealing ? Self.listDelay.long : Self.listDelay.short
        guard uptime - (seat.settledAt[kind] ?? .zero) < listDelay else { return .list }
        return .wait(ClusterGap(obstacle(in: cluster)?.description ?? "the server has not synced its \(kind)s"))
    }

    func canSync(_ kind: Kind) -> Bool {
        seat(sharing: kind)?.1.member?.source.donors(of: kind).isEmpty == false
    }

    func sync(_ kind: Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) async throws {
        try await seat(sharing: kind)?.1.member?.source.sync(kind, from: node, receive)
    }

    private func seat(sharing kind: Kind) -> (Int32, Membership)? {
        state.act { state in
            guard kind.subject != nil, let cluster = state.server?.cluster(sharing: kind) else { return nil }
            return state.seats[cluster].map { (cluster, $0) }
        }
    }

    // MARK: Joining

    var interests: Interests { .gaps }

    func note(_ event: SourceEvent) {
        var settled: [Kind: Duration] { Dictionary(uniqueKeysWithValues: Kind.allCases.map { ($0, uptime) }) }
        switch event {
        case .server(let server, let contacts):
            let size = contacts.map { SyncSize(contacts: $0, release: server.release) }
            if let size, let (_, seat) = seat(sharing: .contact) { seat.member?.source.expect(size) }
            state.act { state in
                state.size = size ?? state.size
                state.server = server
                for (cluster, listing) in server.clusters {
                    guard let row = choice.row(in: listing), state.seats[cluster]?.row != row else { continue }
                    let isFree = state.seats[cluster].map { $0.member == nil || $0.failure != nil } ?? true
                    if isFree { state.seats[cluster] = Membership(row: row, settledAt: settled) }
                }
            }
            answers.continuation.yield(server)
        case .sockets(let sockets): for seat in state.act({ $0.seats }).values { seat.peerStarts.note(sockets) }
        case .examined(_, let examination):
            let isUnlinked = isUnlinked(examination.process)
            state.act { state in
                let clusters = state.server.map { Array($0.clusters.values) } ?? []
                state.stop.note(examination, of: clusters, isUnlinked: isUnlinked)
            }
        case .silent(_, let error):
            state.act { state in
                for cluster in state.seats.keys {
                    state.seats[cluster]?.settledAt = settled
                    if error.isDown { state.seats[cluster]?.entry.noteServerDown(at: uptime) }
                }
            }
        default: break
        }
    }

    /// Runs the members until the task is cancelled.
    func run() async {
        // On a thread of its own, a member answers each PING in time, and reads a large sync at full speed.
        await EventThread.start().run { await keepMembers() }
    }

    private func keepMembers() async {
        await withDiscardingTaskGroup { tasks in
            for await server in answers.stream {
                for (cluster, seat) in state.act({ $0.seats }) where seat.retryAt <= uptime {
                    guard seat.failure == nil, let source = seat.member?.source else {
                        guard let source = await join(cluster, as: seat.row, beside: server) else { continue }
                        tasks.addTask { try? await source.run() }
                        tasks.addTask { await self.comeUpAlone(source, in: cluster) }
                        tasks.addTask { await self.tellStartingPeers(of: server.id, in: cluster) }
                        // The changes until the next listing would reach no log.
                        verdictNeeds.ring()
                        continue
                    }
                    let listing = server.clusters[cluster] ?? ClusterListing()
                    seat.peerStarts.note(listing, beside: seat.row)
                    await admit(to: cluster)
                    if let id = server.id {
                        if let release = server.release { await source.node.note(release: release, of: id) }
                        await source.node.noteListing(
                            of: id, linksBack: listing.peers[seat.row.node]?.link == .up,
                            synced: listing.capabilities.filter(\.value).map { WireName($0.key) })
                    }
                }
            }
        }
    }

    /// Lets the member of a cluster come up or go down, by the latest listing and the latest verdict.
    private func admit(to cluster: Int32) async {
        let (listing, hazard) = state.act { ($0.server?.clusters[cluster] ?? ClusterListing(), $0.stopObstacle) }
        guard let row = rows[cluster], let node = member(in: cluster)?.node else { return }
        let (isOpen, entry) = state.act { state in
            let isOpen = state.seats[cluster]?.entry.isOpen(listing, to: row, at: uptime) == true
            return (isOpen, state.seats[cluster]?.entry ?? LoopbackEntry())
        }
        let isBarred = hazard != nil || choice.row(in: listing) != row
        // A notice of routes makes the id reachable, too.
        let sendsNotices = listing.reactsToNewNodes && entry.isAdmitted && hazard == nil
        await node.note(otherServers: listing.peers.keys.filter { sendsNotices && $0 != row.node }.sorted())
        if isBarred || entry.objection != nil {
            await node.setComesUp(false)
        } else if isOpen {
            await node.setComesUp(true)
        }
        if !isBarred, entry.needsVerdict(at: uptime) { verdictNeeds.ring() }
    }

    /// Gets a verdict for each member that needs one, until the task is cancelled.
    func keepJudging(by judge: JoinJudge) async throws {
        let alarm = Alarm()
        verdictNeeds.add(alarm)
        while true {
            try await alarm.wait()
            for (cluster, seat) in state.act({ $0.seats }) where seat.entry.needsVerdict(at: uptime) {
                let returns = seat.entry.returnsAfterRestart(at: uptime)
                guard let (verdict, nodes) = await judge.verdictForLoopbackNode(in: cluster, returns: returns) else {
                    continue
                }
                state.act { $0.seats[cluster]?.entry.note(verdict, among: nodes, at: uptime) }
                await admit(to: cluster)
            }
        }
    }

    private func tellStartingPeers(of server: Int32?, in cluster: Int32) async {
        guard let server, let starts = state.act({ $0.seats[cluster]?.peerStarts }) else { return }
        await starts.run { url in
            guard let (node, end) = self.member(in: cluster) else { return }
            await node.sendRouteNotice(through: server, from: end.host, to: url)
        }
    }

    /// Ends the links of a server that is about to stop, if they could make it hang (GU-15). Returns when it has done so.
    /// - Returns: whether there was such a link.
    func unlinkBeforeStop() async throws -> Bool {
        guard let server = state.act({ $0.server }), server.release.map({ $0 >= Release(4, 0, 0) }) != false else {
            return false
        }
        let rows = rows
        func linkedClusters(_ listings: [Int32: ClusterListing]?) -> [Int32] {
            rows.filter { listings?[$0]?.peers[$1.node]?.link == .up }.map(\.key)
        }
        var listings = try await server.client.clusters(within: .seconds(2))
        // A single link does no harm, and it brings the last changes into the log.
        guard (listings ?? [:]).values.flatMap(\.peers.values).count(where: { $0.link == .up }) > 1,
            !linkedClusters(listings).isEmpty
        else { return false }
        for cluster in linkedClusters(listings) { await source(in: cluster)?.node.unlinkUntilRestart() }
        while !linkedClusters(listings).isEmpty {
            try await Task.wait(for: .milliseconds(10))
            listings = try await server.client.clusters(within: .seconds(2))
        }
        return true
    }

    /// Lets the member come up before the server answers (GU-9). After a restart, the management interface can take seconds,
    /// and the changes of that time would reach no log.
    private func comeUpAlone(_ source: MemberSource, in cluster: Int32) async {
        let alarm = Alarm()
        linkChanges.add(alarm)
        while let tap, (try? await alarm.wait()) != nil {
            guard let (server, seat) = state.act({ state in state.seats[cluster].map { (state.server, $0) } }),
                seat.failure == nil, seat.member?.source === source
            else { return }
            let isListed = server?.clusters[cluster].flatMap(choice.row(in:)) == seat.row
            let isHarmless = seat.entry.isAdmitted && state.act { $0.stopObstacle == nil }
            if isListed, isHarmless, tap.comesUpAlone(in: cluster) { await source.node.setComesUp(true) }
        }
    }

    /// Returns a member that listens, and stays down at first (GU-9); nil after a failure, or if the address of the server is unknown.
    private func join(_ cluster: Int32, as row: LoopbackNode, beside server: Server) async -> MemberSource? {
        let ends = await LocalTraffic(of: server, within: .seconds(5)).ownEndpoints()
        guard let id = server.id, let end = ends.first(where: { $0.transport == row.url.transport }) ?? ends.first
        else {
            return nil
        }
        var member = MemberConfiguration(
            cluster: cluster, node: row.node, url: row.url, release: server.release ?? .newest)
        var node = NodeConfiguration(node: id, url: end)
        node.addresses = ends.compactMap { IPAddress($0.host) }
        member.nodes = [node]
        member.sharesID = true
        member.comesUp = false
        do {
            // The agent would otherwise speak in the name of a server.
            if let listed = server.clusters[cluster]?.peers[row.node]?.url,
                listed.port != row.url.port || !listed.isLoopback
            {
                throw ServerFailure("node \(row.node) is at \(listed), so the loopback node needs another id")
            }
            guard end.transport == row.url.transport else {
                throw ServerFailure("the loopback node \(row) needs the scheme of the server, which listens at \(end)")
            }
            var configuration = ClusterNode.Configuration(member: member)
            configuration.gathersPackets = true
            configuration.longestReconnect = Polling.serverStart
            // A short pause of the member must not stall a sync (TR-12).
            configuration.limits.unreadBytes = 48 << 20
            try prepare(&configuration)
            var options = MemberSource.Options()
            options.others = Set(MemberSource.signalCapabilities + RowComparer.capabilities).sorted()
            let source = try MemberSource(configuration, options)
            do { try await source.node.listen() } catch {
                throw ServerFailure("the agent \(SessionError.cannotJoin(row.url, SocketFailure(error)))")
            }
            source.expect(state.act { $0.size })
            source.add(Listener(cluster: cluster, members: self))
            state.act { state in
                // The server may have named another row meanwhile. The member then shows as one whose row has changed.
                if state.seats[cluster]?.row != row { state.seats[cluster] = Membership(row: row, settledAt: [:]) }
                state.seats[cluster]?.member = (source, end)
                state.seats[cluster]?.failure = nil
            }
            note(gap: "the agent has just joined", in: cluster)
            return source
        } catch {
            state.act { state in
                state.seats[cluster]?.failure = "\(error)"
                state.seats[cluster]?.retryAt = uptime + Self.retryPause
            }
            return nil
        }
    }

    private func note(gap reason: String, in cluster: Int32) {
        state.act { state in
            state.seats[cluster]?.gap = (reason, uptime)
            if Kind.allCases.contains(where: { state.server?.cluster(sharing: $0) == cluster }) {
                state.log.interrupt()
            }
        }
        logReaders.ring()
        linkChanges.ring()
    }

    private struct Listener: SourceObserver {
        let cluster: Int32
        let members: LoopbackMembers

        var interests: Interests { members.tap == nil ? [.changes, .gaps] : [.changes, .gaps, .traffic] }

        func receive(_ bytes: RawSpan, _ header: PacketHeader, from _: PacketOrigin) {
            guard bytes.byteCount < 4000, (try? OpenedPacket(bytes, header))?.belongsToCluster == true else { return }
            // The types 0 and 1 are PING and PONG.
            members.tap?.receive(bytes.array, in: cluster, isRoutine: header.type <= 1)
        }

        func change(_ bytes: RawSpan, _: PacketHeader, of kind: Kind?, by _: Int32, at _: IPAddress) {
            let packet = bytes.array
            members.tap?.receive(packet, in: cluster, isRoutine: kind?.subject == nil)
            let now = members.uptime
            let isShared = members.state.act { state in
                if now < state.logIsReadUntil { state.log.append(packet, at: now) } else { state.log.skip() }
                return kind.flatMap { state.server?.cluster(sharing: $0) } == cluster
            }
            if isShared, let kind, kind.subject != nil {
                members.ownChanges.act { $0.expect(packet, of: kind, at: now) }
            }
        }

        func note(_ event: SourceEvent) {
            switch event {
            case .gap(let gap, _), .unproved(let gap?, _): members.note(gap: gap.reason, in: cluster)
            case .other(let packet, let capability, _) where MemberSource.signalCapabilities.contains(capability):
                members.tap?.receive(packet, in: cluster, isRoutine: false)
            case .replaced: members.tap?.noteGap(in: cluster)
            case .unsynced: members.linkChanges.ring()
            case .pause: members.logReaders.ring()
            case .tick:
                for kind in Kind.allCases {
                    guard case .sync = members.snapshotMethod(for: kind) else { continue }
                    members.state.act { $0.seats[cluster]?.settledAt[kind] = members.uptime }
                }
            default: break
            }
        }
    }
}
