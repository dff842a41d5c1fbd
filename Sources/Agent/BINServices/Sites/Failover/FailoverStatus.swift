import BINFailover
import BINFormats
import BINGossip
import BINMessages
import BINNode
import BINWeb
import Metrics

/// The tags and nodes of one cluster, as a failover node sees them now.
struct FailoverStatus: Sendable {
    private struct Tag {
        var flag: FlagConfiguration
        var owner: (node: Int32, fence: UInt64)?
        /// The states on the servers whose nodes are alive.
        var states: [Int32: TagReport.Entry]
        /// The quorums that a lease needs now, the configured one first; none without leases.
        var quorums: [Quorum]
        /// Whether any node has ever asked for a lease. Until then, the tag stays on the server that has it.
        var wasRequested: Bool

        var activeOn: [Int32] { states.filter(\.value.isActive).keys.sorted() }
    }

    private let cluster: Int32
    private var tags: [Tag] = []
    private let members: [GossipMember.Info]
    private let drains: [Int32: Order]
    private let node: Int32
    private var remarks: [Int32: TagRemarks] = [:]
    private var planProblems: [String] = []
    private var ownFailures: [TagFailure] = []
    /// The reasons why this node cannot do its part, as sentences.
    private(set) var ownProblems: [String] = []

    init(_ source: FailoverSite.Cluster) async {
        (cluster, node) = (source.id, source.gossip.settings.node)
        members = await source.gossip.members
        drains = await source.gossip.drains
        var reports: [Int32: TagReport] = [:]
        for member in members { reports[member.node] = await source.gossip.tagReport(of: member.node) }
        for (flag, owner) in await source.gossip.owners where !flag.isOfPrograms {
            tags.append(
                Tag(
                    flag: flag, owner: owner, states: reports.compactMapValues { $0[flag.name] },
                    quorums: await source.gossip.quorums(of: flag.name),
                    wasRequested: await source.gossip.wasRequested(flag.name)))
        }
        for member in members { remarks[member.node] = member.value(TagRemarks.key).map(TagRemarks.init(value:)) }
        if await !source.gossip.votes {
            ownProblems.append("this node does not vote yet: it has just started, or waits for other nodes")
        }
        guard let node = source.node else { return }
        if case let readiness = await node.readiness, readiness != .ready { ownProblems.append(readiness.sentence) }
        ownProblems += await node.problems
        planProblems = await node.planProblems
        ownFailures = await node.faults.map(TagFailure.fault)
        ownFailures += await node.failedWork.map { work, tag, failure, isOwner in
            .work(work, of: "\(tag)", reason: failure.reason, failure.isAdopted ? .adopted : isOwner ? .owner : .backup)
        }
    }

    private var voters: [Int32] { Set(tags.flatMap(\.flag.electors)).sorted() }

    private func isAlive(_ node: Int32) -> Bool { members.contains { $0.node == node && $0.status == .alive } }

    private func hasMajority(for tag: Tag) -> Bool {
        tag.quorums.allSatisfy { $0.isMet(by: Set($0.voters.filter(isAlive))) }
    }

    /// Whether this node sees a majority for the tags of its own sites.
    private var hasMajority: Bool { tags.allSatisfy { !$0.flag.electors.contains(node) || hasMajority(for: $0) } }

    /// Whether a tag belongs to another site, whose state this node cannot see.
    private func isOutOfSight(_ tag: Tag) -> Bool {
        !tag.flag.electors.contains(node) && tag.owner == nil && !hasMajority(for: tag)
    }

    /// Returns why this node takes no order to move a tag; nil if it does.
    func refusal(toMove name: WireName, to server: Int32) -> String? {
        if let reason = obstacle(for: server) { return "server \(server) cannot take the tag, because \(reason)" }
        if let states = tags.first(where: { $0.flag.name == name })?.states, let state = states[server],
            state.marks.contains(.socketless), !state.isSound
        {
            return "server \(server) cannot take the tag, because it has no SIP socket at its address"
        }
        // The order would wait for the end of the split, and then take the tag from a healthy owner. Nodes that have yet to
        // start ignore it (FO-9).
        let hasLostNodes = members.contains { $0.status != .alive }
        let isCutOff = hasLostNodes && tags.contains { $0.flag.name == name && !hasMajority(for: $0) }
        return isCutOff ? "this node does not see a majority of the nodes of the tag; ask one that does" : nil
    }

    /// Returns why a server certainly cannot have tags; nil if it may.
    private func obstacle(for node: Int32) -> String? {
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
        let ofTags = tags.filter { !isOutOfSight($0) }.compactMap { tag -> String? in
            let name = "the tag \(tag.flag.name)"
            if let stuck = tag.states.filter({ $0.value.state == .stuck }).keys.min() {
                return "server \(stuck) does not give up \(name): stop or restart that server"
            }
            if tag.activeOn.count > 1 { return "\(name) is active on the servers \(Self.list(tag.activeOn))" }
            guard let owner = tag.owner?.node else {
                return "\(name) has no owner" + causes(tag).map { "; \($0)" }.joined()
            }
            return tag.states[owner]?.state == .backup ? "\(name) is not active on its owner, server \(owner)" : nil
        }
        return (hasMajority ? [] : ["this node does not see a majority of the nodes"]) + planProblems + ofTags
    }

    /// The trunks that the owners of tags have not registered, as sentences. They say nothing about the health of this node.
    var trunkFaults: [String] {
        tags.compactMap { tag in
            guard let owner = tag.owner?.node, let remark = remarks[owner]?[.trunks, tag.flag.name] else { return nil }
            return "the tag \(tag.flag.name) is on server \(owner), which has not registered \(remark.text)"
        }
    }

    /// The parts of failover that are known to fail.
    var failures: [TagFailure] {
        let known = tags.filter { $0.wasRequested || $0.flag.preferred.allSatisfy($0.states.keys.contains) }
        let ownerless = known.filter { $0.owner == nil && $0.activeOn.isEmpty && !isOutOfSight($0) }.map {
            TagFailure.noOwner("\($0.flag.name)", hasMajority: hasMajority(for: $0), causes: causes($0))
        }
        let abandoned = members.filter { $0.status != .alive && $0.status != .left }.flatMap { member in
            let report = member.value(TagReport.key).map(TagReport.init)
            return tags.filter { report?[$0.flag.name]?.isActive == true }.map {
                TagFailure.abandoned("\($0.flag.name)", by: member.node)
            }
        }
        return ownerless + abandoned + ownFailures + (planProblems + differentPlans).map(TagFailure.plan)
    }

    /// Returns why each server does not take a tag, as sentences.
    private func causes(_ tag: Tag) -> [String] {
        tag.flag.preferred.compactMap { server -> String? in
            let absence = hasMajority(for: tag) ? "its failover process is not heard" : nil
            let reason =
                isAlive(server) ? remarks[server]?[.cannot, tag.flag.name]?.text ?? obstacle(for: server) : absence
            return reason.map { "server \(server) does not take it, because \($0)" }
        }
    }

    /// The states that need attention although each tag has its owner, as sentences.
    var notes: [String] {
        var notes = Set(tags.flatMap { $0.quorums.dropFirst() }).map {
            "a change is not complete: a lease also needs \($0.needed) of the nodes \(Self.list($0.voters))"
        }.sorted()
        notes += tags.filter(isOutOfSight).map {
            "the owner of \($0.flag.name) is unknown, because this node does not see most nodes of its site"
        }
        for member in members where member.status == .alive {
            guard let text = member.value(FailoverSite.scriptKey), !text.isEmpty else { continue }
            let reason = String(decoding: text, as: UTF8.self)
            notes.append("the script of server \(member.node) cannot use the shared state, because \(reason)")
        }
        notes += differentPlans
        for tag in tags {
            notes += tag.states.filter { $0.value.marks.contains(.starting) }.keys.sorted().map {
                "the command 'started' of the tag \(tag.flag.name) still runs on server \($0)"
            }
        }
        let unsound = Set(tags.flatMap { $0.states.filter { !$0.value.isSound }.keys }).filter {
            obstacle(for: $0) == nil
        }.sorted()
        return notes
            + unsound.map {
                "server \($0) fails its SIP probe, its check, its address, the command 'started' or its trunks"
            }
    }

    /// A sentence for each difference between the plans of the nodes.
    private var differentPlans: [String] {
        let alive = members.filter { $0.status == .alive }
        let plans = Dictionary(grouping: alive) { $0.value(FailoverSite.planKey) }
        let parts = plans.compactMap { plan, members in
            plan.map { "\(String(decoding: $0, as: UTF8.self)) on \(Self.list(members.map(\.node)))" }
        }
        var settings: [Int32: CommonSettings] = [:]
        for member in alive {
            settings[member.node] = member.value(CommonSettings.key).map(CommonSettings.init(value:))
        }
        return (parts.count > 1 ? ["the plans differ: \(parts.sorted().joined(separator: "; "))"] : [])
            + CommonSettings.differences(among: settings)
    }

    /// The first reason why a tag may not move after the next failure; nil without such a reason.
    var doubt: String? {
        let silent = voters.first { !isAlive($0) }
        return silent.map { "the voter \($0) is not heard" } ?? (ownProblems + problems + trunkFaults + notes).first
    }

    private static func list(_ nodes: [Int32]) -> String { nodes.map(String.init).joined(separator: ", ") }

    var tagObjects: [JSONValue] {
        tags.map { tag in
            .object([
                ("cluster", .of(cluster)), ("tag", .string("\(tag.flag.name)")),
                ("owner", tag.owner.map { .of($0.node) } ?? .null),
                ("fence", tag.owner.map { .string("\($0.fence)") } ?? .null),
                ("preference", .array(tag.flag.preferred.map { .of($0) })),
                ("activeOn", .array(tag.activeOn.map { .of($0) })), ("seen", .bool(!isOutOfSight(tag))),
                ("majority", .bool(hasMajority(for: tag))), ("policy", .string(tag.flag.policy.rawValue)),
                ("unsound", .array(tag.states.filter { !$0.value.isSound }.keys.sorted().map { .of($0) })),
                ("voters", .array(tag.flag.electors.sorted().map { .of($0) })), ("losses", .array(losses(of: tag))),
            ])
        }
    }

    /// The latest loss of a tag on each server, the most recent first.
    private func losses(of tag: Tag) -> [JSONValue] {
        let all = tag.flag.preferred.compactMap { server in remarks[server]?[.lost, tag.flag.name].map { (server, $0) }
        }
        return all.sorted { $0.1.time > $1.1.time }.map {
            ["node": .of($0), "time": .of($1.time), "reason": .string($1.text)]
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
