import BINAnalysis
import BINCapture

/// A duty of the agent that is not being done.
struct DutyFailure: Sendable {
    enum Duty: Hashable, Sendable {
        case gossip, loopback, failover, healing, healingLog, mirror, scriptState, files, notification, other
    }

    let duty: Duty
    var finding: Finding
    /// The seconds for which it must last. Each start and each restart of a server has short ones.
    let delay: Double
    /// Whether it can begin now. Otherwise it only goes on.
    var mayBegin = true
}

/// Keeps the failures that have lasted long enough to be findings.
struct LastingFailures: Sendable {
    private struct Subject: Hashable {
        let duty: DutyFailure.Duty
        let rule: String
        let place: Finding.Place
    }

    private var starts: [Subject: CaptureTime] = [:]

    /// Returns those of the present failures that have outlasted their delay, each with its start.
    mutating func confirm(_ present: [DutyFailure], at time: CaptureTime) -> [DutyFailure] {
        let former = starts
        starts = [:]
        return present.compactMap { failure in
            let subject = Subject(duty: failure.duty, rule: failure.finding.rule, place: failure.finding.place)
            guard let start = former[subject] ?? (failure.mayBegin ? time : nil) else { return nil }
            guard starts.updateValue(start, forKey: subject) == nil, time.seconds(since: start) >= failure.delay else {
                return nil
            }
            var failure = failure
            failure.finding.since = start
            // An unchanged finding needs no new report to the other agents.
            for index in failure.finding.evidence.indices { failure.finding.evidence[index].time = start }
            return failure
        }
    }
}
