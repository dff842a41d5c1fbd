import BINFormats
import BINMessages
import BINToolkit
import Foundation
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) final class TableCommandTests {
    private struct Tariff: Codable, TableRow {
        static let capability = "acme-tariffs"
        let id: String
        var price: Decimal
    }

    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    private var schema: [String] { ["--schema", "\(folder)/schema.json"] }

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try Schema(Tariff.self, SampleOrder.self).json.write(toFile: schema[1], atomically: true, encoding: .utf8)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func file(_ orders: [SampleOrder]) throws -> String {
        let path = "\(folder)/\(UUID()).raw"
        try Data(orders.flatMap { try $0.packet() }).write(to: URL(fileURLWithPath: path))
        return path
    }

    @Test func `watch follows a table`() async throws {
        let table = try await ReplicatedTable([Tariff(id: "49", price: Decimal(1) / 4)], on: "tcp:127.0.0.1:0")
        async let _ = table.run()
        let watch = try RunningTool(["watch", "--json", "--table", "\(table.endpoint)"] + schema)
        try #require(await happens { watch.output.contains(#""change":"current""#) }, "\(watch.errors)")
        #expect(watch.output.contains(#""change":"added","row":{"id":"49","price":"0.25"}}"#))
        try table.remove("49")
        #expect(await happens { watch.output.contains(#""change":"removed","row":{"id":"49""#) })
        #expect(try await watch.interrupt() == 0)
    }

    @Test func `the JSON of a Codable message converts back to its bytes`() async throws {
        let shown = try await Tool.run(["inspect", "--json", "--verify", file([.filled])] + schema)
        for phrase in [#""price":"0.00001","increment":"1.5","currency":"dollar""#, #""carrier":"green""#] {
            #expect(shown.output.contains(phrase), "\(shown.output)\(shown.errors)")
        }
        for line in [shown.output, shown.output.replacing(#""0.00001""#, with: "1e-05")] {
            let path = "\(folder)/\(UUID()).raw"
            let result = try await Tool.run(["convert", "-", "--raw", path] + schema, input: Data(line.utf8))
            #expect(try FileManager.default.contents(atPath: path) == Data(SampleOrder.filled.packet()), "\(result)")
        }
    }

    @Test func `filters compare decimals and durations as numbers`() async throws {
        let path = try file(
            ["9", "10", "0.1", "-2", "0.10000000000000000001"].map { text in
                var order = SampleOrder.filled
                order.price = try #require(Decimal(string: text))
                return order
            })
        let counts = [
            "price>9": 1, "price=0.10": 1, "price>0.1": 3, "price<0": 1, "price=9|1e1": 2, "increment>=1.50": 5,
            "increment>10": 0, "case=charge": 5, "carriers=blue": 5,
        ]
        for (filter, count) in counts {
            let shown = try await Tool.run(["inspect", "--json", "-f", filter, path] + schema)
            #expect(shown.lines.count == count && shown.status != 2, "\(filter): \(shown.errors)")
        }
    }
}
