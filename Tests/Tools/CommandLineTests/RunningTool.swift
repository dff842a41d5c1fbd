import Foundation
import TestSupport
import Testing

/// A running process of the built tool.
final class RunningTool {
    private let process = Process()
    private let directory: URL

    init(
        _ arguments: [String], tool: String = Tool.path, input: FileHandle = .nullDevice,
        environment: [String: String] = [:]
    ) throws {
        directory = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        for name in ["output", "errors"] { try Data().write(to: directory.appendingPathComponent(name)) }
        process.executableURL = URL(fileURLWithPath: tool)
        process.arguments = arguments
        // The command reads no configuration file.
        process.environment = ProcessInfo.processInfo.environment
            .merging(["OPENSIPS_BIN_CONFIG": ""]) { $1 }.merging(environment) {
                $1
            }
        let files = try ["output", "errors"].map { [directory] in
            try FileHandle(forWritingTo: directory.appendingPathComponent($0))
        }
        // The process has its own copies. See `Tool.run`.
        defer { for file in files { try? file.close() } }
        (process.standardInput, process.standardOutput, process.standardError) = (input, files[0], files[1])
        try process.run()
    }

    deinit {
        if process.isRunning { process.terminate() }
        try? FileManager.default.removeItem(at: directory)
    }

    var output: String { text("output") }
    var errors: String { text("errors") }
    var lines: [Substring] { output.split(separator: "\n") }

    private func text(_ name: String) -> String {
        String(decoding: (try? Data(contentsOf: directory.appendingPathComponent(name))) ?? Data(), as: UTF8.self)
    }

    /// Waits until the tool listens. Returns the addresses that it reports, one per transport.
    func addresses(_ count: Int = 1) async throws -> [String] {
        let found = await happens { self.announced.count >= count }
        try #require(found, "the tool does not listen: \(errors)")
        return announced
    }

    /// Waits until a member reports that it listens. This needs `--log info`.
    func addressesLogged() async throws {
        let found = await happens { self.errors.contains("member of cluster") }
        try #require(found, "the member does not listen: \(errors)")
    }

    private var announced: [String] {
        errors.split(separator: "\n").compactMap { line in
            line.range(of: "listening on ").map { String(line[$0.upperBound...]) }
        }
    }

    func send(_ signal: Int32) { kill(process.processIdentifier, signal) }

    /// Interrupts the tool as Ctrl-C does. Returns its status.
    func interrupt(_ signal: Int32 = SIGINT) async throws -> Int32 {
        send(signal)
        return try await end()
    }

    /// Waits until the tool ends. Returns its status.
    func end(within limit: Duration = busyLimit) async throws -> Int32 {
        let ended = await happens(within: limit) { !self.process.isRunning }
        try #require(ended, "the tool does not end: \(errors)")
        return process.terminationStatus
    }
}
