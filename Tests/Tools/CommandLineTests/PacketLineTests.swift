import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import Foundation
import Testing

@testable import opensips_bin

@Suite struct PacketLineTests {
    /// Prints the packets of a capture that pass a filter.
    private func lines(
        _ capture: String, _ filter: String = "", width: Int?, showsSize: Bool = false
    ) throws -> [String] {
        let output = OutputBuffer(descriptor: -1)
        let columns = PacketColumns(width: width, showsSize: showsSize)
        var sink = InspectSink(
            output, .text(PacketText(output, Terminal(hasColour: false), .line, columns)),
            filter: try PacketFilter(filter.isEmpty ? [] : [filter]), interpreter: Interpreter(), verifies: false,
            statistics: false,
            flushesEachPacket: false)
        try PacketAssembler.read("\(Tool.captures)/\(capture).pcap", into: &sink)
        sink.flush()
        return output.string.split(separator: "\n").map(String.init)
    }

    @Test(
        arguments: try FileManager.default.subpathsOfDirectory(atPath: Tool.captures).filter { $0.hasSuffix(".pcap") })
    func `each packet is one line that fits the terminal`(path: String) throws {
        let capture = String(path.dropLast(5))
        let count = try lines(capture, width: nil).count
        #expect(count > 0)
        for width in [60, 80, 120, 200] {
            let lines = try lines(capture, width: width, showsSize: width == 120)
            #expect(lines.count == count)
            for line in lines {
                #expect(line.width <= width && !line.hasSuffix(" "), "\(line)")
            }
        }
    }

    @Test(arguments: [
        (0, "alice  sip:alice@10.0.0.1"), (25, "alice  sip:alice@10.0.0.1"), (24, "alice …"), (7, "alice …"),
        (6, "alice…"),
        (3, "al…"),
    ])
    func `a text is cut after a whole word`(limit: Int, expected: String) {
        #expect("alice  sip:alice@10.0.0.1".shortened(to: limit == 0 ? 99 : limit) == expected)
    }

    @Test func `wide characters count twice when a text is cut`() {
        #expect("日本語 テスト".shortened(to: 8) == "日本語 …")
        #expect("日本語".shortened(to: 4) == "日…")
    }

    @Test func `times have the local zone or UTC`() async throws {
        let file = "\(Tool.captures)/4.0.1/usrloc.pcap"
        func first(_ options: [String], _ environment: [String: String]) async throws -> String {
            let result = try await Tool.run(
                ["inspect", "--filter", "aor=alice"] + options + [file], environment: environment)
            return String(result.lines.first ?? "")
        }
        #expect(try await first([], ["TZ": "Europe/Berlin"]).hasPrefix("2026-11-22 12:12:02.050572+01  1 → 2  "))
        #expect(try await first([], ["TZ": "Asia/Kolkata"]).hasPrefix("2026-11-22 16:42:02.050572+05:30  "))
        #expect(try await first(["--utc"], ["TZ": "Europe/Berlin"]).hasPrefix("2026-11-22 11:12:02.050572Z  "))
        #expect(try await first(["--utc"], ["COLUMNS": "80"]).hasPrefix("11:12:02.050Z  1 → 2  aor-insert"))
    }

    @Test func `all commands print and read times of the same zone`() async throws {
        let file = "\(Tool.captures)/4.0.1/usrloc.pcap"
        let berlin = ["TZ": "Europe/Berlin"]
        func output(_ arguments: [String], _ environment: [String: String] = berlin) async throws -> String {
            try await Tool.run(arguments, environment: environment).output
        }
        #expect(
            try await output(["timeline", file, "--aor", "alice"]).hasPrefix("2026-11-22 12:12:02.050572+01  1 → 2  "))
        let contacts = try await output(["contacts", file, "--at", "12:12:04"])
        #expect(contacts.contains("2026-11-22 12:22:02+01"))
        #expect(try await output(["contacts", file, "--at", "2026-11-22 12:12:04"]) == contacts)
        #expect(try await output(["contacts", file, "--at", "11:12:04Z"]) == contacts)
        #expect(try await output(["contacts", file, "--at", "11:12:04", "--utc"]).contains("2026-11-22 11:22:02Z"))
        let filter = ["inspect", file, "--filter"]
        let packets = try await output(filter + ["time>12:12:04 && time<=2026-11-22 12:12:05"])
        #expect(!packets.isEmpty)
        #expect(try await output(filter + ["time>11:12:04Z && time<=2026-11-22 11:12:05Z"]) == packets)
        let fault = "\(Tool.captures)/../faults/one-way-link/cluster.pcap"
        #expect(try await output(["doctor", fault]).contains("since     2026-12-17 09:15:24+01"))
    }

    @Test(
        arguments: [
            ([], [:], false), (["--color", "always"], [:], true), (["--color", "always"], ["NO_COLOR": "1"], true),
            (["--color", "never"], [:], false), (["--color", "auto"], [:], false),
        ] as [([String], [String: String], Bool)])
    func `colors are used only on request or on a terminal`(
        options: [String], environment: [String: String], expected: Bool
    ) async throws {
        let file = "\(Tool.captures)/2.1/usrloc.pcap"
        let result = try await Tool.run(["inspect"] + options + [file], environment: environment)
        #expect(result.output.contains("\u{1B}[") == expected)
    }
}
