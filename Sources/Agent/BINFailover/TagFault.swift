/// A known fault of the checks or the floating addresses of one host.
package struct TagFault: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// The SIP probe or the operator's check fails.
        case check
        /// The interface of an address fails.
        case link
        /// The agent cannot store its votes.
        case memory
        /// An address that another host has answers no longer.
        case unreachable
        /// The host cannot remove or announce an address.
        case refused
        /// Something else has added or removed an address.
        case corrected
        /// The same keeps happening.
        case contested
        /// A socket has never answered a probe.
        case ignoredProbes
        /// The server has no socket that could be probed.
        case noSocket
    }

    package let kind: Kind
    /// A phrase after "because".
    package let cause: String

    package init(_ kind: Kind, _ cause: String) { (self.kind, self.cause) = (kind, cause) }
}
