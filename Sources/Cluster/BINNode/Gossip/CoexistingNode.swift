import BINCluster
import BINGossip
import BINMessages
import BINTransport
import Scheduling
import ServiceLifecycle

/// A member of both an OpenSIPS cluster and the gossip, at the same address (Spec/extensions/gossip.md, coexistence).
///
/// The node exchanges gossip only with nodes that announce the capability `ext-gossip`. Other nodes, such as OpenSIPS
/// servers, appear in the gossip as ``GossipObservation``s.
package struct CoexistingNode: Service {
    package let cluster: ClusterNode
    package let gossip: GossipNode

    /// Creates both members, with the cluster ID, node ID and URL of `cluster`. For the handlers, see
    /// ``ClusterNode/init(_:handlers:others:)``.
    /// - Parameter gossip: the configuration for the gossip. It needs no neighbours, because the cluster provides them.
    /// - Throws: the errors of ``ClusterNode`` and ``GossipNode``.
    package init(
        cluster: ClusterNode.Configuration, gossip: GossipNode.Configuration,
        handlers: [any CapabilityHandler] = [], others: (any CapabilityHandler)? = nil
    ) throws {
        var (cluster, gossip) = (cluster, gossip)
        gossip.member.cluster = cluster.member.cluster
        gossip.member.node = cluster.member.node
        gossip.member.url = cluster.member.url
        gossip.sharesListener = true
        var capability = CapabilityConfiguration(WireName(GossipLayout.capability))
        capability.isAnnounced = true
        cluster.member.capabilities.append(capability)
        let node = try GossipNode(gossip)
        self.gossip = node
        self.cluster = try ClusterNode(cluster, handlers: handlers + [GossipHandler(node: node)], others: others)
    }

    /// Runs both members until the task is cancelled or a graceful shutdown begins.
    /// - Throws: an error if the node cannot listen.
    package func run() async throws {
        try await race([{ @Sendable in try await cluster.run() }, { @Sendable in try await runBeside() }])
    }

    /// Runs only the gossip member. The caller must run ``cluster``.
    /// - Throws: an error if the node cannot listen.
    package func runBeside() async throws {
        async let _: Void = { while (try? await Task.wait(for: .seconds(2))) != nil { await observe() } }()
        try await gossip.run()
    }

    /// Contacts cluster nodes that support gossip, and announces to the gossip which other nodes are up or down.
    private func observe() async {
        let snapshot = await cluster.snapshot
        var observed: [Int32: String] = [:]
        for node in snapshot.nodes {
            if node.capabilities.contains(where: { $0.name == WireName(GossipLayout.capability) }) {
                await gossip.suggest(node.node, at: node.url)
            } else if await gossip.info(of: node.node) == nil {
                observed[node.node] = "\(node.nextHop == nil ? "down" : "up") \(node.url)"
            }
        }
        await gossip.observe(observed)
    }
}

/// Passes gossip packets that arrive on cluster connections to the ``GossipNode``.
private struct GossipHandler: CapabilityHandler {
    let node: GossipNode

    var capability: String { GossipLayout.capability }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {
        if let connection { node.offer(delivery, from: connection) }
    }
}
