import AgentProtocol
import BINAnalysis
import BINCapture
import BINHealing
import BINManagement
import BINMember
import BINServices
import ManagementProtocol
import Phrases
import Scheduling

/// Finds the duties of an agent that are known to fail at present. Those that are only not proved are blind spots.
struct DutyReview {
    private let own: LocalServer
    private let others: PeerAgents
    private let status: AgentStatus
    private let time: CaptureTime

    /// The seconds in which a server or an agent restarts, and gets its links back.
    static let restartTime = 30.0
    /// The seconds after which a failure counts that no restart explains.
    static let shortTime = 5.0
    /// The time for which a refused packet counts. An agent tries a silent peer every few seconds.
    private static let refusalMemory = Duration.seconds(30)
    static let check = "opensips-bin agent check"

    init(of own: LocalServer, beside others: PeerAgents, _ status: AgentStatus, at time: CaptureTime) {
        self.own = own
        self.others = others
        self.status = status
        self.time = time
    }

    private var failover: [DutyFailure] { FailoverReview(of: own.node, status.failover, at: time).failures }

    var failures: [DutyFailure] { peers + witnesses + loopback + failover + healing + mirror + scriptState }

    private var node: String { "node \(own.node)" }

    private func failure(
        _ duty: DutyFailure.Duty, _ rule: DiagnosticRule, _ severity: Finding.Severity = .warning,
        at place: Finding.Place? = nil, after delay: Double, _ summary: String, effect: String, evidence: String,
        remedy: String, commands: [String] = []
    ) -> DutyFailure {
        let finding = Finding(
            reported: rule.name, severity, place ?? Finding.Place(node: own.node), since: time, summary: summary,
            effect: effect, evidence: [Finding.Evidence(time, nil, evidence)], remedy: remedy, commands: commands)
        return DutyFailure(duty: duty, finding: finding, delay: delay)
    }

    // MARK: The other agents

    private var peers: [DutyFailure] {
        let table = others.table.act { $0 }
        let servers = (own.listedPeers ?? [:]).filter { $1.isEnabled && $1.isReachable }.keys.sorted()
        let unheard = servers.filter { table.absence(of: $0) != nil }
        let silent = unheard.filter { table.hosts[$0]?.heard != nil }.map { id in
            let tags = status.failover.failures.compactMap { failure -> String? in
                guard case .abandoned(let tag, by: let former) = failure, former == id else { return nil }
                return tag
            }
            let address = " It had the tag \(tags.listed), whose work goes on there unless systemd ends it."
            return silence(
                of: id, "The agent of node \(id) does not answer.",
                after: tags.isEmpty ? Self.restartTime : 2 * Self.shortTime,
                effect: "Its server is neither checked nor healed, and the agent does not vote."
                    + (tags.isEmpty ? "" : address),
                evidence: "\(table.absence(of: id) ?? .notAskedYet)")
        }
        let refusals = status.gossip.refusals.filter { .now - $1 < Self.refusalMemory }.keys
        return silent
            + GossipMistake.allCases.filter(refusals.contains).compactMap { failure(for: $0, unheard: unheard) }
    }

    /// The silent witnesses. A host without a majority reports no further one, because it may itself be cut off.
    private var witnesses: [DutyFailure] {
        guard let view = status.failover.view else { return [] }
        let servers = view.servers.union((own.listedPeers ?? [:]).keys)
        let heard = view.voters.count(where: view.isAlive)
        let risk =
            (heard - 1) * 2 > view.voters.count
            ? "If further voters fail, there may be no majority, and then no server has the tags."
            : "If any further host fails, also a backup, no server has the tags until 'opensips-bin failover alone' is run."
        return view.voters.filter { $0 != own.node && !servers.contains($0) && !view.isAlive($0) }.map { id in
            var failure = silence(
                of: id, "The witness \(id) does not answer.", after: Self.restartTime, effect: risk,
                evidence: "the agent of \(node) does not hear it")
            failure.mayBegin = heard * 2 > view.voters.count
            return failure
        }
    }

    private func silence(of id: Int32, _ summary: String, after delay: Double, effect: String, evidence: String)
        -> DutyFailure
    {
        failure(
            .gossip, .silentAgent, at: Finding.Place(node: id), after: delay, summary, effect: effect,
            evidence: evidence,
            remedy: "Look at the agent on that host. If it runs, check the firewall between the agents:",
            commands: ["systemctl status opensips-bin"])
    }

    /// Anybody can send a packet that is refused, so it counts only while an agent is not heard.
    private func failure(for mistake: GossipMistake, unheard: [Int32]) -> DutyFailure? {
        guard !unheard.isEmpty || mistake == .sameID else { return nil }
        let place = Finding.Place(node: unheard.count == 1 ? unheard[0] : nil)
        let names = "node\(unheard.count == 1 ? "" : "s") \(unheard.map(String.init).listed(atMost: 6))"
        let effect = "These agents neither compare nor heal each other's servers, and do not count each other's votes."
        return switch mistake {
        case .wrongKey:
            failure(
                .gossip, .wrongKey, at: place, after: 0, "The agent of \(node) has another key than that of \(names).",
                effect: effect, evidence: mistake.description,
                remedy: "Copy the same key file to each host, and restart the agent whose file has changed.")
        case .wrongClock:
            failure(
                .gossip, .silentAgent, at: place, after: 0,
                "The agent of \(node) refuses that of \(names), because their clocks differ by more than five minutes.",
                effect: effect, evidence: mistake.description, remedy: "Synchronise the clocks of the hosts.")
        case .sameID:
            failure(
                .gossip, .silentAgent, at: Finding.Place(), after: 0, "Two agents call themselves \(node).",
                effect: effect, evidence: mistake.description, remedy: "Run exactly one agent beside each server.")
        }
    }

    // MARK: The own server

    private var loopback: [DutyFailure] {
        let members = own.logs.members
        guard own.report.listing != nil else { return [] }
        return members.rows.sorted { $0.key < $1.key }.compactMap { cluster, row in
            guard let obstacle = members.obstacle(in: cluster) else { return nil }
            switch obstacle.cause {
            case .noAnswerYet, .noRow, .addressHidden, .awaitsOtherLink, .gap: return nil
            case .failed, .rowRemoved, .rowChanged, .addressNotFound, .unlisted, .disabled, .unlinked: break
            case .endangersCalls, .endangersStop: return withheldNode(obstacle)
            }
            let fitting = own.server?.clusters[cluster].flatMap { row.corrected(for: $0, at: own.binAddress) }
            let reason = fitting.map { "its server cannot connect to \(row.url), and needs \($0.url)" } ?? "\(obstacle)"
            let isCertain = if case .failed = obstacle.cause { true } else { fitting != nil }
            return failure(
                .loopback, .missingLoopbackNode, after: isCertain ? Self.shortTime : Self.restartTime,
                "The agent of \(node) is not a node of its server, because \(reason).",
                effect: "The agent cannot heal its server, or take a sharing tag from it.", evidence: "\(obstacle)",
                remedy: "This prints the next step on that host:", commands: [Self.check])
        }
    }

    private func withheldNode(_ obstacle: LoopbackObstacle) -> DutyFailure {
        failure(
            .loopback, .missingLoopbackNode, after: obstacle.isLasting ? Self.shortTime : Self.restartTime,
            "The agent of \(node) keeps its loopback node down, because \(obstacle).",
            effect: "The agent cannot heal its server.", evidence: "\(obstacle)", remedy: obstacle.remedy ?? "")
    }

    private var healing: [DutyFailure] {
        guard let state = status.healing?.state else { return [] }
        var found: [DutyFailure] = []
        if let problem = state.problem, problem.isFailure {
            var link: NodePair?
            if case .obstacle(.unloggedPeer(let peer, _), _) = problem { link = NodePair(own.node, peer) }
            found.append(
                failure(
                    .healing, .healingStopped, at: Finding.Place(node: own.node, link: link),
                    after: state.isStopped ? 0 : Self.restartTime,
                    "The agent of \(node) does not heal, because \(problem).",
                    effect: "Its server stays different from the others after a partition or a restart.",
                    evidence: "\(problem)",
                    remedy: "This prints the next step on that host, with its cost:", commands: [Self.check]))
        }
        return found
    }

    private var mirror: [DutyFailure] {
        guard let reason = status.mirror?.failure else { return [] }
        return [
            failure(
                .mirror, .mirrorStopped, after: Self.shortTime, "The mirror of \(node) is not written: \(reason).",
                effect: "Programs that read the mirror get outdated records.", evidence: reason,
                remedy: "Fix that cause. The agent then writes the missing changes by itself.")
        ]
    }

    private var scriptState: [DutyFailure] {
        guard let reason = status.script?.problem else { return [] }
        return [
            failure(
                .scriptState, .scriptStateStopped, after: Self.restartTime,
                "The routing script of \(node) cannot use the shared state, because \(reason).",
                effect: "The script reads outdated values, or its writes reach no other server.", evidence: reason,
                remedy: "This shows the state on that host:", commands: [Self.check])
        ]
    }
}
