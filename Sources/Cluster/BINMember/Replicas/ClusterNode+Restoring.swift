import BINCluster
package import BINMessages
package import BINReplica
import BINWire

/// The result of restoring records on other nodes.
package struct RestoredContacts: Sendable {
    /// The number of records.
    package var count = 0
    /// The number of records that the release of a node cannot replicate.
    package var refused = 0
    /// The number of nodes that confirmed all packets.
    package var nodes = 0
    /// The nodes that did not confirm all packets, each with the reason.
    package var failures: [Int32: NodeError] = [:]
}

extension ClusterNode {
    /// Sends contacts or dialogs to nodes that have lost them, and waits for their confirmations.
    /// - Parameter releases: returns the releases whose layouts a node may get. The first that can represent a record is used.
    package nonisolated func restore(
        _ records: [ClusterRecord], on nodes: [Int32], releases: (Int32) -> [Release]
    ) async -> RestoredContacts {
        var result = RestoredContacts()
        result.count = records.count
        await withTaskGroup(of: (node: Int32, refused: Int, failure: NodeError?).self) { group in
            for node in nodes {
                let routing = Routing(
                    cluster: configuration.member.cluster, source: configuration.member.node, destination: node)
                let releases = releases(node)
                group.addTask {
                    var packets = RestoredPackets(records, releases, routing)
                    do throws(NodeError) {
                        while let packet = packets.next() { try await self.sendPaced(packet, to: node) }
                        try await self.confirmAll(of: node)
                        return (node, packets.refused, nil)
                    } catch {
                        await self.abandonTransfer(to: node)
                        return (node, packets.refused, error)
                    }
                }
            }
            for await (node, refused, failure) in group {
                result.refused = max(result.refused, refused)
                if let failure { result.failures[node] = failure } else { result.nodes += 1 }
            }
        }
        return result
    }
}

extension ContactStore {
    /// Returns the contacts whose URI the store lacks, in the order and with the match modes that servers need.
    package func missing(_ contacts: [Contact]) -> [Contact] {
        let absent = contacts.filter { contact in !siblings(of: contact).contains { $0.uri == contact.uri } }
        return narrowing(absent, sparesEquivalents: true).sorted { left, right in
            // From 3.4.10 on, receivers replace a contact label that is lower than an earlier one (UL-8).
            (left.aor.domain, left.aor.name, left.sentID.contactLabel)
                < (right.aor.domain, right.aor.name, right.sentID.contactLabel)
        }
    }
}

/// The packets that create records on one node.
struct RestoredPackets: ~Copyable {
    private var records: ArraySlice<ClusterRecord>
    private var first: ContactPublisher?
    private var second: ContactPublisher?
    private var producer: ReplicationProducer?
    private var pending: [[UInt8]] = []
    /// The number of records that none of the releases can replicate.
    private(set) var refused = 0

    /// - Parameter releases: one or two.
    init(_ records: [ClusterRecord], _ releases: [Release], _ routing: Routing) {
        self.records = records[...]
        first = try? ContactPublisher(for: releases.first ?? .newest, routing: routing)
        second = try? ContactPublisher(for: releases.last ?? .newest, routing: routing)
        producer = try? ReplicationProducer(for: releases.first ?? .newest, routing: routing)
    }

    mutating func next() -> [UInt8]? {
        while pending.isEmpty, let record = records.popFirst() {
            switch record {
            case .contact(let contact):
                try? first?.append(.insert, contact, to: &pending)
                if pending.isEmpty { try? second?.append(.insert, contact, to: &pending) }
            case .dialog(let dialog):
                let packet = try? producer?.update(
                    dialog.state, texts: dialog.texts, variables: dialog.variables, profiles: dialog.profileRecords)
                if let packet { pending = [packet] }
            case .profile, .pipe: break
            }
            if pending.isEmpty { refused += 1 }
        }
        return pending.isEmpty ? nil : pending.removeFirst()
    }
}
