import Foundation
import TestSupport

/// Runs the built command line, and waits until it ends.
struct Tool {
    struct Result {
        var status: Int32
        var output: String
        var errors: String
        var lines: [Substring] { output.split(separator: "\n") }
    }

    static let path = path(of: "opensips-bin")

    /// Returns the path of an executable of this package, which the build puts next to the test bundle.
    static func path(of name: String) -> String {
        var directory = URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent()
        for _ in 0..<4 {
            let candidate = directory.appendingPathComponent(name)
            var isDirectory: ObjCBool = false
            if FileManager.default.fileExists(atPath: candidate.path, isDirectory: &isDirectory), !isDirectory.boolValue
            {
                return candidate.path
            }
            directory.deleteLastPathComponent()
        }
        return name
    }

    static let captures = Repository.path("Tests/Corpus/captures")

    /// Waits without blocking its thread. Otherwise the time limits of other tests would end while they cannot run.
    /// - Parameter environment: variables that differ from those of the tests. By default, the command uses UTC, and reads no
    ///   configuration file.
    static func run(
        _ arguments: [String], input: Data? = nil, tool: String = path,
        environment: [String: String] = ["OPENSIPS_BIN_CONFIG": ""]
    ) async throws -> Result {
        let process = Process()
        process.environment = ProcessInfo.processInfo.environment.merging([
            "TZ": "UTC"
        ]) { $1 }.merging(environment) {
            $1
        }
        process.executableURL = URL(fileURLWithPath: tool)
        process.arguments = arguments
        let directory = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        func file(_ name: String, _ content: Data = Data()) throws -> FileHandle {
            let url = directory.appendingPathComponent(name)
            try content.write(to: url)
            return try name == "input" ? FileHandle(forReadingFrom: url) : FileHandle(forWritingTo: url)
        }
        let files = try [file("input", input ?? Data()), file("output"), file("errors")]
        // Foundation keeps an ended process with its files. With about 1,360 open ones, its next `run` can crash.
        defer { for file in files { try? file.close() } }
        (process.standardInput, process.standardOutput, process.standardError) = (files[0], files[1], files[2])
        let status: Int32 = try await withCheckedThrowingContinuation { continuation in
            process.terminationHandler = { continuation.resume(returning: $0.terminationStatus) }
            do { try process.run() } catch { continuation.resume(throwing: error) }
        }
        func text(_ name: String) throws -> String {
            String(decoding: try Data(contentsOf: directory.appendingPathComponent(name)), as: UTF8.self)
        }
        return Result(status: status, output: try text("output"), errors: try text("errors"))
    }
}

extension Data {
    /// Writes a key or a token, which commands refuse if all users can read it.
    func writePrivately(to path: String) throws {
        try write(to: URL(fileURLWithPath: path))
        chmod(path, 0o600)
    }
}
