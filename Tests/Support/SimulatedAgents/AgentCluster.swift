import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINSimulation
import BINWire
import Foundation
import OpenSIPSBIN
import Scheduling
import SimulatedHosts

/// The ways in which sites differ.
struct SiteOptions: Sendable {
    var nodes: ClosedRange<Int32> = 1...3
    /// Whether the servers have `matching_mode` 1.
    var keepsTwins = false
    /// Whether the agents can read the configuration files of their servers.
    var showsConfiguration = true
    /// Whether the agents can read the traffic. Otherwise they follow each other's logs.
    var allowsCapture = true
    /// The seconds after which servers try a failed link again.
    var nodeTimeout = 60
    /// The server that has the sharing tag `vip` at first; nil for servers without a tag.
    var tagOwner: Int32?
    /// Whether each server N has the tag `hostN`, and is a backup of the other ones.
    var hasOwnTags = false
    /// Whether the servers take SIP at ``SimulatedServer/floatingAddress``.
    var hasFloatingAddress = false
    /// The server that does so only at its own address.
    var socketlessServer: Int32?
    /// The settings of the agents.
    var settings = "heal: on"
}

/// Simulated servers with a complete agent beside each, and the phones and calls that they must have.
actor AgentCluster {
    nonisolated let options: SiteOptions
    nonisolated let network: SimulatedSite
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("agents-\(UUID())")
    private(set) var servers: [Int32: (model: SimulatedServer, process: SimulatedProcess)] = [:]
    private(set) var agents: [Int32: SimulatedAgent] = [:]
    /// The latest CSeq of each Call-ID.
    private var sequences: [String: Int32] = [:]
    private let journal = SharedValue<[String]>([])
    private let failures = SharedValue<[String]>([])

    private init(_ options: SiteOptions, _ network: SimulatedSite) {
        self.options = options
        self.network = network
    }

    /// Runs `body` in virtual time, beside linked servers without agents.
    static func run(
        _ options: SiteOptions, from unixSeconds: Int64 = SimulatedSite.usualStart,
        _ body: @Sendable (AgentCluster) async throws -> Void
    ) async throws {
        try await SimulatedSite.run(from: unixSeconds) { network in
            let site = AgentCluster(options, network)
            do {
                try await site.begin()
                try await body(site)
            } catch {
                site.failures.act { $0.append("\(error)") }
            }
            let story = await site.story
            await site.end()
            try Task.checkCancellation()
            if case let failures = site.failures.act({ $0 }), !failures.isEmpty {
                throw Failure(description: (failures + [story]).joined(separator: "\n"))
            }
        }
    }

    private func begin() async throws {
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        for id in options.nodes {
            network.host(id).allowsCapture = options.allowsCapture
            try startServer(id)
        }
        try await Task.wait(for: .seconds(10))
    }

    private func end() async {
        for agent in agents.values { agent.process.resume() }
        await withDiscardingTaskGroup { tasks in
            for process in agents.values.map(\.process) + servers.values.map(\.process) {
                tasks.addTask { await process.kill() }
            }
        }
        try? FileManager.default.removeItem(at: folder)
    }

    /// The latest lines of the script and of the agents. A failing test prints them.
    var story: String { journal.act { $0 }.suffix(200).joined(separator: "\n") }

    nonisolated func note(_ line: String) {
        let seconds = String(format: "%.1f", network.elapsed / .seconds(1))
        journal.act { $0.append("\(seconds) \(line)") }
    }

    // MARK: Programs

    @discardableResult
    func startServer(_ id: Int32, linksToPeers: Bool = true) throws -> SimulatedServer {
        let server = try SimulatedServer(id, options, folder: folder, linksToPeers: linksToPeers)
        servers[id] = (server, network.host(id).launch { try? await server.node.run() })
        network.host(id).management = server.result
        network.host(id).interface.runsServer = true
        return server
    }

    func killServer(_ id: Int32) async {
        network.host(id).management = nil
        network.host(id).interface.runsServer = false
        network.host(id).interface.unreadBytes = [:]
        await servers.removeValue(forKey: id)?.process.kill()
    }

    func startAgent(_ id: Int32, key: String = "07") throws {
        agents[id] = try SimulatedAgent(
            on: network.host(id), folder: folder.appendingPathComponent("\(id)"), key: key, settings: options.settings,
            witness: options.nodes.contains(id) ? nil : id
        ) {
            self.note("agent \(id): \($0)")
        } fail: { [failures] reason in
            failures.act { $0.append(reason) }
        }
    }

    func endAgent(_ id: Int32, isKilled: Bool) async {
        guard let process = agents.removeValue(forKey: id)?.process else { return }
        await isKilled ? process.kill() : process.stop()
    }

    // MARK: Phones and calls

    private func server(_ id: Int32) throws -> SimulatedServer {
        guard let server = servers[id]?.model else { throw Failure(description: "server \(id) does not run") }
        return server
    }

    /// Registers a phone. Its name is its Call-ID, and the part before a hyphen is its user.
    func register(_ phone: String, at id: Int32) async throws {
        let user = String(phone.prefix { $0 != "-" })
        var contact = Contact(aor: user, uri: "sip:\(user)@198.51.100.1", expiresIn: .seconds(3600))
        sequences[phone, default: 0] += 1
        contact.callID = phone
        contact.cseq = sequences[phone] ?? 1
        contact.lastModified = NodeClock.unixMilliseconds / 1000
        let server = try server(id)
        server.state.act { $0.registrations += 1 }
        await server.perform { [contact] in $0.register(contact) }
    }

    func unregister(_ phone: String, at id: Int32) async throws {
        try await server(id).perform { records in
            records.contacts.first { $0.callID == phone }.map { records.remove($0) } ?? []
        }
    }

    func call(_ callID: String, at id: Int32, tag: String? = nil) async throws {
        var call = ModelCall(callID, tag: tag)
        call.start = Int64(NodeClock.unixMilliseconds / 1000)
        call.timeout = call.start + 3600
        let bucket = Int32(sequences.count % 4096)
        sequences[callID] = 1
        try await server(id).perform { [call] in $0.invite(call, bucket: bucket) }
    }

    func hangUp(_ callID: String, at id: Int32) async throws {
        try await server(id).perform { records in
            records.dialogs.first { $0.callID == callID }.map { records.end($0) } ?? []
        }
    }

    // MARK: Judging

    /// Returns the Call-IDs of a server's contacts and calls.
    func records(on id: Int32) -> [String] {
        let records = servers[id]?.model.state.act { $0.records }
        return ((records?.contacts.map(\.callID) ?? []) + (records?.dialogs.map(\.callID) ?? [])).sorted()
    }

    /// Returns the largest number of syncs of contacts that a server has given its agent since the previous call.
    func takeSyncCount() -> Int {
        servers.values.map { $0.model.state.act { exchange(&$0.syncsForAgent, with: 0) } }.max() ?? 0
    }

    /// Waits until `faults` returns none, and fails with them after a time.
    func settle(within limit: Duration, _ faults: () async throws -> [String]) async throws {
        let end = TimePoint.now + limit
        while case let found = try await faults(), !found.isEmpty {
            guard .now < end else { throw Failure(description: found.joined(separator: "\n")) }
            try await Task.wait(for: .seconds(1))
        }
    }

    /// Waits until each server has exactly some records.
    func expectServers(have wanted: [String], within limit: Duration) async throws {
        try await settle(within: limit) {
            servers.keys.sorted().filter { records(on: $0) != wanted.sorted() }.map {
                "server \($0) has \(records(on: $0)), not \(wanted.sorted())"
            }
        }
    }

    /// Waits until the warnings and critical findings of some agents have exactly these rules.
    func expectFindings(_ rules: [String], at ids: [Int32], within limit: Duration) async throws {
        try await settle(within: limit) {
            var faults: [String] = []
            for id in ids {
                let findings = try await agents[id]?.get("/v1/findings")?.first?["findings"]?.array ?? []
                let found = findings.filter { $0["severity"] != "notice" }.compactMap { $0["rule"]?.string }
                if found != rules { faults.append("agent \(id) has \(findings.map(\.text)), not \(rules)") }
            }
            return faults
        }
    }

    /// Waits until all agents call the cluster healthy. Then all servers, and all their readers, must have the same records.
    func expectAgreement(within limit: Duration = .seconds(120)) async throws {
        try await settle(within: limit) {
            var complaints: [String] = []
            for (id, agent) in agents { complaints += try await agent.complaints().map { "agent \(id): \($0)" } }
            return complaints
        }
        try await settle(within: .seconds(3)) {
            var faults: [String] = []
            let first = records(on: options.nodes.lowerBound)
            for (id, agent) in agents {
                for (reader, copy) in try await agent.copies(of: id).merging(
                    ["server": records(on: id)], uniquingKeysWith: { $1 })
                where copy != first {
                    faults.append(
                        "the \(reader) of host \(id) has \(copy.map { "\($0)" } ?? "no current copy"), not \(first)")
                }
            }
            return faults.sorted()
        }
    }

    struct Failure: Error, CustomStringConvertible {
        let description: String
    }
}
