import BINMessages
import BINReplica
import BINWire

/// Answers where a user can be reached, from the packets of OpenSIPS servers.
struct Registrations {
    private var replica: Replica
    private var changes = ReplicaChanges()

    /// - Parameter release: the OpenSIPS release of the servers.
    init(release: Release) {
        replica = Replica(ReplicaConfiguration(release: release, seed: .random(in: 0 ... .max)))
    }

    /// Processes a packet that the server `node` created.
    mutating func receive(_ packet: RawSpan, _ header: PacketHeader, from node: Int32, at now: ReplicaTime) {
        changes.removeAll()
        replica.apply(
            packet, header, from: node, release: replica.configuration.release, at: now, into: &changes)
    }

    /// Returns the contact addresses of a user, such as `sip:alice@192.0.2.7`.
    func addresses(of user: String, at now: ReplicaTime) -> [String] {
        guard let record = replica.contacts.addressOfRecord(user) else { return [] }
        let contacts = replica.contacts.contacts(of: record).compactMap { replica.contacts.copy(of: $0) }
        return contacts.filter { $0.isValid(at: now.seconds) }.map(\.uri)
    }
}
