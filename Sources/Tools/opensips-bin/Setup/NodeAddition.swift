import BINAgent
import BINCapture
import BINCluster
import BINFormats
import BINSources
import ManagementProtocol
import NIOHTTP1
import Phrases

/// The steps of `agent add-node` that the agents carry out.
struct NodeAddition {
    let agent: AgentCall
    /// The clusters of the own server.
    let clusters: [Int32]

    /// The time in which links and syncs recover from a reload, that for all loopback nodes, and that for a comparison.
    /// A server gives a sync up after 15 seconds, and asks for no other one before.
    private static let patience = (
        links: Duration.seconds(18), nodes: Duration.seconds(90), equality: Duration.seconds(30)
    )
    /// The number of reloads that may free stuck links, and of rounds of repairs.
    private static let attempts = 5

    /// Returns the hosts, the own one first, and whether the agents show the servers as equal.
    private func hosts() async throws -> (all: [NodeTableState], areEqual: Bool) {
        // Agents need some seconds to find each other after a start, and to notice a reload of the table.
        let answer = try await agent.repeating(for: Self.patience.links) {
            try await agent.object(.listNodeTables, within: .seconds(30))
        }
        return ((answer["hosts"]?.array ?? []).compactMap(NodeTableState.init(json:)), answer["equal"] == .bool(true))
    }

    /// Returns the hosts. Throws an error unless the node can come up on all of them without harm.
    func checkedHosts() async throws -> [NodeTableState] {
        let hosts = try await hosts().all
        for host in hosts {
            guard host.heals else {
                throw CommandFailure(
                    "nothing is changed, because the agent of node \(host.node) needs 'heal: report' or 'heal: on'")
            }
            if let hazard = host.hazard {
                throw CommandFailure(
                    "nothing is changed, because on node \(host.node), \(hazard); \(StopTraffic.remedy)")
            }
        }
        if !hosts.reloadOrder.isEmpty { try await requireHarmlessReload() }
        // Without a reload, the agents may have the consent to what they cannot know.
        if hosts.contains(where: { $0.obstacle != nil }) { try await requireHarmlessReload(allowsDoubt: true) }
        return hosts
    }

    /// A reload makes the servers sync their dialogs as a new node does.
    private func requireHarmlessReload(allowsDoubt: Bool = false) async throws {
        for cluster in clusters {
            let answer = try await agent.object(.surveyJoining, [("cluster", "\(cluster)")], within: .seconds(70))
            guard let survey = JoinSurvey(json: answer) else {
                throw CommandFailure("the answer of the agent cannot be read")
            }
            let verdict = JoinVerdict(survey.servers)
            if let objection = verdict.objection, verdict.isHarmful || !allowsDoubt {
                throw CommandFailure("the node cannot be added, because \(objection); \(JoinVerdict.remedy)")
            }
        }
    }

    func requirePreparedTables() async throws {
        let nodes = try await hosts().all.unprepared.map(String.init)
        guard !nodes.isEmpty else { return }
        throw CommandFailure(
            "nothing is reloaded yet, because the row may be missing in the table of node \(nodes.listed): "
                + "run 'sudo opensips-bin agent add-node' there")
    }

    /// Reloads the tables, waits for all links, and makes the servers equal.
    func complete(reloadsAll: Bool) async throws {
        let before = try await hosts()
        let servers = before.all.map(\.node)
        let since = before.areEqual ? CaptureTime.now.secondsSinceEpoch : nil
        for node in reloadsAll ? before.all.backupsFirst : before.all.reloadOrder {
            try await reload(node)
            guard try await hosts().all.first(where: { $0.node == node })?.hasRow == true else {
                throw CommandFailure(
                    "the table of node \(node) lacks the row; add it, and run this again, which also repairs what the reload has lost"
                )
            }
            try await awaitLinks(among: servers)
            // The new node causes a sync, which the next reload would cut off. What stays undone is handled below.
            _ = try await host(stayingFor: Self.patience.links) {
                $0.awaitsCalls || $0.node == node && $0.obstacle != nil
            }
        }
        try await awaitLinks(among: servers)
        try await awaitNodes()
        try await endFailedSyncs()
        try await equalise(since: since)
    }

    private func reload(_ node: Int32) async throws {
        try await requireHarmlessReload()
        _ = try await agent.answer(.reloadNodeTable, [("node", "\(node)")], within: .seconds(30))
        Terminal.write("Node \(node) has reloaded its table.\n")
        // The peers restart their own links a moment later.
        try await Task.sleep(for: .seconds(2))
    }

    /// Returns the first host with a fault that outlasts a time; nil as soon as none has it.
    private func host(stayingFor time: Duration, _ isFaulty: (NodeTableState) -> Bool) async throws -> NodeTableState? {
        let end = ContinuousClock.now + time
        while let host = try await hosts().all.first(where: isFaulty) {
            guard .now < end else { return host }
            try await Task.sleep(for: .milliseconds(500))
        }
        return nil
    }

    /// A link can stay in the state Probe (CL-90). Another reload restarts it.
    private func awaitLinks(among servers: [Int32]) async throws {
        for attempt in 1...Self.attempts {
            let stuck = try await host(stayingFor: Self.patience.links) {
                $0.unlinked.contains(where: servers.contains)
            }
            guard let stuck else { return }
            guard attempt < Self.attempts else {
                throw CommandFailure(
                    "node \(stuck.node) lacks a link; follow 'opensips-bin doctor', and run this again")
            }
            try await reload(stuck.node)
        }
    }

    /// A server of 4.0 loses a sync of some hundred calls (DL-38), and does not ask again. Servers that have found no donor
    /// ask once another one counts as synced.
    private func endFailedSyncs() async throws {
        for attempt in 1...Self.attempts {
            guard let stuck = try await host(stayingFor: Self.patience.links, \.awaitsCalls) else { return }
            guard attempt < Self.attempts else {
                throw CommandFailure(
                    "node \(stuck.node) has not synced its calls; follow 'opensips-bin doctor', and run this again")
            }
            for host in try await hosts().all where host.awaitsCalls {
                _ = try await agent.answer(.endFailedSync, [("node", "\(host.node)")], within: .seconds(160))
            }
        }
    }

    private func awaitNodes() async throws {
        if let host = try await host(stayingFor: Self.patience.nodes, { $0.obstacle != nil }) {
            throw CommandFailure(
                "the loopback node of node \(host.node) is down, because \(host.obstacle ?? ""); fix that, and run this again"
            )
        }
        Terminal.write("All loopback nodes are up.\n")
    }

    /// A plan leaves out the records that change meanwhile, and its own snapshots can cost changes (DL-38). So the
    /// comparison of the agents has the last word.
    private func equalise(since: UInt64?) async throws {
        var written = 0
        for _ in 0..<Self.attempts {
            let count = try await repairCount(since: since)
            written += count
            try await Task.sleep(for: .milliseconds(2000 + min(count, 600_000) / 2))
            guard count == 0, try await becomeEqual() else { continue }
            return Terminal.write(
                "The servers are equal\(written > 0 ? ", after \(written.counted("repair"))" : "").\n")
        }
        throw CommandFailure(
            "the nodes are up, but the servers are not shown to be equal; 'opensips-bin doctor' says why")
    }

    private func becomeEqual() async throws -> Bool {
        let end = ContinuousClock.now + Self.patience.equality
        while try await !hosts().areEqual {
            guard .now < end else { return false }
            try await Task.sleep(for: .seconds(1))
        }
        return true
    }

    /// Orders the repairs, and returns their number. Waits for agents that still read their servers.
    private func repairCount(since: UInt64?) async throws -> Int {
        let query = [("node", "serving"), ("since", since.map { "\($0)" }), ("apply", "true")]
        let end = ContinuousClock.now + Self.patience.nodes
        while true {
            var doubt: String
            do {
                let plan = try await agent.object(.planRepairs, query, within: .seconds(600))
                let omission = plan["notChecked"]?.array?.first?.string
                guard let omission else { return Int(plan["count"]?.int32 ?? 0) }
                doubt = omission
            } catch let refusal as AgentCall.Refusal where refusal.status == .conflict {
                doubt = refusal.description
            }
            guard .now < end else { throw CommandFailure("the servers cannot be compared: \(doubt)") }
            try await Task.sleep(for: .seconds(2))
        }
    }
}
