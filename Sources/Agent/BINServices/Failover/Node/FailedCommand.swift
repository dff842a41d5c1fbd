/// A failure of the command that starts the work of a tag, or of adding its address.
package struct FailedCommand: Hashable, Sendable {
    /// The way in which the command has ended.
    package let reason: String
    /// Whether the server had the tag before its first lease. Commands such as `ip addr add` then fail although their work
    /// is in place, so the tag stays.
    package let isAdopted: Bool

    package init(_ reason: String, isAdopted: Bool) {
        self.reason = reason
        self.isAdopted = isAdopted
    }
}
