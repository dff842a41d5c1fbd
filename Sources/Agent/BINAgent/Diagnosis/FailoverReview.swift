import BINAnalysis
import BINCapture
import BINFailover
import BINProvisioning
import BINServices

/// Turns the failures of failover on one host into findings.
struct FailoverReview {
    private let id: Int32
    private let status: AgentStatus.Failover
    private let time: CaptureTime

    private static let journal = "journalctl -u opensips-bin --since -10min"

    init(of id: Int32, _ status: AgentStatus.Failover, at time: CaptureTime) {
        (self.id, self.status, self.time) = (id, status, time)
    }

    private var node: String { "node \(id)" }

    var failures: [DutyFailure] {
        let ofTags = status.failures.compactMap { failure -> DutyFailure? in
            switch failure {
            case .noOwner(let tag, let hasMajority, let causes): ownerless(tag, hasMajority: hasMajority, causes)
            case .work(let work, let tag, let reason, let state): failed(work, of: tag, reason, state)
            // This is evidence for the finding about the silent agent.
            case .abandoned: nil
            case .fault(let fault): self.failure(for: fault)
            case .plan(let sentence): stopped(sentence)
            }
        }
        // Of several findings with one rule and one place, the first one counts.
        return ([status.obstacle.map(stopped)].compactMap(\.self) + ofTags).sorted {
            $0.finding.severity > $1.finding.severity
        }
    }

    private func failure(
        _ rule: DiagnosticRule, _ severity: Finding.Severity, at place: Finding.Place? = nil, after delay: Double,
        _ summary: String, effect: String, evidence: String, remedy: String, commands: [String] = []
    ) -> DutyFailure {
        let finding = Finding(
            reported: rule.name, severity, place ?? Finding.Place(node: id), since: time, summary: summary,
            effect: effect, evidence: [Finding.Evidence(time, nil, evidence)], remedy: remedy, commands: commands)
        return DutyFailure(duty: .failover, finding: finding, delay: delay)
    }

    private func stopped(_ reason: String) -> DutyFailure {
        failure(
            .failoverStopped, .warning, after: DutyReview.restartTime,
            "The agent of \(node) cannot move sharing tags reliably: \(reason).",
            effect: "Its server may not take over after a failure.", evidence: reason,
            remedy: "Give all agents the same lines for 'tags' and 'failover'. This prints the next step on that host:",
            commands: [DutyReview.check])
    }

    private func ownerless(_ tag: String, hasMajority: Bool, _ causes: [String]) -> DutyFailure {
        let absence =
            "Start the missing agents, or fix the network between them. If the other servers are certainly off, "
            + "'opensips-bin failover alone' lets this one serve without a majority. "
        return failure(
            .tagActiveNowhere, .critical, at: Finding.Place(node: hasMajority ? nil : id, tag: tag), after: 0,
            hasMajority
                ? "The sharing tag \(tag) has no owner, because no server takes it."
                : "The sharing tag \(tag) has no known owner, because the agent of \(node) sees no majority of the voters. "
                    + "If the other servers are off, run 'opensips-bin failover alone' there.",
            effect: (status.tags.contains { "\($0.name)" == tag && $0.address != nil }
                ? "Without an owner, phones reach no server at its floating address. " : "")
                + DiagnosticRule.idleDuties,
            evidence: causes.isEmpty ? "no agent has a lease" : causes.joined(separator: "; "),
            remedy: (hasMajority ? "" : absence)
                + "The agents would undo an activation by hand. This shows the voters and their reasons:",
            commands: [ObservedCluster.failoverStatus])
    }

    private func failed(_ work: TagKeeper.Work, of tag: String, _ reason: String, _ state: TagFailure.CommandState)
        -> DutyFailure
    {
        let isAddress = work == .address
        let effect =
            switch state {
            case .owner:
                "The server has the tag, but \(isAddress ? "its address" : "the work of the command") is missing."
            case .adopted: "None if the work of the command was in place before. Otherwise it is missing."
            case .backup: "The tag has moved on. A takeover by this server will probably fail."
            }
        return failure(
            .failedCommand, state == .owner ? .critical : .warning, at: Finding.Place(node: id, tag: tag), after: 0,
            "\(isAddress ? "Adding the address" : "The command 'started'") of the tag \(tag) fails on \(node).",
            effect: effect, evidence: "on \(node), it has ended with: \(reason)",
            remedy: isAddress
                ? "Correct 'address' and 'interface' of the tag on that host. The journal has the error:"
                : "Correct the command, which must also succeed if its work is in place. The journal has its output:",
            commands: [Self.journal])
    }

    private func failure(for fault: TagFault) -> DutyFailure {
        func make(
            _ rule: DiagnosticRule, _ severity: Finding.Severity, after delay: Double = DutyReview.shortTime,
            effect: String, remedy: String, _ commands: [String] = []
        ) -> DutyFailure {
            let summary =
                fault.kind == .unreachable ? "Seen from \(node), \(fault.cause)." : "On \(node), \(fault.cause)."
            return failure(
                rule, severity, after: delay, summary, effect: effect, evidence: fault.cause, remedy: remedy,
                commands: commands)
        }
        let unsound = "The server may not serve phones, and gets no sharing tag while another one is sound."
        let unnoticed = "If the SIP workers of that server get stuck, its tags may stay."
        return switch fault.kind {
        case .check:
            make(
                .failedCheck, .critical, effect: unsound,
                remedy: "Look at the log and the routing script of that server.")
        case .link:
            make(
                .failedCheck, .critical, effect: unsound,
                remedy: "Check the cable, the switch and the VLAN of that interface, and its state on that host:",
                ["ip link"])
        case .memory:
            make(
                .failoverStopped, .warning, effect: "That host neither votes nor gets a sharing tag.",
                remedy:
                    "Make that file writable. If no other server is left, 'opensips-bin failover alone' needs no votes."
            )
        case .unreachable:
            make(
                .unreachableAddress, .critical, after: 3,
                effect: "Either phones do not reach the address, or they would not reach \(node) after a takeover.",
                remedy: "Check the firewalls and the network of both hosts. If phones are not served, move the tag.")
        case .refused:
            make(
                .failedCommand, .critical, effect: "The requests of phones may reach the wrong host.",
                remedy: "Fix that cause. The agent keeps trying, and its journal has the error:", [Self.journal])
        case .corrected, .contested:
            make(
                .contestedAddress, fault.kind == .contested ? .warning : .notice, after: 0,
                effect: "Each time, the requests of phones can get lost for a moment.",
                remedy:
                    "If that keeps happening, find the program that moves the address, such as keepalived, and disable it."
            )
        case .ignoredProbes:
            make(
                .unprobedServer, .warning, effect: unnoticed,
                remedy:
                    "Let the routing script answer the OPTIONS requests of its own host, or set 'sip' below 'failover' to none."
            )
        case .noSocket:
            make(
                .unprobedServer, .notice, effect: unnoticed,
                remedy: "Give the server UDP sockets at its floating address, and at a fixed one such as 127.0.0.1.")
        }
    }
}
