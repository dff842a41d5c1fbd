import BINFailover
package import BINFormats
import BINGossip
import BINMessages
package import BINNode
package import BINWeb
import NIOHTTP1
import Phrases

/// The HTTP API of a failover node or a witness.
///
/// | request | response |
/// |---|---|
/// | `GET /failover` | an object with the tags and their owners, the nodes and their servers, `problems` and `notes` |
/// | `PUT /tags/TAG` | moves a tag to the node whose ID is the request body |
/// | `PUT /drained/NODE` | withdraws a server from all tags; `DELETE /drained/NODE` ends that |
/// | `GET /serving/TAG` | status 200 if this server has the tag and is sound, otherwise 503 |
/// | `/members`, `/owners`, `/state`, `/events` | as for a ``GossipSite`` |
/// | `GET /metrics` | the metrics in the text format of Prometheus |
/// | `GET /healthz` | status 200 if this node votes, its server can have tags, and there are no problems; otherwise 503 |
///
/// A witness can vote for several clusters. Then `TAG/CLUSTER` and `NODE/CLUSTER` say which one is meant.
package struct FailoverSite: Sendable {
    /// The part of this process that serves one cluster.
    package struct Cluster: Sendable {
        let id: Int32
        let gossip: GossipNode
        let node: FailoverNode?

        /// - Parameter node: the failover node; nil for a witness.
        package init(_ id: Int32, _ gossip: GossipNode, _ node: FailoverNode? = nil) {
            self.id = id
            self.gossip = gossip
            self.node = node
        }
    }

    private let clusters: [Cluster]
    private let metrics: PrometheusRegistry
    /// Returns the reasons and ends of drains and of a pause, as sentences. Only agents know them.
    package var plannedWork: @Sendable () -> [String] = { [] }

    package init(_ clusters: [Cluster], metrics: PrometheusRegistry) {
        self.clusters = clusters
        self.metrics = metrics
    }

    package static let routes =
        [
            HTTPRoute(.GET, FailoverRoute.status, needs: .status),
            HTTPRoute(.GET, FailoverRoute.serving + "{tag}", needs: .health),
            HTTPRoute(.PUT, FailoverRoute.tags + "{tag}", needs: .write),
            HTTPRoute(.PUT, FailoverRoute.drained + "{node}", needs: .write),
            HTTPRoute(.DELETE, FailoverRoute.drained + "{node}", needs: .write),
        ] + GossipSite.memberRoutes + [.metrics, .health]

    /// Answers a request. Unknown paths get status 404.
    @Sendable package func respond(_ request: HTTPRequest) async -> HTTPResponse {
        if let refusal = await Self.routes.refusal(of: request) { return refusal }
        switch (request.method, request.path) {
        case (.GET, FailoverRoute.status): return .json(await review().summary.text)
        case (.GET, "/metrics"):
            await measure()
            return .metrics(metrics)
        case (_, "/healthz"):
            let problem = await statuses().lazy.flatMap { $0.ownProblems + $0.problems }.first
            return problem.map { .text(.serviceUnavailable, $0) } ?? .text(.ok, "ok")
        case _ where request.path.hasPrefix(FailoverRoute.serving):
            let (name, cluster) = subject(of: request.path.dropFirst(FailoverRoute.serving.count))
            guard let found = await clusters(cluster, where: { $0.name == WireName(name) }).first else {
                return .text(.notFound, "there is no such tag")
            }
            let serves = await found.cluster.node?.serves(found.flag.name) == true
            return serves
                ? .text(.ok, "ok") : .text(.serviceUnavailable, "this server is not the sound owner of the tag")
        case (.PUT, _) where request.path.hasPrefix(FailoverRoute.tags):
            let (name, cluster) = subject(of: request.path.dropFirst(FailoverRoute.tags.count))
            let tag = WireName(name)
            let found = await clusters(cluster) { $0.name == tag }
            guard let flag = found.first?.flag else { return .text(.notFound, "there is no tag \(tag)") }
            guard let target = Int32(String(decoding: request.body, as: UTF8.self)),
                found.contains(where: { $0.flag.preferred.contains(target) })
            else {
                return .text(
                    .badRequest, "the tag \(tag) can be on the nodes \(flag.preferred.map(String.init).listed)")
            }
            if found.count == 1, let reason = await FailoverStatus(found[0].cluster).refusal(toMove: tag, to: target) {
                return .text(.conflict, reason)
            }
            return await order(.move(tag, to: target), in: found.map(\.cluster))
        case (.PUT, _) where request.path.hasPrefix(FailoverRoute.drained),
            (.DELETE, _) where request.path.hasPrefix(FailoverRoute.drained):
            let (name, cluster) = subject(of: request.path.dropFirst(FailoverRoute.drained.count))
            let id = Int32(name) ?? 0
            let found = await clusters(cluster) { $0.preferred.contains(id) }
            guard !found.isEmpty else { return .text(.notFound, "there is no server \(name)") }
            return await order(.drain(id, request.method == .PUT), in: found.map(\.cluster))
        default:
            guard clusters.count == 1 else { return .text(.notFound, "a witness of several clusters shows no gossip") }
            return await GossipSite(beside: clusters[0].gossip).respond(request)
        }
    }

    /// Returns what is known to fail, the first reason why a tag may not move after the next failure, and the answer to `/failover`.
    package func review() async -> (failures: [TagFailure], doubt: String?, summary: JSONValue) {
        let all = await statuses()
        let lists: [(String, [JSONValue])] = [
            ("tags", all.flatMap(\.tagObjects)), ("nodes", all.flatMap(\.nodeObjects)),
            ("problems", all.flatMap { $0.problems + $0.trunkFaults }.map { .string($0) }),
            ("notes", (plannedWork() + all.flatMap(\.notes)).map { .string($0) }),
        ]
        return (all.flatMap(\.failures), all.compactMap(\.doubt).first, .object(lists.map { ($0, .array($1)) }))
    }

    /// Brings the metrics up to date.
    package func measure() async { for status in await statuses() { status.record(in: metrics) } }

    private func statuses() async -> [FailoverStatus] {
        var statuses: [FailoverStatus] = []
        for cluster in clusters { statuses.append(await FailoverStatus(cluster)) }
        return statuses
    }

    /// The key with which a node announces its voters and the duration of its leases.
    package static let planKey = Array("failover/plan".utf8)

    /// The key with which a node says why its routing script cannot use the shared state; empty if it can.
    package static let scriptKey = Array("server/obstacle".utf8)

    /// Returns if all parts of the node work, and hangs if one of them hangs.
    package func check() async {
        for cluster in clusters {
            _ = await cluster.gossip.votes
            _ = await cluster.node?.readiness
            _ = await cluster.node?.cluster.snapshot
        }
    }

    /// Splits `vip/1` into a name and the ID of a cluster, which is nil if it is missing.
    private func subject(of path: Substring) -> (name: String, cluster: Int32?) {
        guard let slash = path.lastIndex(of: "/"), let id = Int32(path[path.index(after: slash)...]) else {
            return (String(path), nil)
        }
        return (String(path[..<slash]), id)
    }

    /// Returns the clusters that have a matching tag, each with that tag.
    private func clusters(
        _ id: Int32?, where matches: (FlagConfiguration) -> Bool
    ) async -> [(cluster: Cluster, flag: FlagConfiguration)] {
        var found: [(Cluster, FlagConfiguration)] = []
        for cluster in clusters where id == nil || id == cluster.id {
            if let flag = await cluster.gossip.owners.map(\.flag).first(where: { !$0.isOfPrograms && matches($0) }) {
                found.append((cluster, flag))
            }
        }
        return found
    }

    private func order(_ content: Order.Content, in found: [Cluster]) async -> HTTPResponse {
        guard found.count == 1, let cluster = found.first else {
            let ids = found.map { "\($0.id)" }.joined(separator: ", ")
            return .text(.conflict, "the clusters \(ids) have it: add /CLUSTER to the name")
        }
        do throws(GossipStateError) {
            try await cluster.gossip.give(content)
            return .text(.ok, "ok")
        } catch {
            return .text(.serviceUnavailable, "the node cannot pass on the order: \(error)")
        }
    }
}
