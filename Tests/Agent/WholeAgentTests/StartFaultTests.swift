import BINCluster
import BINFormats
import BINMember
import BINTransport
import BINWire
import Foundation
import ManagementProtocol
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// Each resource that fails at the start is a finding, stops no other duty, and is used as soon as its fault ends.
@Suite(.timeLimit(.minutes(30))) struct StartFaultTests {
    private static let all: [Int32] = [1, 2, 3]
    private static let healAcrossCut = [
        "cut 2", "reset 1 2", "reset 3 2", "register ann at 1", "wait 30", "mend", "expect ann within 90",
    ]
    private var options: SiteOptions {
        var options = SiteOptions()
        options.tagOwner = 1
        options.settings = "heal: on\ntags: [{name: vip, preference: [1, 2, 3]}]\nfailover: {sip: none}"
        return options
    }

    enum FileFault: CaseIterable {
        case damagedMirror, blockedLog, missingFolder

        var rules: Set<String> {
            switch self {
            case .damagedMirror: ["mirror-stopped"]
            case .blockedLog: ["healing-stopped"]
            case .missingFolder: ["mirror-stopped", "healing-stopped", "storage-failure"]
            }
        }

        var step: String { self == .damagedMirror ? "mirror" : self == .blockedLog ? "heal" : "files" }

        /// Puts something in the place of a file or of the folder, and returns that place.
        func cause(in folder: URL, of id: Int32) throws -> URL {
            let name = self == .damagedMirror ? "mirror.db" : "agent-1-\(id).db"
            let place = self == .missingFolder ? folder : folder.appendingPathComponent(name)
            try FileManager.default.removeItem(at: place)
            for suffix in ["-wal", "-shm"] { try? FileManager.default.removeItem(atPath: place.path + suffix) }
            if self == .blockedLog {
                try FileManager.default.createDirectory(at: place, withIntermediateDirectories: false)
            } else {
                try Data(count: 9000).write(to: place)
            }
            return place
        }
    }

    @Test(arguments: FileFault.allCases)
    func `a file fails on all hosts, and tag and healing do not wait for it`(fault: FileFault) async throws {
        try await AgentCluster.run(options) { site in
            try await Player.play(["agents"], at: site)
            var places: [URL] = []
            for id in Self.all { places.append(try fault.cause(in: try await site.stopForFolder(id), of: id)) }
            for id in Self.all { try await site.startAgent(id) }
            try await site.expectLease(at: 1)
            try await site.expectRules(fault.rules, at: 1)
            #expect(try await site.firstStep(at: 1) == fault.step)
            try await Player.play(Self.healAcrossCut, at: site)
            for place in places { try FileManager.default.removeItem(at: place) }
            try await site.expectAgreement()
            for place in places { #expect(FileManager.default.fileExists(atPath: place.path)) }
        }
    }

    @Test func `a folder that is removed later is filled again`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            try await Player.play(["agents", "register ann at 1", "agree"], at: site)
            let folder = try #require(await site.agents[1]).folder
            try FileManager.default.removeItem(at: folder)
            try await Player.play(["wait 30", "agree"], at: site)
            #expect(try Data(contentsOf: folder.appendingPathComponent("agent-1-1.db-wal")).contains(Data("ann".utf8)))
        }
    }

    @Test func `a log with a changed bit is set aside, and healing goes on`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents", "register bob at 2", "wait 5", "unregister bob at 2", "wait 5"], at: site)
            let file = try await site.stopForFolder(2).appendingPathComponent("agent-1-2.db")
            var bytes = try Data(contentsOf: file)
            for range in bytes.ranges(of: Data("198.51.100.1".utf8)) { bytes[range.lowerBound] ^= 2 }
            try bytes.write(to: file)
            try await site.startAgent(2)
            try await site.expectRules(["storage-failure"], at: 1)
            #expect(try await site.firstStep(at: 2) == "files")
            try await Player.play(["wait 20"] + Self.healAcrossCut, at: site)
            let aside = file.appendingPathExtension("damaged")
            #expect(try Data(contentsOf: aside) == bytes)
            try FileManager.default.removeItem(at: aside)
            try await site.expectAgreement()
        }
    }

    enum PortFault: CaseIterable { case gossipStream, gossipDatagrams, loopback }

    @Test(arguments: PortFault.allCases)
    func `another program has a port, and the mirror does not wait for it`(fault: PortFault) async throws {
        try await AgentCluster.run(options) { site in
            let host = site.network.host(3)
            let gossip = BINEndpoint(host: "\(host.address)", port: 5581)
            let other = host.launch {
                if fault == .gossipDatagrams {
                    try? await Current.network.bind(to: gossip, .init(), inbox: PacketInbox()).run()
                } else {
                    let end = fault == .loopback ? BINEndpoint(host: "127.0.0.1", port: 5566) : gossip
                    try? await Current.network.listen(on: end, .init(), inbox: PacketInbox()).run()
                }
            }
            try await Task.wait(for: .seconds(1))
            for id in Self.all { try await site.startAgent(id) }
            try await site.expectLease(at: 1)
            try await site.expectFinding(
                fault == .loopback ? "missing-loopback-node" : "failover-stopped", "address already in use", at: 3)
            // Failover runs only with the ports of the gossip, which a second agent on this host would not get.
            #expect(try await (site.agents[3]?.get("/failover") != nil) == (fault == .loopback))
            try await Player.play(["register ann at 1"], at: site)
            try await site.settle(within: .seconds(60)) {
                try await site.agents[3]?.copies(of: 3)["mirror"] == ["ann"] ? [] : ["the mirror lacks ann"]
            }
            await other.kill()
            try await site.expectAgreement()
        }
    }

    @Test func `a backup without its loopback node does not keep the tag from its first owner`() async throws {
        var options = options
        // No server has the tag.
        options.tagOwner = 99
        try await AgentCluster.run(options) { site in
            let other = site.network.host(3).launch {
                try? await Current.network.listen(on: SimulatedServer.loopbackNode.url, .init(), inbox: PacketInbox())
                    .run()
            }
            try await Task.wait(for: .seconds(1))
            for id in Self.all { try await site.startAgent(id) }
            try await site.expectLease(at: 1)
            await other.kill()
        }
    }

    @Test func `the capture fails, and the logs of the agents stand in`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            site.network.host(2).captureFailure = "No buffer space available"
            for id: Int32 in [1, 2] { try await site.startAgent(id) }
            try await site.expectFinding("failed-duty", "No buffer space", at: 1)
            try await Player.play(["register ann at 1"], at: site)
            try await site.settle(within: .seconds(60)) {
                try await site.agents[2]?.copies(of: 2)["API"] == ["ann"] ? [] : ["the agent lacks ann"]
            }
            site.network.host(2).captureFailure = nil
            try await site.expectAgreement()
        }
    }

    @Test func `a witness, and an agent without its server, report their folders and vote`() async throws {
        var options = SiteOptions(nodes: 1...2)
        options.tagOwner = 1
        options.settings = """
            tags: [{name: vip, preference: [1, 2]}]
            failover: {sip: none, witnesses: [{id: 3, ip: \(SimulatedSite.address(of: 3))}]}
            """
        try await AgentCluster.run(options) { site in
            for id in Self.all { try await site.startAgent(id) }
            try await site.expectLease(at: 1)
            var places: [URL] = []
            for id: Int32 in [2, 3] {
                places.append(try FileFault.missingFolder.cause(in: try await site.stopForFolder(id), of: id))
            }
            await site.killServer(2)
            try await Task.wait(for: .seconds(20))
            for id: Int32 in [2, 3] { try await site.startAgent(id) }
            try await site.expectRules(["storage-failure", "silent-server"], at: 2)
            try await site.expectRules(["storage-failure"], at: 3)
            #expect(try await site.firstStep(at: 3) == "files")
            try await site.expectLease(at: 1)
            for place in places { try FileManager.default.removeItem(at: place) }
            try await site.startServer(2)
            try await site.expectFindings([], at: Self.all, within: .seconds(120))
        }
    }
}

extension AgentCluster {
    fileprivate func stopForFolder(_ id: Int32) async throws -> URL {
        let folder = try #require(agents[id]).folder
        await endAgent(id, isKilled: false)
        return folder
    }

    private func troubles(at id: Int32) async throws -> [JSONValue] {
        (try await agents[id]?.get("/v1/findings")?.first?["findings"]?.array ?? []).filter {
            $0["severity"] != "notice"
        }
    }

    fileprivate func expectRules(_ rules: Set<String>, at id: Int32) async throws {
        try await settle(within: .seconds(60)) {
            let found = try await troubles(at: id)
            return Set(found.compactMap { $0["rule"]?.string }) == rules ? [] : ["agent \(id) has \(found.map(\.text))"]
        }
    }

    fileprivate func expectFinding(_ rule: String, _ words: String, at id: Int32) async throws {
        try await settle(within: .seconds(30)) {
            let found = try await troubles(at: id)
            let isThere = found.contains {
                $0["rule"]?.string == rule && $0["summary"]?.string?.contains(words) == true
            }
            return isThere ? [] : ["agent \(id) has \(found.map(\.text))"]
        }
    }

    fileprivate func expectLease(at id: Int32) async throws {
        try await settle(within: .seconds(40)) {
            let tag = try await agents[id]?.get("/failover")?.first?["tags"]?.array?.first
            return tag?["owner"]?.int32 != nil ? [] : ["the tag has no owner: \(tag?.text ?? "")"]
        }
    }

    /// Returns the name of the step whose remedy `agent check` prints.
    fileprivate func firstStep(at id: Int32) async throws -> String? {
        let steps = try await agents[id]?.get("/v1/nodes")?.first?["view"]?["steps"]?.array
        return steps?.first { $0["next"]?.array != nil }?["name"]?.string
    }
}
