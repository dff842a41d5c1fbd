import BINAnalysis
import BINCapture
import BINManagement
import BINMember
import BINProvisioning
import BINQuestions
import BINReplica
import BINServices
import BINSources
import Scheduling

/// Turns the picture of one host into that of the whole service. It runs once a second.
final class AgentDiagnosis: Sendable {
    private struct State {
        var failures = LastingFailures()
        var survey = ReplicaSurvey()
        /// The end of the latest survey, and the version of the replica at its start.
        var surveyed: (time: TimePoint, version: Int)?
        var surveyVersion: Int?
    }

    private let own: LocalServer
    private let others: PeerAgents
    private let agent: Agent
    private let state = SharedValue(State())

    /// The number of records whose sockets are read per second.
    private static let surveyStep = 2000
    /// The pause between two surveys while records change, and while they only expire.
    private static let surveyPause = (busy: Duration.seconds(3), idle: Duration.seconds(60))

    init(_ own: LocalServer, _ others: PeerAgents, of agent: Agent) {
        self.own = own
        self.others = others
        self.agent = agent
    }

    /// Adds the failures of this agent and the findings of the others, and leaves one finding per cause.
    /// - Parameter cluster: the observations that the picture shows.
    @Sendable func complete(_ picture: inout ClusterPicture, of cluster: ObservedCluster) {
        surveySockets()
        let (status, operations) = (agent.status, agent.operations)
        let planned = operations.planner.active
        for doctor in own.doctors { doctor.note(isHealed: status.healing?.settings.mode == .on) }
        if operations.failing.reason(of: .gossip) != nil { others.noteFailedGossip() }
        var present = DutyReview(of: own, beside: others, status, at: picture.time).failures
        present += operations.failures(memoryFailure: status.gossip.memoryFailure, at: picture.time)
        // During a pause, a tag needs no lease. The reports of the servers show whether one of them has it.
        if operations.planner.isPaused { present.removeAll { $0.finding.isOf(.tagActiveNowhere) } }
        let failures = state.act { [present] in $0.failures.confirm(present, at: picture.time) }
        for failure in failures.map(\.finding) {
            // The failover knows why a tag has no owner.
            picture.findings.removeAll {
                $0.rule == failure.rule && $0.place.tag != nil && $0.place.tag == failure.place.tag
            }
        }
        picture.findings += failures.map(\.finding)
        for tag in status.failover.tags where tag.preference.contains(own.node) {
            let finding = tag.address.flatMap {
                cluster.missingSocket(of: own.node, at: $0.address, forTag: "\(tag.name)")
            }
            if let finding { picture.findings.append(finding) }
        }
        others.complete(&picture, of: cluster)
        picture.blindSpots += status.blindSpots(
            besides: Set(failures.filter { $0.finding.severity > .notice }.map(\.duty)))
        picture.takeovers = cluster.takeovers(in: picture)
        planned.apply(to: &picture, RootCauses(in: cluster))
    }

    private func surveySockets() {
        let version = own.replica.version
        let result: ReplicaSurvey.Result? = state.act { state in
            if state.surveyVersion == nil, let last = state.surveyed {
                let pause = last.version == version ? Self.surveyPause.idle : Self.surveyPause.busy
                guard .now - last.time >= pause else { return nil }
            }
            state.surveyVersion = state.surveyVersion ?? version
            let seconds = CaptureTime.now.secondsSinceEpoch
            let result = own.replica.follower.act {
                state.survey.advance(in: $0.replica, by: Self.surveyStep, at: seconds)
            }
            if result != nil { state.surveyed = (.now, state.surveyVersion.take() ?? version) }
            return result
        }
        guard let result else { return }
        for doctor in own.doctors { doctor.note(result, of: own.node) }
        own.server?.client.noteConnectedPhones(exist: !result.connected.ends.isEmpty)
    }
}
