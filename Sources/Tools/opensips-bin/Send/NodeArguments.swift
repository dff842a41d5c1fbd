import ArgumentParser
import BINCluster
import BINMessages
import BINWire

struct NodeArguments: ParsableArguments {
    @Option(help: "The cluster id to put into the packets.")
    var cluster: Int32?

    @Option(name: .customLong("id"), help: "The id of the sending node to put into the packets.")
    var nodeId: Int32?

    @Option(help: "The id of the receiving node to put into the packets.")
    var toNode: Int32?

    @Option(
        help: """
            Join the cluster to send, and listen on this address, such as bin:127.0.0.2:5599: OpenSIPS accepts packets only from \
            members. Needs --id, --to-node and --release.
            """)
    var asMember: String?

    @Option(
        name: .shortAndLong, help: "The OpenSIPS release of the target, such as 4.0 or 3.4.18.",
        transform: Release.init(argument:))
    var release: Release?

    @Option(help: "With --as-member: the maximum number of unconfirmed packets.")
    var window = 200

    @Flag(help: JoinCheck.help) var allowDialogSync = false

    func validate() throws {
        for id in [cluster, nodeId, toNode].compactMap({ $0 }) where id < 1 {
            throw ValidationError("'\(id)' is not an id: ids are 1 or more")
        }
        guard window > 0 else { throw ValidationError("--window must be above 0") }
        guard let asMember else { return }
        guard nodeId != nil, toNode != nil, release != nil else {
            throw ValidationError("--as-member needs --id, --to-node and --release")
        }
        _ = try BINEndpoint(nodeArgument: asMember)
    }

    var rewrite: NodeRewrite { NodeRewrite(cluster: cluster, source: nodeId, destination: toNode) }

    func routing() throws -> (release: Release, routing: Routing) {
        guard let release else {
            throw ValidationError("--release is needed: the format of packets depends on it")
        }
        guard release.framing == .v2_1 || nodeId != nil else {
            throw ValidationError("--id is needed: the id of the sending node")
        }
        guard release.framing != .v2_3 || toNode != nil else {
            throw ValidationError("--to-node is needed: the id of the receiving node")
        }
        return (release, Routing(cluster: cluster ?? 1, source: nodeId ?? 1, destination: toNode ?? 1))
    }

    /// Returns the configuration of a cluster member that sends to `target`; nil without `--as-member`.
    func member(to target: BINEndpoint) throws -> MemberConfiguration? {
        guard let asMember, let nodeId, let toNode else { return nil }
        guard target.transport != .udp else { throw ValidationError("--as-member cannot be combined with udp:") }
        var member = MemberConfiguration(
            cluster: cluster ?? 1, node: nodeId, url: try BINEndpoint(nodeArgument: asMember),
            release: try routing().release)
        member.nodes = [NodeConfiguration(node: toNode, url: target)]
        member.relays = false
        member.becomeHarmless()
        return member
    }
}
