import BINCapture
import BINManagement
import BINMember
import BINMessages
import BINReplica
import BINSources
import Foundation
import OpenSIPSBIN
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

/// Runs each script in `Scenarios` against each source, with a follower as its observer, in virtual time.
///
/// | line | meaning |
/// |---|---|
/// | `given WORD…` | as the first line: see ``Stage/Given`` |
/// | `register USER on N [except M]`, `unregister …` | a change; server M misses it |
/// | `repeat USER on N M` | the phone registers at both servers, again and again |
/// | `look` | the source begins; a capture has no earlier frames |
/// | `cut N`, `mend N` | server N loses all its links without a word, and gets them back |
/// | `stop N`, `resume N` | its connections are reset; it keeps its records |
/// | `kill N`, `start N` | it loses its records, and syncs when it starts |
/// | `sync N from M` | a sync that the server asks for |
/// | `lose frames`, `keep frames` | the tap drops all frames |
/// | `publish USER` | a program joins that has a wrong address of the member, publishes a contact, and leaves |
/// | `signal of N` | server 1 passes a packet of producer N on to the member |
/// | `wait SECONDS` | time passes |
/// | `settle` | waits until the running servers are linked and synced |
/// | `SOURCE…: [gap,] current or stale[: USER…]` | the expected state; `gap` says whether there was one since the previous such line |
@Suite(.timeLimit(.minutes(10))) struct ScenarioTests {
    enum Source: String, CaseIterable { case member, servers, capture }

    private static let folder = Repository.path("Tests/Cluster/BINSourcesTests/Scenarios")
    private static let scripts = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()

    private static func lines(of script: String) throws -> [String] {
        try String(contentsOfFile: "\(folder)/\(script)", encoding: .utf8).split(separator: "\n")
            .filter { !$0.hasPrefix("#") }.map(String.init)
    }

    @Test func `each script ends with an expectation for each source`() throws {
        #expect(Self.scripts.count >= 7)
        for script in Self.scripts {
            let last = try Self.lines(of: script).reversed().prefix { $0.contains(":") }
            let named = last.flatMap { $0.prefix { $0 != ":" }.split(separator: " ") }
            #expect(named.sorted().elementsEqual(Source.allCases.map(\.rawValue).sorted(), by: ==), "\(script)")
        }
    }

    @Test(arguments: scripts, Source.allCases)
    func `a source reports what the script expects`(script: String, source: Source) async throws {
        let lines = try Self.lines(of: script)
        let given = lines.prefix(1).filter { $0.hasPrefix("given") }.flatMap { $0.split(separator: " ").dropFirst() }
        let features = Set(try given.map { try #require(Stage.Given(rawValue: String($0))) })
        try await SimulatedSite.run { site in
            let stage = Stage(given: features, on: site)
            let look = Look(source, stage)
            do {
                for id: Int32 in 1...3 { try await stage.start(id, isEmpty: false) }
                try await stage.settle()
                for line in lines.dropFirst(given.isEmpty ? 0 : 1) { try await perform(line, stage, look) }
            } catch {
                Issue.record(error)
            }
            await look.end()
            await stage.switchOffPhone()
            for id: Int32 in 1...3 { await stage.stop(id) }
        }
    }

    private func perform(_ line: String, _ stage: Stage, _ look: Look) async throws {
        let (words, parts) = (line.split(separator: " ").map(String.init), line.split(separator: ":"))
        let numbers = words.compactMap { Int32($0) }
        if parts.count > 1 {
            guard parts[0].contains(look.source.rawValue) else { return }
            let users = parts.count > 2 ? parts[2].split(separator: " ").map(String.init) : nil
            let wanted = Look.State(
                hadGap: parts[1].contains("gap"), isCurrent: parts[1].contains("current"), users: users)
            let found = try await look.wait(for: wanted)
            return try #require(wanted.admits(found), "\(line) – but the source has \(found)")
        }
        switch words[0] {
        case "register", "unregister":
            try await stage.change(
                words[1], registers: words[0] == "register", on: numbers[0], missing: numbers.dropFirst().first)
        case "publish":
            let (servers, contact) = (
                "1=\(stage.url(1)), 9=bin:192.0.2.9:1",
                Contact(aor: words[1], uri: "sip:a@192.0.2.1", expiresIn: .seconds(3600))
            )
            var options = Cluster.Options(timeout: busyLimit)
            options.skipsDownServers = true
            options.allowsDialogSync = true
            try await stage.site.host(12).run { [options] in
                try await Cluster.join(servers, as: 12, listeningOn: "\(stage.url(12))", options: options) {
                    try await $0.publish(contact)
                }
            }
        case "signal": try await stage.forwardSignal(of: numbers[0])
        case "repeat": await stage.keepRegistering(words[1], on: numbers)
        case "wait": try await Task.wait(for: .seconds(numbers[0]))
        case "look": try await look.begin()
        case "cut", "mend": await stage.setReachable(words[0] == "mend", numbers[0])
        case "stop": await stage.stop(numbers[0])
        case "kill": await stage.kill(numbers[0])
        case "resume", "start": try await stage.start(numbers[0], isEmpty: words[0] == "start")
        case "sync": await stage.sync(numbers[0], from: numbers[1])
        case "lose", "keep": stage.tap.setLosing(words[0] == "lose")
        case "settle": try await stage.settle()
        default: Issue.record("unknown line: \(line)")
        }
    }
}

/// One source with its follower.
private actor Look {
    struct State {
        var hadGap: Bool
        var isCurrent: Bool
        /// The registered users; nil if they do not matter.
        var users: [String]?

        func admits(_ found: State) -> Bool {
            found.hadGap == hadGap && found.isCurrent == isCurrent && (users ?? found.users) == found.users
        }
    }

    nonisolated let source: ScenarioTests.Source
    private let stage: Stage
    private var follower = Look.newFollower()
    private var process: SimulatedProcess?
    /// The number of gaps at the previous expectation. The gaps of a start do not count.
    private var gaps: Int?

    init(_ source: ScenarioTests.Source, _ stage: Stage) {
        self.source = source
        self.stage = stage
    }

    private static func newFollower() -> LiveFollower {
        let follower = LiveFollower(Follower(release: nil, seed: 1))
        follower.act { $0.follow([.contact]) }
        return follower
    }

    func begin() async throws {
        stage.tap.clear()
        guard source != .capture else { return }
        let host = stage.site.host(source == .member ? 9 : 1)
        let client = try ManagementClient(address: "fifo:/run/\(UUID())")
        let live: any ClusterSource = try await host.run { [source, stage] in
            if source == .member { return try MemberSource(stage.configuration(9)) }
            return try await ServerSource(following: ServerGroup([(nil, client)]))
        }
        follower.attach(to: live)
        process = host.launch { [follower] in try? await live.run { await follower.recover(from: live) } }
    }

    func end() async { await process?.stop() }

    /// Returns the state as soon as `wanted` admits it, or at the timeout.
    func wait(for wanted: State) async throws -> State {
        let end = TimePoint.now + busyLimit
        while true {
            if source == .capture { try await readCapture() }
            let (count, isCurrent, store) = follower.act {
                ($0.gapCount(of: .contact), $0.gap(in: [.contact]) == nil, $0.replica.contacts)
            }
            let users = store.registered(at: 0).compactMap { store.copy(of: $0)?.aor.name }.sorted()
            let found = State(
                hadGap: count > gaps ?? (source == .capture ? 1 : count), isCurrent: isCurrent, users: users)
            if wanted.admits(found) || .now > end {
                gaps = count
                return found
            }
            try await Task.wait(for: .milliseconds(100))
        }
    }

    private func readCapture() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try stage.tap.file.write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let capture = CaptureSource { CaptureSet([file.path], for: .streaming) }
        follower = Self.newFollower()
        follower.attach(to: capture)
        // The tap has no packet yet.
        try? await capture.observe(for: .zero)
    }
}
