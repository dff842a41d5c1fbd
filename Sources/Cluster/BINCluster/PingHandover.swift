package import BINMessages

/// The handover of NAT pings from a stopped server that others still report as up (CL-88).
///
/// Servers share their pings among the nodes that have all contacts. So it is enough to report that this node has none.
package struct PingHandover: Sendable {
    /// How long a server must be without a link. A new connection takes less.
    private static let delay = Duration.seconds(1)

    private var silentSince: [Int32: Instant] = [:]
    private var withdrawn: Set<Int32> = []

    package init() {}

    /// Returns the states of contacts that the member must report.
    /// - Parameter withdraws: whether any server needs to be told of a stop.
    package mutating func update(_ roster: Roster, withdraws: Bool, at now: Instant) -> [(node: Int32, isSynced: Bool)]
    {
        let servers = roster.servers(of: CapabilityName.contacts).filter { !$0.isGuest }
        var reports: [(node: Int32, isSynced: Bool)] = []
        var silent: [Int32: Instant] = [:]
        for server in servers {
            let isSynced = server.capabilities[CapabilityName.contacts] == true
            if server.isLinked {
                // A server that never stopped does not announce its state again.
                if isSynced, withdrawn.remove(server.id) != nil { reports.append((server.id, true)) }
            } else if withdraws, server.isAlive, !server.isNeighbour, isSynced {
                let since = silentSince[server.id] ?? now
                silent[server.id] = since
                let isDue = now.nanoseconds >= since.advanced(by: Self.delay).nanoseconds
                if isDue, withdrawn.insert(server.id).inserted { reports.append((server.id, false)) }
            }
        }
        silentSince = silent
        withdrawn.formIntersection(roster.peers.map(\.id))
        return reports
    }
}
