import Foundation
import FoundationNetworking
import TestSupport
import Testing

/// The metrics of a running member, as Prometheus reads them.
@Suite(.enabled(if: access("/usr/bin/prometheus", X_OK) == 0, "needs Debian's package prometheus")) struct MetricsTests
{
    @Test func `Prometheus reads the metrics, and finds no fault in their names and descriptions`() async throws {
        let cluster = LoopbackCluster()
        let first = try await cluster.joined()
        defer { first.send(SIGTERM) }
        let member = try RunningTool(["join", "--no-packets", "--http", "127.0.0.1:0"] + cluster.visitor(2))
        func page() -> Substring? {
            member.errors.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("http://") }
        }
        try #require(await happens { page() != nil }, "\(member.errors)")
        let address = try #require(page())
        func read(_ url: String) async throws -> String {
            String(decoding: try await URLSession.shared.data(from: try #require(URL(string: url))).0, as: UTF8.self)
        }

        let metrics = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try Data(await read(address + "metrics").utf8).write(to: metrics)
        defer { try? FileManager.default.removeItem(at: metrics) }
        let check = try RunningTool(
            ["check", "metrics"], tool: "/usr/bin/promtool", input: FileHandle(forReadingFrom: metrics))
        #expect(try await check.end() == 0, "\(check.errors)")
        #expect(check.errors.isEmpty)

        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let file = folder.appendingPathComponent("prometheus.yml")
        try Data(
            """
            global: {scrape_interval: 1s}
            scrape_configs:
              - job_name: opensips-bin
                static_configs: [{targets: ["\(address.dropFirst("http://".count).dropLast())"]}]
            """.utf8
        ).write(to: file)
        let server = "127.0.0.1:\(TestPort.next())"
        let prometheus = try RunningTool(
            [
                "--config.file=\(file.path)", "--storage.tsdb.path=\(folder.path)/data",
                "--web.listen-address=\(server)",
            ], tool: "/usr/bin/prometheus")
        var answer = ""
        let end = ContinuousClock.now + .seconds(60)
        while !answer.contains(#""node":"1""#), ContinuousClock.now < end {
            answer = (try? await read("http://\(server)/api/v1/query?query=bin_node_link_up==1")) ?? answer
            try await Task.sleep(for: .milliseconds(100))
        }
        #expect(answer.contains(#""node":"1""#), "\(answer) \(prometheus.errors)")
        #expect(try await prometheus.interrupt(SIGTERM) == 0)
        #expect(try await member.interrupt() == 0)
    }
}
