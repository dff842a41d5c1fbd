import BINCapture
import BINFormats
import BINMessages
import BINWire
import ManagementProtocol
import ServerFacts
import Testing

@testable import BINAnalysis

/// Two servers that share one kind of data, and are examined three times.
@Suite struct StoredDataTests {
    private func cluster(
        sharing capability: String, _ read: (Int32, Int, SharedList) throws -> ListReading
    ) rethrows -> ObservedCluster {
        func time(_ round: Int) -> CaptureTime {
            CaptureTime(nanosecondsSinceEpoch: Int64(1_800_000_000 + round * 2) * 1_000_000_000)
        }
        var observer = LiveClusterObserver(cluster: 1, node: 0, address: IPEndpoint(.unspecified, port: 0), at: time(0))
        for round in 0..<3 {
            for node: Int32 in [1, 2] {
                var report = ServerReport(at: time(round))
                report.links = [3 - node: "Up"]
                report.capabilities = [capability: true]
                var examination = ServerExamination()
                examination.number = Int32(round + 1)
                for list in SharedData.named(capability)?.lists ?? [] {
                    examination.lists[list.name] = try read(node, round, list)
                }
                observer.note(report, of: node)
                observer.note(examination, of: node, at: report.time)
            }
        }
        var cluster = observer.cluster()
        for node: Int32 in [1, 2] where capability != SharedData.transactions {
            cluster.nodes[node]?.sent.insert(capability)
        }
        return cluster
    }

    private func reading(_ answer: String, of list: SharedList) throws -> ListReading {
        var reading = ListReading()
        reading.add(try JSONParser.parse(Array(answer.utf8)), of: list)
        return reading
    }

    private func cache(_ value: String, of list: SharedList) throws -> ListReading {
        try reading(#"{"keys":[{"name":"pin","value":"\#(value)"}]}"#, of: list)
    }

    private func spots(_ cluster: ObservedCluster) -> [String] {
        cluster.verdict(beside: cluster.findings()).blindSpots(of: [.capability])
    }

    private func states(_ cluster: ObservedCluster) -> [Verdict.State] {
        cluster.verdict(beside: cluster.findings()).entries.filter { $0.kind == .capability }.map(\.state)
    }

    @Test(arguments: [
        (SharedData.b2bua, true), (SharedData.cache, true), (SharedData.presence, true),
        ("dispatcher-status-repl", true),
        (CapabilityName.pipes, false), (CapabilityName.profiles, false), (SharedData.transactions, false),
        ("pua", false),
    ])
    func `packets do not stand in for a comparison of stored data`(capability: String, isStored: Bool) {
        let cluster = cluster(sharing: capability) { _, _, _ in ListReading(obstacle: "it is large") }
        #expect(spots(cluster).map { $0.hasSuffix("not compared: it is large") } == (isStored ? [true] : []))
        if isStored { #expect(states(cluster) == [.unchecked, .unchecked]) }
    }

    @Test func `presence on demand has nothing to compare`() {
        let cluster = cluster(sharing: SharedData.presence) { node, _, _ in
            var reading = ListReading()
            reading.rows = ["sip:\(node)@example.com": ""]
            reading.isUnshared = node == 2
            return reading
        }
        #expect(cluster.findings().isEmpty && spots(cluster).isEmpty)
    }

    @Test(arguments: [("secret", "secret", Verdict.State.works), ("secret", "other", .broken), ("1", "2", .unchecked)])
    func `lists compare the values of the cache, and never show them`(one: String, two: String, state: Verdict.State)
        throws
    {
        let cluster = try cluster(sharing: SharedData.cache) { node, _, list in
            try cache(node == 1 ? one : two, of: list)
        }
        #expect(states(cluster) == [state, state])
        #expect(!String(describing: cluster.findings()).contains("secret"))
    }

    @Test func `a value that changes on all nodes is no difference`() throws {
        let cluster = try cluster(sharing: SharedData.cache) { node, round, list in
            try cache("v\(node)\(round)", of: list)
        }
        #expect(states(cluster) == [.works, .works])
    }

    @Test(arguments: [("", true), (#",{"state":1}"#, false)])
    func `a session that lacks a leg is critical, but one that rings is not`(leg: String, differs: Bool) throws {
        let cluster = try cluster(sharing: SharedData.b2bua) { node, _, list in
            let own = #"{"key":"1.0","BRIDGE_ENTITIES":[{"state":1},{"state":1}]},{"key":"2.0","BRIDGE_ENTITIES":[]}"#
            let copy = #"{"key":"1.0","BRIDGE_ENTITIES":[{"state":1}\#(leg)]}"#
            return try reading(#"{"Tuples":[\#(node == 1 ? own : copy)]}"#, of: list)
        }
        #expect(
            cluster.findings().map { "\($0.severity): \($0.summary)" }
                == (differs ? ["critical: Nodes 1 and 2 differ in the sessions of the B2BUA: 1.0."] : []))
    }

    @Test(arguments: [
        (RowVerdict.Outcome.equal, Verdict.State.works), (.open("a link has changed"), .unchecked),
        (.different([.init(name: "pin", own: "present", other: "missing")], count: 9), .broken),
    ])
    func `the verdict of agents overrules the lists`(outcome: RowVerdict.Outcome, state: Verdict.State) throws {
        for isLarge in [false, true] {
            let cluster = try cluster(sharing: SharedData.cache) { node, _, list in
                var reading = isLarge ? ListReading(obstacle: "it is large") : try cache("v\(node)", of: list)
                var verdict = RowVerdict()
                verdict.peers[3 - node] = outcome
                if !list.isDetail { reading.verdict = verdict }
                return reading
            }
            #expect(states(cluster) == [state, state] && cluster.findings().count == (state == .broken ? 1 : 0))
            if state == .works { #expect(cluster.disputedCapabilities == (isLarge ? [] : [SharedData.cache])) }
        }
    }

    @Test func `an agent of an earlier version leaves the values not checked, and gives no difference`() throws {
        let cluster = try cluster(sharing: SharedData.cache) { node, _, list in
            guard node == 1 || !list.isDetail else { return ListReading(obstacle: "it has no such list") }
            var reading = try cache("a", of: list)
            var verdict = RowVerdict()
            verdict.peers[2] = .open("its agent has an earlier version")
            if node == 1, !list.isDetail { reading.verdict = verdict }
            return reading
        }
        #expect(cluster.findings().isEmpty && states(cluster) == [.unchecked, .unchecked])
    }
}
