import BINCluster
import BINFormats
package import BINNode
package import BINWeb
import NIOHTTP1

/// The HTTP API of a cluster member.
///
/// | request | response |
/// |---|---|
/// | `GET /nodes` | an object with the other nodes and their links, and with the capabilities and tags of this node |
/// | `GET /metrics` | the metrics in the text format of Prometheus |
/// | `GET /healthz` | status 200 if `problem` returns nil, otherwise 503 |
package struct ClusterSite: Sendable {
    private let node: ClusterNode?
    private let metrics: PrometheusRegistry
    private let problem: @Sendable () async -> String?

    /// - Parameter problem: returns the current problem of the program for `/healthz`; nil if it works.
    package init(
        _ node: ClusterNode, metrics: PrometheusRegistry, problem: @escaping @Sendable () async -> String? = { nil }
    ) {
        self.init(of: node, metrics: metrics, problem: problem)
    }

    /// - Parameter node: nil for a program that has not joined a cluster.
    package init(of node: ClusterNode?, metrics: PrometheusRegistry, problem: @escaping @Sendable () async -> String?) {
        self.node = node
        self.metrics = metrics
        self.problem = problem
    }

    package static let routes = [HTTPRoute(.GET, "/nodes", needs: .status), .metrics, .health]

    /// Answers a request. Unknown paths get status 404.
    @Sendable package func respond(_ request: HTTPRequest) async -> HTTPResponse {
        if let refusal = await Self.routes.refusal(of: request) { return refusal }
        switch request.path {
        case "/nodes":
            guard let node else { return .text(.notFound, "this program has not joined a cluster") }
            return .json(await nodes(of: node))
        case "/metrics": return .metrics(metrics)
        default:
            if let problem = await problem() { return .text(.serviceUnavailable, problem) }
            // A node without reachable peers is healthy too: restarting it could lose the only copy of the data.
            let nodes = await node?.snapshot.nodes ?? []
            let isAlone = !nodes.isEmpty && !nodes.contains { $0.nextHop != nil }
            return .text(.ok, isAlone ? "ok; no other node is reachable" : "ok")
        }
    }

    private func nodes(of node: ClusterNode) async -> String {
        let snapshot = await node.snapshot
        let nodes = snapshot.nodes.map { other in
            JSONValue.object([
                ("node", .of(other.node)), ("url", .string("\(other.url)")), ("link", .string(other.link.rawValue)),
                ("enabled", .bool(other.isEnabled)), ("via", other.nextHop.map { .of($0) } ?? .null),
                ("roundTrip", other.roundTrip.map { .number("\($0 / .seconds(1))") } ?? .null),
                ("neighbours", .array(other.neighbours.map { .of($0) })),
                ("capabilities", .object(other.capabilities.map { ("\($0.name)", .bool($0.isSynced)) })),
            ])
        }
        let capabilities = snapshot.capabilities.map { own in
            JSONValue.object([
                ("capability", .string("\(own.name)")), ("synced", .bool(own.isSynced)),
                ("syncing", .bool(own.isSyncing)), ("donor", own.donor.map { .of($0) } ?? .null),
            ])
        }
        let tags = snapshot.tags.map { tag in
            JSONValue.object([
                ("tag", .string("\(tag.name)")), ("active", .bool(tag.isActive)),
                ("holder", tag.holder.map { .of($0) } ?? .null),
            ])
        }
        return JSONValue.object([
            ("cluster", .of(snapshot.cluster)), ("node", .of(snapshot.node)), ("enabled", .bool(snapshot.isEnabled)),
            ("nodes", .array(nodes)), ("capabilities", .array(capabilities)), ("tags", .array(tags)),
        ]).text
    }
}
