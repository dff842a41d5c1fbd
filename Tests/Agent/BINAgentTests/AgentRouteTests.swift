import BINFormats
import BINWeb
import Foundation
import Testing

@testable import BINAgent

@Suite struct AgentRouteTests {
    private func description() throws -> JSONValue {
        guard case .bytes(let bytes) = AgentRoute.description.body else { throw CancellationError() }
        return try JSONParser.parse(bytes)
    }

    @Test func `each path in the code of agents and programs is described`() throws {
        guard case .object(let paths)? = try description()["paths"] else { throw CancellationError() }
        let described = paths.map { $0.name.prefix { $0 != "{" } }
        let onlyForAgents = ["/v1/change-log", "/v1/signal-log", "/v1/rows/"]
        let sources = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../../Sources").standardized
        var used: Set<String> = []
        for folder in [
            "Agent", "Cluster/OpenSIPSBIN", "Cluster/BINWeb", "Tools/opensips-bin",
        ] {
            let root = sources.appendingPathComponent(folder)
            for name in try FileManager.default.subpathsOfDirectory(atPath: root.path) where name.hasSuffix(".swift") {
                let text = try String(contentsOf: root.appendingPathComponent(name), encoding: .utf8)
                for piece in text.components(separatedBy: "\"/v1/").dropFirst() {
                    used.insert("/v1/" + piece.prefix { $0.isLetter || "/-".contains($0) })
                }
            }
        }
        #expect(used.count > 20)
        for path in used.subtracting(onlyForAgents) { #expect(described.contains { $0.hasPrefix(path) }, "\(path)") }
    }

    @Test func `operations have names of their own, and their schemas exist`() throws {
        let document = try description()
        #expect(Set(AgentRoute.all.map(\.name)).count == AgentRoute.all.count)
        for piece in document.text.components(separatedBy: "#/components/schemas/").dropFirst() {
            #expect(
                document["components"]?["schemas"]?[String(piece.prefix { $0 != "\"" })] != nil, "\(piece.prefix(30))")
        }
        guard case .object(let schemas)? = document["components"]?["schemas"] else { throw CancellationError() }
        #expect(Set(schemas.map(\.name)).count == schemas.count)
    }
}
