import AgentProtocol
import BINAnalysis
import BINFormats
import BINManagement
import BINMember
import BINServices
import ManagementProtocol

/// The state of each step of an agent's set-up, as `agent check` prints it.
struct AgentCheck {
    private let agent: Agent
    private let status: AgentStatus
    private let steps: AgentSteps

    init(of agent: Agent, _ status: AgentStatus) { (self.agent, self.status, steps) = (agent, status, agent.steps) }

    private var operations: Operations { agent.operations }

    /// The steps. Those that fail come first, and only once.
    var json: JSONValue {
        let problems = operations.fileProblems(memoryFailure: status.gossip.memoryFailure)
        let failed = [AgentSteps.files(problems: problems)].compactMap(\.self) + operations.failing.steps
        let others = setUp.filter { step in !failed.contains { $0.name == step.name } }
        return .array((failed + others).map(\.json))
    }

    private var setUp: [AgentSteps.Step] {
        let state = agent.state.act { $0 }
        let token = AgentSteps.token(of: operations.settings.current)
        if case .witness = state {
            return [AgentSteps.Step(name: "tags", isActive: true, state: agent.absence), token]
        }
        guard case .running(let own, let others) = state else {
            return [AgentSteps.server(nil, problem: agent.problem)]
        }
        let report = own.report
        let members = own.logs.members
        let table = others.table.act { $0 }
        let picture = own.console.picture(at: nil)
        let peers = picture.nodes.map(\.id).filter { $0 != own.node }
        let unused =
            status.failover.isVoting ? nil : "this agent does not vote: it is not connected yet, or in no preference"
        let tags = (own.server?.clusters ?? [:]).flatMap { id, listing in listing.tags.keys.map { "\($0)/\(id)" } }
        var list = [
            AgentSteps.server(own.node, problem: report.listing == nil ? report.failure : nil),
            steps.key(
                others: peers.count, unknown: peers.compactMap { id in table.absence(of: id).map { (id, "\($0)") } }),
            steps.row(
                of: own.node, own.server?.clusters ?? [:], used: members.rows,
                binAddress: own.binAddress, release: own.server?.release,
                obstacle: members.obstacle(in:)),
            steps.tags(
                tags, servers: [own.node] + peers,
                hasRow: !members.rows.isEmpty, obstacle: status.failover.obstacle ?? status.failover.doubt ?? unused),
            steps.mirror(problem: status.mirror?.problem),
        ]
        if let script = status.script { list.insert(AgentSteps.state(problem: script.problem), at: 3) }
        // A fault of the healing matters more than the steps that an operator has not taken.
        let limit = ServerState.limit(of: own)
        list.insert(AgentSteps.heal(status.healing, limit: limit), at: status.healing == nil ? list.count : 3)
        if let healing = status.healing {
            list.append(AgentSteps.restore(healing.settings, of: healing.kinds, beside: report.examination))
        }
        if let step = AgentSteps.settings(files: report.examination?.files ?? [:]) { list.insert(step, at: 1) }
        return list + [token]
    }
}
