import BINAnalysis
import BINCapture
import BINFormats

/// A period in which a live cluster had warnings or critical findings.
package struct Incident: Sendable {
    fileprivate let start: CaptureTime
    fileprivate var end: CaptureTime
    fileprivate var worst: Finding

    var json: JSONValue {
        [
            "from": .seconds(start), "to": .seconds(end), "severity": .string(worst.severity.rawValue),
            "summary": .string(worst.summary),
        ]
    }
}

extension [Incident] {
    /// Begins or extends an incident. Keeps only the latest 200.
    mutating func note(_ findings: [Finding], at time: CaptureTime) {
        guard let worst = findings.max(by: { $0.severity < $1.severity }), worst.severity > .notice else { return }
        guard let last, time.seconds(since: last.end) < 10 else {
            return self = suffix(199) + [Incident(start: time, end: time, worst: worst)]
        }
        self[count - 1].end = time
        if worst.severity > last.worst.severity { self[count - 1].worst = worst }
    }
}
