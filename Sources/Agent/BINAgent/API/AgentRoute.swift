import BINFormats
import BINWeb
package import NIOHTTP1

/// One request that an agent answers besides those of the console.
///
/// The routing, the description of the API and the commands all use this one declaration.
package struct AgentRoute: Sendable {
    typealias Handler = @Sendable (AgentSite, HTTPRequest) async -> HTTPResponse

    /// The group of a route in the description.
    enum Topic: Sendable {
        case health, description, doctor, agents, history, report, keys, notify, planned, healing, failover, programs,
            gossip, control
    }

    /// A body, as its media type and the name of its schema in `agent-schemas.json`.
    enum Content: Sendable {
        case json(String)
        /// One object of a schema per line.
        case lines(String)
        case text
        case events
        case bytes
    }

    struct Parameter: Sendable {
        let name: String
        let type: String
        let meaning: String
        var isRequired = false
    }

    let http: HTTPRoute
    let topic: Topic
    /// The name of the operation in generated clients.
    let name: String
    let summary: String
    let parameters: [Parameter]
    let body: Content?
    let answers: [Content]
    let handler: Handler

    init(
        _ method: HTTPMethod, _ path: String, needs right: HTTPRight, _ topic: Topic, _ name: String, _ summary: String,
        _ parameters: [Parameter] = [], body: Content? = nil, gives answers: Content..., by handler: @escaping Handler
    ) {
        http = HTTPRoute(method, path, needs: right)
        (self.topic, self.name, self.summary) = (topic, name, summary)
        (self.parameters, self.body, self.answers, self.handler) = (parameters, body, answers, handler)
    }

    package var method: HTTPMethod { http.method }
    var path: String { http.path }

    /// Returns the target of a request, without a query.
    /// - Parameter argument: the value of the part in braces.
    package func target(_ argument: String = "") -> String { http.stem + RequestTarget.encode(argument) }
}
