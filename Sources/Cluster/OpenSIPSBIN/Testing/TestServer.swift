import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINWire
import Logging

/// One stand-in for a server: a member that keeps, serves and broadcasts all kinds of records.
struct TestServer: Sendable {
    let id: Int32
    let node: ClusterNode
    let replica: LiveReplica

    init(_ own: NodeConfiguration, among all: [NodeConfiguration], release: Release) throws {
        var member = MemberConfiguration(cluster: 1, node: own.node, url: own.url, release: release)
        member.becomeFullMember()
        member.nodes = all.filter { $0 != own }
        (member.discoversNodes, member.permissions.genericMessages) = (true, true)
        member.timing.pingInterval = .seconds(1)
        member.timing.nodeTimeout = .seconds(1)
        member.capabilities = ClusterRecord.Kind.allCases.map { kind in
            var capability = CapabilityConfiguration(WireName(kind.capability))
            (capability.isAnnounced, capability.servesSync) = (true, true)
            return capability
        }
        var mark = CapabilityConfiguration(GuestMark.standIn)
        mark.isAnnounced = true
        member.capabilities.append(mark)
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger.logLevel = .critical
        id = own.node
        replica = LiveReplica(ReplicaConfiguration(release: release, seed: .random(in: 0 ... .max)))
        node = try ClusterNode(configuration, handlers: replica.handlers)
    }

    func apply(_ packets: [[UInt8]], from sender: Int32) {
        for packet in packets {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { continue }
            _ = replica.apply(packet, header, from: sender, chunks: nil)
        }
    }
}
