import Foundation
import Testing

/// The commands print the same for a capture in several files or in a pipe as for the plain file.
@Suite struct CaptureFormTests {
    static let capture = "\(Tool.captures)/4.0.1/usrloc.pcap"
    static let commands = [
        ["inspect", "--json"], ["doctor"], ["topology"], ["tag"], ["watch"], ["contacts"],
        ["timeline", "--aor", "alice"],
    ]

    /// Writes each record of the capture to a file of its own, and passes the paths to `body`, the latest first.
    private func withRing(_ body: ([String]) async throws -> Void) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let bytes = try Data(contentsOf: URL(fileURLWithPath: Self.capture))
        var (paths, position) = ([String](), 24)
        while position < bytes.count {
            let end = position + 16 + Int(bytes[position + 8]) + Int(bytes[position + 9]) << 8
            let file = folder.appendingPathComponent("\(paths.count).pcap")
            try (bytes[..<24] + bytes[position..<end]).write(to: file)
            paths.insert(file.path, at: 0)
            position = end
        }
        try await body(paths)
    }

    @Test(arguments: commands)
    func `a capture may have more files than a process may open`(command: [String]) async throws {
        let plain = try await Tool.run(command + [Self.capture])
        try await withRing { paths in
            try #require(paths.count > 100)
            let script = ["-c", "ulimit -n 64 && exec \"$@\"", "sh", Tool.path]
            let ring = try await Tool.run(script + command + paths, tool: "/bin/sh")
            #expect(ring.output == plain.output)
            #expect(ring.errors == plain.errors)
            #expect(ring.status == plain.status)
        }
    }

    @Test(arguments: commands)
    func `a compressed pipe may repeat a file`(command: [String]) async throws {
        let plain = try await Tool.run(command + [Self.capture])
        for files in [["-"], ["-", Self.capture]] {
            let script = ["-c", "gzip < \"$0\" | \"$@\"", Self.capture, Tool.path]
            let piped = try await Tool.run(script + command + files, tool: "/bin/sh")
            #expect(piped.output == plain.output)
            #expect(piped.status == plain.status, "\(piped.errors)")
        }
    }

    @Test func `an error names the file that is not a capture`() async throws {
        let result = try await Tool.run(["doctor", Self.capture, #filePath])
        #expect(result.status == 1)
        #expect(result.errors.hasPrefix("opensips-bin: \(#filePath): this is neither pcap nor pcapng"))
    }
}
