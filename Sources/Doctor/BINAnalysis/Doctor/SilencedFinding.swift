/// A finding that raises no alarm at present.
package struct SilencedFinding: Hashable, Sendable {
    package let finding: Finding
    /// The reason, as a phrase after "because".
    package let cause: String

    package init(_ finding: Finding, because cause: String) {
        self.finding = finding
        self.cause = cause
    }
}
