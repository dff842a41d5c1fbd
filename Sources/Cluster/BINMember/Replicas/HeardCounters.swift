package import BINReplica

/// The counters that other nodes broadcast during a session.
package struct HeardCounters: Sendable {
    /// A replica with the counters, as they were at the end of the session.
    package var replica: Replica
    package var packets: Int
    /// The number of packets that do not have the format of the cluster's release.
    package var unreadable: Int
    /// The reason why the first unreadable packet could not be read.
    package var reason: ReplicaChange.Reason?

    package init(replica: Replica, packets: Int, unreadable: Int) {
        (self.replica, self.packets, self.unreadable) = (replica, packets, unreadable)
    }
}

extension ReplicaConfiguration {
    /// Sets how long broadcast counters stay valid (`replicate_profiles_expire` and `repl_timer_expire` in OpenSIPS).
    package mutating func expireCounters(after seconds: UInt64) {
        profileLimits.expiry = seconds * 1000
        pipeParameters.peerExpiry = seconds * 1000
    }
}
