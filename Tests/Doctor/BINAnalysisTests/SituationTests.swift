import BINCapture
import BINMessages
import BINReplica
import BINWire
import Foundation
import Testing

@testable import BINAnalysis

func situation(_ name: String) -> String {
    FaultRecording.folder.deletingLastPathComponent().appendingPathComponent("situations/\(name).pcap").path
}

func observed(_ file: String) throws -> ObservedCluster {
    try #require(try Recording([file]).observedCluster())
}

/// Recordings of real servers. The expected values are those that the servers themselves showed.
@Suite struct SituationTests {
    @Test(arguments: [
        // Five calls without a tag; each server gave 10 as the size of their profile.
        ("calls-counted-twice", ["calls-counted-twice"], "profiles caller and calls"),
        ("calls-without-owner", ["tag-active-nowhere"], "sharing tag vip"),
        // Only one node gets answers to its probes.
        ("gateway-disputed", ["disputed-gateway"], "sip:gw1@127.0.34.200:6000 in group 1"),
        // Two of 720 requests got through.
        ("pipe-starved", ["full-pipe"], "pipe inbound"),
        // The capture begins with the first of four starts.
        ("restart-loop", ["restart-loop"], "Node 2 starts again and again: 3 times"),
        // The link 1–2 was cut while node 2 took the tag.
        ("tag-active-twice", ["lost-updates", "tag-active-twice"], "vip is active on nodes 1 and 2"),
        ("joining-drops-calls", ["foreign-dialog-socket", "sync-drops-calls", "not-synced"], "Node 1 dropped 8 calls"),
        // Node 3 was disabled: it lacked 14 of 21 phones, and the others called its links up.
        ("disabled-node", ["mute-node"], "Node 3 takes the packets of nodes 1 and 2"),
        // A firewall rejects both directions, which both servers listed as not up.
        ("rejected-link", ["missing-link"], "Nodes 1 and 3 run, but have no link"),
        // Node 3 lacked 15 of 21 phones.
        ("other-table", ["different-settings"], "aliases on node 3; location on nodes 1 and 2"),
        // Node 3 reports every 15 s.
        ("slow-pipe-reports", ["different-settings"], "more than 10 s on node 3"),
        // In the last four, a firewall on host 2 broke the link, and host 1 was recorded. The servers had their default timers.
        ("port-dropped", ["failed-connection"], "10.79.0.2:5555 get no answer"),
        ("connections-closed", ["dropped-connection"], "are accepted, and closed at once"),
        ("translated-address", ["two-addresses"], "come from 10.79.0.22, but node 1 looks for it at 10.79.0.2"),
        ("large-segments-lost", ["small-mtu", "full-pipe"], "Large packets from node 1 to node 2"),
    ])
    func `a fault is named`(name: String, rules: [String], words: String) throws {
        let findings = try observed(situation(name)).findings()
        #expect(findings.map(\.rule) == rules)
        #expect(findings.contains { $0.summary.contains(words) && $0.severity > .notice }, "\(findings.map(\.summary))")
    }

    @Test(arguments: ["pipe", "tagged-calls", "sql-restart", "two-addresses", "two-clusters"])
    func `a healthy cluster gets no warning`(name: String) throws {
        #expect(try observed(situation("healthy-\(name)")).findings().filter { $0.severity > .notice } == [])
    }

    @Test func `a refused probe from the host of a node is not a failed link`() throws {
        var cluster = try observed(situation("healthy-pipe"))
        let address = try #require(cluster.nodes[2]?.address)
        var (state, attempts) = (ObservedConnections(), Attempts(at: cluster.period.lowerBound))
        attempts.add(cluster.end)
        state.refused = attempts
        let server = IPEndpoint(address, port: 5555)
        cluster.paths.append(ConnectionPath(client: address, server: server, state: state, from: 2, to: 2))
        #expect(state.failure != nil && cluster.findings().filter { $0.severity > .notice } == [])
    }

    @Test func `the repairs of an agent are not taken for an old release`() throws {
        // Three servers of 3.6.8 just after a split, recorded on the host of node 1.
        #expect(try observed(situation("agent-repairs")).findings().filter { $0.severity > .notice } == [])
    }

    @Test func `a dispute ends in a live cluster soon after its last packet, and stays in a capture`() throws {
        let cluster = try observed(situation("gateway-disputed"))
        func disputes(after seconds: Int64, isLive: Bool) -> Int {
            var later = cluster
            later.isCaptured = !isLive
            let end = CaptureTime(nanosecondsSinceEpoch: cluster.end.nanosecondsSinceEpoch + seconds * 1_000_000_000)
            later.period = cluster.period.lowerBound...end
            return later.findings(by: [.disputedGateway]).count
        }
        #expect([0, 115].map { disputes(after: $0, isLive: true) } == [1, 0])
        #expect(disputes(after: 115, isLive: false) == 1)
    }

    @Test func `packets alone justify no new row in the table of nodes`() throws {
        let findings = try observed(FaultRecording(name: "half-configured-node").capture).findings()
        let finding = try #require(findings.first { $0.isOf(.halfConfiguredNode) })
        #expect(!finding.commands.contains { $0.contains("INSERT") } && finding.remedy.hasPrefix("See whether"))
    }

    @Test func `a server that waits for its sync needs it beside agents, too`() throws {
        var cluster = try observed(situation("joining-drops-calls"))
        cluster.isHealed = true
        let finding = try #require(cluster.findings().first { $0.rule == "not-synced" })
        #expect(!finding.remedy.contains("the agents heal"))
    }

    @Test func `beside an agent that heals, no sync is advised`() throws {
        var cluster = try observed(situation("tag-active-twice"))
        #expect(cluster.findings().flatMap(\.commands).contains { $0.contains("cluster_sync") })
        cluster.isHealed = true
        let commands = cluster.findings().flatMap(\.commands)
        #expect(commands.contains("opensips-bin status") && !commands.contains { $0.contains("cluster_sync") })
        #expect(try observed(situation("agent-repairs")).isHealed)
    }

    @Test func `a profile of another kind is named beside the crash that it causes`() throws {
        let summaries = try observed(situation("other-profile-kind")).findings().map(\.summary)
        #expect(summaries.contains { $0.hasPrefix("The kind of the profile caller differs") }, "\(summaries)")
    }

    @Test func `a tag with two owners is listed on both`() throws {
        var captured = CapturedTopology(cluster: 1)
        try PacketAssembler.read(situation("tag-active-twice"), into: &captured)
        #expect(captured.topology.nodes.filter { $0.value.tags == ["vip"] }.keys.sorted() == [1, 2])
    }

    @Test func `phones of another table are a doubt`() throws {
        let cluster = try observed(situation("other-table"))
        #expect(cluster.doubts(about: CapabilityName.contacts, on: 1, at: cluster.end).count == 1)
    }

    @Test func `the guide lists each rule under an invariant`() throws {
        let root = (0..<3).reduce(FaultRecording.folder) { folder, _ in folder.deletingLastPathComponent() }
        let guide = try String(contentsOf: root.appendingPathComponent("Guides/findings.md"), encoding: .utf8)
        let table = guide.split(separator: "\n").filter { $0.hasPrefix("|") }.joined()
        #expect(DiagnosticRule.all.map(\.name).filter { !table.contains("`\($0)`") } == [])
    }

    @Test func `a start from a database is a doubt, not a loss`() throws {
        let cluster = try observed(situation("healthy-sql-restart"))
        let doubts = [1, 2].map { cluster.doubts(about: CapabilityName.contacts, on: $0, at: cluster.end) }
        #expect(doubts == [[], ["node 2 started without a sync, and may have more contacts from a database"]])
        let synced = try observed(FaultRecording(name: "healthy-restart").capture)
        #expect(synced.blindSpots(beside: []) == [])
    }

    @Test func `a sender keeps the contact ids that it sent`() throws {
        let recording = try Recording([situation("contact-id-of-sender")])
        let contacts = try recording.state(of: recording.node(named: "1")).replica.contacts
        var ids: Set<UInt64> = []
        contacts.forEachAoR {
            ids.formUnion(contacts.contacts(of: $0).compactMap { contacts.copy(of: $0)?.record.contactID })
        }
        #expect(
            ids == [
                2_539_748_714_860_277_032, 2_539_607_977_371_921_105, 2_539_819_083_604_454_314,
                2_539_678_346_116_100_613,
            ])
    }

    @Test func `a node without capabilities holds nothing`() throws {
        let recording = try Recording([situation("front-node-holds-nothing")])
        #expect(try recording.nodes.nodes.map { try recording.state(of: $0).replica.dialogs.count } == [0, 10, 10])
    }

    @Test func `data alone show the nodes of a cluster`() throws {
        var sink = CapturedTopology(cluster: 1)
        try PacketAssembler.read(situation("topology-with-counters"), into: &sink)
        #expect(sink.topology.isMutual(1, 2))
    }

    @Test(arguments: [([12, 12, 6, 6], Finding.Severity.notice), ([12, 12, 6], .warning)])
    func `equal groups of nodes may be the sites of a federation`(counts: [Int], severity: Finding.Severity) {
        let now = CaptureTime(nanosecondsSinceEpoch: 0)
        var cluster = ObservedCluster(period: now...now)
        for (index, count) in counts.enumerated() {
            var report = ServerReport(at: now)
            (report.capabilities, report.contacts) = ([CapabilityName.contacts: true], count)
            cluster.live.servers[Int32(index + 1)] = report
        }
        #expect(Set(cluster.findings(by: [.differentData]).map(\.severity)) == [severity])
    }
}

@Suite struct RemedyTests {
    private func commands(_ release: Release?, _ change: (inout ObservedCluster) -> Void) -> [String] {
        let now = CaptureTime(nanosecondsSinceEpoch: 0)
        var cluster = ObservedCluster(period: now...now)
        for id: Int32 in [1, 2] {
            cluster.nodes[id] = ObservedCluster.Node(id: id)
            cluster.nodes[id]?.releases = release.map(ReleaseSet.init) ?? .all
            cluster.live.servers[id] = ServerReport(at: now)
        }
        change(&cluster)
        return cluster.findings().flatMap(\.commands)
    }

    private func difference(_ capability: String, missing: [String], surplus: [String]) -> (inout ObservedCluster) ->
        Void
    {
        {
            $0.live.differences = [
                .init(node: 1, capability: capability, time: $0.end, missing: missing, surplus: surplus, count: 1)
            ]
        }
    }

    @Test func `a command has the name that its release knows`() {
        let lack = difference(CapabilityName.contacts, missing: ["alice"], surplus: [])
        #expect(commands(Release(3, 6, 0), lack) == ["opensips-cli -x mi ul_cluster_sync"])
        #expect(commands(Release(4, 0, 1), lack) == ["opensips-cli -x mi usrloc:cluster_sync"])
        #expect(commands(nil, lack).count == 2)
    }

    @Test(arguments: [(CapabilityName.contacts, "opensips-bin diff"), (CapabilityName.dialogs, "opensips-bin dialogs")])
    func `beside agents, no remedy makes a server list its records`(capability: String, command: String) {
        let found = commands(nil) {
            difference(capability, missing: [], surplus: ["alice"])(&$0)
            $0.live.hasAgents = true
        }
        #expect(found == [command])
    }

    @Test func `no remedy deletes what only one node has`() {
        let release = Release(3, 6, 0)
        let phone = difference(CapabilityName.contacts, missing: [], surplus: ["alice"])
        #expect(commands(release, phone) == ["opensips-cli -x mi ul_dump brief=1"])
        let call = difference(CapabilityName.dialogs, missing: ["a"], surplus: ["b"])
        #expect(commands(release, call) == ["opensips-cli -x mi dlg_list"])
    }

    @Test(arguments: [("a'; reboot #/1", #"'a'\''; reboot #/1'"#), ("-x/1", "tag=-x/1"), ("vip/1", "vip/1")])
    func `a name from the wire is one word of a command`(tag: String, word: String) {
        let found = commands(Release(3, 6, 0)) { for id: Int32 in [1, 2] { $0.live.servers[id]?.tags[tag] = true } }
        #expect(found == ["opensips-cli -x mi clusterer_shtag_set_active \(word)"])
    }
}
