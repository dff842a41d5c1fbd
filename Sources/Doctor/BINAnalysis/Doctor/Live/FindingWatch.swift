package import BINCapture

/// Compares the findings of a cluster that is observed again and again.
package struct FindingWatch: Sendable {
    package enum Event: Sendable {
        case found(Finding)
        /// The trouble has ended. Contains the last finding about it.
        case over(Finding)
    }

    private struct Subject: Hashable {
        var rule: String
        var isLinkSymptom: Bool { DiagnosticRule.named(rule)?.traits.contains(.linkSymptom) == true }
        var place: Finding.Place
    }

    private struct Known {
        var finding: Finding
        var lastSeen: CaptureTime
    }

    private var known: [Subject: Known] = [:]
    private var order: [Subject] = []

    /// The time for which a finding must be absent before it is over, in seconds. So it does not come and go.
    static let patience = 5.0

    package init() {}

    /// The current findings, in the order in which they appeared.
    package var findings: [Finding] { order.compactMap { known[$0]?.finding } }

    /// Lets a symptom of a failed link take the place of earlier ones, which changes as connections time out.
    private mutating func succeed(by subject: Subject, of severity: Finding.Severity, besides present: Set<Subject>) {
        guard subject.isLinkSymptom else { return }
        let former = order.filter { old in
            // A node that is cut off has failed links to all others.
            let isCutOff = old.rule == DiagnosticRule.missingLink.name && old.place.link == nil
            return !present.contains(old) && old.isLinkSymptom
                && old.place.cluster == subject.place.cluster
                && (isCutOff || !old.place.nodes.isDisjoint(with: subject.place.nodes))
        }
        guard let first = former.first(where: { known[$0]?.finding.severity ?? .notice >= severity }) else { return }
        known[subject] = known[first]
        for old in former { known[old] = nil }
        order = order.map { $0 == first ? subject : $0 }.filter { known[$0] != nil }
    }

    /// Returns the findings that appeared and those that ended since the last call.
    package mutating func update(_ findings: [Finding], at time: CaptureTime) -> [Event] {
        var events: [Event] = []
        let present = Set(findings.map { Subject(rule: $0.rule, place: $0.place) })
        for finding in findings {
            let subject = Subject(rule: finding.rule, place: finding.place)
            if known[subject] == nil { succeed(by: subject, of: finding.severity, besides: present) }
            if known[subject] == nil {
                order.append(subject)
                events.append(.found(finding))
            }
            known[subject] = Known(finding: finding, lastSeen: time)
        }
        for subject in order {
            guard let old = known[subject], time.seconds(since: old.lastSeen) >= FindingWatch.patience else { continue }
            known[subject] = nil
            events.append(.over(old.finding))
        }
        order.removeAll { known[$0] == nil }
        return events
    }
}
