import BINFormats
import BINWeb
import BINWire
import Foundation

/// A gossip member that runs as a separate process, and is observed through its output and its HTTP API.
final class MemberProcess {
    /// One run of the process, from its start to its end. Times are in seconds since 1970.
    private struct Run {
        /// The file with the events that the process printed, one JSON object per line.
        var output: URL
        var killedAt: Double?
        /// The periods during which the process was suspended.
        var stops: [(from: Double, to: Double)] = []
    }

    /// A period during which a member owned a flag.
    struct Tenure {
        var node: Int
        var flag: String
        var fence: UInt64
        var from: Double
        /// The end of the period; nil if the member still owns the flag.
        var to: Double?
    }

    let id: Int
    private let arguments: [String]
    private let folder: URL
    private let client: GossipClient
    private var process: Process?
    private var runs: [Run] = []

    init(id: Int, arguments: [String], host: String, port: Int, folder: URL) {
        (self.id, self.arguments, self.folder) = (id, arguments, folder)
        client = GossipClient(HTTPCall(service: HostAndPort(host, port)))
    }

    deinit { process?.terminate() }

    var isRunning: Bool { process?.isRunning ?? false }

    func start() throws {
        let output = folder.appendingPathComponent("\(id)-\(runs.count).jsonl")
        try Data().write(to: output)
        let process = Process()
        // SwiftPM puts all executables into the same folder.
        process.executableURL = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
            .deletingLastPathComponent().appendingPathComponent("opensips-bin")
        process.arguments = arguments
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = try FileHandle(forWritingTo: output)
        process.standardError = FileHandle.nullDevice
        try process.run()
        self.process = process
        runs.append(Run(output: output))
    }

    func kill() {
        guard let process, isRunning else { return }
        runs[runs.count - 1].killedAt = Date().timeIntervalSince1970
        Foundation.kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }

    func pause(seconds: Double) async throws {
        guard let process, isRunning else { return }
        let start = Date().timeIntervalSince1970
        Foundation.kill(process.processIdentifier, SIGSTOP)
        defer {
            Foundation.kill(process.processIdentifier, SIGCONT)
            runs[runs.count - 1].stops.append((start, Date().timeIntervalSince1970))
        }
        try await Task.sleep(for: .seconds(seconds))
    }

    /// Returns the members that are alive or suspected in the view of this member; nil if this member does not answer.
    func present() async -> Set<Int>? {
        guard let members = await object(GossipRoute.members)?["members"]?.array else { return nil }
        return Set(
            members.filter { ["alive", "suspected"].contains($0["status"]?.string) }
                .compactMap { $0["node"]?.integer.map { Int($0) } })
    }

    /// Returns the owner of each flag in the view of this member; nil if this member does not answer.
    func owners() async -> [String: Int]? {
        guard let flags = await object(GossipRoute.owners)?["flags"]?.array else { return nil }
        var owners: [String: Int] = [:]
        for flag in flags { owners[flag["flag"]?.string ?? ""] = flag["owner"]?.integer.map { Int($0) } }
        return owners
    }

    private func object(_ path: String) async -> JSONValue? {
        guard isRunning else { return nil }
        return try? await client.object(path)
    }

    /// Returns all periods during which this member owned a flag, according to the events that it printed.
    func tenures() -> [Tenure] {
        var tenures: [Tenure] = []
        for run in runs {
            var open: [String: Tenure] = [:]
            for line in (try? String(contentsOf: run.output, encoding: .utf8))?.split(separator: "\n") ?? [] {
                guard let event = try? JSONParser.parse(Array(line.utf8)), let flag = event["flag"]?.string,
                    case .number(let digits)? = event["time"], let time = Double(digits)
                else { continue }
                switch event["event"]?.string {
                case "acquired":
                    let fence = event["fence"]?.string.flatMap { UInt64($0) } ?? 0
                    open[flag] = Tenure(node: id, flag: flag, fence: fence, from: time, to: nil)
                case "lost":
                    guard var tenure = open.removeValue(forKey: flag) else { continue }
                    // A suspended owner reports the loss of its flag only after it resumes. Its ownership counts only
                    // until the start of the suspension.
                    let stop = run.stops.first { $0.from >= tenure.from && $0.to <= time + 0.05 && time - $0.to < 1 }
                    tenure.to = stop?.from ?? time
                    tenures.append(tenure)
                default: continue
                }
            }
            for var tenure in open.values {
                tenure.to = run.killedAt
                tenures.append(tenure)
            }
        }
        return tenures
    }
}
