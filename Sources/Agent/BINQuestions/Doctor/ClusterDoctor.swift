package import BINAnalysis
import BINCapture
import BINCluster
package import BINManagement
package import BINMember
package import BINMessages
package import BINReplica
package import BINSources
import Scheduling

/// Observes a live cluster: as a member without data, and through the management interfaces of its servers.
///
/// The member takes no pings and attracts no routes, but its arrival makes servers sync their dialogs (DL-35).
package final class ClusterDoctor: Sendable {
    package let source: any ClusterSource
    package let copies: LiveCopies
    package let id: Int32
    let evidence: DoctorEvidence
    private let readsAll: Bool
    /// Whether it observes for good, and shows the present.
    private let isWatching: Bool
    /// Why the records of a kind were not compared in the latest attempt.
    private let obstacles = SharedValue<[ClusterRecord.Kind: String]>([:])
    private var node: ClusterNode? { source.memberSource?.node }

    /// Begins to observe one cluster of a live source that does not run yet.
    /// - Parameters:
    ///   - readsData: false if the caller compares the records. An agent does that with its own replica.
    ///   - keeper: gets the records of all nodes, and their changes.
    package init(
        of cluster: Int32, in source: any ClusterSource, release: Release?, servers: Set<Int32> = [],
        readsAll: Bool = false, readsData: Bool = true, keeper: LiveCopies.Keeper? = nil
    ) {
        id = cluster
        self.source = source
        self.readsAll = readsAll || keeper != nil
        isWatching = keeper != nil || !readsData
        evidence = DoctorEvidence(of: cluster, in: source, release: release, servers: servers)
        copies = LiveCopies(of: cluster, in: source, release: release, keeper: keeper)
        source.add(evidence)
        if readsData { source.add(copies) }
    }

    /// The cluster as observed so far.
    package var cluster: ObservedCluster { evidence.observed }

    /// The nodes, links and findings as observed so far.
    package var picture: ClusterPicture {
        get async { await picture(of: cluster) }
    }

    package func picture(of cluster: ObservedCluster) async -> ClusterPicture {
        ClusterPicture(cluster, await node?.snapshot)
    }

    /// The events of the member; nil without one.
    package func events() -> AsyncStream<NodeEvent>? { node?.events() }

    /// The servers whose management interface did not answer the latest request, with the reason.
    package var silent: [Int32: ManagementError] { evidence.state.act { $0.silent } }

    /// The reason why the member reached no node; nil if it reached one.
    package var joinFailure: SessionError? { evidence.state.act { $0.joinFailure } }

    /// What could not be observed, as phrases after "not checked".
    package func blindSpots(of cluster: ObservedCluster, beside findings: [Finding]) -> [String] {
        // A console shows the present, and silent nodes show again after this time.
        let period: Duration? = isWatching ? .seconds(LocalLinks.silenceLimit) : nil
        return evidence.state.act { $0.unidentified } + cluster.blindSpots(beside: findings)
            + [evidence.blindSpot(within: period)].compactMap { $0 }
            + obstacles.act { $0.map { "the \($0)s one by one: \($1)" }.sorted() }
    }

    /// Observes the cluster for a time, and compares the data of its nodes once. The source must run.
    /// Returns at once if neither a node nor a management interface answers.
    /// - Throws: ``BINNode/SessionError/notReached(_:)`` if no node can be reached, and no management interface is known.
    package func look(for duration: Duration) async throws {
        let end = TimePoint.now + duration
        let isReached = try await source.reach {
            Set(self.cluster.findings().filter { $0.isOf(.nodeDown) }.compactMap(\.place.node))
        }
        guard isReached else { return }
        if joinFailure == nil {
            // Nodes need time to link to a member. A capture must run before the lists, or it would miss changes.
            try await Task.wait(
                for: source.member == nil ? min(duration, .seconds(1)) : min(duration / 4, .seconds(5)))
            try await compareData()
        }
        try await Task.wait(until: end)
    }

    /// Gets the contacts and dialogs of each node, and compares them.
    package func compareData() async throws {
        var (wanted, reasons) = ([ClusterRecord.Kind: [SourceNode]](), [ClusterRecord.Kind: String]())
        for kind in LiveCopies.kinds {
            let donors = donors(of: kind)
            if donors.count > 1 { reasons[kind] = await obstacle(toListing: kind, on: donors) }
            if readsAll || (donors.count > 1 && reasons[kind] == nil) { wanted[kind] = donors }
        }
        let (data, failures) = try await copies.read(wanted, from: source)
        var differences: [LiveObservations.DataDifference] = []
        var compared: [ClusterRecord.Kind: Set<Int32>] = [:]
        for kind in LiveCopies.kinds where reasons[kind] == nil {
            reasons[kind] = failures[kind]?.values.min()
            let read = (wanted[kind] ?? []).filter { node in
                failures[kind]?[node] == nil && data.nodes.contains { $0.id == node.id }
            }
            for (_, site) in Dictionary(grouping: read, by: \.site).sorted(by: { $0.key < $1.key }) where site.count > 1
            {
                do {
                    let survey = try await source.survey(kind, on: site, from: data.only(site.compactMap(\.id)))
                    differences += survey.outliers(at: .now)
                    compared[kind, default: []].formUnion(site.compactMap(\.id))
                } catch {
                    reasons[kind] = reasons[kind] ?? "\(error)"
                }
            }
        }
        try Task.checkCancellation()
        let synced = data.only((wanted[.dialog] ?? []).filter { !$0.isListed }.compactMap(\.id))
        evidence.state.act {
            $0.observer.note(differences, dialogsOf: synced)
            $0.observer.note(unusualRecordsOf: data)
            $0.observer.note(contactsOf: data.only((compared[.contact] ?? []).sorted()))
        }
        for kind in LiveCopies.kinds { note(compared: compared[kind] ?? [], kind) }
        obstacles.act { $0 = reasons }
    }

    /// Waits until the local server has tried its failed links again, if its traffic can be read.
    /// - Parameter progress: gets the largest number of seconds that remain, now and then.
    func awaitAttempts(since start: TimePoint, progress: (Int) -> Void) async throws {
        var told: TimePoint?
        while case let cluster = cluster, cluster.awaitsAttempt, evidence.state.act({ $0.trafficObstacle == nil }) {
            // An attempt takes some seconds, too.
            let rest = start + .seconds(cluster.nodeTimeout + 15) - .now
            guard rest > .zero else { return }
            if told.map({ .now - $0 > .seconds(15) }) ?? true {
                progress(Int(rest.components.seconds))
                told = .now
            }
            try await Task.wait(for: .seconds(1))
        }
        // The first packets of an attempt do not show all of it.
        if told != nil { try await Task.wait(for: .seconds(4)) }
    }

    /// Returns the nodes whose records can be read now. A silent server has its own finding.
    package func donors(of kind: ClusterRecord.Kind) -> [SourceNode] {
        let silent = silent
        return source.donors(of: kind).filter {
            $0.cluster == id && !($0.isListed && silent[$0.id ?? 0] != nil)
        }
        .sorted { $0.id ?? 0 < $1.id ?? 0 }
    }

    private func obstacle(toListing kind: ClusterRecord.Kind, on nodes: [SourceNode]) async -> String? {
        // A server that does not answer fails again in its list, and the others are compared without it.
        let counts = try? await nodes.concurrentMap { [source] in
            try? await source.longList(of: kind, on: [$0], settles: true)
        }
        guard counts?.contains(where: { $0 != nil }) == true else { return nil }
        return ManagementClient.longListReason
            + (kind == .contact ? "; the command 'diff' lists them all the same" : "")
    }
}

extension MemberSource {
    /// Creates a member for a ``ClusterDoctor``.
    package convenience init(diagnosing configuration: ClusterNode.Configuration, _ options: Options) throws {
        var (configuration, options) = (configuration, options)
        configuration.member.timing.syncTimeout = .seconds(MemberHistory.syncTimeout)
        options.keepsTimers = true
        try self.init(configuration, options)
    }
}
