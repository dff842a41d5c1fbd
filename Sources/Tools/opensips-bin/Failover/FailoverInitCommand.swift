import ArgumentParser
import BINFormats
import BINManagement
import BINProvisioning
import BINWire
import ManagementProtocol
import Phrases

struct FailoverInitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Print a plan for the cluster of the server on this machine. This changes nothing.",
        discussion: """
            sudo opensips-bin failover init --tag vip > failover.yaml

            The plan has this server, and the nodes to which it has a route. Each gets the management address of this one. A \
            comment at the end has the members that the servers must still list.

            Exit status: 0 printed, 1 the server does not answer, or has no tags or links, 2 wrong usage.
            """)

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @Option(help: "A tag that shall move; may be repeated. Default: all tags of the server.")
    var tag: [String] = []

    @Option(help: "The id of the cluster, if the server has tags in several.")
    var cluster: Int32?

    @Option(
        name: .customLong("witness-ip"),
        help: "The address of a machine without a server that shall vote. Two servers need one.")
    var witnessIP: String?

    @Option(
        help: ArgumentHelp(
            """
            The servers of a site and the address of its witness, such as east=1,2,10.0.0.5; may be repeated. A tag whose \
            name has that of a site as a word, such as ping-east, stays in it, and needs only its majority.
            """, valueName: "name=id,id,ip"))
    var siteNodes: [String] = []

    @Flag(help: "Print the plan as JSON, without the comment.")
    var json = false

    func validate() throws {
        guard servers.mi.count <= 1 else { throw ValidationError("one --mi is enough: the server lists the others") }
        _ = try sites
    }

    private var sites: [(name: String, servers: [Int32], witness: String?)] {
        get throws {
            try siteNodes.map { text in
                let parts = text.split(separator: "=", maxSplits: 1)
                let words = parts.dropFirst().flatMap { $0.split { $0 == "," || $0 == " " } }
                let (ids, hosts) = (words.compactMap { Int32($0) }, words.filter { Int32($0) == nil })
                guard !ids.isEmpty, hosts.count < 2 else {
                    throw ValidationError(
                        "--site-nodes needs a name, servers and at most one witness, as in east=1,2,10.0.0.5")
                }
                return (String(parts[0]), ids, hosts.first.map(String.init))
            }
        }
    }

    func run() async throws {
        let group = try await servers.connect(nil)
        try group.requireAll()
        guard let server = group.servers.first, let id = server.id else {
            throw CommandFailure(Server.withoutClusterer)
        }
        let numbers = try group.clusters(only: cluster).filter { server.clusters[$0]?.tags.isEmpty == false }
        guard let number = numbers.first, let listing = server.clusters[number] else {
            throw CommandFailure("the server has no sharing tag: configure one, such as vip/1=backup")
        }
        guard numbers.count == 1 else {
            throw CommandFailure("the server has tags in several clusters: name one with --cluster")
        }
        var draft = FailoverPlan.Draft(cluster: number, listing)
        draft.tags = tag.isEmpty ? listing.tags.keys.sorted() : tag.map { $0.replacing(/\/\d+$/, with: "") }
        if let unknown = draft.tags.first(where: { listing.tags[$0] == nil }) {
            throw CommandFailure("the server has no tag \(unknown), but \(listing.tags.keys.sorted().listed)")
        }
        draft.servers = listing.peers.filter(\.value.isReachable).compactMapValues(\.url)
        draft.servers[id] = try await server.ownURL(
            like: draft.servers.min { $0.key < $1.key }?.value, otherwise: "start all servers first")
        (draft.management, draft.witness) = (server.client.address.setting, witnessIP)
        draft.sites = try sites
        let plan = try validating { try FailoverPlan(yaml: Array(draft.text.utf8)) }
        Terminal.write(json ? plan.draftObject.text + "\n" : draft.text)
        for (other, peer) in listing.peers.sorted(by: { $0.key < $1.key })
        where !peer.isReachable && !plan.nodes.contains(where: { $0.server?.member == other }) {
            Terminal.complain("node \(other) is left out, because the server does not reach it")
        }
        if let host = server.client.address.host, !HostAndPort(host, 0).isLoopback {
            Terminal.complain("each node has the management address \(server.client): correct it for the other servers")
        }
        if tag.isEmpty, draft.tags.count > 1 { Terminal.complain("remove the tags that shall stay with one server") }
        for tag in plan.tags where !siteNodes.isEmpty && plan.site(of: tag) == nil {
            Terminal.complain("the tag \(tag.name) is in no site: to put it into one, shorten its preference")
        }
        if siteNodes.isEmpty, draft.servers.count > 3 {
            Terminal.complain(
                "a side of a partition without most nodes has no tags; --site-nodes lets each site keep its own")
        }
        let remedy = siteNodes.isEmpty ? "--witness-ip adds one" : "add its address to --site-nodes"
        for weakness in plan.weaknesses { Terminal.complain("\(weakness); \(remedy)") }
    }
}

extension FailoverPlan {
    /// The plan as JSON, with only the keys that a draft sets.
    fileprivate var draftObject: JSONValue {
        let tags = tags.map { tag -> JSONValue in
            ["name": .string("\(tag.name)"), "preference": .array(tag.preference.map { .of($0) })]
        }
        let nodes = nodes.map { node -> JSONValue in
            var keys: [(String, JSONValue)] = [("id", .of(node.id)), ("ip", .string(node.gossip.host))]
            if node.gossip.port != Self.defaultPort { keys.append(("port", .of(node.gossip.port))) }
            guard let server = node.server else { return .object(keys) }
            keys += [("bin", .string("\(server.url)")), ("mi", .string(server.management.setting))]
            return .object(keys + [("member", .of(server.member)), ("member-port", .of(server.memberURL.port))])
        }
        let keys: [(String, JSONValue)] = [("cluster", .of(cluster)), ("tags", .array(tags)), ("nodes", .array(nodes))]
        let sites = sites.map { ($0.name, JSONValue.array($0.nodes.map { .of($0) })) }
        return .object(keys + (sites.isEmpty ? [] : [("sites", .object(sites))]))
    }
}
