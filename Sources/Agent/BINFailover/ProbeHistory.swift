package import BINMessages
package import BINWire

/// Judges the SIP probes of some sockets (FO-10). This is a state machine without sockets or clocks.
///
/// A routing script or a firewall may drop the probes while phones are served. So silence is a failure only at a socket
/// that has answered before, or whose workers leave their messages unread.
package struct ProbeHistory: Sendable {
    package enum Reply: Hashable, Sendable {
        case answered, silent
        /// No answer has come, and messages wait in the socket.
        case unread
    }

    private var proven: Set<HostAndPort>
    private var misses: [HostAndPort: Int] = [:]
    private var ownTags: Set<WireName> = []

    /// The number of probes without an answer after which a socket is known to ignore them.
    private static let patience = 5

    /// - Parameter proven: the sockets that the operator has named.
    package init(proven: Set<HostAndPort> = []) { self.proven = proven }

    package func isProven(_ socket: HostAndPort) -> Bool { proven.contains(socket) }

    /// Notes the tags whose addresses the probing host has.
    ///
    /// After the loss of an address, no socket counts as proven, because its answers may have needed the route of that address.
    package mutating func noteAddresses(of tags: Set<WireName>) {
        if !exchange(&ownTags, with: tags).isSubset(of: tags) { proven = [] }
    }

    /// Returns the first socket that fails; nil if none does.
    package mutating func take(_ replies: [(socket: HostAndPort, reply: Reply)]) -> HostAndPort? {
        let former = exchange(&misses, with: [:])
        for (socket, reply) in replies {
            if reply == .answered { proven.insert(socket) }
            if reply == .silent, !proven.contains(socket) { misses[socket] = former[socket, default: 0] + 1 }
        }
        return replies.first { $0.reply == .unread || $0.reply == .silent && proven.contains($0.socket) }?.socket
    }

    /// The sockets that have never answered, although they were asked several times.
    package var ignoring: [HostAndPort] {
        misses.filter { $0.value >= Self.patience }.keys.sorted { "\($0)" < "\($1)" }
    }
}
