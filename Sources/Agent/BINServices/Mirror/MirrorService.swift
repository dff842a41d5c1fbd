import BINCluster
package import BINMessages
import BINMirror
package import BINProvisioning
package import BINQuestions
import BINReplica
package import BINSources
package import BINStore
package import BINWeb
import Metrics
import Scheduling
import ServiceLifecycle

/// A mirror with its reports of progress and health.
package struct MirrorService: Sendable {
    /// What the first sync does with the stored records that the cluster lacks.
    package enum Start: Sendable {
        /// Sets them aside, unless they are most of the contacts.
        case sweep
        /// Sends them to the servers. This needs a member.
        case restore
        case replace
    }

    /// The follower, which a member must serve for a restore.
    package let follower: LiveFollower
    /// Whether the numbers of records are reported each second in which they change.
    package var reportsProgress = true
    /// What the operator can do if the servers have lost most of the stored contacts.
    package var remedyForLoss = "start 'opensips-bin mirror' again with --restore or --replace"
    private let start: Start
    /// Whether another part keeps the follower up to date.
    private var sharesFollower = false
    /// The source of the changes, if they come as values.
    private var agent: AgentSource?
    private var mirror: ClusterMirror?

    /// - Parameters:
    ///   - release: the release of the servers; nil to detect it.
    ///   - matchesCallID: whether they tell contacts apart by their Call-IDs.
    package init(_ start: Start, release: Release?, matchesCallID: Bool) {
        // Servers without a seed wait until a node offers its records.
        let offer = CopyOffer(isStanding: false, seedDelay: ClusterTiming().seedFallback)
        follower = LiveFollower(
            Follower(release: release, matchesCallID: matchesCallID, seed: .random(in: 0 ... .max)),
            offers: start == .restore ? [.contact: offer, .dialog: offer] : [:])
        self.start = start
    }

    /// Creates a mirror of the copy of an agent.
    package init(_ start: Start, behind agent: AgentSource) {
        follower = LiveFollower(Follower(relayedWithSeed: .random(in: 0 ... .max)))
        (self.start, self.agent) = (start, agent)
    }

    /// Creates the mirror of a follower that another part keeps up to date.
    package init(of follower: LiveFollower) {
        self.follower = follower
        start = .sweep
        sharesFollower = true
    }

    /// The progress of the mirror; nil without a store.
    package var status: MirrorStatus? { mirror?.status }

    /// Opens the store, and returns the part that writes to it. The source is a part of its own.
    /// - Parameter location: nil to keep the records only in memory.
    package mutating func part(
        of source: any ClusterSource, to location: StoreLocation?, names: ScriptNames, _ output: any EventOutput,
        _ metrics: PrometheusRegistry
    ) async throws -> ServicePart {
        let cluster = source.clusters.first ?? 1
        let writer = "\(cluster)-\(source.member?.node ?? agent?.node ?? source.servers.first ?? 0)"
        if !sharesFollower, agent == nil { follower.attach(to: source) }
        follower.act { $0.follow(ClusterRecord.Kind.allCases) }
        if let store = try await location?.open(as: writer, names: names, mustExist: start == .restore) {
            // The store of another cluster is refused before a member joins.
            try await store.claim(cluster: cluster)
            let member = start == .restore ? source.memberSource : nil
            mirror = ClusterMirror(
                follower, of: source, to: store, replaces: start == .replace,
                restoration: member.map { Restoration(of: follower, over: $0, names: names) }
            ) { $0.show(on: output) }
        }
        let service = self
        let changes = [follower.latestGap.subscribers, mirror?.subscribers].compactMap(\.self)
        var services: [any Service] = [Job.once { try await service.mirror?.run() }]
        if let agent {
            services.append(Job { try await AgentFeed(source: agent, follower: service.follower).run() })
        } else if !sharesFollower {
            services.append(Job { await service.follower.recover(from: source) })
        }
        services.append(CurrencyReports(printer: output, changes: changes, problem: problem))
        services.append(Job { try await service.report(to: output) })
        return ServicePart(
            services: services, site: ClusterSite(of: nil, metrics: metrics, problem: problem).respond,
            // Only a member has something to read again, but SIGHUP must not end any mirror.
            reloads: [{}])
    }

    /// Returns why the store may be stale; nil if it is current.
    @Sendable package func problem() -> String? {
        if sharesFollower, mirror == nil { return "the store is not open" }
        guard let mirror else { return follower.act { $0.gap(in: ClusterRecord.Kind.allCases)?.reason } }
        return mirror.problem(remedyForLoss: remedyForLoss)?.sentence
    }

    /// Why the store cannot be kept current, even if the cluster works; nil without such a reason.
    package var failure: String? {
        mirror?.problem(remedyForLoss: remedyForLoss).flatMap { $0.isFailure ? $0.sentence : nil }
    }

    private func report(to output: any EventOutput) async throws {
        let metrics = MirrorMetrics()
        let lost = Gauge(label: "bin_mirror_contacts_lost")
        var last: (status: MirrorStatus, sequence: UInt64, counts: [Int]) = (MirrorStatus(), 0, [0, 0, 0, 0])
        while true {
            try await Task.wait(for: .seconds(1))
            let status = status ?? MirrorStatus()
            let (counts, sequence) = follower.act { (MirroredCounts($0.replica), $0.replica.sequence) }
            metrics.record(status, counts)
            lost.record(mirror?.lostContacts ?? 0)
            let next = (status, sequence, counts.counts.map(\.count))
            if next != last, reportsProgress { output.show(EventReport(status, counts)) }
            last = next
        }
    }
}

extension ScriptNames {
    package init(_ settings: Provisioning) {
        self.init(
            branchFlags: settings.branchFlags ?? [], dialogFlags: settings.dialogFlags, sockets: settings.sockets,
            dialogHashSize: settings.dialogHashSize)
    }
}
