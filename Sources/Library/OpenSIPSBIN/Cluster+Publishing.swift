import BINMember
public import BINMessages
import BINReplica
import BINSources

extension Cluster {
    /// Inserts or updates a contact on all servers, and returns when they have confirmed it.
    public func publish(_ contact: Contact) async throws(ClusterError) { try await publish([contact]) }

    /// Inserts or updates many contacts, much faster than one by one. If any is refused, none is sent.
    public func publish(_ contacts: [Contact]) async throws(ClusterError) {
        try await ready(for: .contact).send(contacts, as: .publish)
    }

    /// Publishes a contact, and keeps it registered until it is removed or the cluster is left.
    ///
    /// The contact is renewed after half of its lifetime, and whenever a server comes up. If the program is killed or
    /// cancelled, the contact lasts until it expires. After ``ClusterError/Kind/notConfirmed``, it is held all the same.
    public func hold(_ contact: Contact) async throws(ClusterError) { try await hold([contact]) }

    /// Holds many contacts, much faster than one by one. If any is refused, none is held.
    public func hold(_ contacts: [Contact]) async throws(ClusterError) {
        try await ready(for: .contact).send(contacts, as: .hold)
    }

    /// Removes the held contacts, before the cluster is left.
    package func releaseContacts() async { await outlet?.releaseContacts() }

    /// Throws the error with which publishing would refuse a contact. Publishes nothing.
    public func check(_ contact: Contact) async throws(ClusterError) {
        let outlet = try await ready(for: .contact)
        await outlet.learnReleases(for: [contact])
        try outlet.check([contact])
    }

    /// Removes the contact with this AoR and URI from all servers, and returns when they have confirmed it.
    public func remove(_ contact: Contact) async throws(ClusterError) { try await remove([contact]) }

    /// Removes many contacts, much faster than one by one.
    public func remove(_ contacts: [Contact]) async throws(ClusterError) {
        try await ready(for: .contact).send(contacts, as: .remove)
    }

    /// Sets the number of calls that this program has in a dialog profile. Servers add it to their own.
    ///
    /// The count is repeated until it is set to 0 or the cluster is left. Servers forget it ten seconds later.
    /// - Parameter value: the counted value; nil for a profile without values.
    public func setProfile(_ name: String, value: String? = nil, count: Int) async throws(ClusterError) {
        try await ready(for: .profile).set(OwnCount(profile: name, value: value, count: count))
    }

    /// Sets the number of requests that this program had in a rate-limit pipe during the last interval.
    ///
    /// The count is repeated like that of a profile. Servers use `limit` and `algorithm` only to create the pipe.
    public func setPipe(
        _ name: String, count: Int, limit: Int, algorithm: PipeAlgorithm = .tailDrop
    ) async throws(ClusterError) {
        try await ready(for: .pipe).set(OwnCount(pipe: name, count: count, limit: limit, algorithm))
    }

    /// Waits for the first state of a kind, which tells the servers, their releases and their profiles.
    private func ready(for kind: ClusterRecord.Kind) async throws(ClusterError) -> Outlet {
        guard let outlet else { throw ClusterError(.invalidSetting, "only a member can publish: use Cluster.join") }
        guard !follower.isEnded else { throw .ended }
        if !outlet.known.act({ $0.contains(kind) }) {
            // Publishing does not depend on later changes.
            try await read(kind, unless: { $0.hasRead(kind) ? nil : $0.gap(in: [kind]) }) { _ in }
            outlet.known.act { _ = $0.insert(kind) }
        }
        return outlet
    }
}
