import BINCapture
import BINMessages
import BINReplica

extension DiagnosticRule {
    static let foreignDialogSocket = DiagnosticRule(
        "foreign-dialog-socket", needsRestart: true, consequences: ["different-data"],
        explanation: """
            Calls are on sockets that the other nodes do not have. A node refuses a replicated call unless both of its \
            sockets are among its own.

            Each node knows only its own calls. If it fails, no other node can end or continue them.

            Give the SIP socket the same tag on every node, or let the nodes share an address.
            """
    ) { cluster in
        let absent = cluster.guests.union(cluster.live.unreached.keys).union(cluster.live.lostNodes.keys)
        let nodes = cluster.ids.filter { !absent.contains($0) }.compactMap { cluster.nodes[$0] }.filter { node in
            // A node that never ran may be the row of a guest.
            (node.lastSign != nil || node.isIDCertain && cluster.live.urls.isEmpty && !cluster.live.isPassive)
                && cluster.roles[node.id] != .requester
                && (!node.hasAnnouncedAll || node.capabilities[CapabilityName.dialogs] != nil)
        }
        var refused: [(pair: NodePair, socket: String, time: CaptureTime)] = []
        for sender in nodes {
            for receiver in nodes where receiver.id != sender.id {
                let foreign = sender.dialogSockets.filter { socket, use in
                    // The address belongs to the sender's machine, or both nodes constantly use different sockets. Then
                    // the receiver could still share the socket without using it, but hardly for many calls.
                    receiver.dialogSockets[socket] == nil
                        && ((sender.address != nil && NodeSockets.address(of: socket) == sender.address)
                            || min(use.count, receiver.dialogSockets.values.reduce(0) { $0 + $1.count }) > 20)
                }
                guard foreign.count == sender.dialogSockets.count,
                    let first = foreign.min(by: { ($0.value.first, $0.key) < ($1.value.first, $1.key) })
                else {
                    continue
                }
                refused.append((NodePair(sender.id, receiver.id), first.key, first.value.first))
            }
        }
        guard let first = refused.min(by: { $0.time < $1.time }) else { return [] }
        let senders = Set(refused.map(\.pair.from))
        // If all trouble is with one of several nodes, that node is the wrong one.
        let single = nodes.map(\.id).filter { id in refused.allSatisfy { $0.pair.from == id || $0.pair.to == id } }
        let node = nodes.count > 2 && single.count == 1 && !cluster.coverage.isOneSided ? single.first : nil
        // Nodes with two floating addresses also use different sockets, and each has both.
        let isCertain =
            refused.contains { NodeSockets.address(of: $0.socket) == cluster.nodes[$0.pair.from]?.address }
            || cluster.live.differences.contains { $0.capability == CapabilityName.dialogs }
        return [
            Finding(
                "foreign-dialog-socket", isCertain ? .critical : .notice,
                Finding.Place(node: node, capability: CapabilityName.dialogs),
                since: first.time,
                summary: "Calls of \(cluster.names(senders)) are on sockets that the other nodes do not "
                    + (isCertain ? "have." : "use."),
                effect: (isCertain ? "The other" : "None if each node listens on all of them. Otherwise the other")
                    + " nodes refuse these calls. If a node fails, no other node can continue or end its calls.",
                evidence: senders.sorted().prefix(4).compactMap { sender in
                    refused.first { $0.pair.from == sender }.map {
                        Finding.Evidence($0.time, $0.pair, "call on socket \($0.socket)")
                    }
                },
                remedy: (isCertain ? "Give" : "Compare the sockets of the nodes. If they differ, give")
                    + " the SIP socket the same tag on every node, and restart one after the other:",
                commands: senders.sorted().compactMap { sender in
                    refused.first { $0.pair.from == sender }.map {
                        "socket=\($0.socket) tag phones    # node \(sender)"
                    }
                })
        ]
    }
}
