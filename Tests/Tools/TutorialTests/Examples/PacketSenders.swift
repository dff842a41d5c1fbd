import BINCluster
import BINMessages
import BINNode
import BINTransport
import BINWire

/// Reports the node that sent each packet about registrations.
struct PacketSenders: CapabilityHandler {
    let capability = "usrloc-contact-repl"
    let report: @Sendable (Int32) -> Void

    func receive(_ delivery: Delivery, on connection: PacketConnection?) { report(delivery.source) }

    /// Joins an OpenSIPS cluster as node 10, until the task is cancelled.
    /// - Parameters:
    ///   - server: the address of node 1, such as `bin:10.0.0.1:5555`.
    ///   - url: the address of this program. The servers connect to it.
    func run(from server: BINEndpoint, to url: BINEndpoint, release: Release) async throws {
        var member = MemberConfiguration(cluster: 1, node: 10, url: url, release: release)
        member.nodes = [NodeConfiguration(node: 1, url: server)]
        try await ClusterNode(ClusterNode.Configuration(member: member), handlers: [self]).run()
    }
}
