import BINCapture
import BINMessages
import BINReplica
import Testing

@testable import BINAnalysis

@Suite struct RecordingTests {
    private func recording(_ capture: String) throws -> Recording {
        try Recording(["\(Corpus.captures)/\(capture).pcap"])
    }

    @Test func `the state of a node can be read at any time`() throws {
        let recording = try recording("4.0.1/fast-restart-nosync")
        let node = try recording.node(named: "2")
        let first = try #require(recording.nodes.firstTime)
        // Node 2 restarted 8.46 s after the first packet, and lost its contacts.
        for (seconds, count) in [(8.4, 2), (8.5, 0)] {
            let time = CaptureTime(nanosecondsSinceEpoch: first.nanosecondsSinceEpoch + Int64(seconds * 1e9))
            let state = try recording.state(of: node, at: time)
            #expect(state.replica.contacts.registered(at: ReplicaTime(time).seconds).count == count)
            #expect(state.problems.count == 0)
        }
    }

    @Test func `a timeline has the effect of each packet on each node`() throws {
        let recording = try recording("3.1/relay")
        var inserted: [String] = []
        let timeline = try recording.timeline(of: .user("alice")) { entry in
            for effect in entry.effects where effect.change.action == .inserted {
                if case .contact = effect.change.subject { inserted.append(effect.node.name) }
            }
        }
        #expect(Set(inserted) == ["1", "2", "3"])
        #expect(timeline.messages > 0)
        let end = try #require(recording.nodes.lastTime)
        for node in recording.nodes.nodes { #expect(!timeline.records(of: node, at: end).contacts.isEmpty) }
    }

    @Test func `a node refuses dialogs on sockets of other nodes`() throws {
        let recording = try recording("4.0.1/dialog")
        let state = try recording.state(of: try recording.node(named: "2"))
        #expect(state.replica.dialogs.handles.allSatisfy { state.replica.dialogs.dialog($0)?.sender == 2 })
    }

    @Test func `a node drops packets of a capability that it does not have`() throws {
        let recording = try recording("../faults/capability-missing/cluster")
        let state = try recording.state(of: try recording.node(named: "2"))
        #expect(state.replica.dialogs.handles.isEmpty)
        #expect(state.replica.contacts.count > 0)
        var actions: [String: [ReplicaChange.Action]] = [:]
        _ = try recording.timeline(of: .call("call-10@caller")) { entry in
            for effect in entry.effects { actions[effect.node.name, default: []].append(effect.change.action) }
        }
        #expect(Set(actions["2"] ?? []) == [.ignored(.missingCapability)])
        #expect(actions["3"]?.contains(.inserted) == true)
    }

    /// The links and tags that are wrong in the reports of the nodes.
    @Test func `the topology of a capture has only links on which packets arrive`() throws {
        func topology(_ fault: String) throws -> ClusterTopology {
            var captured = CapturedTopology(cluster: 1)
            try PacketAssembler.read("\(Corpus.captures)/../faults/\(fault)/cluster.pcap", into: &captured)
            return captured.topology
        }
        #expect(try topology("node-down").nodes.mapValues(\.neighbours) == [1: [2], 2: [1], 3: []])
        let oneWay = try topology("one-way-link")
        #expect(oneWay.isMutual(1, 3) && oneWay.isMutual(2, 3) && !oneWay.isMutual(1, 2))
        let idle = try topology("tag-active-nowhere")
        #expect(idle.idleTags == ["vip"] && idle.nodes.values.allSatisfy(\.tags.isEmpty) && idle.isMutual(1, 2))
    }

    @Test func `a node ended if it closed all connections, even those on which it only received`() throws {
        let recording = try Recording(["\(Corpus.captures)/../faults/no-sync-after-restart/cluster.pcap"])
        #expect(recording.nodes.restarts(of: try recording.node(named: "1")).isEmpty)
        #expect(recording.nodes.restarts(of: try recording.node(named: "2")).count == 1)
    }

    @Test(arguments: [
        ("alice", "alice", true), ("alice@lab.test", "alice", true), ("alice", "alice@lab.test", true),
        ("alice@lab.test", "sip:Alice@LAB.test", true), ("Alice", "alice", true),
        ("alice@a.test", "alice@b.test", false),
        ("alice2", "alice", false), ("sipper", "sip:per", false),
    ])
    func `a user is found by every spelling`(aor: String, user: String, isFound: Bool) {
        #expect(EnteredUser(user).has(aor) == isFound)
    }

    @Test(
        arguments: [
            ("12:01", 1_700_000_000, 1_700_049_660_000), ("22:13:21.5", 1_700_000_000, 1_700_000_001_500),
            ("2023-11-14 22:13:21", 0, 1_700_000_001_000), ("2023-11-14T22:13:21Z", 0, 1_700_000_001_000),
            ("+90", 5, 95_000),
            ("1700000000.25", 5, 1_700_000_000_250), ("tomorrow", 0, nil), ("25:00", 0, nil), ("", 0, nil),
            ("23:13:21+01", 1_700_000_000, 1_700_000_001_000), ("00:13:21+02", 1_700_000_000, 1_700_000_001_000),
            ("22:13:21Z", 1_700_000_000, 1_700_000_001_000),
            ("2023-11-14 17:13:21-0500", 0, 1_700_000_001_000), ("12:01:56+1", 0, nil),
            ("2023-11-14 22:13", 0, 1_699_999_980_000), ("2023-11-14 22:13:21 UTC", 0, 1_700_000_001_000),
            ("2023-11-14 23:13:21,5 +01:00", 0, 1_700_000_001_500), ("22:13:21 utc", 1_700_000_000, 1_700_000_001_000),
            ("Nov 14 22:13:21", 1_700_000_000, 1_700_000_001_000), ("Jan  1 00:00", 1_700_000_000, 1_704_067_200_000),
            ("Dec 31 23:59:59", 1_704_067_200, 1_704_067_199_000),
            ("Tue Nov 14 22:13:21 UTC 2023", 0, 1_700_000_001_000),
            ("+17s", 5, 22_000), ("+1m", 5, 65_000), ("+1h2min3.5s", 0, 3_723_500), ("+250ms", 0, 250),
            ("+1m30", 0, nil), ("+1:30", 0, nil), ("+1M", 0, nil), ("+", 0, nil), ("+9999999d", 0, nil),
            ("2023-02-30 10:00", 0, nil), ("Feb 30 10:00", 0, nil), ("2023-11-14 22:13.5", 0, nil),
            ("2023-11-14 22:13:21 CST", 0, nil), ("01/02/2023 10:00", 0, nil), ("2023-11-14 10:00 PM", 0, nil),
        ] as [(String, Int64, Int64?)])
    func `a moment can be entered in several forms`(text: String, first: Int64, milliseconds: Int64?) {
        let time = Moment(text, by: .utc)?.time(from: CaptureTime(nanosecondsSinceEpoch: first * 1_000_000_000))
        #expect(time.map { $0.nanosecondsSinceEpoch / 1_000_000 } == milliseconds)
    }

    @Test func `an unknown node is an error that names the others`() throws {
        let recording = try recording("4.0.1/usrloc")
        #expect(throws: RecordingError.unknownNode("7", known: ["1", "2"])) { try recording.node(named: "7") }
        #expect(throws: RecordingError.self) { try Recording(["nowhere.pcap"]) }
    }

    @Test func `the topology of a capture has links, capabilities and sharing tags`() throws {
        var captured = CapturedTopology(cluster: 1)
        try PacketAssembler.read("\(Corpus.captures)/4.0.1/clusterer-mesh3.pcap", into: &captured)
        let nodes = captured.topology.nodes
        #expect(nodes.mapValues(\.neighbours) == [1: [2, 3], 2: [1, 3], 3: [1, 2]])
        #expect(nodes.mapValues(\.tags) == [1: [], 2: ["vip1"], 3: ["vip2"]])
        #expect(nodes.values.allSatisfy { $0.capabilities.count == 4 })
    }
}

@Suite struct ContactComparisonTests {
    private func contact(_ name: String, cseq: Int32 = 1, socket: String = "") -> Contact {
        var contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.1", expires: 0)
        contact.callID = "call-\(name)"
        contact.cseq = cseq
        contact.socket = socket
        return contact
    }

    @Test func `equal contacts have no differences, in any order`() {
        let (alice, bob) = (contact("alice"), contact("bob"))
        #expect(ContactComparison([alice, bob], [bob, alice]).differences.isEmpty)
    }

    @Test func `each difference is reported, except in ignored fields`() throws {
        let newer = contact("alice", cseq: 2, socket: "udp:192.0.2.2:5060")
        let comparison = ContactComparison([contact("alice"), contact("bob")], [newer], ignoring: [.socket])
        #expect(comparison.differences.count == 2)
        guard case .fields([.cseq], _, let second) = comparison.differences[0],
            case .onlyFirst(let only) = comparison.differences[1]
        else {
            Issue.record("\(comparison.differences)")
            return
        }
        #expect(second == newer)
        #expect(only == contact("bob"))
        guard case .onlySecond(contact("bob"))? = ContactComparison([], [contact("bob")]).differences.first else {
            Issue.record("the contact of the second node is missing")
            return
        }
    }
}
