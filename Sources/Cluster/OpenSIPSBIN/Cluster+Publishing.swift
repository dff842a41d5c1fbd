public import BINMessages

extension Cluster {
    /// Inserts or updates a contact on all servers, and returns when they have confirmed it.
    public func publish(_ contact: Contact) async throws(ClusterError) { try await publish([contact]) }

    /// Inserts or updates many contacts, much faster than one by one. If any is refused, none is sent.
    public func publish(_ contacts: [Contact]) async throws(ClusterError) {
        try await access.send(contacts, as: .publish)
    }

    /// Publishes a contact, and keeps it registered until it is removed or the cluster is left.
    ///
    /// The contact is renewed after half of its lifetime, and whenever a server comes up. If the program is killed or
    /// cancelled, the contact lasts until it expires. After ``ClusterError/Kind/notConfirmed``, it is held all the same.
    public func hold(_ contact: Contact) async throws(ClusterError) { try await hold([contact]) }

    /// Holds many contacts, much faster than one by one. If any is refused, none is held.
    public func hold(_ contacts: [Contact]) async throws(ClusterError) {
        try await access.send(contacts, as: .hold)
    }

    /// Removes the held contacts, before the cluster is left.
    package func releaseContacts() async { await access.releaseContacts() }

    /// Throws the error with which publishing would refuse a contact. Publishes nothing.
    public func check(_ contact: Contact) async throws(ClusterError) { try await access.check([contact]) }

    /// Removes the contact with this AoR and URI from all servers, and returns when they have confirmed it.
    public func remove(_ contact: Contact) async throws(ClusterError) { try await remove([contact]) }

    /// Removes many contacts, much faster than one by one.
    public func remove(_ contacts: [Contact]) async throws(ClusterError) {
        try await access.send(contacts, as: .remove)
    }

    /// Sets the number of calls that this program has in a dialog profile. Servers add it to their own.
    ///
    /// The count is repeated until it is set to 0 or the cluster is left. Servers forget it ten seconds later.
    /// - Parameter value: the counted value; nil for a profile without values.
    public func setProfile(_ name: String, value: String? = nil, count: Int) async throws(ClusterError) {
        try await access.set([OwnCount(profile: name, value: value, count: count)])
    }

    /// Sets many counts of profiles, much faster than one by one. If one is refused, others may be set.
    public func setProfile(_ counts: [ProfileCount]) async throws(ClusterError) {
        try await access.set(
            counts.map { count throws(ClusterError) in
                try OwnCount(profile: count.profile, value: count.value, count: Int(count.count))
            })
    }

    /// Sets the number of requests that this program had in a rate-limit pipe during the last interval.
    ///
    /// The count is repeated like that of a profile. Servers use `limit` and `algorithm` only to create the pipe.
    public func setPipe(
        _ name: String, count: Int, limit: Int, algorithm: PipeAlgorithm = .tailDrop
    ) async throws(ClusterError) {
        try await access.set([OwnCount(pipe: name, count: count, limit: limit, algorithm)])
    }

    /// Sets the counts of many pipes, much faster than one by one. If one is refused, others may be set.
    public func setPipe(_ counts: [PipeCount]) async throws(ClusterError) {
        try await access.set(
            counts.map { pipe throws(ClusterError) in
                try OwnCount(pipe: pipe.name, count: Int(pipe.count), limit: Int(pipe.limit), pipe.algorithm)
            })
    }
}
