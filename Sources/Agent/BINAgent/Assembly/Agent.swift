import AgentProtocol
import BINCapture
import BINMember
import BINNode
import BINServices
import Scheduling

/// A running agent: the parts that have started so far. ``AgentAssembly`` creates them.
final class Agent: Sendable {
    enum State: Sendable {
        /// The reason why no server can be asked, as a sentence; nil before the first attempt.
        case waiting(String?)
        case running(LocalServer, PeerAgents)
        /// The agent has no server, and only votes as this node.
        case witness(Int32)
    }

    let operations: Operations
    let state = SharedValue(State.waiting(nil))
    /// The seat that the settings give this agent; nil if they give none, or if the host still lacks its address.
    let seat = SharedValue<Seat?>(nil)
    /// Learn when the agent has found its server, or its ``seat``.
    let arrival = Subscribers()
    let events = EventLog(memory: 4 << 20)
    let start = CaptureTime.now
    /// The set-up with which the agent has started. A reload does not change it.
    let steps: AgentSteps

    // Each duty writes only its own value. A part is nil until it runs.
    let gossip = SharedValue<(node: GossipNode?, status: AgentStatus.Gossip)>((nil, .init()))
    let failover = SharedValue<(site: FailoverSite?, status: AgentStatus.Failover)>((nil, .init()))
    let mirror = SharedValue<MirrorService?>(nil)
    let script = SharedValue<ScriptState?>(nil)

    init(_ steps: AgentSteps, _ operations: Operations) { (self.steps, self.operations) = (steps, operations) }

    var status: AgentStatus {
        var status = AgentStatus(gossip: gossip.act { $0.status }, failover: failover.act { $0.status })
        status.failover.isVoting = failoverSite != nil
        status.mirror = mirror.act { $0 }.map(AgentStatus.Mirror.init)
        status.healing = localServer?.healing.map(AgentStatus.Healing.init)
        status.script = script.act { $0 }.map { AgentStatus.Script(problem: $0.problem) }
        return status
    }

    var gossipNode: GossipNode? { gossip.act { $0.node } }
    var failoverSite: FailoverSite? { failover.act { $0.site } }
    var localServer: LocalServer? { if case .running(let own, _) = state.act({ $0 }) { own } else { nil } }
    var isWaiting: Bool { if case .waiting = state.act({ $0 }) { true } else { false } }

    /// Waits until the server has answered.
    @Sendable func hosts() async throws -> (own: LocalServer, others: PeerAgents) {
        try await arrival.first {
            if case .running(let own, let others) = state.act({ $0 }) { (own, others) } else { nil }
        }
    }

    func take(_ seat: Seat) {
        operations.planner.note(node: seat.node)
        self.seat.act { $0 = seat }
        if seat.isWitness { state.act { $0 = .witness(seat.node) } }
        arrival.ring()
    }

    /// Why the agent has no view of the cluster, as a phrase after "because".
    var absence: String {
        guard case .witness(let node) = state.act({ $0 }) else { return "the agent waits for its server" }
        return "this agent is the witness \(node), which only votes"
    }

    /// Why the agent cannot do its work at present; nil if it can.
    var problem: String? {
        switch state.act({ $0 }) {
        case .waiting(let reason): reason ?? "the agent looks for its server"
        case .running(let own, _): own.report.listing == nil ? own.report.failure : failover.act { $0.status.obstacle }
        case .witness: nil
        }
    }
}
