import BINFormats
import BINServices
import BINWeb
import NIOHTTP1

extension AgentRoute {
    /// The description of the console, with all routes of the agent.
    static let description: HTTPResponse = {
        func members(_ value: JSONValue?) -> JSONMembers {
            if case .object(let members)? = value { members } else { [] }
        }
        let console = try? JSONParser.parse(ConsoleSite.description)
        let schemas =
            members(console?["components"]?["schemas"])
            + members(try? JSONParser.parse(PackageResources.agent_schemas_json))
        var paths = members(console?["paths"]).filter { name, _ in !all.contains { $0.path == name } }.map {
            name, item in
            let responses = members(item["get"]?["responses"]) + [("default", failure)]
            let operation = members(item["get"]).filter { $0.name != "responses" } + [("responses", .object(responses))]
            return (name: name, value: JSONValue.object([("get", .object(operation + [("tags", ["console"])]))]))
        }
        for route in all where route.topic != .control && !paths.contains(where: { $0.name == route.path }) {
            let operations = all.filter { $0.path == route.path }.map {
                ($0.method.rawValue.lowercased(), $0.operation)
            }
            paths.append((route.path, .object(operations)))
        }
        let components = members(console?["components"]).map { ($0, $0 == "schemas" ? .object(schemas) : $1) }
        let info: JSONValue = [
            "title": "The agent of an OpenSIPS server", "version": "1",
            "license": console?["info"]?["license"] ?? .null,
        ]
        let own: [String: JSONValue] = ["info": info, "paths": .object(paths), "components": .object(components)]
        return .json(JSONValue.object(members(console).map { ($0, own[$0] ?? $1) }).text)
    }()

    private static let failure: JSONValue = [
        "description":
            "The request is wrong (400), lacks the token (401), is refused (409, 422), or cannot be served now (502, 503).",
        // Generated clients take the first form for all answers, and each one can be read as text.
        "content": content([.text, .json("Failure")]),
    ]

    private var operation: JSONValue {
        var described = parameters.map { parameter -> JSONValue in
            [
                "name": .string(parameter.name), "in": "query", "required": .bool(parameter.isRequired),
                "description": .string(parameter.meaning), "schema": ["type": .string(parameter.type)],
            ]
        }
        if let brace = path.firstIndex(of: "{") {
            let name = String(path[brace...].dropFirst().dropLast())
            described.append([
                "name": .string(name), "in": "path", "required": .bool(true), "schema": ["type": "string"],
            ])
        }
        let members: JSONMembers = [
            ("operationId", .string(name)), ("summary", .string(summary)), ("tags", [.string("\(topic)")]),
            ("parameters", .array(described)),
            (
                "responses",
                ["200": ["description": "The answer.", "content": Self.content(answers)], "default": Self.failure]
            ),
        ]
        return .object(
            members + (body.map { [("requestBody", ["required": .bool(true), "content": Self.content([$0])])] } ?? []))
    }

    private static func content(_ forms: [Content]) -> JSONValue {
        .object(
            forms.map { form in
                switch form {
                case .json(let name):
                    ("application/json", ["schema": ["$ref": .string("#/components/schemas/\(name)")]])
                case .lines(let name):
                    (
                        "application/x-ndjson",
                        ["schema": ["type": "string", "description": .string("One \(name) per line.")]]
                    )
                case .text: ("text/plain", ["schema": ["type": "string"]])
                case .events: ("text/event-stream", ["schema": ["type": "string"]])
                case .bytes: ("application/octet-stream", ["schema": ["type": "string", "format": "binary"]])
                }
            })
    }
}
