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
    /// The packets of the peer's release have another layout.
    case otherRelease(Release, own: Release)
}
