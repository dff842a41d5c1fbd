import BINFormats
import BINMessages
import Foundation
import Testing

@testable import bin_dev

@Suite struct SpecExportTests {
    private static let specification = ConformanceTests.specification
    private static let tool = Tool.path(of: "bin-dev")

    private func check(_ folder: URL) async throws -> Tool.Result {
        try await Tool.run(["spec", "export", "--check", folder.path], tool: Self.tool)
    }

    @Test func `the exports in Spec are up to date`() async throws {
        let result = try await check(Self.specification)
        #expect(result.status == 0, "\(result.errors)")
    }

    @Test(arguments: ["kaitai/opensips_bin.ksy", "wireshark/opensips-bin.lua"])
    func `an export replaces the tables of a file and keeps the rest`(path: String) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: folder) }
        try FileManager.default.copyItem(at: Self.specification, to: folder)
        let file = folder.appendingPathComponent(path)
        let original = try String(contentsOf: file, encoding: .utf8)
        let edited = "first line\n" + original
        let table = try #require(edited.range(of: "written by 'bin-dev spec export'\n"))
        try (edited[..<table.upperBound] + "stale\n" + edited[table.upperBound...]).write(
            to: file, atomically: true, encoding: .utf8)
        let stale = try await check(folder)
        #expect(stale.status == 3)
        #expect(stale.errors.contains("\(path) is out of date"))
        #expect(try await Tool.run(["spec", "export", folder.path], tool: Self.tool).status == 0)
        #expect(try String(contentsOf: file, encoding: .utf8) == edited)
    }

    @Test func `a file without the comments around its tables is refused`() {
        #expect(throws: MissingTable.self) { try "text".replacing([ExportedTable(name: "tables", text: "")]) }
    }

    @Test func `the schema of layouts knows every meaning`() throws {
        let file = Self.specification.appendingPathComponent("layouts.schema.json")
        let schema = try JSONParser.parse(Array(Data(contentsOf: file)))
        let meanings = schema["$defs"]?["field"]?["properties"]?["meaning"]?["enum"]?.array ?? []
        #expect(Set(meanings.compactMap(\.string)) == Set(Meaning.allCases.map { "\($0)" }))
    }
}
