import BINFormats
import Foundation
import Testing

/// The command `relay plan`.
@Suite struct RelayPlanTests {
    /// Writes the file of a relay, as it is half way through an upgrade, and passes its path to `body`.
    private func withFile(_ body: (String) async throws -> Void) async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID()).yaml")
        try Data(
            """
            cluster: 1
            self: {id: 9, url: "bin:10.0.0.9:5555"}
            nodes:
              - {id: 2, url: "bin:10.0.0.2:5555", release: 3.4.18}
              - {id: 1, url: "bin:10.0.0.1:5555", release: 3.4.18}
            """.utf8
        ).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        try await body(file.path)
    }

    @Test func `the plan has numbered steps, with the servers in the order of the file`() async throws {
        try await withFile { path in
            let result = try await Tool.run(["relay", "plan", "3.4.18", "3.6.8", "--config", path])
            #expect(result.status == 0)
            let titles = result.lines.filter { $0.first?.isNumber == true }
            #expect(
                titles == [
                    "1. Prepare the configuration of 3.6.8", "2. Tell the servers about the relay",
                    "3. Start the relay",
                    "4. Replace node 2, bin:10.0.0.2:5555", "5. Replace node 1, bin:10.0.0.1:5555", "6. Stop the relay",
                ])
            #expect(result.lines.allSatisfy { $0.count <= 100 })
        }
    }

    @Test func `with --json, the plan is one object`() async throws {
        let result = try await Tool.run(["relay", "plan", "3.6", "4.0", "--json"])
        #expect(result.status == 0)
        #expect(result.lines.count == 1)
        let plan = try JSONParser.parse(Array(result.output.utf8))
        #expect(plan["method"]?.string == "oneByOne")
        #expect(plan["steps"]?.array?.isEmpty == false)
        #expect(plan["settings"]?.array?.contains { $0["name"]?.string == "use_domain" } == true)
    }

    @Test(arguments: [
        (["3.6", "3.4"], "must be newer"), (["3.6"], "two releases"),
        (["3.4", "x"], "is not an OpenSIPS release"),
        (["3.4", "3.6", "--config", "/nonexistent.yaml"], "/nonexistent.yaml"),
    ])
    func `invalid arguments are reported, with status 2`(arguments: [String], words: String) async throws {
        let result = try await Tool.run(["relay", "plan"] + arguments)
        #expect(result.status == 2)
        #expect(result.errors.contains(words), "\(result.errors)")
    }
}
