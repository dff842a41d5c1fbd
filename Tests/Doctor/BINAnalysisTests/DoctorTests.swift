import BINCapture
import BINMessages
import BINWire
import Foundation
import Testing

@testable import BINAnalysis

/// A recording of real servers with one known fault, or with none.
struct FaultRecording: CustomTestStringConvertible, Sendable {
    let name: String

    static let folder = URL(fileURLWithPath: Corpus.captures).deletingLastPathComponent().appendingPathComponent(
        "faults")

    static let all = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []).sorted().map {
        FaultRecording(name: $0)
    }

    var testDescription: String { name }
    var capture: String { FaultRecording.folder.appendingPathComponent("\(name)/cluster.pcap").path }

    /// The file `truth.json`.
    struct Truth: Decodable {
        struct Place: Decodable {
            var node: Int32?
            var link: [Int32]?
            var capability: String?
            var tag: String?
        }

        var fault: String?
        var `where`: Place
    }

    /// Returns the name of the fault and its place; nil if nothing is wrong.
    func fault() throws -> (rule: String, place: Finding.Place)? {
        let file = FaultRecording.folder.appendingPathComponent("\(name)/truth.json")
        let truth = try JSONDecoder().decode(Truth.self, from: Data(contentsOf: file))
        let link = truth.where.link.map { NodePair($0[0], $0[1]) }
        let place = Finding.Place(
            node: truth.where.node, link: link, capability: truth.where.capability, tag: truth.where.tag)
        return truth.fault.map { ($0, place) }
    }
}

/// Passes on only what happens in one part of a capture.
private struct Extract: PacketSink {
    var observer = ClusterObserver()
    /// In seconds since the first event.
    let period: Range<Double>
    private var start: CaptureTime?

    init(_ period: Range<Double>) { self.period = period }

    private mutating func contains(_ origin: PacketOrigin) -> Bool {
        start = start ?? origin.time
        return period.contains(origin.time.seconds(since: start ?? origin.time))
    }

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        if contains(origin) { observer.receive(bytes, header, from: origin) }
    }

    mutating func ended(from origin: PacketOrigin) { if contains(origin) { observer.ended(from: origin) } }

    mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
        if contains(origin) { observer.connection(event, from: origin) }
    }
}

private func findings(in capture: String, _ period: Range<Double> = 0..<1e9) throws -> [Finding] {
    var extract = Extract(period)
    try PacketAssembler.read(capture, into: &extract)
    return try #require(extract.observer.cluster()).findings()
}

@Suite struct DoctorTests {
    @Test func `there are recordings`() { #expect(FaultRecording.all.count >= 21) }

    @Test func `a one-way link says whether connections or data get no answer`() throws {
        var extract = Extract(0..<1e9)
        try PacketAssembler.read(FaultRecording(name: "one-way-link").capture, into: &extract)
        var cluster = try #require(extract.observer.cluster())
        let (pair, lost) = (NodePair(2, 1), cluster.connections[NodePair(2, 1)]?.lost)
        for (requests, words) in [(nil, "without acknowledgement"), (lost, "get no answer")] {
            (cluster.connections[pair]!.unanswered, cluster.connections[pair]!.unacknowledged) = (requests, lost)
            #expect(cluster.findings().first?.evidence.first?.text.contains(words) == true)
        }
    }

    @Test(arguments: FaultRecording.all)
    func `a recorded fault is the only finding, and has its place`(recording: FaultRecording) throws {
        let findings = try findings(in: recording.capture)
        guard let fault = try recording.fault() else {
            #expect(findings.isEmpty, "\(findings.map(\.summary))")
            return
        }
        #expect(findings.map(\.rule) == [fault.rule])
        #expect(findings.first?.place == fault.place)
        let finding = try #require(findings.first)
        #expect(!finding.evidence.isEmpty && !finding.effect.isEmpty && !finding.remedy.isEmpty)
        // Commands are ready to be copied.
        #expect(!finding.commands.contains { $0.contains("…") || $0.contains("ADDRESS") }, "\(finding.commands)")
        #expect(finding.severity > .notice)
    }

    @Test(arguments: [
        ("different-aor-format", 14.0), ("different-pipe-limits", 14), ("flapping-node", 14),
        ("foreign-dialog-socket", 14),
        ("half-configured-node", 14), ("incompatible-releases", 14), ("node-down", 14), ("one-way-link", 17),
        ("vanishing-phones", 14), ("wrong-cluster-id", 14), ("wrong-url", 14),
    ])
    func `a capture may start after the fault`(name: String, start: Double) throws {
        let recording = FaultRecording(name: name)
        let fault = try #require(try recording.fault())
        let findings = try findings(in: recording.capture, start..<1e9)
        #expect(findings.map(\.rule) == [fault.rule])
        #expect(findings.first?.place == fault.place)
    }

    @Test(arguments: ["healthy-3", "healthy-join", "healthy-mixed", "healthy-restart"], [3.0, 6, 10, 14, 20, 24])
    func `a later start of the capture causes no finding`(name: String, start: Double) throws {
        let findings = try findings(in: FaultRecording(name: name).capture, start..<1e9)
        #expect(findings.isEmpty, "\(findings.map(\.summary))")
    }

    /// The true findings in recordings that were made for other purposes.
    private static let known: [String: [String]] = [
        // Calls on the own socket of one node.
        "2.3/dialog": ["foreign-dialog-socket"], "3.6.8/dialog": ["foreign-dialog-socket"],
        "4.0.1/dialog": ["foreign-dialog-socket"],
        // No node has the flag "seed". In some, node 2 is killed at the end.
        "2.4.2/cluster": ["node-down", "no-seed"], "2.4/cluster": ["node-down", "no-seed"],
        "3.0.5/cluster": ["node-down", "no-seed"], "3.1/cluster": ["node-down", "no-seed"],
        "2.4.2/dialog": ["no-seed", "foreign-dialog-socket"],
        "2.4/dialog": ["no-seed", "foreign-dialog-socket"],
        "3.0.5/dialog": ["no-seed", "foreign-dialog-socket"], "3.1/dialog": ["no-seed", "foreign-dialog-socket"],
        "2.4.2/join": ["no-seed"], "2.4/join": ["no-seed"], "3.0.5/join": ["no-seed"], "3.1/join": ["no-seed"],
        "2.4/status": ["no-seed"], "2.4/status_probing": ["no-seed"], "3.1/status": ["no-seed"],
        // A node is killed, is never started, or hangs after another one was removed.
        "3.1/join_nodb": ["node-down"],
        // Nodes 1 and 3 reach each other only through node 2.
        "3.1/relay": ["missing-link", "calls-counted-twice", "node-down"],
        "3.4.18/clusterer-remove3": ["node-down"],
        // Both nodes count each call that has no tag.
        "3.0.5/dialog_ping": ["calls-counted-twice"], "3.2.0/dialog-socktag": ["calls-counted-twice"],
        "3.2.19/dialog-socktag": ["calls-counted-twice"], "3.3.10/dialog-socktag": ["calls-counted-twice"],
        "3.4.18/dialog-socktag": ["calls-counted-twice"], "3.5.9/dialog-socktag": ["calls-counted-twice"],
        "3.6.8/dialog-socktag": ["calls-counted-twice"], "3.6.8/dialog-socktag-reinviteping": ["calls-counted-twice"],
        "master/dialog-socktag": ["calls-counted-twice"],
        // Node 1 is disabled in the database of node 2.
        "3.4.18/clusterer-db": ["half-configured-node"],
        // Both nodes have a wrong port, so that packets go through the third node.
        "4.0.1/clusterer-reroute3": ["wrong-url", "wrong-url"], "4.0.1/fast-restart-nosync": ["stuck-link"],
        "4.0.1/mixed-3.4.18-and-4.0.1": ["incompatible-releases"],
    ]

    @Test func `other captures have only true findings`() throws {
        let files = FileManager.default.enumerator(atPath: Corpus.captures)?.compactMap { $0 as? String } ?? []
        for file in files.sorted() where file.hasSuffix(".pcap") {
            let name = String(file.dropLast(".pcap".count))
            var observer = ClusterObserver()
            try PacketAssembler.read("\(Corpus.captures)/\(file)", into: &observer)
            let rules = observer.cluster()?.findings().map(\.rule) ?? []
            #expect(rules == DoctorTests.known[name] ?? [], "\(name)")
        }
    }

    @Test(arguments: [("2.4/join", "bin:127.0.24.2:5524"), ("3.1/join", "bin:127.0.31.2:5531")])
    func `a remedy has the port at which the node listens`(name: String, url: String) throws {
        let commands = try findings(in: "\(Corpus.captures)/\(name).pcap").flatMap(\.commands)
        #expect(commands.contains { $0.contains("url=\(url),") }, "\(commands)")
    }

    @Test func `every rule has a unique name and an explanation`() {
        let rules = DiagnosticRule.all
        #expect(Set(rules.map(\.name)).count == rules.count)
        #expect(rules.allSatisfy { !$0.explanation.isEmpty && DiagnosticRule.named($0.name) != nil })
        #expect(rules.flatMap { $0.consequences() }.allSatisfy { DiagnosticRule.named($0.name) != nil })
    }
}

@Suite struct ConnectionEventTests {
    private struct Events: PacketSink {
        var counts: [ConnectionEvent: Int] = [:]

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {}

        mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
            counts[event, default: 0] += 1
        }
    }

    @Test(
        arguments: [
            // Requests to a wrong port, and a single connection of the other node.
            ("wrong-url", [.requested: 23, .accepted: 1, .refused: 22]),
            // A firewall drops packets of an open connection.
            ("one-way-link", [.repeated: 8]), ("healthy-3", [:]),
        ] as [(String, [ConnectionEvent: Int])])
    func `failed connections are reported`(name: String, counts: [ConnectionEvent: Int]) throws {
        var events = Events()
        try PacketAssembler.read(FaultRecording(name: name).capture, into: &events)
        #expect(events.counts == counts)
    }
}

/// Tests of variants that no recording shows.
@Suite struct DiagnosticRuleTests {
    private func time(_ seconds: Double) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000).adding(seconds: seconds)
    }

    /// Creates a cluster whose nodes run for 60 s.
    private func cluster(_ ids: Int32...) -> ObservedCluster {
        var cluster = ObservedCluster(period: time(0)...time(60))
        for id in ids {
            cluster.nodes[id] = ObservedCluster.Node(id: id)
            cluster.nodes[id]?.address = IPAddress(10, 0, 0, UInt8(id))
            cluster.nodes[id]?.firstSign = time(0)
            cluster.nodes[id]?.lastSign = time(60)
        }
        return cluster
    }

    private func attempts(_ first: Double, _ last: Double, _ count: Int) -> Attempts {
        var attempts = Attempts(at: time(first))
        for index in 1..<count { attempts.add(time(first + (last - first) * Double(index) / Double(count - 1))) }
        return attempts
    }

    private func places(_ cluster: ObservedCluster) -> [String: Finding.Place] {
        Dictionary(cluster.findings().map { ($0.rule, $0.place) }) { first, _ in first }
    }

    @Test func `of two nodes in different clusters, the later one is wrong`() {
        var cluster = cluster(1, 2)
        cluster.nodes[1]?.firstSign = time(5)
        for (id, pair) in [(1, NodePair(1, 2)), (2, NodePair(2, 1))] as [(Int32, NodePair)] {
            var link = ObservedLink(at: time(6))
            link.unanswered = attempts(6, 20, 5)
            cluster.links[id] = [pair: link]
        }
        #expect(places(cluster) == ["wrong-cluster-id": Finding.Place(node: 1)])
    }

    @Test(arguments: [false, true])
    func `an idle connection that lasts ends the finding of dropped ones`(isClosed: Bool) {
        var state = ObservedConnections(port: 5555)
        for port in UInt16(1)...4 {
            state.noteAcceptance(of: port, at: time(Double(port)))
            if port < 4 || isClosed { state.noteClosure(of: port, at: time(Double(port) + 0.1)) }
        }
        #expect(state.aged(to: time(4.5)).failure != nil)
        #expect((state.aged(to: time(8)).failure != nil) == isClosed)
    }

    @Test func `a node whose clock differs is named`() {
        var cluster = cluster(1, 2, 3)
        for (id, offset) in [(1, -0.2), (2, 93.0), (3, -0.9)] as [(Int32, Double)] {
            cluster.nodes[id]?.clockOffset = offset
        }
        #expect(places(cluster) == ["clocks-differ": Finding.Place(node: 2)])
    }

    @Test func `an update that a cut has delayed does not outweigh a punctual registration`() {
        var node = ObservedCluster.Node(id: 2)
        node.clockOffset = -24.5
        node.clock.note(1_800_000_000, at: CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_500_000_000))
        #expect(node.likeliestClockOffset.map { abs($0) < 1 } == true)
    }

    @Test func `a node that is cut off from all others is one finding`() {
        var cluster = cluster(1, 2, 3)
        for pair in [NodePair(1, 3), NodePair(3, 1), NodePair(2, 3), NodePair(3, 2)] {
            cluster.connections[pair] = ObservedConnections()
            cluster.connections[pair]?.unacknowledged = attempts(20, 50, 6)
        }
        #expect(places(cluster) == ["broken-link": Finding.Place(node: 3)])
    }

    @Test func `a changed limit that other nodes follow is not a finding`() {
        var cluster = cluster(1, 2)
        func limit(_ value: Int32, since: Double) -> ObservedCluster.PipeLimit {
            ObservedCluster.PipeLimit(limit: value, since: time(since), lastReport: time(59.5))
        }
        cluster.pipes["calls"] = [1: limit(10, since: 0), 2: limit(20, since: 59)]
        #expect(cluster.findings().isEmpty)
        cluster.pipes["calls"] = [1: limit(10, since: 0), 2: limit(20, since: 30)]
        #expect(places(cluster)["different-pipe-limits"]?.node == 2)
    }

    @Test func `a sharing tag that moves is not lost`() {
        var cluster = cluster(1, 2)
        func announcement(_ pair: NodePair, _ seconds: Double) -> ObservedCluster.TagAnnouncement {
            ObservedCluster.TagAnnouncement(time: time(seconds), link: pair)
        }
        cluster.tags["vip/1"] = [announcement(NodePair(1, 2), 10), announcement(NodePair(2, 1), 12)]
        #expect(cluster.findings().isEmpty)
        cluster.tags["vip/1"] = [announcement(NodePair(1, 2), 10), announcement(NodePair(2, 1), 10.003)]
        #expect(places(cluster) == ["tag-active-nowhere": Finding.Place(tag: "vip")])
        // An operator repairs it.
        cluster.tags["vip/1"]?.append(announcement(NodePair(1, 2), 20))
        #expect(cluster.findings().isEmpty)
    }

    @Test(arguments: ["127.0.0.1", "10.0.0.9"]) func `the row of the agents hides no tag without an owner`(host: String)
    {
        var (cluster, report) = (cluster(1, 2), ServerReport(at: time(60)))
        (report.tags, report.links[9], report.urls[9]) = (["vip/1": false], "Up", BINEndpoint(host: host, port: 5566))
        (cluster.live.servers, cluster.roles[9]) = ([1: report, 2: report], .observer)
        #expect(cluster.findings().map(\.rule) == (host == "127.0.0.1" ? ["tag-active-nowhere"] : []))
    }

    @Test func `a finding is over after it was absent for some seconds`() {
        var cluster = cluster(1, 2)
        var report = ServerReport(at: time(60))
        report.tags = ["vip/1": false]
        cluster.live.servers = [1: report, 2: report]
        let findings = cluster.findings()
        #expect(findings.map(\.rule) == ["tag-active-nowhere"])
        var watch = FindingWatch()
        func names(_ events: [FindingWatch.Event]) -> [String] {
            events.map { event in
                switch event {
                case .found(let finding): "found \(finding.rule)"
                case .over(let finding): "over \(finding.rule)"
                }
            }
        }
        #expect(names(watch.update(findings, at: time(60))) == ["found tag-active-nowhere"])
        #expect(names(watch.update(findings, at: time(62))) == [])
        #expect(names(watch.update([], at: time(64))) == [] && watch.findings.count == 1)
        #expect(names(watch.update([], at: time(68))) == ["over tag-active-nowhere"] && watch.findings.isEmpty)
    }

    @Test func `a tag that two servers call active is found`() {
        var cluster = cluster(1, 2)
        var report = ServerReport(at: time(60))
        report.tags = ["vip/1": true]
        cluster.live.servers = [1: report, 2: report]
        #expect(places(cluster) == ["tag-active-twice": Finding.Place(tag: "vip")])
    }

    @Test(
        arguments: [(.server, .critical), (.requester, .notice), (nil, .notice), (.observer, nil)]
            as [(ObservedCluster.Role?, Finding.Severity?)])
    func `only a node that had data counts as a stopped server`(
        role: ObservedCluster.Role?, severity: Finding.Severity?
    ) {
        var cluster = cluster(1, 2)
        cluster.nodes[3] = ObservedCluster.Node(id: 3)
        cluster.roles[3] = role
        cluster.live.lostNodes[3] = LiveObservations.LostNode(
            attempts: attempts(20, 60, 9), result: .refused, url: "bin:10.0.0.3:5555")
        #expect(cluster.findings().map(\.severity) == (severity.map { [$0] } ?? []))
    }

    @Test(arguments: [(10.0, [.warning]), (1, [])] as [(Double, [Finding.Severity])])
    func `a node that only others call up is a finding after some seconds`(
        seconds: Double, severities: [Finding.Severity]
    ) {
        var cluster = cluster(1, 2)
        cluster.live.unheard[2] = time(cluster.end.seconds(since: time(0)) - seconds)
        #expect(cluster.findings().map(\.severity) == severities)
    }

    @Test func `a node that the operator named counts as a server`() {
        var observer = LiveClusterObserver(
            cluster: 1, node: 9, address: IPEndpoint(IPAddress(10, 0, 0, 9), port: 5555), namedNodes: [2], at: time(0))
        for seconds in [2.0, 4, 6, 8] {
            for id in [1, 2] as [Int32] {
                let url = BINEndpoint(host: "10.0.0.\(id)", port: 5555)
                observer.noteConnection(to: id, at: url, .refused, at: time(seconds))
            }
        }
        let findings = observer.cluster().findings()
        #expect(findings.map(\.place.node) == [2, 1])
        #expect(findings.map(\.severity) == [.critical, .notice])
    }

    @Test(
        arguments: [(.server, [.critical]), (.requester, []), (nil, [.notice])]
            as [(ObservedCluster.Role?, [Finding.Severity])])
    func `a tool that left before the capture is not a finding`(
        role: ObservedCluster.Role?, severities: [Finding.Severity]
    ) {
        var cluster = cluster(1, 2)
        var state = ObservedConnections(port: 5555)
        state.refused = attempts(0, 50, 9)
        cluster.strayConnections = [
            ObservedCluster.StrayConnections(
                node: 1, address: IPAddress(10, 0, 0, 9), expectedNode: 9, state: state)
        ]
        cluster.roles[9] = role
        #expect(cluster.findings().map(\.severity) == severities)
        cluster.ignoreGuest(9, at: BINEndpoint(host: "10.0.0.9", port: 5555))
        #expect(cluster.findings().isEmpty)
    }

    @Test func `a server that lists a wrong port for a node has a wrong URL`() {
        var cluster = cluster(1, 2)
        for pair in [NodePair(1, 2), NodePair(2, 1)] {
            cluster.live.missingLinks[pair] = LiveObservations.MissingLink(since: time(10), state: "Probe")
        }
        cluster.live.urls[2] = BINEndpoint(host: "10.0.0.2", port: 5555)
        var report = ServerReport(at: time(60))
        report.links[2] = "Probe"
        report.urls[2] = BINEndpoint(host: "10.0.0.2", port: 5555)
        cluster.live.servers[1] = report
        #expect(places(cluster) == ["missing-link": Finding.Place(link: NodePair(1, 2))])
        cluster.live.servers[1]?.urls[2]?.port = 5556
        #expect(places(cluster) == ["wrong-url": Finding.Place(node: 1, link: NodePair(1, 2))])
    }

    @Test(arguments: [true, false])
    func `the lists of the servers show a detour that a capture lacks`(hasDetour: Bool) {
        var cluster = cluster(1, 2, 3)
        for pair in [NodePair(1, 2)] + (hasDetour ? [] : [NodePair(1, 3)]) {
            cluster.live.missingLinks[pair] = LiveObservations.MissingLink(since: time(10), state: "Down")
            cluster.live.missingLinks[pair.reversed] = cluster.live.missingLinks[pair]
        }
        let link = NodePair(1, 2)
        for pair in [link, link.reversed] {
            cluster.connections[pair] = ObservedConnections()
            cluster.connections[pair]?.unacknowledged = attempts(20, 50, 6)
        }
        cluster.nodes[3]?.lastSign = time(-100)
        func effects() -> [String] { cluster.findings(by: [.brokenLink]).map(\.effect) }
        #expect(effects() == [ObservedCluster.linkEffect], "nothing shows that node 3 runs")
        cluster.nodes[3]?.lastSign = time(60)
        #expect(effects() == [hasDetour ? ObservedCluster.detourEffect : ObservedCluster.linkEffect])
    }

    /// A loopback node is a guest, and has no link while its agent is stopped.
    @Test(arguments: [true, false])
    func `a node that keeps one link is not isolated`(isGuest: Bool) {
        var cluster = cluster(1, 2, 3, 9)
        if isGuest { cluster.roles[9] = .observer }
        for pair in [NodePair(1, 3), NodePair(3, 9)] {
            cluster.live.missingLinks[pair] = LiveObservations.MissingLink(since: time(10), state: "Down")
            cluster.live.missingLinks[pair.reversed] = cluster.live.missingLinks[pair]
        }
        let links = cluster.findings().filter { $0.rule == "missing-link" }.map(\.place.link)
        #expect(links == (isGuest ? [NodePair(1, 3)] : [NodePair(1, 3), NodePair(3, 9)]))
    }

    @Test(arguments: ["server", "guest", "idle row"])
    func `only a running server is a detour`(third: String) {
        var cluster = cluster(1, 2, 9)
        if third == "guest" { cluster.roles[9] = .observer }
        if third == "idle row" { cluster.nodes[9]?.lastSign = nil }
        for pair in [NodePair(1, 2), NodePair(2, 1)] {
            cluster.live.missingLinks[pair] = LiveObservations.MissingLink(since: time(10), state: "Probe")
        }
        let effect = cluster.findings().first { $0.rule == "missing-link" }?.effect
        #expect(effect?.contains("through node 9") == (third == "server"))
        var report = ServerReport(at: time(60))
        (report.links[2], report.urls[2]) = ("Probe", BINEndpoint(host: "10.0.0.2", port: 5556))
        (cluster.live.servers[1], cluster.live.urls[2]) = (report, BINEndpoint(host: "10.0.0.2", port: 5555))
        let severity = cluster.findings().first { $0.rule == "wrong-url" }?.severity
        #expect(severity == (third == "server" ? .warning : .critical))
    }

    @Test func `an address to which a node connects itself is not its own`() {
        var cluster = cluster(1, 2)
        var link = ObservedLink(at: time(0))
        link.unanswered = attempts(0, 60, 20)
        cluster.links = [1: [NodePair(2, 1): link]]
        var state = ObservedConnections(port: 5555)
        state.refused = attempts(0, 60, 9)
        func stray(_ node: Int32) -> ObservedCluster.StrayConnections {
            ObservedCluster.StrayConnections(
                node: node, address: IPAddress(10, 0, 0, 9), expectedNode: 9, state: state)
        }
        cluster.strayConnections = [stray(1)]
        #expect(places(cluster)["wrong-url"] == Finding.Place(node: 1, link: NodePair(1, 2)))
        cluster.strayConnections = [stray(1), stray(2)]
        #expect(places(cluster)["wrong-url"] == nil)
    }

    @Test func `a link is stuck at both ends if both have got their PONG`() {
        var cluster = cluster(1, 2)
        var link = ObservedLink(at: time(10))
        link.idleSincePong = time(10)
        let pairs = [NodePair(1, 2), NodePair(2, 1)]
        cluster.links = [1: [pairs[0]: link, pairs[1]: link]]
        for pair in pairs {
            cluster.live.missingLinks[pair] = LiveObservations.MissingLink(since: time(10), state: "Probe")
        }
        let findings = cluster.findings()
        #expect(findings.map(\.rule) == ["stuck-link", "stuck-link"])
        #expect(Set(findings.map(\.place.link)) == Set(pairs))
    }

    @Test func `a link that only one node uses is stuck`() {
        var cluster = cluster(1, 2, 3)
        cluster.live.missingLinks[NodePair(2, 1)] = LiveObservations.MissingLink(since: time(10), state: "Probe")
        #expect(places(cluster) == ["stuck-link": Finding.Place(node: 2, link: NodePair(2, 1))])
        cluster.live.missingLinks[NodePair(1, 2)] = LiveObservations.MissingLink(since: time(10))
        #expect(places(cluster) == ["missing-link": Finding.Place(link: NodePair(1, 2))])
        cluster.live.missingLinks[NodePair(1, 2)]?.since = time(58)
        #expect(cluster.findings().isEmpty)
    }
}
