/// The word with which `status` begins.
package enum OverallState: String, CaseIterable, Sendable {
    case healthy, unproved, faulty

    /// - Parameter blindSpots: the parts of the cluster that were not checked.
    package init(_ findings: [Finding], blindSpots: [String]) {
        self = findings.contains { $0.severity > .notice } ? .faulty : blindSpots.isEmpty ? .healthy : .unproved
    }
}
