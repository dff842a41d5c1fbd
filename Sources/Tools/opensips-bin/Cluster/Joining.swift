import ArgumentParser
import BINManagement
import BINProvisioning
import BINWire
import ManagementProtocol

/// A command that can join a cluster, and take its nodes from the server of `--mi` instead of `--from`.
protocol Joining: AsyncParsableCommand {
    var membership: MembershipArguments { get set }
    var servers: ServerArguments { get set }
    static var joinStyle: JoinStyle { get }
}

enum JoinStyle {
    /// The command always joins.
    case always
    /// It asks the servers of `--mi` without joining, unless it has `--listen`.
    case withAddress
    /// The same, but it also asks them while it is a member.
    case alongside
}

extension Joining {
    static var joinStyle: JoinStyle { .withAddress }

    /// Whether the nodes are still to be taken from a server. Until then, the options are incomplete.
    var awaitsNodes: Bool {
        guard servers.isRequested else { return false }
        return Self.joinStyle == .always || membership.listen != nil && !membership.isRequested
    }

    /// Asks the first server that answers for the nodes, the cluster, the release, and the address of this node.
    mutating func takeNodes() async throws {
        guard awaitsNodes else { return }
        guard membership.neighbours.isEmpty else { throw ValidationError("--from and --mi both name nodes: use one") }
        let (file, group) = (try membership.provisioning(), try await servers.connect(nil))
        if group.servers.isEmpty { try group.requireAll() }
        guard let server = group.servers.first, let serverID = server.id else {
            throw CommandFailure(Server.withoutClusterer)
        }
        guard let own = file.node else { throw ValidationError("--id is needed: the id of this node in the cluster") }
        let all = try group.clusters(only: membership.cluster)
        let listing = all.filter { server.clusters[$0]?.peers[own] != nil }
        guard let cluster = listing.first ?? all.first, listing.count == 1 || all.count == 1,
            let peers = server.clusters[cluster]?.peers
        else { throw ValidationError("the server is in several clusters: name one with --cluster") }
        if own == serverID || peers[own]?.isReachable == true, peers[own]?.url != file.url || own == serverID {
            throw ValidationError("the id \(own) is in use by a node that runs")
        }
        guard file.url ?? peers[own]?.url != nil else {
            throw ValidationError("--listen is needed, because the server does not list node \(own)")
        }
        // Other members that are down would count as servers that fail.
        let others = peers.filter { $0.key != own && $0.value.isEnabled && $0.value.isReachable }
            .compactMapValues(\.url).sorted { $0.key < $1.key }
        let url = try await server.ownURL(like: others.first?.value, otherwise: "name it with --from")
        membership.neighbours = ([(serverID, url)] + others).map { "\($0)=\($1)" }
        (membership.cluster, membership.id) = (cluster, own)
        membership.release = membership.release ?? (self is JoinCommand ? file.release ?? server.release : nil)
        membership.listen = (file.url ?? peers[own]?.url)?.description
        membership.management = servers.mi
        if Self.joinStyle != .alongside || servers.local { (servers.mi, servers.local) = ([], false) }
        try membership.validate()
        try validate()
    }
}

extension Server {
    /// Returns the BIN address of the server. Only its connections show it, and those that it opens have other ports.
    func ownURL(like peer: BINEndpoint?, otherwise remedy: String) async throws -> BINEndpoint {
        let ends = try await ask { try await $0.ownEndpoints(within: .seconds(10)) }
        guard let peer,
            let url = ends.min(by: {
                ($0.port == peer.port ? 0 : $0.port, $0.host) < ($1.port == peer.port ? 0 : $1.port, $1.host)
            })
        else {
            throw CommandFailure(
                "the server has no link to another node, and so does not tell its address: \(remedy)")
        }
        return url
    }
}

/// A command whose options for its source are a group of their own.
protocol JoiningForRecords: Joining {
    var source: RecordArguments { get set }
}

extension JoiningForRecords {
    var membership: MembershipArguments {
        get { source.membership }
        set { source.membership = newValue }
    }

    var servers: ServerArguments {
        get { source.servers }
        set { source.servers = newValue }
    }
}
