import BINCluster
import BINMessages
import BINNode
import BINReplica
import BINWire

/// Joins an OpenSIPS cluster as node 9, and keeps the registrations that it hears of.
struct LiveRegistrations {
    private let replica: LiveReplica
    private let node: ClusterNode

    /// - Parameters:
    ///   - server: the address of node 1, such as `bin:10.0.0.1:5555`.
    ///   - url: the address of this program. The servers connect to it.
    init(from server: BINEndpoint, to url: BINEndpoint, release: Release) throws {
        var member = MemberConfiguration(cluster: 1, node: 9, url: url, release: release)
        member.nodes = [NodeConfiguration(node: 1, url: server)]
        var contacts = CapabilityConfiguration("usrloc-contact-repl")
        contacts.syncsAtStart = true
        member.capabilities = [contacts]
        member.takesPings = false
        replica = LiveReplica(ReplicaConfiguration(release: release, seed: .random(in: 0 ... .max)))
        node = try ClusterNode(ClusterNode.Configuration(member: member), handlers: replica.handlers)
    }

    func contacts(of user: String) -> [Contact] {
        let contacts = replica.snapshot().contacts
        guard let record = contacts.addressOfRecord(user) else { return [] }
        return contacts.contacts(of: record).compactMap { contacts.copy(of: $0) }
    }

    func run() async throws {
        async let expiry: Void = replica.run()
        try await node.run()
        await expiry
    }
}
