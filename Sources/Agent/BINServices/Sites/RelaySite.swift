import BINFormats
package import BINWeb
import NIOHTTP1

/// The HTTP API of a relay: that of ``ClusterSite``, and `GET /relay` with the current ``BINRelay/RelayStatus``.
package struct RelaySite: Sendable {
    private let relay: RelayNode
    private let cluster: ClusterSite

    package init(_ relay: RelayNode, metrics: PrometheusRegistry) {
        self.relay = relay
        cluster = ClusterSite(relay.node, metrics: metrics) { relay.problem }
    }

    package static let routes = [HTTPRoute(.GET, "/relay", needs: .status)] + ClusterSite.routes

    /// Answers a request. Unknown paths get status 404.
    @Sendable package func respond(_ request: HTTPRequest) async -> HTTPResponse {
        if let refusal = await Self.routes.refusal(of: request) { return refusal }
        guard request.path == "/relay" else { return await cluster.respond(request) }
        return .json(relay.status.json.text)
    }
}
