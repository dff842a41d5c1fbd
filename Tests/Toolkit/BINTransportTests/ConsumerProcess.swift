import BINWire
import Foundation
import Synchronization
import TestSupport
import Testing

/// A consumer in a process of its own, which can be killed and started again.
final class ConsumerProcess: Sendable {
    let endpoint = BINEndpoint(host: "127.0.0.1", port: TestPort.next())
    private let file = FileManager.default.temporaryDirectory.appendingPathComponent("consumer-\(UUID())")
    private let process = Mutex<pid_t?>(nil)

    deinit {
        kill()
        try? FileManager.default.removeItem(at: file)
    }

    /// The sequence numbers that each run has handled.
    var runs: [[Int32]] {
        let numbers = ((try? Data(contentsOf: file)) ?? Data()).withUnsafeBytes { Array($0.bindMemory(to: Int32.self)) }
        return numbers.split(separator: -1, omittingEmptySubsequences: false).dropFirst().map(Array.init)
    }

    /// Returns when a new run listens. The former one must have been killed.
    func start(pause microseconds: Int = 0) async throws {
        let before = runs.count
        let program: String =
            URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent().relativePath + "/ConsumerVictim"
        let arguments: [String] = [program, "\(endpoint.port)", file.path, "\(microseconds)"]
        let words = arguments.map { strdup($0) }
        defer { for word in words { free(word) } }
        var child: pid_t = 0
        try #require(posix_spawn(&child, program, nil, nil, words + [nil], environ) == 0)
        process.withLock { $0 = child }
        try #require(await happens { runs.count > before })
    }

    var isRunning: Bool { process.withLock { $0 != nil } }

    func kill() {
        process.withLock { process in
            guard let child = process.take() else { return }
            Foundation.kill(child, SIGKILL)
            waitpid(child, nil, 0)
        }
    }
}
