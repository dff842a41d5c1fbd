import BINCapture
import BINMessages
import Testing

@testable import BINAnalysis

@Suite struct TroubleWatchTests {
    private static func time(_ second: Int) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: Int64(1000 + second) * 1_000_000_000)
    }

    private static func finding(_ rule: String, _ place: Finding.Place) -> Finding {
        Finding(
            reported: rule, .critical, place, since: nil, summary: rule, effect: "", evidence: [], remedy: "",
            commands: [])
    }

    private let stall = finding("stalled-link", .init(link: NodePair(1, 3)))
    private let oneWay = finding("one-way-link", .init(link: NodePair(3, 1)))
    private let down = finding("node-down", .init(node: 3))

    /// Shows each finding for some seconds. Returns the troubles in their last states, each with the rules it has had.
    private func play(_ steps: [(Finding?, Int)], edit: (inout ClusterPicture, Int) -> Void = { _, _ in }) -> [String] {
        var watch = TroubleWatch()
        var troubles: [Int: (rules: [String], end: Int)] = [:]
        let seconds = (steps + [(nil, 30)]).flatMap { Array(repeating: $0.0, count: $0.1) }
        for (second, finding) in seconds.enumerated() {
            var picture = ClusterPicture(at: Self.time(second))
            picture.nodes = [.init(id: 1, name: "1", releases: .all, isRunning: true)]
            picture.findings = finding.map { [$0] } ?? []
            edit(&picture, second)
            for trouble in watch.update(picture.findings, in: picture, at: picture.time) {
                let start = Int(trouble.since.seconds(since: Self.time(0)))
                var rules = troubles[start]?.rules ?? []
                if rules.last != trouble.cause.rule { rules.append(trouble.cause.rule) }
                #expect(trouble.first.rule == rules.first)
                troubles[start] = (rules, Int(trouble.seen.seconds(since: Self.time(0))))
            }
        }
        return troubles.sorted { $0.key < $1.key }.map { "\($0)-\($1.end) \($1.rules.joined(separator: ">"))" }
    }

    @Test func `an unplugged host is down from its first symptom to its last`() {
        let cutOff = Self.finding("missing-link", .init(node: 3))
        #expect(play([(stall, 4), (cutOff, 4), (down, 40), (cutOff, 20), (oneWay, 40)]) == ["0-107 node-down"])
        #expect(play([(stall, 4), (down, 2), (cutOff, 40), (oneWay, 20)]) == ["0-65 missing-link"])
        #expect(play([(down, 40), (nil, 10), (oneWay, 20)]) == ["0-39 node-down"])
    }

    @Test func `an outage does not begin with the short one of another node`() {
        let other = Self.finding("node-down", .init(node: 1))
        #expect(play([(other, 3), (oneWay, 8), (down, 20)]) == ["11-30 node-down"])
    }

    @Test func `a cause that shows late renames its trouble`() {
        #expect(play([(stall, 40), (down, 40)]) == ["0-79 stalled-link>node-down"])
    }

    @Test func `a fault before or after a downtime keeps its own name`() {
        #expect(play([(stall, 600), (down, 40)]) == ["0-604 stalled-link", "600-639 node-down"])
        #expect(play([(down, 40), (oneWay, 600)]) == ["0-129 node-down", "40-639 one-way-link"])
    }

    @Test func `a brief symptom counts, unless a restart explains it`() {
        #expect(play([(oneWay, 6)]) == ["0-5 one-way-link"])
        func restart(_ picture: inout ClusterPicture, _ second: Int) {
            if second > 8 { picture.runs[3] = Self.time(5)...picture.time }
        }
        #expect(play([(oneWay, 6)], edit: restart).isEmpty && play([(oneWay, 60)], edit: restart).isEmpty)
        #expect(play([(oneWay, 200)], edit: restart) == ["0-199 one-way-link"])
    }

    @Test func `a restart or an outage explains no symptom after the links have worked again`() {
        func restart(_ picture: inout ClusterPicture, _: Int) { picture.runs[3] = Self.time(0)...picture.time }
        #expect(play([(nil, 25), (oneWay, 20)], edit: restart) == ["25-44 one-way-link"])
        #expect(play([(nil, 25), (oneWay, 6)], edit: restart) == ["25-30 one-way-link"])
        #expect(play([(nil, 10), (oneWay, 20)], edit: restart).isEmpty)
        #expect(play([(down, 40), (nil, 25), (oneWay, 20)]) == ["0-39 node-down", "65-84 one-way-link"])
    }

    @Test func `the ends of a mended link may return one after the other`() {
        let broken = Self.finding("broken-link", .init(link: NodePair(1, 3)))
        let stuck = Self.finding("stuck-link", .init(node: 1, link: NodePair(1, 3)))
        #expect(play([(broken, 105), (stuck, 3)]) == ["0-107 broken-link"])
        #expect(play([(broken, 105), (oneWay, 1), (stuck, 3)]) == ["0-108 broken-link"])
        #expect(play([(broken, 105), (nil, 10), (stuck, 3)]) == ["0-104 broken-link"])
        #expect(play([(broken, 105), (stuck, 40)]) == ["0-144 broken-link>stuck-link"])
        #expect(play([(broken, 105), (nil, 25), (stuck, 3)]) == ["0-104 broken-link", "130-132 stuck-link"])
    }

    @Test func `a tag is without an owner only if that outlasts a takeover`() {
        let ownerless = Self.finding("tag-active-nowhere", .init(tag: "vip"))
        #expect(play([(ownerless, 2)]).isEmpty && play([(ownerless, 20)]) == ["0-19 tag-active-nowhere"])
    }

    @Test func `different data are over only after a comparison`() {
        let place = Finding.Place(node: 3, capability: "usrloc-contact-repl")
        let steps = [(Self.finding("different-data", place), 10), (nil, 100)]
        let troubles = play(steps) { picture, second in
            picture.verdict = Verdict([.init(.capability, place, second < 100 ? .unchecked : .works, "")])
        }
        #expect(troubles == ["0-99 different-data"])
    }
}
