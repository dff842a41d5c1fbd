import BINFailover
import BINFormats
import BINGossip
import BINMessages
import BINNode
import BINReports
import Metrics

/// The tags and nodes of one cluster, as a failover node sees them now.
struct FailoverStatus: Sendable {
    private struct Tag {
        var flag: FlagConfiguration
        var owner: (node: Int32, fence: UInt64)?
        /// The states on the servers whose nodes are alive.
        var states: [Int32: TagReport.Entry]

        var activeOn: [Int32] { states.filter(\.value.isActive).keys.sorted() }
    }

    private let cluster: Int32
    private var tags: [Tag] = []
    private let members: [GossipMember.Info]
    private let drains: [Int32: Order]
    private var quorums: Set<Quorum> = []
    private var planProblems: [String] = []
    /// The reasons why this node cannot do its part, as sentences.
    private(set) var ownProblems: [String] = []

    init(_ source: FailoverSite.Cluster) async {
        cluster = source.id
        members = await source.gossip.members
        drains = await source.gossip.drains
        var reports: [Int32: TagReport] = [:]
        for member in members { reports[member.node] = await source.gossip.tagReport(of: member.node) }
        for (flag, owner) in await source.gossip.owners {
            tags.append(Tag(flag: flag, owner: owner, states: reports.compactMapValues { $0[flag.name] }))
            quorums.formUnion(await source.gossip.quorums(of: flag.name))
        }
        if await !source.gossip.votes {
            ownProblems.append("this node does not vote yet: it has just started, or waits for other nodes")
        }
        guard let node = source.node else { return }
        if case let readiness = await node.readiness, readiness != .ready { ownProblems.append(readiness.sentence) }
        ownProblems += await node.problems
        planProblems = await node.planProblems
    }

    private var voters: [Int32] { Set(tags.flatMap(\.flag.electors)).sorted() }

    private var hasMajority: Bool {
        let alive = Set(members.filter { $0.status == .alive }.map(\.node))
        return quorums.allSatisfy { $0.isMet(by: alive) }
    }

    /// Returns why a server certainly cannot have tags; nil if it may.
    func obstacle(for node: Int32) -> String? {
        if drains[node]?.content == .drain(node, true) { return "it is drained" }
        guard let member = members.first(where: { $0.node == node }) else { return nil }
        if member.status == .down || member.status == .left { return "its failover process is down" }
        if member.value(FailoverNode.serverKey) == Array(TagKeeper.Readiness.unknown.word.utf8) {
            return "its node cannot move tags yet"
        }
        return member.value(FailoverNode.serverKey) == Array(TagKeeper.Readiness.down.word.utf8)
            ? "it does not run" : nil
    }

    /// The reasons why a tag may not have exactly one owner, as sentences.
    var problems: [String] {
        let ofTags = tags.compactMap { tag -> String? in
            let name = "the tag \(tag.flag.name)"
            if let stuck = tag.states.filter({ $0.value.state == .stuck }).keys.min() {
                return "server \(stuck) does not give up \(name): stop or restart that server"
            }
            if tag.activeOn.count > 1 { return "\(name) is active on the servers \(Self.list(tag.activeOn))" }
            guard let owner = tag.owner?.node else {
                let unknown = tag.flag.preferred.filter { tag.states[$0]?.state ?? .unknown == .unknown }
                let cause =
                    hasMajority && !unknown.isEmpty
                    ? "; an adoption would wait for the servers \(Self.list(unknown))" : ""
                return "\(name) has no owner\(cause)"
            }
            return tag.states[owner]?.state == .backup ? "\(name) is not active on its owner, server \(owner)" : nil
        }
        return (hasMajority ? [] : ["this node does not see a majority of the nodes"]) + planProblems + ofTags
    }

    /// The states that need attention although each tag has its owner, as sentences.
    var notes: [String] {
        let own = Quorum(majorityOf: voters)
        var notes = quorums.filter { $0 != own }.map {
            "a change is not complete: a lease also needs \($0.needed) of the nodes \(Self.list($0.voters))"
        }.sorted()
        let plans = Dictionary(grouping: members.filter { $0.status == .alive }) { $0.value(FailoverSite.planKey) }
        if case let known = plans.compactMap({ plan, members in
            plan.map { (text: String(decoding: $0, as: UTF8.self), nodes: members.map(\.node)) }
        }), known.count > 1 {
            let parts = known.map { "\($0.text) on \(Self.list($0.nodes))" }.sorted()
            notes.append("the plans differ: \(parts.joined(separator: "; "))")
        }
        let unsound = Set(tags.flatMap { $0.states.filter { !$0.value.isSound }.keys }).filter {
            obstacle(for: $0) == nil
        }.sorted()
        return notes + unsound.map { "server \($0) fails its SIP probe, its check or the command 'started'" }
    }

    /// The first reason why a tag may not move after the next failure; nil without such a reason.
    var doubt: String? {
        let silent = voters.first { voter in !members.contains { $0.node == voter && $0.status == .alive } }
        return silent.map { "the voter \($0) is not heard" } ?? (ownProblems + problems + notes).first
    }

    private static func list(_ nodes: [Int32]) -> String { nodes.map(String.init).joined(separator: ", ") }

    var tagObjects: [JSONValue] {
        tags.map { tag in
            .object([
                ("cluster", .of(cluster)), ("tag", .string("\(tag.flag.name)")),
                ("owner", tag.owner.map { .of($0.node) } ?? .null),
                ("fence", tag.owner.map { .string("\($0.fence)") } ?? .null),
                ("preference", .array(tag.flag.preferred.map { .of($0) })),
                ("activeOn", .array(tag.activeOn.map { .of($0) })),
            ])
        }
    }

    var nodeObjects: [JSONValue] {
        voters.map { voter in
            let member = members.first { $0.node == voter }
            return .object([
                ("cluster", .of(cluster)), ("node", .of(voter)),
                ("status", .string(member.map { "\($0.status)" } ?? "never seen")),
                ("server", member?.value(FailoverNode.serverKey).map { .of(bytes: $0) } ?? .null),
                ("drained", .bool(drains[voter]?.content == .drain(voter, true))),
            ])
        }
    }

    func record(in registry: PrometheusRegistry) {
        func set(_ label: String, _ value: Int, tag: Tag? = nil) {
            let dimensions = [("cluster", "\(cluster)")] + (tag.map { [("tag", "\($0.flag.name)")] } ?? [])
            registry.makeRecorder(label: label, dimensions: dimensions, aggregate: false).record(
                Int64(value))
        }
        set("bin_failover_majority", hasMajority ? 1 : 0)
        set("bin_failover_notes", notes.count)
        for tag in tags { set("bin_failover_tag_owner", Int(tag.owner?.node ?? 0), tag: tag) }
    }
}
