import Foundation
import TestSupport
import Testing

/// The doctor with configurations and logs, and hex dumps for `inspect`.
@Suite struct DoctorFileTests {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path

    private func run(_ arguments: [String], _ files: [String: String] = [:], input: String = "", status: Int32)
        async throws -> RunningTool
    {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for (name, text) in files { try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8) }
        let pipe = Pipe()
        try pipe.fileHandleForWriting.write(contentsOf: Data(input.utf8))
        try pipe.fileHandleForWriting.close()
        let tool = try RunningTool(
            arguments.map { files[$0] == nil ? $0 : "\(folder)/\($0)" }, input: pipe.fileHandleForReading)
        #expect(try await tool.end() == status, "\(tool.output) \(tool.errors)")
        return tool
    }

    @Test func `configurations are compared with their includes`() async throws {
        func script(_ node: Int) -> String {
            """
            loadmodule "dialog.so"
            modparam("clusterer", "my_node_id", \(node))
            modparam("dialog", "db_url", "mysql://sip:hush@db/sip")
            include_file "\(node).inc"
            """
        }
        var files = ["a": script(1), "b": script(2), "1.inc": #"modparam("dialog", "dialog_replication_cluster", 1)"#]
        let open = try await run(["doctor", "a", "b"], files, status: 0)
        #expect(open.errors.contains("not checked: the settings of node 2, because the include in line 4"))
        files["2.inc"] = ""
        let wrong = try await run(["doctor", "--json", "a", "b"], files, status: 3)
        #expect(
            wrong.output.hasPrefix(#"{"rule":"capability-missing","severity":"critical""#)
                && !wrong.output.contains("hush"))
        files["2.inc"] = files["1.inc"]
        #expect(
            try await run(["doctor", "--ledger", "--json", "a", "b"], files, status: 0).lines.count {
                $0.contains(#""state":"works""#)
            } == 2)
    }

    @Test func `a log is read from a pipe, and a line is explained`() async throws {
        let line = "Dec 26 07:07:50 [41] WARNING:clusterer:f: unknown source, addr: 198.51.100.7 \u{1B}[2J"
        let output = try await run(["doctor", "-"], input: line, status: 3).output
        #expect(
            output.hasPrefix("critical  two-addresses") && output.contains("198.51.100.7") && !output.contains("\u{1B}")
        )
        #expect(
            try await run(["doctor", "--explain", line], status: 0).output.hasPrefix(
                "two-addresses\n\nA node sends from"))
    }

    @Test func `a log without errors gives no comfort, and another text is refused`() async throws {
        #expect(
            try await run(["doctor", "-"], input: "NOTICE:core:main: started\n", status: 0).output.contains(
                "do not show that a cluster works"))
        #expect(
            try await run(["doctor", "-"], input: "a shopping list\n", status: 1).errors.contains(
                "no configuration or log of OpenSIPS"))
    }

    @Test(arguments: ["", "No journal files were found.\n", "-- Logs begin at Mon 2024-03-04 09:15:02 UTC. --\r\n"])
    func `a journal without entries is named`(head: String) async throws {
        let result = try await run(["doctor", "-"], input: head + "-- No entries --\n", status: 1)
        #expect(result.errors.contains("the journal has no entries"))
    }

    @Test func `the journal of the agent is refused, although it quotes a setting`() async throws {
        let line = #"Mar 04 09:15:02 sip opensips-bin[7]: opensips-bin: add modparam("clusterer", "my_node_id", 1)"#
        #expect(try await run(["doctor", "-"], input: line, status: 1).errors.contains("the log of opensips-bin"))
    }

    @Test func `inspect takes a pasted dump`() async throws {
        let dump =
            "50 34 43 4b 2e 00 00 00 01 00 12 00 "
            + Array("clusterer-internal".utf8).map { String(format: "%02x ", $0) }.joined()
        let tool = try await run(["inspect", "-"], input: dump + "\n00000000 01000000 02000000 00000000\n", status: 0)
        #expect(tool.lines.count == 1 && tool.output.contains("PING"))
    }
}
