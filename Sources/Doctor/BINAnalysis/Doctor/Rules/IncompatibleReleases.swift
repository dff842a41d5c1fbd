import BINMessages
import ServerFacts

extension DiagnosticRule {
    static let incompatibleReleases: Self = Self(
        "incompatible-releases", drain: .explainsNothing, takeover: .hindersAll, summary: .plain,
        traits: [.blocksSyncs], consequences: [.syncOverrun, .notSynced, .capabilityMissing, .differentData],
        explanation: """
            A receiver drops or misreads packets whose layout has changed between releases. For example, 3.1 to 3.5 refuse the \
            contacts of 3.6 and later.

            `opensips-bin compat` lists what each pair of releases understands.

            Run releases that understand each other. During an upgrade, agents with `heal` translate contacts and \
            calls. Without agents, `opensips-bin relay` translates them.
            """
    ) { cluster in
        // Agents that heal translate these, and report it if they cannot.
        let translated = cluster.isHealed ? [CapabilityName.contacts, CapabilityName.dialogs] : []
        let modules = cluster.misreadings.filter {
            !$0.message.capability.hasPrefix("clusterer") && !translated.contains($0.message.capability)
        }
        let misread = Dictionary(grouping: modules, by: \.message.capability)
        return CapabilityRank.sorted(misread.keys).compactMap { finding(misread[$0] ?? [], of: $0, in: cluster) }
    }

    private static func finding(
        _ misreadings: [ObservedCluster.Misreading], of capability: String, in cluster: ObservedCluster
    ) -> Finding? {
        var partners: [Int32: Set<Int32>] = [:]
        for message in misreadings.map(\.message) {
            partners[message.sender, default: []].insert(message.receiver)
            partners[message.receiver, default: []].insert(message.sender)
        }
        // The node that differs from most others is the wrong one. Of two nodes, it is the one that lacks data.
        let receivers = Set(misreadings.map(\.message.receiver))
        func rank(_ node: Int32) -> (Int, Int, Int32) {
            (partners[node]?.count ?? 0, receivers.contains(node) ? 1 : 0, node)
        }
        guard let node = partners.keys.max(by: { rank($0) < rank($1) }), let peers = partners[node],
            let peer = peers.min()
        else { return nil }
        func releases(_ node: Int32) -> String { cluster.nodes[node]?.releases.description ?? "unknown release" }
        func newest(_ node: Int32) -> Release {
            // The development branch is a release of its own, but few run it.
            cluster.nodes[node]?.releases.releases.last { $0 <= .newest } ?? .newest
        }
        let losers = receivers.contains(node) ? [node] : peers
        return Finding(
            .incompatibleReleases, .critical, Finding.Place(node: node, capability: capability),
            since: misreadings.first?.time,
            summary: "Node \(node) runs \(releases(node)), \(cluster.names(peers)) run\(peers.count == 1 ? "s" : "") "
                + "\(releases(peer)). They do not understand each other's \(capability).",
            effect: "On \(cluster.names(losers)), \(SharedData.loss(of: capability)).",
            evidence: misreadings.prefix(4).map {
                let message = $0.message
                // The detail begins with one of the releases that the receiver may run.
                let release = message.receiverReleases.newest.map { "\($0) " } ?? " "
                let detail =
                    message.detail.hasPrefix(release)
                    ? "node \(message.receiver) \(message.detail.dropFirst(release.count))" : message.detail
                return Finding.Evidence(
                    $0.time, NodePair(message.sender, message.receiver),
                    "\(message.message) is \(message.verdict == .dropped ? "refused" : "misread"): \(detail)")
            },
            remedy:
                "Run releases that understand each other. Until then, let the agents heal, or translate with a relay:",
            commands: ["opensips-bin compat \(newest(peer)) \(newest(node))", "opensips-bin relay --help"])
    }
}
