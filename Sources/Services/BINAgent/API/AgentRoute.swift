import BINHTTPClient
import BINWire
package import NIOHTTP1

/// One request that an agent answers besides those of the console.
///
/// The routing, the description of the API and the commands all use this one declaration.
package struct AgentRoute: Sendable {
    typealias Handler = @Sendable (AgentSite, HTTPRequest) async -> HTTPResponse

    /// The group of a route in the description.
    enum Topic: Sendable {
        case health, description, doctor, agents, history, report, keys, notify, planned, healing, failover, programs,
            gossip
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

    package let method: HTTPMethod
    /// A last part in braces stands for the rest of the path.
    let path: String
    let topic: Topic
    /// The name of the operation in generated clients.
    let name: String
    let summary: String
    let parameters: [Parameter]
    let body: Content?
    let answers: [Content]
    let handler: Handler

    init(
        _ method: HTTPMethod, _ path: String, _ topic: Topic, _ name: String, _ summary: String,
        _ parameters: [Parameter] = [], body: Content? = nil, gives answers: Content..., by handler: @escaping Handler
    ) {
        (self.method, self.path, self.topic, self.name, self.summary) = (method, path, topic, name, summary)
        (self.parameters, self.body, self.answers, self.handler) = (parameters, body, answers, handler)
    }

    /// The path without its part in braces.
    private var stem: Substring { path.prefix { $0 != "{" } }

    func matches(_ requested: String) -> Bool {
        stem == path ? requested == path : requested.utf8.starts(with: stem.utf8)
    }

    /// Returns the target of a request, without a query.
    /// - Parameter argument: the value of the part in braces.
    package func target(_ argument: String = "") -> String { stem + RequestTarget.encode(argument) }
}
