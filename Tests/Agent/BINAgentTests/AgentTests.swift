import BINCapture
import BINFormats
import BINManagement
import BINMessages
import BINReplica
import BINServices
import BINSources
import BINWeb
import BINWire
import ManagementProtocol
import Testing

@testable import AgentProtocol
@testable import BINAgent
@testable import BINAnalysis
@testable import BINServices

@Suite struct AgentTests {
    private func peer(_ node: Int32) -> AgentLink.Peer {
        .init(node: node, url: BINEndpoint(host: "sip\(node)", port: 1))
    }

    private func finding(_ rule: String, _ place: Finding.Place, _ severity: Finding.Severity = .critical) -> Finding {
        Finding(
            reported: rule, severity, place, since: CaptureTime(nanosecondsSinceEpoch: 1_500_000_000), summary: rule,
            effect: "e", evidence: [.init(CaptureTime(nanosecondsSinceEpoch: 0), NodePair(1, 2), "t")], remedy: "r",
            commands: ["a", "b"])
    }

    private func data(_ node: Int32, _ users: some Sequence<String>) -> ClusterData {
        var copy = ExactCopy(release: .newest)
        for user in users { copy.insert(.contact(Contact(AddressOfRecord(user), uri: "sip:\(user)", expires: 0))) }
        return ClusterData(
            [.init(id: node, name: "", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)], at: .now)
    }

    @Test func `each agent derives the same outliers from its own comparisons`() throws {
        let users: [Int32: [String]] = [1: ["all", "only1"], 2: ["all", "not1"], 3: ["all", "not1"]]
        let digests = users.mapValues { data(1, $0).nodes[0].digest(of: .contact) }
        for (own, digest) in digests {
            var table = HostTable(absence: .noKey)
            for (id, other) in digests where id != own {
                var walk = DigestWalk(digest)
                while !walk.questions.isEmpty { try walk.take(other.answers(to: walk.questions), comparing: digest) }
                table.note(HostReport(), of: peer(id), at: .zero)
                for second in [0, 10] {
                    table.compare(.contact, with: id) { $0.note(walk.differences, at: .seconds(second)) }
                }
            }
            let found = table.differences(of: .contact, from: (own, 2), at: .now)
            #expect(found.map(\.node) == [1] && found.first?.missing == ["not1"] && found.first?.surplus == ["only1"])
        }
    }

    @Test func `searches are stale while the copy of a peer is`() {
        var table = HostTable(absence: .noKey)
        var report = HostReport()
        report.dialogs = 0
        table.note(report, of: peer(2), at: .zero)
        #expect(table.staleReplica == .staleReplica(node: 2, nil))
        report.contacts = 0
        table.note(report, of: peer(2), at: .zero)
        #expect(table.staleReplica == nil)
    }

    @Test func `the findings of a host count only while it answers`() {
        var (table, report) = (HostTable(absence: .notAskedYet), HostReport())
        let stall = finding("stalled-link", .init(link: NodePair(2, 3)))
        report.findings = [stall.json, finding("clocks-differ", .init(node: 3), .warning).json]
        table.note(report, of: peer(2), at: .zero)
        var own = ClusterPicture(at: .now)
        own.findings = [finding("clocks-differ", .init(node: 3), .warning)]
        var picture = own
        table.complete(&picture, seenFrom: 1) { _ in nil }
        #expect(picture.findings == [stall] + own.findings)
        table.noteFailure(.stopped, of: peer(2))
        #expect(table.expire(at: .seconds(5)) == [] && table.expire(at: .seconds(9)) == [2])
        picture = own
        table.complete(&picture, seenFrom: 1) { _ in nil }
        #expect(picture.findings == own.findings && table.omission == "no agent answers for node 2")
        #expect(
            table.json(of: [2, 3], at: .seconds(30)).map(\.text) == [
                #"{"node":2,"host":null,"known":false,"age":30,"reason":"its agent was stopped"}"#,
                #"{"node":3,"host":null,"known":false,"age":null,"reason":"its agent has not answered yet"}"#,
            ])
    }

    @Test(arguments: [3, 30]) func `a comparison from before a suspension proves nothing`(pause: Int) {
        var (table, report) = (HostTable(absence: .noKey), HostReport())
        (report.listing, report.contacts) = (ClusterListing(), 0)
        table.note(report, of: peer(2), at: .zero)
        table.compare(.contact, with: 2) { $0.note([], at: .zero) }
        table.note(report, of: peer(2), at: .seconds(pause))
        let lost = DigestWalk.Difference(entry: .init(hash: 1, name: "alice"), isOwn: false)
        table.compare(.contact, with: 2) { $0.note([lost], at: .seconds(pause)) }
        #expect(table.compared(.contact) == (pause == 3 ? [2] : []))
        table.compare(.contact, with: 2) { $0.note([], at: .seconds(pause + 3)) }
        #expect(table.compared(.contact) == [2])
    }

    @Test func `a stale copy is a blind spot before the next comparison`() {
        var (table, report) = (HostTable(absence: .noKey), HostReport())
        func spots(ownDoubt: ComparisonObstacle? = nil) -> [String] {
            table.note(report, of: peer(2), at: .zero)
            var picture = ClusterPicture(at: .now)
            picture.nodes = [.init(id: 2, name: "2", releases: .all, isRunning: true)]
            table.complete(&picture, seenFrom: 1) { _ in ownDoubt }
            return picture.blindSpots
        }
        (report.listing, report.contacts) = (ClusterListing(), 0)
        table.note(report, of: peer(2), at: .zero)
        table.compare(.contact, with: 2) { $0.note([], at: .zero) }
        #expect(spots() == [])
        #expect(
            spots(ownDoubt: .staleReplica(node: 1, ClusterGap("a gap")))
                == ["the phones of node 2, because the copy of node 1 may be stale: a gap"])
        report.contacts = nil
        #expect(spots() == ["the phones of node 2, because the copy of node 2 may be stale"])
    }

    @Test(arguments: [false, true]) func `only a lasting difference is reported beside its cause`(isLasting: Bool) {
        let (now, waits) = (CaptureTime.now, finding("not-synced", .init(node: 2), .warning))
        var cluster = ObservedCluster(period: now...now)
        cluster.nodes[2] = ObservedCluster.Node(id: 2)
        cluster.live.differences = [
            .init(
                node: 2, capability: "usrloc-contact-repl", time: now, missing: ["alice"], surplus: [], count: 1,
                isLasting: isLasting)
        ]
        let cause = DiagnosticRule(
            "not-synced", drain: .explainsPeers, takeover: .hindersNamedServer, summary: .plain, traits: [],
            consequences: [.differentData], explanation: ""
        ) { _ in [waits] }
        let rules = cluster.findings(by: [cause, .differentData]).map(\.rule)
        #expect(rules == (isLasting ? ["different-data", "not-synced"] : ["not-synced"]))
    }

    @Test func `a tag that has just moved is no finding`() {
        var table = HostTable(absence: .noKey)
        let (twice, down) = (finding("tag-active-twice", .init(tag: "vip")), finding("node-down", .init(node: 3)))
        #expect(table.settle([twice, down], at: .seconds(0)) == [down])
        #expect(table.settle([], at: .seconds(4)) == [])
        #expect(table.settle([twice], at: .seconds(7)) == [])
        #expect(table.settle([twice], at: .seconds(13)) == [twice])
    }

    @Test func `the last report of a host that is cut off shows no second owner`() {
        var table = HostTable(absence: .noKey)
        let twice = finding("tag-active-twice", .init(tag: "vip"))
        table.note(HostReport(), of: peer(2), at: .zero)
        #expect(table.settle([twice], at: .seconds(1)) == [] && table.settle([twice], at: .seconds(8)) == [])
        table.note(nil, of: peer(2), at: .seconds(8))
        #expect(table.settle([twice], at: .seconds(8)) == [twice])
    }

    @Test func `a failure is a finding after its delay, and anew after a pause`() {
        var failures = LastingFailures()
        let failure = DutyFailure(duty: .mirror, finding: finding("mirror-stopped", .init(node: 1)), delay: 5)
        let counts = [(0, true), (4, true), (5, true), (6, false), (7, true), (12, true)].map { second, isPresent in
            failures.confirm(isPresent ? [failure] : [], at: CaptureTime(nanosecondsSinceEpoch: second * 1_000_000_000))
                .count
        }
        #expect(counts == [0, 0, 1, 0, 0, 1])
    }

    @Test(arguments: [false, true]) func `a cluster on IPv6 gets a row on IPv6`(hasWrongRow: Bool) {
        var listing = ClusterListing()
        listing.peers[2] = .init(
            url: BINEndpoint(host: "2001:db8::2", port: 5555), link: .up, isEnabled: true, isReachable: true)
        let steps = AgentSteps(hasKey: true, hasTags: false, hasMirror: false, row: .listed(except: nil))
        let used: [Int32: LoopbackNode] =
            hasWrongRow ? [1: LoopbackNode(9, at: BINEndpoint(host: "127.0.0.1", port: 5566))] : [:]
        let step = steps.row(of: 1, [1: listing], used: used) { _ in
            LoopbackObstacle(cause: .gap("no link"), server: "")
        }
        let missing = LoopbackNode.missing(in: [1: listing], taken: [], beside: nil).map { $0.row.insertion(in: 1) }
        #expect((hasWrongRow ? step.next : missing)?.contains { $0.contains("'bin:[::1]:5566'") } == true)
    }

    @Test func `a right that the service lacks has a remedy`() {
        let denied = AgentSteps.settings(files: ["/etc/a.cfg": true, "/etc/secret.cfg": false])
        #expect(denied?.isActive == false && denied?.state.hasSuffix("/etc/secret.cfg") == true)
        #expect(denied?.next?.last == "sudo opensips-bin agent setup")
        #expect(AgentSteps.server(nil, problem: "no answer").next?.last == "sudo opensips-bin agent setup")
        #expect(
            AgentSteps.settings(files: ["/etc/a.cfg": true])?.isActive == true && AgentSteps.settings(files: [:]) == nil
        )
    }

    @Test func `no step is proposed that the agent would refuse`() {
        let steps = AgentSteps(hasKey: true, hasTags: false, hasMirror: false, row: .none)
        #expect(steps.tags(["vip/1"], servers: [1, 2], hasRow: false, obstacle: nil).next == nil)
        #expect(AgentSteps.heal(nil, limit: .unsupported(Release(3, 1, 17))).next == nil)
        #expect(AgentSteps.heal(nil, limit: nil).next?.last == "heal: on")
    }

    @Test(arguments: [7, 1000]) func `the pages of a search have each match once`(limit: Int) throws {
        let users = (0..<(limit == 7 ? 60 : 1200)).map { "\($0 % 2 == 0 ? "even" : "odd")\($0)" }
        let all = data(2, users)
        var (search, found, pages) = (RecordSearch(.contact, text: "EVEN", limit: limit), [String](), 0)
        repeat {
            let page = try all.page(search)
            #expect(page.isComplete && (try? AgentMessage(.found(page), number: 1, node: 2).encoded()) != nil)
            let node = try #require(ClusterData.Node(2, page))
            found += node.contacts.registered(at: 0).compactMap { node.contacts.copy(of: $0)?.aor.name }
            (search.after, pages) = (page.next, pages + 1)
        } while search.after != nil && pages < 100
        #expect(found.sorted() == users.filter { $0.hasPrefix("even") }.sorted() && pages > 1)
    }

    @Test(arguments: [false, true]) func `the next row has a free id, and fits the cluster`(isDynamic: Bool) {
        var listing = ClusterListing()
        for (id, port) in [(Int32(2), 5566), (9, 5555)] {
            listing.peers[id] = .init(
                url: BINEndpoint(.bins, host: "sip\(id)", port: port), link: .up, isEnabled: true, isReachable: true)
        }
        listing.isDynamic = isDynamic
        let steps = AgentSteps(hasKey: true, hasTags: false, hasMirror: false, row: .listed(except: nil))
        let step = steps.row(of: 10, [4: listing], used: [:]) { _ in nil }
        let line = isDynamic ? "  row: 11=bins:127.0.0.1:5567" : "sudo opensips-bin agent add-node"
        #expect(!step.isActive && step.next?.last == line && step.cost?.contains("links restart") == !isDynamic)
    }

    @Test(arguments: [[9, 2], [2, 9]] as [[Int32]], [true, false])
    func `a loopback row before that of a server gets a step, if calls have tags`(listed: [Int32], hasTag: Bool) throws
    {
        let nodes = listed.map { ["node_id": .of($0), "db_id": .of($0), "link_state": "Up"] as JSONValue }
        var listing = try #require(
            ClusterListing.clusters(nodes: ["Clusters": [["cluster_id": 1, "Nodes": .array(nodes)]]])[1])
        listing.capabilities[CapabilityName.dialogs] = true
        if hasTag { listing.tags["vip"] = false }
        let steps = AgentSteps(hasKey: true, hasTags: false, hasMirror: false, row: .listed(except: nil))
        let row = LoopbackNode(9, at: BINEndpoint(host: "127.0.0.1", port: 5566))
        let step = steps.row(of: 1, [1: listing], used: [1: row]) { _ in nil }
        let expected = [
            "DELETE FROM clusterer WHERE cluster_id = 1 AND node_id = 9;",
            "INSERT INTO clusterer (cluster_id, node_id, url) VALUES (1, 9, 'bin:127.0.0.1:5566');",
        ]
        #expect(step.isActive)
        #expect(step.next.map { Array($0[1...2]) } == (listed[0] == 2 && hasTag ? expected : nil))
    }

    @Test func `an obstacle that ends while it is read is reported once`() {
        let steps = AgentSteps(hasKey: true, hasTags: false, hasMirror: false, row: .listed(except: nil))
        let row = LoopbackNode(9, at: BINEndpoint(host: "127.0.0.1", port: 5566))
        var reasons = [LoopbackObstacle(cause: .gap("the agent has just joined"), server: "")]
        let step = steps.row(of: 1, [1: ClusterListing()], used: [1: row]) { _ in reasons.popLast() }
        #expect(step.state == "the agent has just joined")
    }

    @Test func `a mirror that is not current is a blind spot`() {
        var status = AgentStatus()
        #expect(status.blindSpots().isEmpty)
        let mirror = MirrorService(.sweep, release: nil, matchesCallID: false)
        mirror.follower.act { $0.follow([.contact]) }
        status.mirror = AgentStatus.Mirror(mirror)
        #expect(status.blindSpots().map { $0.hasPrefix("the mirror, because ") } == [true])
    }

    @Test func `findings that follow each other are one incident`() {
        var incidents: [Incident] = []
        for (second, severity) in [
            (0, Finding.Severity.notice), (1, .warning), (5, .critical), (6, .warning), (30, .warning),
        ] {
            incidents.note(
                [finding("r", .init(), severity)], at: CaptureTime(nanosecondsSinceEpoch: Int64(second) * 1_000_000_000)
            )
        }
        #expect(incidents.map { $0.json["severity"] } == ["critical", "warning"])
    }
}
