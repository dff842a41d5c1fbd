import BINCapture
import BINMessages
import ManagementProtocol
import Phrases
import ServerFacts

extension DiagnosticRule {
    static let capabilityDisabled: Self = Self(
        "capability-disabled", drain: .explainsNothing, takeover: .hindersAll, summary: .plain,
        traits: [.blocksSyncs, .hasSeveralSources], needsAnswers: true,
        consequences: [.notSynced, .noSeed, .lostUpdates, .differentData],
        explanation: """
            A capability was disabled on a running node. The node has announced that the capability is not synced. \
            Since then, the node has sent no data of that capability, and no request for a sync.

            The node also drops that capability's data from other nodes, although all links stay up.

            Enable the capability, and sync.
            """
    ) { cluster in
        withdrawnCapabilities(in: cluster)
            + cluster.live.servers.sorted { $0.key < $1.key }.flatMap { id, report in
                CapabilityRank.sorted(report.disabledCapabilities).map { name in
                    let evidence = Finding.Evidence(
                        report.time, nil, "\(cluster.name(id)) lists \(name) as not enabled")
                    return disabled(name, on: id, in: cluster.id ?? 1, since: nil, [evidence], cluster)
                }
            }
    }

    private static func withdrawnCapabilities(in cluster: ObservedCluster) -> [Finding] {
        cluster.ids.compactMap { cluster.nodes[$0] }.flatMap { node in
            CapabilityRank.sorted(node.capabilities.keys).compactMap { name in
                guard let state = node.capabilities[name], state.wasWithdrawn,
                    // Earlier releases cannot disable a capability (CL-46).
                    !node.releases.isSubset(of: ReleaseSet(.from((2, 1), through: (3, 1)))),
                    node.lastSign.map({ $0.seconds(since: state.since) > 5 }) == true,
                    node.lastChanges[name].map({ $0.seconds(since: state.since) < 1 }) ?? true,
                    cluster.knowsState(of: name, on: node.id),
                    !cluster.coverage.hasHole(from: node.id, after: state.since.adding(seconds: -1)),
                    !cluster.syncs.contains(where: {
                        $0.requester == node.id && $0.capability == name
                            && ($0.requestedAt ?? $0.lastPacket ?? $0.endedAt)?.seconds(since: state.since) ?? 0 > -1
                    })
                else { return nil }
                let number =
                    node.clusters.filter { $0.value.contains(name) }.keys.min() ?? cluster.links.keys.min() ?? 1
                let evidence = [
                    Finding.Evidence(state.since, nil, "\(cluster.name(node.id)) announces \(name) as not synced"),
                    Finding.Evidence(cluster.end, nil, "no request for a sync, and no data since then"),
                ]
                return disabled(name, on: node.id, in: number, since: state.since, evidence, cluster)
            }
        }
    }

    private static func disabled(
        _ name: String, on node: Int32, in number: Int32, since: CaptureTime?, _ evidence: [Finding.Evidence],
        _ cluster: ObservedCluster
    ) -> Finding {
        let canSync = [CapabilityName.contacts, CapabilityName.dialogs].contains(name)
        // The calls that began there meanwhile have no copy, so a sync would delete them.
        let own = name == CapabilityName.dialogs ? cluster.live.examined[node]?.latest.holdings?.dialogs : 0
        let caution =
            switch own {
            case 0?: ""
            case let count?:
                "Run the sync only when those of its \(Int(count).counted("call")) that began meanwhile have ended. "
            case nil:
                "Run the sync only when the calls that began there meanwhile have ended; their number is unknown. "
            }
        return Finding(
            .capabilityDisabled, .critical, Finding.Place(node: node, capability: name), since: since,
            summary: "\(cluster.name(node).capitalizedFirst) has stopped replicating \(name).",
            effect: "On \(cluster.name(node)), \(SharedData.loss(of: name)). Its own data have no copies.",
            evidence: evidence,
            remedy: caution + "If \(cluster.name(node)) lists the capability as not enabled, enable it there:",
            calls: [.listCapabilities, .enable(name, cluster: number)] + (canSync ? [.sync(name)] : []))
    }
}
