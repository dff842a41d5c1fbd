package import BINMessages

/// The reason why the log of a peer is not current.
package enum LogFailure: Hashable, Sendable {
    /// The latest request has failed, or none has ended yet.
    case unanswered
    case late
    case partlyRead
    case unreadable
    /// The peer's agent gets no changes from its server.
    case deaf
    /// The peer's agent is older than 1.0.0, and cannot say what its server holds.
    case earlierAgent
    /// The peer's server runs a release that cannot be healed.
    case otherRelease(Release)
}
