import BINMessages
import Phrases

extension DiagnosticRule {
    static let duplicateNodeID: Self = Self(
        "duplicate-node-id", drain: .explainsNothing, takeover: .hindersAll, summary: .plain,
        traits: [.hasSeveralSources],
        explanation: """
            Two servers have the same node id, often because a configuration or a virtual machine was copied. Or a \
            server sends PINGs to itself, because its clusterer table lists its address under another id.

            The other nodes answer only the server whose address they have for the id. The second server has no links \
            and receives no data, so its phones and calls are unknown elsewhere.

            Give each server the my_node_id that the clusterer table has for its address.
            """
    ) { cluster in
        cluster.sharedIDs.map { shared in
            let addresses = shared.claims.map { "\($0.address)" }
            return Finding(
                .duplicateNodeID, .critical, Finding.Place(node: shared.node),
                since: shared.claims.map(\.pings.first).max(),
                summary: addresses.count > 1
                    ? "The servers at \(addresses.listed) call themselves node \(shared.node)."
                    : "The server at \(addresses.listed) calls itself node \(shared.node), but lists its own address "
                        + "under another id.",
                effect: "A server with the wrong id has no links. Its phones and calls are unknown to the others, and "
                    + "theirs to it.",
                evidence: shared.claims.map {
                    Finding.Evidence(
                        $0.pings.last, nil,
                        "\($0.pings.count.counted("packet")) of node \(shared.node) from \($0.address) to \($0.destination)"
                    )
                },
                remedy:
                    "Look up the id of each address on another node, and correct my_node_id where it differs. That needs "
                    + "a restart, in which the server loses all its phones and calls, because no other node has them:",
                calls: [.listNodes])
        }
    }
}
