import Foundation
import TestSupport
import Testing

@Suite final class OutputFileTests {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func pings(_ count: Int) -> Data {
        let line =
            #"{"capability":"clusterer-internal","type":0,"fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1}}"#
        return Data(String(repeating: line + "\n", count: count).utf8)
    }

    private func convert(_ count: Int, to name: String, as form: String = "--pcap") async throws -> Tool.Result {
        try await Tool.run(["convert", form, "\(folder)/\(name)", "-"], input: pings(count))
    }

    private func packets(in name: String) async throws -> Int {
        try await Tool.run(["inspect", "--json", "\(folder)/\(name)"]).lines.count
    }

    private var names: [String] { ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted() }

    @Test func `each earlier file of packets gets a name of its own, and new ones are private`() async throws {
        for count in 1...3 { #expect(try await convert(count, to: "x.pcap").status == 0) }
        for count in 1...2 { #expect(try await convert(count, to: "raw", as: "--raw").status == 0) }
        #expect(names == ["raw", "raw.1", "x.1.pcap", "x.2.pcap", "x.pcap"])
        #expect(try await [packets(in: "x.1.pcap"), packets(in: "x.2.pcap"), packets(in: "x.pcap")] == [1, 2, 3])
        let mode = try FileManager.default.attributesOfItem(atPath: "\(folder)/x.pcap")[.posixPermissions] as? Int
        #expect(mode == 0o600)
    }

    @Test func `a link keeps its target`() async throws {
        _ = try await convert(1, to: "x.pcap")
        try FileManager.default.createSymbolicLink(atPath: "\(folder)/link", withDestinationPath: "x.pcap")
        #expect(try await convert(2, to: "link").status == 0)
        #expect(try await [packets(in: "x.1.pcap"), packets(in: "x.pcap"), packets(in: "link")] == [1, 2, 2])
    }

    @Test(arguments: [
        ["convert", "-", "--pcap"], ["convert", "-", "--raw"], ["listen", "--tcp", "127.0.0.1:0", "--write"],
    ])
    func `a file of another kind is refused`(command: [String]) async throws {
        let path = "\(folder)/opensips.cfg"
        try "log_level=3\n".write(toFile: path, atomically: true, encoding: .utf8)
        let result = try await Tool.run(command + [path], input: pings(1))
        #expect(result.status == 1 && result.errors.contains("is not a file of packets"), "\(result.errors)")
        #expect(try String(contentsOfFile: path, encoding: .utf8) == "log_level=3\n" && names == ["opensips.cfg"])
    }

    @Test func `a second listener leaves the capture of the first alone`() async throws {
        let path = "\(folder)/x.pcap"
        let first = try RunningTool(["listen", "--tcp", "127.0.0.1:0", "--quiet", "--write", path])
        let address = try #require(try await first.addresses().first)
        #expect(try await Tool.run(["send", "--acknowledged", "--to", address], input: pings(5)).status == 0)
        let samePort = try await Tool.run(["listen", "--tcp", address.replacing("bin:", with: ""), "--write", path])
        let otherPort = try await Tool.run(["listen", "--tcp", "127.0.0.1:0", "--write", path])
        #expect(samePort.status == 1 && samePort.errors.contains("in use"), "\(samePort.errors)")
        #expect(otherPort.status == 1 && otherPort.errors.contains("another command writes"), "\(otherPort.errors)")
        #expect(try await packets(in: "x.pcap") == 5 && names == ["x.pcap"])
        #expect(try await first.interrupt() == 0)
    }
}
