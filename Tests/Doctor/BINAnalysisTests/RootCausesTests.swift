import BINCapture
import Testing

@testable import BINAnalysis

@Suite struct RootCausesTests {
    private let time = CaptureTime(nanosecondsSinceEpoch: 0)

    private func finding(
        _ rule: String, node: Int32? = nil, link: NodePair? = nil, _ severity: Finding.Severity = .critical,
        summary: String? = nil
    ) -> Finding {
        Finding(
            reported: rule, severity, Finding.Place(node: node, link: link), since: nil, summary: summary ?? rule,
            effect: "",
            evidence: [Finding.Evidence(time, link, rule)], remedy: "", commands: [])
    }

    private func reduce(_ findings: [Finding], servers: Set<Int32> = [1, 2, 3], running: Set<Int32>? = nil) -> [Finding]
    {
        RootCauses(servers: servers, running: running ?? servers).reduce(findings)
    }

    @Test func `all views of one cut are one finding, in any order`() {
        let views = [
            finding("stalled-link", link: NodePair(1, 3)), finding("broken-link", link: NodePair(2, 3)),
            finding("missing-link", node: 3), finding("node-down", node: 3),
            finding("failed-connection", link: NodePair(3, 1)),
            finding("different-data", node: 3), finding("different-rows", .warning),
            finding("healing-stopped", node: 1, link: NodePair(1, 3), .warning),
        ]
        for shift in views.indices {
            let left = reduce(Array(views[shift...] + views[..<shift]))
            #expect(left.map(\.summary) == ["Node 3 is cut off from nodes 1 and 2."])
            #expect(left.first?.evidence.contains { $0.text == "as a result: different-data" } == true)
        }
    }

    @Test func `a server that hangs is one finding`() {
        let views = [finding("stalled-link", link: NodePair(2, 1)), finding("silent-server", node: 2, .warning)]
        #expect(reduce(views).map { "\($0.severity) \($0.rule)" } == ["critical silent-server"])
    }

    @Test func `a partition names both sides`() {
        let cut = [NodePair(1, 3), NodePair(1, 4), NodePair(3, 2), NodePair(2, 4)].map {
            finding("stalled-link", link: $0)
        }
        #expect(reduce(cut, servers: [1, 2, 3, 4]).map(\.summary) == ["Nodes 1 and 2 are cut off from nodes 3 and 4."])
    }

    @Test func `links that fail apart stay apart`() {
        let findings = [
            finding("one-way-link", link: NodePair(2, 1)), finding("missing-link", link: NodePair(1, 2)),
            finding("stalled-link", link: NodePair(3, 4)),
        ]
        #expect(reduce(findings, servers: [1, 2, 3, 4]).map(\.rule) == ["one-way-link", "stalled-link"])
    }

    @Test func `a known cause replaces the symptoms that other hosts see`() {
        let findings = [finding("stalled-link", link: NodePair(1, 2)), finding("disabled-node", node: 2)]
        #expect(reduce(findings).map(\.rule) == ["disabled-node"])
        let dead = [
            finding("silent-server", node: 3), finding("node-down", node: 3),
            finding("stalled-link", link: NodePair(1, 3)),
        ]
        #expect(reduce(dead, running: [1, 2]).map(\.rule) == ["node-down"])
    }

    @Test func `other faults are kept`() {
        let findings = [
            finding("stalled-link", link: NodePair(1, 2)), finding("different-data", node: 3),
            finding("tag-active-twice"),
            finding("out-of-memory", node: 1, .warning), finding("of-a-later-version", .notice),
        ]
        #expect(Set(reduce(findings).map(\.rule)) == Set(findings.map(\.rule)))
    }

    @Test func `the same failure of each agent is one finding`() {
        let findings = [Int32(1), 2, 3].map {
            finding("failed-command", node: $0, $0 == 2 ? .critical : .warning, summary: "It fails on node \($0).")
        }
        let left = reduce(findings)
        #expect(left.map(\.summary) == ["It fails on node 2. The same holds for nodes 1 and 3."])
        #expect(left.first?.severity == .critical)
        #expect(reduce([findings[2], findings[0]]).map(\.place.node) == [1])
    }

    @Test func `a cut that changes its symptom is found once, and is over once`() {
        var watch = FindingWatch()
        let steps = [
            [finding("stalled-link", link: NodePair(1, 3))], [finding("missing-link", node: 3)],
            [finding("node-down", node: 3)],
            [],
        ]
        let events = steps.enumerated().flatMap { watch.update($1, at: time.adding(seconds: Double($0 * 10))) }
        let words = events.map { event in
            switch event {
            case .found(let finding): "found \(finding.rule)"
            case .over(let finding): "over \(finding.rule)"
            }
        }
        #expect(words == ["found stalled-link", "over node-down"])
    }
}
