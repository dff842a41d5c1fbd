import BINHealing
import BINProvisioning
import BINServices
import Scheduling

/// What the duties of an agent report at one moment. The page and the verdict read nothing else of them.
struct AgentStatus: Sendable {
    struct Gossip: Sendable {
        /// Why the votes are not stored, as a sentence.
        var memoryFailure: String?
        /// The latest time at which the gossip showed each mistake.
        var refusals: [GossipMistake: TimePoint] = [:]
    }

    struct Failover: Sendable {
        var isVoting = false
        var tags: [FailoverPlan.Tag] = []
        var failures: [TagFailure] = []
        var view: FailoverView?
        /// Why the server cannot get its tags, as a phrase after "because".
        var obstacle: String?
        /// Why the tags may not move after a failure, in the same form.
        var doubt: String?
    }

    struct Mirror: Sendable {
        /// Why the store may be stale; nil if it is current.
        let problem: String?
        /// Why the store cannot be kept current, even if the cluster works.
        let failure: String?

        init(_ service: MirrorService) { (problem, failure) = (service.problem(), service.failure) }
    }

    struct Healing: Sendable {
        let settings: HealSettings
        let kinds: [RecordVersion.Kind]
        let state: HealingService.State

        init(_ healers: Healers) { (settings, kinds, state) = (healers.settings, healers.common.kinds, healers.state) }
    }

    struct Script: Sendable {
        /// Why the routing script cannot use the shared state, as a phrase after "because".
        let problem: String?
    }

    var gossip = Gossip()
    var failover = Failover()
    // These are nil if the agent lacks the duty, or has not begun it.
    var mirror: Mirror?
    var healing: Healing?
    var script: Script?

    /// Returns the duties that are not shown to work, as phrases after "not checked".
    /// - Parameter failed: the duties that have a finding instead.
    func blindSpots(besides failed: Set<DutyFailure.Duty> = []) -> [String] {
        let duties: [(duty: DutyFailure.Duty, name: String, reason: String?)] = [
            (.failover, "failover", failover.obstacle ?? failover.doubt), (.mirror, "mirror", mirror?.problem),
            (.healing, "healing", healing?.state.problem?.description),
            (.healing, "healing", healing?.state.stopOfPeer),
            (.scriptState, "shared state of the script", script?.problem),
        ]
        return duties.filter { !failed.contains($0.duty) }.compactMap { duty in
            duty.reason.map { "the \(duty.name), because \($0)" }
        }
    }
}
