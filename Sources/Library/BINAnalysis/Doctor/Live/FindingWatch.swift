public import BINCapture

/// Compares the findings of a cluster that is observed again and again.
public struct FindingWatch: Sendable {
    public enum Event: Sendable {
        case found(Finding)
        /// The trouble has ended. Contains the last finding about it.
        case over(Finding)
    }

    private struct Subject: Hashable {
        var rule: String
        var place: Finding.Place
    }

    private struct Known {
        var finding: Finding
        var lastSeen: CaptureTime
    }

    private var known: [Subject: Known] = [:]
    private var order: [Subject] = []

    /// The time for which a finding must be absent before it is over, in seconds. So it does not come and go.
    private static let patience = 5.0

    public init() {}

    /// The current findings, in the order in which they appeared.
    public var findings: [Finding] { order.compactMap { known[$0]?.finding } }

    /// Returns the findings that appeared and those that ended since the last call.
    public mutating func update(_ findings: [Finding], at time: CaptureTime) -> [Event] {
        var events: [Event] = []
        for finding in findings {
            let subject = Subject(rule: finding.rule, place: finding.place)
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
