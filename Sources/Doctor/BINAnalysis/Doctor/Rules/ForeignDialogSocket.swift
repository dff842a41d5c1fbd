import BINCapture
import BINMessages
import BINReplica
import ServerFacts

extension DiagnosticRule {
    /// The cost of a restart that mends a socket.
    static let lossOfUnsharedCalls =
        "No other node has the calls on that socket, so let them end before their node restarts."

    static let foreignDialogSocket: Self = Self(
        "foreign-dialog-socket", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential,
        traits: [.blocksSyncs, .hasSeveralSources], needsRestart: true, consequences: [.differentData],
        explanation: """
            A node's calls use SIP sockets that the other nodes lack. A node refuses a replicated call unless it has \
            the sockets of both call legs.

            If a node fails, no other node can end or continue its calls.

            Give the SIP socket the same socket tag on every node, or let the nodes share an address.
            """
    ) { cluster in
        // Packets show which sockets calls use, and files which ones a node has. Both are about one fault.
        let found = foreignSocketsInPackets(of: cluster) + CallSocketCheck(cluster: cluster).findings
        return Array(found.filter { $0.severity == found.map(\.severity).max() }.prefix(1))
    }

    private static func foreignSocketsInPackets(of cluster: ObservedCluster) -> [Finding] {
        let absent = cluster.guests.union(cluster.live.unreached.keys).union(cluster.live.lostNodes.keys)
        let nodes = cluster.ids.filter { !absent.contains($0) }.compactMap { cluster.nodes[$0] }.filter { node in
            // A node that never ran may be the row of a guest.
            (node.lastSign != nil || node.isIDCertain && cluster.live.urls.isEmpty && !cluster.live.isPassive)
                // A server whose sync fails looks like a guest that asks for data, but a guest has no such file.
                && (cluster.roles[node.id] != .requester || cluster.configurations.contains { $0.node == node.id })
                && (!node.hasAnnouncedAll || node.capabilities[CapabilityName.dialogs] != nil)
        }
        var refused: [(pair: NodePair, socket: String, time: CaptureTime, isCertain: Bool)] = []
        for sender in nodes {
            for receiver in nodes where receiver.id != sender.id {
                let (sockets, isCertain) = foreignSockets(of: sender, at: receiver, in: cluster)
                guard let first = sockets.min(by: { ($0.value.first, $0.key) < ($1.value.first, $1.key) }) else {
                    continue
                }
                refused.append((NodePair(sender.id, receiver.id), first.key, first.value.first, isCertain))
            }
        }
        guard let first = refused.min(by: { $0.time < $1.time }) else { return [] }
        let senders = Set(refused.map(\.pair.from))
        // If all trouble is with one of several nodes, that node is the wrong one.
        let single = nodes.map(\.id).filter { id in refused.allSatisfy { $0.pair.from == id || $0.pair.to == id } }
        let node = nodes.count > 2 && single.count == 1 && !cluster.coverage.isOneSided ? single.first : nil
        // Nodes with two floating addresses also use different sockets, and each has both.
        let isCertain =
            refused.contains(where: \.isCertain)
            || cluster.live.differences.contains { $0.capability == CapabilityName.dialogs && $0.end == nil }
        return [
            Finding(
                .foreignDialogSocket, isCertain ? .critical : .notice,
                Finding.Place(node: node, capability: CapabilityName.dialogs),
                since: first.time,
                summary: "Calls of \(cluster.names(senders)) are on sockets that the other nodes do not "
                    + (isCertain ? "have, such as \(first.socket)." : "use."),
                effect: (isCertain ? "The other" : "None if each node listens on all of them. Otherwise the other")
                    + " nodes refuse these calls. If a node fails, no other node can continue or end its calls.",
                evidence: senders.sorted().prefix(4).compactMap { sender in
                    refused.first { $0.pair.from == sender }.map {
                        Finding.Evidence($0.time, $0.pair, "call on socket \($0.socket)")
                    }
                },
                remedy: (isCertain ? "Give" : "Compare the sockets of the nodes. If they differ, give")
                    + " the SIP socket the same tag on every node, and restart one after the other. "
                    + lossOfUnsharedCalls,
                commands: senders.sorted().compactMap { sender in
                    refused.first { $0.pair.from == sender && $0.socket.contains(":") }.map {
                        "socket=\($0.socket) tag phones    # node \(sender)"
                    }
                })
        ]
    }

    /// Returns the sockets of a node's calls that another node lacks, or seems to lack.
    private static func foreignSockets(
        of sender: ObservedCluster.Node, at receiver: ObservedCluster.Node, in cluster: ObservedCluster
    ) -> (sockets: [String: ObservedCluster.SocketUse], isCertain: Bool) {
        let file = cluster.configurations.first { $0.node == receiver.id && !$0.isNewer }
        let unused = sender.dialogSockets.filter { receiver.dialogSockets[$0.key] == nil }
        let open = unused.filter { file?.hasSocket(named: $0.key) != true }
        // The file lacks the socket, or its address belongs to the sender's machine. One such socket is enough.
        let lacking = open.filter { socket, _ in
            (file?.hasSocket(named: socket) == false && file?.shares("dialog") == true)
                || sender.address != nil && NodeSockets.address(of: socket) == sender.address
                    && (sender.address != receiver.address || unused.count == sender.dialogSockets.count)
        }
        guard lacking.isEmpty else { return (lacking, true) }
        // Both nodes constantly use different sockets. The receiver could still share them, but hardly for many calls.
        let uses = receiver.dialogSockets.values.reduce(0) { $0 + $1.count }
        let isApart = open.count == sender.dialogSockets.count && open.values.allSatisfy { min($0.count, uses) > 20 }
        return (isApart ? open : [:], false)
    }
}
