package import BINAnalysis
package import BINCapture
package import BINFormats

/// A period in which a live cluster had warnings or critical findings.
package struct Incident: Sendable {
    fileprivate let start: CaptureTime
    fileprivate var end: CaptureTime
    fileprivate var severity: Finding.Severity
    fileprivate var summary: String

    package init(start: CaptureTime, end: CaptureTime, severity: Finding.Severity, summary: String) {
        (self.start, self.end, self.severity, self.summary) = (start, end, severity, summary)
    }

    /// The incident for a reader who may not learn of phones and calls.
    var withoutDetails: Incident { Incident(start: start, end: end, severity: severity, summary: Finding.withheld) }

    package var json: JSONValue {
        [
            "from": .seconds(start), "to": .seconds(end), "severity": .string(severity.rawValue),
            "summary": .string(summary),
        ]
    }
}

extension [Incident] {
    mutating func note(_ findings: [Finding], at time: CaptureTime) {
        guard let worst = findings.max(by: { $0.severity < $1.severity }) else { return }
        note(Incident(start: time, end: time, severity: worst.severity, summary: worst.summary))
    }

    /// Begins or extends an incident. Keeps only the latest 200.
    package mutating func note(_ new: Incident) {
        guard new.severity > .notice else { return }
        guard let last, new.start.seconds(since: last.end) < 10 else {
            if count >= 200 { removeFirst() }
            return append(new)
        }
        self[count - 1].end = Swift.max(last.end, new.end)
        guard new.severity > last.severity else { return }
        self[count - 1].severity = new.severity
        self[count - 1].summary = new.summary
    }
}

extension CaptureTime {
    package init(unixSeconds: Int64) {
        self.init(nanosecondsSinceEpoch: Int64(clamping: Int128(unixSeconds) * 1_000_000_000))
    }
}
