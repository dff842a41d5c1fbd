import BINCapture
import BINFormats
import BINWire
import Foundation
import TestSupport
import Testing

@testable import opensips_bin

@Suite struct ConvertTests {
    /// Returns the parts of a packet that a conversion must keep.
    private func essence(_ line: Substring) throws -> String {
        let object = try JSONParser.parse(Array(line.utf8))
        let output = OutputBuffer(descriptor: -1)
        for name in [
            "time", "transport", "source", "destination", "framing", "length", "version", "capability", "type",
            "fields", "routing",
        ] {
            (object[name] ?? .null).writeCompact(to: JSONWriter(output: output))
            output.append(" ")
        }
        return output.string
    }

    @Test(arguments: [
        "2.1/dialog", "2.1/usrloc", "2.2/usrloc", "2.2/dialog", "2.3/join", "2.4/sync", "2.4.2/sync", "3.0.5/sync",
        "3.1/tmrepl",
        "3.1/shtag", "3.4.18/b2b", "3.4.18/dialog-socktag", "3.4.18/presence", "3.4.18/status", "3.4.18/mid_registrar",
        "3.6.8/usrloc", "4.0.1/ratelimit", "4.0.1/usrloc-big", "4.0.1/tm-anycast", "4.0.1/cachedb_local",
        "master/dialog-socktag",
    ])
    func `the JSON of inspect converts back to the same packets`(capture: String) async throws {
        let before = try await Tool.run(["inspect", "--json", "\(Tool.captures)/\(capture).pcap"])
        let directory = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let file = directory.appendingPathComponent("again.pcap").path
        let conversion = try await Tool.run(["convert", "--pcap", file, "-"], input: Data(before.output.utf8))
        #expect(conversion.status == 0)
        #expect(conversion.errors == "")
        let after = try await Tool.run(["inspect", "--json", "--verify", file])
        #expect(after.status == 0)
        #expect(try after.lines.map(essence).sorted() == before.lines.map(essence).sorted())
    }

    @Test(.timeLimit(.minutes(5))) func `a packet is written before the input ends`() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        let (process, input) = (Process(), Pipe())
        process.executableURL = URL(fileURLWithPath: Tool.path)
        process.arguments = ["convert", "--raw", file.path, "-"]
        process.standardInput = input
        try process.run()
        defer { process.terminate() }
        let line =
            #"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1}}"#
        try input.fileHandleForWriting.write(contentsOf: Data((line + "\n").utf8))
        while (try? Data(contentsOf: file))?.count != 46 { try await Task.sleep(for: .milliseconds(20)) }
        #expect(process.isRunning)
    }

    @Test(.timeLimit(.minutes(5))) func `after a read error, the target has the packets so far`() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        var ends: [CInt] = [0, 0]
        try #require(socketpair(AF_UNIX, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0)
        let (own, input) = (
            FileHandle(fileDescriptor: ends[0]), FileHandle(fileDescriptor: ends[1], closeOnDealloc: true)
        )
        let line =
            #"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1}}"#
        try own.write(contentsOf: Data((line + "\n" + line + "\n" + line.prefix(30)).utf8))
        // Closing a socket with unread bytes makes the other end fail after its last byte.
        try input.write(contentsOf: Data([0]))
        try own.close()
        let process = Process()
        process.executableURL = URL(fileURLWithPath: Tool.path)
        process.arguments = ["convert", "--raw", file.path, "-"]
        process.standardInput = input
        process.standardError = FileHandle.nullDevice
        try process.run()
        while process.isRunning { try await Task.sleep(for: .milliseconds(20)) }
        #expect(process.terminationStatus == 1)
        #expect(try Data(contentsOf: file).count == 2 * 46)
    }

    @Test func `a packet can be written by hand`() async throws {
        let line =
            #"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1}}"#
        let result = try await Tool.run(["convert", "--raw", "-", "-"], input: Data(line.utf8))
        #expect(result.status == 0)
        #expect(result.output.utf8.count == 46)
        #expect(result.output.hasPrefix("P4CK"))
    }

    @Test func `a value for which the packet has no field is refused, not ignored`() async throws {
        let line = """
            {"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1,"nodeCount":2}}
            """
        let result = try await Tool.run(["convert", "--raw", "-", "-"], input: Data(line.utf8))
        #expect(result.status == 3)
        #expect(
            result.errors.hasSuffix("there is a value for nodeCount, which is not a field of this message\n"),
            "\(result.errors)")
    }

    @Test(arguments: [
        ("{", "expected a valid string"), ("[]", "the object has no capability"),
        (#"{"capability":"x"}"#, "the object has no type"),
        (#"{"capability":"x","type":1}"#, "is not declared"), (#"{"capability":"pua","type":1}"#, "the field presUri"),
        (#"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1}}"#, "range, and is missing"),
        (#"{"capability":"clusterer-internal","type":0,"layout":"X","fields":{}}"#, "has no layout 'X'"),
        (
            #"{"capability":"usrloc-contact-repl","type":1,"version":5,"routing":{"cluster":1,"source":1,"destination":2},"#
                + #""fields":{"domain":"location","aor":"a","label":0,"nextClabel":0,"kv":{"a":[1]}}}"#, "the field kv"
        ),
        (#"{"capability":"pua","type":1,"framing":"9"}"#, "there is no framing '9'"),
        (#"{"capability":"pua","type":1,"routing":{}}"#, "the routing lacks"),
        (
            #"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":3000000000,"reqNodeList":1}}"#,
            "sourceNodeId"
        ),
        (
            #"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":3,"reqNodeList":1},"source":"here"}"#,
            "not an address and port"
        ),
    ])
    func `a line that is not a packet is reported with its number and the reason`(line: String, words: String)
        async throws
    {
        let good = #"{"capability":"clusterer-internal","type":4,"fields":{"clusterId":1,"sourceNodeId":7}}"#
        let result = try await Tool.run(["convert", "--raw", "-", "-"], input: Data("\(good)\n\(line)\n".utf8))
        #expect(result.status == 3)
        #expect(result.output.utf8.count == 42)
        #expect(result.errors.hasPrefix("opensips-bin: line 2: "), "\(result.errors)")
        #expect(result.errors.contains(words), "\(result.errors)")
    }

    @Test(
        arguments: [
            (["convert", "-"], 2), (["convert", "--raw", "a", "--pcap", "b", "-"], 2),
            (["convert", "--raw", "-", "/nowhere/x"], 1),
        ] as [([String], Int32)])
    func `invalid arguments and unreadable files have different statuses`(arguments: [String], status: Int32)
        async throws
    {
        #expect(try await Tool.run(arguments).status == status)
    }

    @Test func `a file is not replaced by its own packets, or by none`() async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        try "not JSON".write(toFile: path, atomically: true, encoding: .utf8)
        try FileManager.default.createSymbolicLink(atPath: path + ".link", withDestinationPath: path)
        defer { for name in [path, path + ".link"] { try? FileManager.default.removeItem(atPath: name) } }
        #expect(try await Tool.run(["convert", path, "--pcap", path]).status == 2)
        #expect(try await Tool.run(["convert", path + ".link", "--raw", path]).status == 2)
        #expect(try await Tool.run(["convert", "-", "--pcap", path]).errors.contains("is left as it was"))
        #expect(try String(contentsOfFile: path, encoding: .utf8) == "not JSON")
    }

    @Test func `a value of the wrong kind is refused with what its field needs`() async throws {
        let line = try await Tool.run([
            "inspect", "--json", "--filter", "message=contact-insert", "\(Tool.captures)/4.0.1/usrloc.pcap",
        ]).lines[0]
        let result = try await Tool.run(
            ["convert", "-", "--raw", "-"], input: Data(line.replacing(#""q":-1"#, with: #""q":0.5"#).utf8))
        #expect(result.status == 3 && result.errors.contains("field q: it needs a whole number in its range, not 0.5"))
    }
}
