import BINCapture
import BINFormats
import BINMessages
import BINWire
import ManagementProtocol
import ServerFacts
import Testing

@testable import BINAnalysis

/// Two servers that call their link up, and are asked every two seconds.
@Suite struct VerdictTests {
    private static let gateways = "drouting-status-repl"

    private func time(_ second: Int) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: Int64(1_800_000_000 + second) * 1_000_000_000)
    }

    /// - Parameter edit: changes the answers of a node in a round.
    private func cluster(
        asking nodes: [Int32] = [1, 2], rounds: Int = 3,
        _ edit: (Int32, Int, inout ServerReport, inout ServerExamination) -> Void
    ) -> ObservedCluster {
        var observer = LiveClusterObserver(cluster: 1, node: 0, address: IPEndpoint(.unspecified, port: 0), at: time(0))
        for round in 0..<rounds {
            for node in nodes {
                var (report, examination) = (ServerReport(at: time(round * 2)), ServerExamination())
                (report.links, report.urls) = (
                    [3 - node: "Up"], [3 - node: BINEndpoint(host: "10.0.0.\(3 - node)", port: 5060)]
                )
                report.capabilities = [Self.gateways: true]
                (examination.number, examination.lists["gateways of drouting"]) = (
                    Int32(round + 1), reading(["a": "Active", "b": "Active"])
                )
                examination.lists["carriers of drouting"] = ListReading()
                edit(node, round, &report, &examination)
                observer.note(report, of: node)
                observer.note(examination, of: node, at: report.time)
            }
        }
        return observer.cluster()
    }

    /// The first server restarts every `period` seconds, and is examined every ten. `calm` is the seconds since its last start.
    @Test(arguments: [10, 14, 60], [(2, 20, false), (3, 20, true), (3, 90, true), (3, 120, false)])
    func `uptimes show a loop of restarts`(period: Int, run: (restarts: Int, calm: Int, isLoop: Bool)) {
        let observed = cluster(rounds: (run.restarts * period + run.calm) / 2) { node, round, _, examination in
            let second = round / 5 * 10
            let start = node == 1 ? min(second / period, run.restarts) * period : 0
            (examination.number, examination.age) = (Int32(second + 1), Int32(second - start))
        }
        #expect(observed.findings().filter { $0.rule == "restart-loop" }.map(\.place.node) == (run.isLoop ? [1] : []))
    }

    @Test(arguments: [false, true])
    func `reloads and the restarts during drains are no loop`(isDrained: Bool) {
        var observed = cluster(rounds: 100) { node, round, _, examination in
            examination.age = Int32(node == 1 && isDrained ? round * 2 % 60 : round * 2)
        }
        // Each of these is the first update after a start or a reload.
        observed.nodes[1]?.starts = (isDrained ? [61, 121, 181] : [20, 30, 40, 199, 205, 211]).map(time)
        if isDrained {
            #expect(observed.findings().map(\.rule).contains("restart-loop"))
            observed.live.drains[1] = [time(55)...time(70), time(115)...time(130)]
        }
        #expect(!observed.findings().map(\.rule).contains("restart-loop"))
    }

    @Test(arguments: [false, true])
    func `readings from before a change show no difference`(isReadAgain: Bool) {
        let observed = cluster(rounds: 6) { node, round, _, examination in
            guard round >= 3 else { return }
            if node == 1 { examination.lists["gateways of drouting"] = reading(["a": "Active", "b": "Inactive"]) }
            if node == 2, round < 5 || !isReadAgain { examination.number = 3 }
        }
        #expect(observed.findings().contains { $0.rule == "different-rows" } == isReadAgain)
        #expect(observed.live.lists.first?.equal == [])
    }

    @Test(arguments: ["Inactive", "Active", "Probing"])
    func `a difference lasts while a slow server is not read`(finalState: String) {
        let observed = cluster(rounds: 9) { node, round, _, examination in
            let rows = ["a": "Active", "b": round < 8 ? "Inactive" : finalState]
            if node == 1 { examination.lists["gateways of drouting"] = reading(rows) }
            if node == 2 { examination.number = min(examination.number, 3) }
        }
        #expect(observed.findings().contains { $0.rule == "different-rows" } == (finalState == "Inactive"))
    }

    @Test func `a difference ends with the only server that lacked the row`() throws {
        let data = try #require(SharedData.all.first { $0.capability == Self.gateways })
        let list = try #require(data.lists.first { $0.name == "gateways of drouting" })
        func server(_ rows: [String: String], from second: Int = 0) -> ExaminedServer {
            var examination = ServerExamination()
            examination.lists[list.name] = reading(rows)
            var server = ExaminedServer(examination, at: time(second))
            for later in [2, 4] { server.add(examination, at: time(second + later)) }
            return server
        }
        let slow = server(["a": "Active"])
        let former = ListComparison(list, of: data, on: [1: slow, 2: slow, 3: server([:])], after: nil)
        #expect(former.differences.map(\.row) == ["a"])
        let quick = server(["a": "Active", "b": "Active"], from: 10)
        #expect(ListComparison(list, of: data, on: [1: quick, 2: slow], after: former).differences.isEmpty)
    }

    private func reading(_ rows: [String: String]) -> ListReading {
        var reading = ListReading()
        reading.rows = rows
        return reading
    }

    private func states(_ cluster: ObservedCluster, _ kind: Verdict.Kind) -> [Verdict.State] {
        cluster.verdict(beside: cluster.findings()).entries.filter { $0.kind == kind }.map(\.state)
    }

    private func rules(_ cluster: ObservedCluster) -> [String] {
        cluster.findings().map { "\($0.severity) \($0.rule)" }
    }

    @Test func `the word of servers proves no link, but equal lists prove a capability`() {
        let cluster = cluster { _, _, _, _ in }
        #expect(
            rules(cluster) == [] && states(cluster, .node) == [.works, .works]
                && states(cluster, .link) == [.unchecked, .unchecked])
        #expect(
            cluster.verdict(beside: []).summary
                == "Shown to work: nodes 1 and 2. Compared: gateways of drouting. Not compared: settings.")
        #expect(cluster.blindSpots(beside: []) == ["link 1–2, because there is only the word of the servers"])
    }

    @Test(arguments: [
        (["a": "Inactive", "b": "Active"], "warning"), (["a": "Inactive", "b": "Inactive"], "critical"),
        (["a": "Active"], "warning"),
    ])
    func `a row that stays different is a finding`(rows: [String: String], severity: String) {
        for folds in [false, true] {
            let cluster = cluster { node, _, _, examination in
                if node == 2 {
                    examination.lists["gateways of drouting"] = folds ? reading(rows).folded : reading(rows)
                }
            }
            #expect(
                rules(cluster) == ["\(folds ? "warning" : severity) different-rows"]
                    && states(cluster, .capability) == [.broken, .broken])
        }
    }

    @Test(arguments: [
        (["a": "Probing", "b": "Active"], "", true), (["a": "Probing", "b": "Active"], "owner", true),
        (["a": "Probing", "b": "Active"], "backup", false), (["a": "Probing", "b": "Active"], "no probes", false),
        (["a": "Probing", "b": "Active"], "no healing", false), (["a": "Probing", "b": "Probing"], "", false),
        (["a": "Disabled MI", "b": "Active"], "", false), (["a": "Probing", "b": "Active", "c": "Active"], "", false),
    ])
    func `a failed probe is a notice if its node probes again`(rows: [String: String], setUp: String, isNotice: Bool) {
        var cluster = cluster { node, _, report, examination in
            var settings = ServerSettings(file: "opensips.cfg")
            settings.add("1", to: "drouting.cluster_id")
            if setUp == "no probes" { settings.add("0", to: "drouting.probing_interval") }
            if setUp == "owner" || setUp == "backup" {
                settings.add("by-shtag", to: "drouting.cluster_probing_mode")
                settings.add("vip", to: "drouting.cluster_sharing_tag")
                report.tags = ["vip/1": (node == 2) == (setUp == "owner")]
            }
            examination.settings = settings
            if node == 2 { examination.lists["gateways of drouting"] = reading(rows) }
        }
        cluster.isHealed = setUp != "no healing"
        let findings = cluster.findings(by: [.differentRows, .passingDifference])
        #expect(findings.map(\.rule) == [isNotice ? "passing-difference" : "different-rows"])
        #expect(findings.map { $0.severity == .notice } == [isNotice])
        let states = cluster.verdict(beside: findings).entries.filter { $0.kind == .capability }.map(\.state)
        #expect(states == (isNotice ? [.works, .works] : [.broken, .broken]))
    }

    @Test(arguments: [false, true])
    func `a link between others is missing only if the server has heard of it before`(wasHeard: Bool) {
        let cluster = cluster(asking: [1], rounds: 9) { _, round, report, _ in
            report.links[3] = "Up"
            report.neighbours =
                wasHeard && round == 0 ? [1: [2, 3], 2: [1, 3], 3: [1, 2]] : [1: [2, 3], 2: [1], 3: [1]]
        }
        #expect(rules(cluster) == (wasHeard ? ["critical missing-link"] : []))
        #expect(
            cluster.blindSpots(beside: cluster.findings()).contains {
                $0.hasPrefix("link 2–3, because no server has heard")
            }
                != wasHeard)
    }

    @Test(arguments: [(true, false, "critical"), (false, false, "warning"), (false, true, "critical")])
    func `a tag in a cluster without peers is critical only on its owner`(
        isOwner: Bool, hasPeer: Bool, severity: String
    ) {
        let cluster = cluster(asking: hasPeer ? [1, 2] : [2]) { _, _, report, _ in
            (report.tags, report.otherTags) = (["vip/1": false], ["vip/2": isOwner])
            if !hasPeer { (report.links, report.urls, report.capabilities) = ([:], [:], [:]) }
        }
        #expect(rules(cluster) == ["\(severity) tag-active-nowhere"])
    }

    @Test(arguments: [1, 2] as [Int32])
    func `trunks that are not registered count only on the owner of their tag`(faulty: Int32) {
        let cluster = cluster { node, _, report, examination in
            report.tags = ["trunks/1": node == 1]
            if node == faulty {
                examination.unregisteredTrunks = ["trunks/1": "1 of 1 trunks: sip:a@example.com (refused)"]
            }
        }
        #expect(rules(cluster) == (faulty == 1 ? ["critical unregistered-trunks"] : []))
    }

    @Test(arguments: [("not tried", "notice"), ("refused", "critical")])
    func `trunks may wait for the timer of their new owner`(reason: String, severity: String) {
        let cluster = cluster { node, _, report, examination in
            report.tags = ["trunks/1": node == 1]
            examination.settings = ServerSettings(file: "\(node).cfg")
            examination.unregisteredTrunks = ["trunks/1": "2 of 2 trunks: sip:a (not tried) and sip:b (\(reason))"]
        }
        #expect(rules(cluster).filter { $0.hasSuffix("trunks") } == ["\(severity) unregistered-trunks"])
    }

    @Test func `a row that differs only once is neither a finding nor, at first, a proof`() {
        for rounds in [1, 3] {
            let cluster = cluster(rounds: rounds) { node, round, _, examination in
                if node == 2, round == rounds - 1 { examination.lists["gateways of drouting"]?.rows["a"] = "Probing" }
            }
            #expect(rules(cluster) == [] && states(cluster, .capability).first == (rounds == 1 ? .unchecked : .works))
        }
    }

    @Test func `a server that loads a module but does not share its data is critical`() {
        for isLoaded in [true, false] {
            let cluster = cluster { node, _, report, examination in
                if node == 1 { report.capabilities[CapabilityName.contacts] = true }
                if node == 2, !isLoaded { examination.absentModules = ["usrloc"] }
            }
            #expect(rules(cluster) == (isLoaded ? ["critical capability-missing"] : []))
        }
    }

    @Test func `full memory is named instead of the differences that it causes`() {
        var cluster = cluster { node, _, _, examination in
            examination.memory = .init(total: 8 << 20, free: node == 2 ? 104 : 4 << 20)
        }
        cluster.live.differences = [lack(on: 2)]
        #expect(rules(cluster) == ["critical out-of-memory"] && states(cluster, .node) == [.works, .broken])
    }

    private func lack(on node: Int32) -> LiveObservations.DataDifference {
        .init(node: node, capability: CapabilityName.contacts, time: time(1), missing: ["alice"], surplus: [], count: 5)
    }

    @Test(arguments: [(50, "empty-seed"), (500, "different-data")] as [(Int32, String)])
    func `a seed is blamed only if it started after another node`(age: Int32, rule: String) {
        var cluster = cluster { node, _, _, examination in
            examination.age = node == 1 ? age : 100
            if node == 1 { examination.syncReports[CapabilityName.contacts] = "no donor, fallback to synced state" }
        }
        cluster.live.differences = [lack(on: 1)]
        #expect(rules(cluster) == ["critical \(rule)"])
    }

    @Test(arguments: [([], true), (["10.0.0.2:5060"], false)] as [(Set<String>, Bool)])
    func `a link without a connection is not up`(connections: Set<String>, isDown: Bool) {
        let findings = cluster(asking: [1]) { _, _, _, examination in examination.connections = connections }.findings()
        #expect(
            findings.map(\.place.node) == (isDown ? [2] : [])
                && !findings.flatMap(\.commands).contains("systemctl start opensips"))
    }

    @Test func `the advice for a missing link has its port, and outlasts node_timeout`() throws {
        let finding = try #require(
            cluster(rounds: 6) { node, _, report, _ in report.links[3 - node] = "Down" }.findings().first)
        #expect(
            finding.remedy.contains("bin:10.0.0.2:5060")
                && finding.commands.first?.contains("timeout 120 tcpdump -i any -w capture.pcap 'port 5060 ") == true)
    }

    @Test func `a host that reaches no other says just that`() {
        let cluster = cluster(asking: [1]) { _, _, report, _ in report.links = [2: "Down", 3: "Down"] }
        #expect(cluster.findings().map(\.summary) == ["Node 1 reaches no other node."])
    }

    @Test func `a host that has just lost all links shows none as up`() {
        let cluster = cluster(asking: [1]) { _, round, report, _ in
            report.links = round < 2 ? [2: "Up", 3: "Up"] : [2: "Probe", 3: "Probe"]
        }
        #expect(ClusterPicture(cluster).links.map { "\($0.pair) \($0.state)" } == ["1 → 2 down", "1 → 3 down"])
    }

    @Test func `the rows of a list are named by the objects around them`() throws {
        let answer =
            #"{"PARTITIONS":[{"name":"p","SETS":[{"id":1,"Destinations":[{"URI":"sip:a","state":"Active","first_hit_counter":7}]}]}]}"#
        var reading = ListReading()
        reading.add(
            try JSONParser.parse(Array(answer.utf8)),
            of: try #require(SharedData.named("dispatcher-status-repl")?.lists.first))
        #expect(reading.rows == ["sip:a (1, p)": "Active"])
    }

    @Test func `a clock shows in registrations, but a late burst shows none`() {
        var (fast, slow, late) = (ClockSamples(), ClockSamples(), ClockSamples())
        for second in 0..<10 {
            fast.note(time(second + 1800).secondsSinceEpoch, at: time(second))
            slow.note(time(second - 1800).secondsSinceEpoch, at: time(second))
            late.note(time(second).secondsSinceEpoch, at: time(50))
        }
        #expect([fast.offset, slow.offset, late.offset] == [1800, -1800, nil])
    }

    @Test func `a corrected clock is no longer fast, but a late burst corrects nothing`() {
        var clock = ClockSamples()
        for second in 0..<10 { clock.note(time(second + 600).secondsSinceEpoch, at: time(second)) }
        for second in 10..<40 { clock.note(time(second + 600).secondsSinceEpoch, at: time(40)) }
        #expect(clock.offset == 600)
        for second in 41..<70 { clock.note(time(second).secondsSinceEpoch, at: time(second)) }
        #expect(clock.offset == 0)
    }

    @Test(arguments: [false, true]) func `a node that only removes the phones of another is found`(registersToo: Bool) {
        var (cluster, form) = (cluster { _, _, _, _ in }, ContactOwners.Form(cseq: 1, route: 0))
        for phone in 1...(registersToo ? 5 : 4) as ClosedRange<UInt64> {
            _ = cluster.owners.noteStore(of: phone, form, expires: .max, by: phone == 5 ? 2 : 1, at: time(0)) {
                "alice"
            }
            if phone < 5 { cluster.owners.noteRemoval(of: phone, by: 2, at: time(1)) { "alice" } }
        }
        #expect(rules(cluster) == (registersToo ? [] : ["warning foreign-changes"]))
        form.cseq = 2
        _ = cluster.owners.noteStore(of: 1, form, expires: .max, by: 1, at: time(2)) { "alice" }
        #expect(rules(cluster) == (registersToo ? [] : ["critical foreign-changes"]))
    }

    @Test func `only answers that are late again and again count`() {
        var connections = ObservedConnections()
        for (port, isLate) in [(1, false), (2, true)] as [(UInt16, Bool)] {
            connections.noteRequest(from: port, at: time(Int(port) * 10))
            connections.noteAcceptance(of: port, at: time(Int(port) * 10 + 3))
            #expect(connections.failure?.phrase == (isLate ? "are answered after 3.0 s" : nil))
        }
    }
}
