import BINCluster
public import BINMessages
import BINReplica
import BINWire

/// The result of ``LiveReplica/restore(_:over:)``.
public struct RestoredContacts: Sendable {
    /// The number of contacts that the replica lacked.
    public var count = 0
    /// The number of missing contacts that the replica's release cannot replicate.
    public var refused = 0
    /// The number of nodes that confirmed all packets.
    public var nodes = 0
    /// The nodes that did not confirm all packets, each with the reason.
    public var failures: [Int32: NodeError] = [:]
}

extension LiveReplica {
    /// Restores contacts that a cluster has lost: adds them to the replica, and sends them to all other nodes.
    ///
    /// Waits for nodes that are not reachable yet, for at most ``ClusterNode/Configuration/confirmationTimeout``.
    public func restore(_ contacts: [Contact], over node: ClusterNode) async -> RestoredContacts {
        let cluster = await node.snapshot
        let present = snapshot().contacts
        let missing = contacts.filter { contact in
            guard let aor = present.addressOfRecord(contact.aor.name, domain: contact.aor.domain) else { return true }
            return !present.contacts(of: aor).contains { present.copy(of: $0)?.uri == contact.uri }
        }.sorted { left, right in
            // From 3.4.10 on, receivers replace a contact label that is lower than an earlier one (UL-8).
            (left.aor.domain, left.aor.name, left.sentID.contactLabel)
                < (right.aor.domain, right.aor.name, right.sentID.contactLabel)
        }
        var result = RestoredContacts()
        result.count = missing.count
        guard !missing.isEmpty else { return result }
        var own = ContactInserts(missing, release, from: cluster, to: cluster.node)
        while let packet = own?.next() {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: release.framing) else {
                continue
            }
            _ = apply(packet, header, from: cluster.node, chunks: nil)
        }
        result.refused = own?.refused ?? missing.count
        await withTaskGroup(of: (node: Int32, failure: NodeError?).self) { group in
            for other in cluster.nodes where other.isEnabled {
                group.addTask {
                    var packets = ContactInserts(missing, other.release, from: cluster, to: other.node)
                    do throws(NodeError) {
                        while let packet = packets?.next() {
                            try await node.sendPaced(packet, to: other.node)
                        }
                        try await node.confirmAll(of: other.node)
                        return (other.node, nil)
                    } catch {
                        return (other.node, error)
                    }
                }
            }
            for await (other, failure) in group {
                if let failure { result.failures[other] = failure } else { result.nodes += 1 }
            }
        }
        return result
    }
}

/// The packets that insert contacts on a node, each AoR before its first contact (UL-21).
private struct ContactInserts: ~Copyable {
    private let contacts: [Contact]
    private var publisher: ContactPublisher
    private var index = 0
    private var pending: [[UInt8]] = []
    /// The number of contacts that the release cannot replicate.
    private(set) var refused = 0

    /// Creates the packets for one node. Returns nil if the release is unknown.
    init?(_ contacts: [Contact], _ release: Release, from cluster: ClusterSnapshot, to node: Int32) {
        let routing = Routing(cluster: cluster.cluster, source: cluster.node, destination: node)
        guard let producer = try? ReplicationProducer(for: release, routing: routing) else { return nil }
        self.contacts = contacts
        publisher = ContactPublisher(producer)
    }

    mutating func next() -> [UInt8]? {
        while pending.isEmpty, index < contacts.count {
            if (try? publisher.append(.insert, contacts[index], to: &pending)) == nil { refused += 1 }
            index += 1
        }
        return pending.isEmpty ? nil : pending.removeFirst()
    }
}
