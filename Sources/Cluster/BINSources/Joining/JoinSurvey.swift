package import BINCluster
package import BINFormats
package import BINManagement
import BINWire
package import ManagementProtocol
import Scheduling

/// The facts about all servers of a cluster from which a ``JoinVerdict`` follows.
package struct JoinSurvey: Sendable {
    package var servers: [JoinFacts] = []
    /// The addresses at which the servers list each other. They tell this cluster from another one with the same ids.
    private var urls: [Int32: BINEndpoint] = [:]

    /// The path at which agents serve a survey.
    package static let path = "/v1/join"

    package init() {}

    /// Asks the management interfaces of a group. A node in reach that none of them belongs to is unknown.
    package init(of cluster: Int32, asking group: ServerGroup) async {
        var reached: Set<Int32> = []
        for server in group.servers {
            guard let id = server.id, let listing = server.clusters[cluster] else { continue }
            let settings = (try? await server.configuration(within: group.timeout))?.settings
            var facts = JoinFacts(of: id, listing, release: server.release, settings)
            if facts.maySync { facts.calls = await JoinFacts.Calls(listedBy: server, in: group) }
            servers.append(facts)
            note(listing)
            reached.formUnion(listing.nodesInReach.filter { $0 != listing.loopbackRow?.node })
        }
        servers += reached.subtracting(servers.map(\.node)).map {
            JoinFacts(of: $0, calls: .unknown("its management interface was not asked"))
        }
    }

    /// Takes the addresses of a server's peers.
    package mutating func note(_ listing: ClusterListing) {
        urls.merge(listing.peers.compactMapValues(\.url)) { first, _ in first }
    }

    /// Returns the verdict for a member; nil if the survey is not shown to be of the nodes that it names.
    package func verdict(for member: MemberConfiguration) async -> JoinVerdict? {
        let (urls, judged) = (urls, Set(servers.map(\.node)))
        var isSameCluster = false
        for node in member.nodes where node.isEnabled {
            guard let url = urls[node.node] else {
                // A server does not list itself.
                let isOwn = await LocalTraffic.isOwn(node.url.host)
                guard judged.contains(node.node), isOwn || node.url.isLoopback else { return nil }
                isSameCluster = true
                continue
            }
            let isSameHost = await BlockingWork.run { _ in
                url.host == node.url.host
                    || LocalTraffic.resolve(url.host).map { $0 == LocalTraffic.resolve(node.url.host) } == true
            }
            guard isSameHost, url.port == node.url.port else { return nil }
            isSameCluster = true
        }
        // Servers can still list an earlier run of the member as reachable.
        return isSameCluster ? JoinVerdict(servers.filter { $0.node != member.node }) : nil
    }

    package var json: JSONValue {
        let verdict = JoinVerdict(servers)
        return [
            "verdict": verdict == .harmless ? "harmless" : verdict.isHarmful ? "harmful" : "unknown",
            "reason": verdict.objection.map { .string($0) } ?? .null,
            "servers": .array(servers.sorted { $0.node < $1.node }.map(\.json)),
            "nodes": .array(urls.sorted { $0.key < $1.key }.map { ["node": .of($0), "url": .string("\($1)")] }),
        ]
    }

    /// Returns nil unless all servers can be read.
    package init?(json object: JSONValue) {
        guard let items = object["servers"]?.array, (1...Self.limit).contains(items.count) else { return nil }
        servers = items.compactMap(JoinFacts.init(json:))
        guard servers.count == items.count else { return nil }
        for item in (object["nodes"]?.array ?? []).prefix(Self.limit) {
            if let node = item["node"]?.int32 { urls[node] = try? BINEndpoint(parsing: item.text(of: "url")) }
        }
    }

    private static let limit = 256
}

extension ClusterListing {
    /// The nodes to which the server has a route.
    package var nodesInReach: Set<Int32> { Set(peers.filter(\.value.isReachable).keys) }
}
