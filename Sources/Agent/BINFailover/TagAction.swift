public import BINMessages

/// An action that the caller of a ``TagKeeper`` must perform.
public enum TagAction: Hashable, Sendable {
    /// Activate the tag through the management interface of the server, unless the lease has ended meanwhile. Call
    /// ``TagKeeper/activationEnded(_:at:)`` afterwards in any case.
    case activate(WireName, fence: UInt64)
    /// Make the server give up the tag, through the cluster protocol. This also works while the management interface
    /// does not answer.
    case fence(WireName)
    /// Set whether the node competes for the lease on the tag.
    case setCandidate(WireName, Bool)
    /// Give up the lease on the tag, preferably for another node.
    case giveUp(WireName, for: Int32?)
    /// The server answers, but has not given up the tag after ten requests. Tell the operator.
    case disobeyed(WireName)
    /// The tag is active on this server, and the node has its lease.
    case started(WireName, fence: UInt64)
    /// The server must no longer do the work of the tag.
    case ended(WireName, fence: UInt64)
    case readinessChanged(TagKeeper.Readiness)
}
