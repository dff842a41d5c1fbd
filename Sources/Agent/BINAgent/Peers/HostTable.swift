import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINReplica
import BINServices
import BINSources
import BINWire
import Phrases

/// What an agent knows of the other hosts. It does no I/O, and its times are those of a clock that is never set.
struct HostTable: Sendable {
    struct Host: Sendable {
        var url: BINEndpoint
        var report = HostReport()
        /// The findings in that report.
        var findings: [Finding] = []
        /// The time since which its copy has been read anew; nil unless the copy comes from logs.
        var readAt: Duration?
        /// The time of the latest report.
        var heard: Duration?
        /// The time of its first report after a silence, as long as its findings may still describe that silence.
        var returnedAt: Duration?
        /// Why the latest request had no answer.
        var failure = PeerFailure.notAskedYet
        /// Whether the report is recent enough to count.
        var isKnown = false
        var comparisons: [ClusterRecord.Kind: PeerComparison] = [:]
    }

    private(set) var hosts: [Int32: Host] = [:]
    /// Why a server has no entry in ``hosts``.
    var absence: PeerFailure
    /// The times since which findings about tags have lasted, by their summaries.
    private var tagFindings: [String: Duration] = [:]

    /// The age at which a report ceases to count. One request may fail within it.
    private static let reportLifetime = Duration.seconds(8)
    /// The age at which reports show a tag that has just moved on both servers, or on neither.
    private static let tagDelay = Duration.seconds(6)

    /// The time in which an agent notices that a partition has ended.
    private static let returnDelay = Duration.seconds(4)

    init(absence: PeerFailure) { self.absence = absence }

    /// The agents that answer.
    var peers: [AgentLink.Peer] {
        hosts.filter(\.value.isKnown).map { AgentLink.Peer(node: $0, url: $1.url) }.sorted { $0.node < $1.node }
    }

    /// Why searches lack the records of hosts whose agents have fallen silent; nil if all answer.
    var omission: String? {
        let ids = hosts.filter { !$1.isKnown }.keys.sorted().map(String.init)
        return ids.isEmpty ? nil : "no agent answers for node\(ids.count > 1 ? "s" : "") \(ids.listed)"
    }

    /// Why searches may have outdated records of other hosts; nil if all agents that answer have current copies.
    var staleReplica: ComparisonObstacle? {
        hosts.filter { $1.isKnown && ($1.report.contacts == nil || $1.report.dialogs == nil) }.keys.min()
            .map { .staleReplica(node: $0, nil) }
    }

    /// Returns why a host is unknown; nil if its agent answers.
    func absence(of node: Int32) -> PeerFailure? {
        hosts[node]?.isKnown == true ? nil : hosts[node]?.failure ?? absence
    }

    // MARK: Reports

    /// - Parameter report: nil if the former one still holds.
    mutating func note(_ report: HostReport?, of peer: AgentLink.Peer, at now: Duration) {
        var host = hosts[peer.node] ?? Host(url: peer.url)
        // A suspension of this agent outdates its comparisons without making them fail.
        if now - (host.heard ?? now) > Self.reportLifetime {
            for kind in host.comparisons.keys { host.comparisons[kind]?.noteFailure(.unsettled, at: now) }
        }
        if let report {
            host.report = report
            host.findings = report.findings.compactMap(Finding.init(json:))
            host.readAt = report.readingAge.map { now - $0 }
        }
        if !host.isKnown, host.heard != nil { host.returnedAt = now }
        if now - (host.returnedAt ?? now) >= Self.returnDelay { host.returnedAt = nil }
        host.url = peer.url
        host.heard = now
        host.isKnown = true
        hosts[peer.node] = host
    }

    mutating func noteFailure(_ reason: PeerFailure, of peer: AgentLink.Peer) {
        hosts[peer.node, default: Host(url: peer.url)].failure = reason
    }

    /// Returns the nodes whose report has ceased to count.
    mutating func expire(at now: Duration) -> [Int32] {
        let old = hosts.filter { $1.isKnown && now - ($1.heard ?? now) > Self.reportLifetime }.keys.sorted()
        for id in old { hosts[id]?.isKnown = false }
        return old
    }

    /// Forgets the hosts out of reach that are no longer a part of the cluster.
    mutating func keep(_ nodes: Set<Int32>) { hosts = hosts.filter { $1.isKnown || nodes.contains($0) } }

    // MARK: Comparisons

    mutating func compare(_ kind: ClusterRecord.Kind, with node: Int32, _ change: (inout PeerComparison) -> Void) {
        guard let index = hosts.index(forKey: node) else { return }
        change(&hosts.values[index].comparisons[kind, default: PeerComparison()])
    }

    mutating func endComparison(of kind: ClusterRecord.Kind, with node: Int32) { hosts[node]?.comparisons[kind] = nil }

    /// Whether the latest comparison with each host has found no difference.
    var areAllEqual: Bool { hosts.values.allSatisfy { !$0.isKnown || $0.comparisons.values.allSatisfy(\.isEqual) } }

    /// Returns the hosts with which the comparison of a kind is proved at present.
    func compared(_ kind: ClusterRecord.Kind) -> Set<Int32> {
        Set(
            hosts.filter {
                $1.isKnown && $1.report.count(of: kind) != nil
                    && $1.comparisons[kind].map { $0.obstacle == nil } == true
            }.keys)
    }

    /// Returns the nodes whose records differ from those of most others.
    ///
    /// A node agrees with this one about each record that their comparison does not name. So the pairs tell all holders.
    /// - Parameter leftovers: those of the own server. The leftovers of each server are a difference of their own, with an end.
    func differences(
        of kind: ClusterRecord.Kind, from own: (id: Int32, count: Int), keeping leftovers: Leftovers? = nil,
        at time: CaptureTime
    )
        -> [LiveObservations.DataDifference]
    {
        let others = hosts.compactMap { id, host in
            host.comparisons[kind].flatMap { $0.latest == nil ? nil : (id: id, report: host.report, comparison: $0) }
        }
        var lasting = Set(others.flatMap(\.comparison.lasting))
        var passing: [LiveObservations.DataDifference] = []
        let reported = [(own.id, leftovers)] + hosts.filter(\.value.isKnown).map { ($0, $1.report.leftovers[kind]) }
        for case (let node, let kept?) in reported.sorted(by: { $0.0 < $1.0 }) {
            let ended = lasting.filter { !$0.isRoute && kept.hashes.contains($0.entry.hash) }
            guard !ended.isEmpty else { continue }
            lasting.subtract(ended)
            passing.append(.init(leftovers: ended.map(\.entry.name), of: kind, on: node, until: kept.until, at: time))
        }
        let nodes = [own] + others.map { ($0.id, $0.report.count(of: kind) ?? 0) }
        func outliers(inRoutes: Bool) -> [LiveObservations.DataDifference] {
            let records = lasting.filter { $0.isRoute == inRoutes }.map { difference in
                (
                    difference.entry.name,
                    [difference.isOwn] + others.map { $0.comparison.has(difference) != difference.isOwn }
                )
            }
            return LiveObservations.DataDifference.outliers(of: kind, among: nodes, records, at: time)
        }
        var found = Dictionary(outliers(inRoutes: false).map { ($0.node, $0) }) { first, _ in first }
        for var outlier in outliers(inRoutes: true) {
            outlier.routedOtherwise = Set(outlier.missing + outlier.surplus).sorted()
            outlier.missing = found[outlier.node]?.missing ?? []
            outlier.surplus = found[outlier.node]?.surplus ?? []
            outlier.opponents = found[outlier.node]?.opponents ?? []
            found[outlier.node] = outlier
        }
        return found.values.sorted { $0.node < $1.node }.map {
            var difference = $0
            difference.isLasting = true
            return difference
        } + passing
    }

    // MARK: The whole cluster

    /// Leaves out the findings about tags and addresses that the reports of different times may have brought about.
    ///
    /// The last report of a host that is cut off still has its tag, so each host must have answered since a finding began.
    mutating func settle(_ findings: [Finding], at now: Duration) -> [Finding] {
        let moving = findings.filter { $0.place.tag != nil || $0.isOf(.missingAddress) || $0.isOf(.duplicateAddress) }
        tagFindings = Dictionary(moving.map { ($0.summary, tagFindings[$0.summary] ?? now) }) { first, _ in first }
        let heard = hosts.values.filter(\.isKnown).compactMap(\.heard).min() ?? now
        return findings.filter { finding in
            tagFindings[finding.summary].map { now - $0 >= Self.tagDelay && heard > $0 + Polling.report } ?? true
        }
    }

    /// Adds the findings that only other agents can make, and what no agent has checked.
    /// - Parameters:
    ///   - further: the servers of the other clusters.
    ///   - doubt: why this agent's copy of a kind may be wrong at present.
    func complete(
        _ picture: inout ClusterPicture, seenFrom own: Int32, further: Set<Int32> = [],
        doubt: (ClusterRecord.Kind) -> ComparisonObstacle?
    ) {
        for (_, host) in hosts.sorted(by: { $0.key < $1.key }) where host.isKnown && host.returnedAt == nil {
            // A report that has come from another agent disproves that this one is silent towards it.
            for finding in host.findings.filter({ !$0.isOf(.silentAgent) || $0.place.node != own })
            where !picture.findings.contains(where: { $0.rule == finding.rule && $0.place == finding.place }) {
                picture.findings.append(finding)
            }
        }
        picture.findings.sort { $0.severity > $1.severity }
        let stalled = picture.findings.filter { $0.isOf(.stalledLink) && $0.place.cluster == nil }.compactMap(
            \.place.link)
        for index in picture.links.indices where stalled.contains(picture.links[index].pair) {
            picture.links[index].state = .down
        }
        var gaps: [Gap: [Int32]] = [:]
        for id in further.union(picture.nodes.map(\.id)).sorted() where id != own {
            for gap in self.gaps(at: id, doubt) { gaps[gap, default: []].append(id) }
        }
        picture.blindSpots += gaps.map { gap, ids in
            let nodes = "node\(ids.count > 1 ? "s" : "") \(ids.map(String.init).listed)"
            return "the \(gap.subject) of \(nodes), because \(gap.reason)"
        }.sorted()
    }

    private struct Gap: Hashable {
        let subject: String
        let reason: String
    }

    private func gaps(at id: Int32, _ doubt: (ClusterRecord.Kind) -> ComparisonObstacle?) -> [Gap] {
        guard let host = hosts[id], host.isKnown else {
            return [Gap(subject: "data and sharing tags", reason: "\(hosts[id]?.failure ?? absence)")]
        }
        if host.returnedAt != nil { return [Gap(subject: "findings", reason: "its agent has just returned")] }
        // A copy that has become stale counts at once, and not only at the next comparison.
        func obstacle(to kind: ClusterRecord.Kind) -> ComparisonObstacle? {
            guard let comparison = host.comparisons[kind] else { return nil }
            let isCurrent = host.report.count(of: kind) != nil
            return comparison.obstacle ?? doubt(kind) ?? (isCurrent ? nil : .staleReplica(node: id, nil))
        }
        let phones = obstacle(to: .contact)
        let calls = obstacle(to: .dialog)
        let reasons = phones == calls ? [("phones and calls", phones)] : [("phones", phones), ("calls", calls)]
        return reasons.compactMap { subject, reason in reason.map { Gap(subject: subject, reason: "\($0)") } }
    }

    /// Returns the state of the agent of each node, for the API.
    func json(of nodes: [Int32], at now: Duration) -> [JSONValue] {
        nodes.map { id in
            let host = hosts[id]
            let name = host.flatMap { $0.report.host.isEmpty ? nil : $0.report.host }
            return [
                "node": .of(id), "host": name.map { .string($0) } ?? .null, "known": .bool(host?.isKnown == true),
                "age": host?.heard.map { .of((now - $0).components.seconds) } ?? .null,
                "reason": absence(of: id).map { .string("\($0)") } ?? .null,
            ]
        }
    }
}
