package import BINFailover
package import BINMessages

/// A change of the server of a ``FailoverNode``.
package enum FailoverEvent: Hashable, Sendable {
    /// The tag is active on the server. The fencing number identifies this ownership.
    case started(WireName, fence: UInt64)
    /// The server must no longer do the work of the tag.
    case ended(WireName, fence: UInt64)
    case readinessChanged(TagKeeper.Readiness)
    /// The server answers, but does not give up the tag.
    case disobeyed(WireName)
}
