import AgentProtocol
import BINFormats
import Foundation
import TestSupport
import Testing

func specimen(_ name: String) throws -> [UInt8] {
    [UInt8](try Data(contentsOf: URL(fileURLWithPath: Repository.path("Tests/Released/stored/\(name)"))))
}

@Suite struct HistoryTests {
    private func finding(_ subject: String, at time: Int64, _ severity: String = "warning") -> HistoryEntry {
        var entry = HistoryEntry(.finding, subject, at: time, summary: subject)
        entry.severity = severity
        return entry
    }

    private func names(_ changes: [History.Change]) -> [String] { changes.map { String("\($0)".prefix { $0 != "(" }) } }

    private func save(_ history: inout History, to file: inout [UInt8], isLast: Bool = false) {
        switch history.takeWrite(isLast: isLast) {
        case .append(let bytes)?: file += bytes
        case .replace(let bytes)?: file = bytes
        case nil: break
        }
    }

    @Test func `the specimen opens whole`() throws {
        var history = History(startedAt: 1_799_000_200)
        #expect(try history.read(specimen("history.jsonl")))
        #expect(history.entries.map(\.kind) == [.finding, .takeover, .repairs])
        #expect(history.entries.map { $0.to - $0.from } == [90, 0, 1])
        #expect(history.entries.last?.counts == ["missing": 3])
    }

    @Test func `a cut last line is normal, other damage is reported, and a later version is refused`() throws {
        let whole = try specimen("history.jsonl")
        var history = History(startedAt: 1_799_000_200)
        #expect(try history.read(whole.dropLast(9)) && history.entries.count == 2)
        #expect(try !history.read(whole + Array("x\n".utf8)) && history.entries.count == 3)
        #expect(throws: StoredFault.damaged) { try history.read([]) }
        #expect(throws: StoredFault.laterVersion(2)) {
            try history.read(Array(#"{"format":"opensips-bin history","version":2}\#n"#.utf8))
        }
    }

    @Test func `a finding that outlasts a restart begins once, and one that does not ends at its last sighting`() throws
    {
        var (history, file) = (History(startedAt: 100), [UInt8]())
        #expect(names(history.note([finding("a", at: 100), finding("b", at: 100)], at: 100)) == ["began", "began"])
        #expect(
            names(history.note([finding("a", at: 150, "critical"), finding("b", at: 150)], at: 150)) == ["worsened"])
        save(&history, to: &file, isLast: true)
        history = History(startedAt: 160)
        #expect(try history.read(file))
        #expect(history.note([], at: 161).isEmpty && history.note([finding("a", at: 190)], at: 190).isEmpty)
        #expect(names(history.note([finding("a", at: 220)], at: 220)) == ["ended"])
        #expect(history.entries.map { [$0.from, $0.to] } == [[100, 220], [100, 150]])
    }

    @Test func `number and age limit the entries and the file`() throws {
        var (history, file) = (History(startedAt: 0), [UInt8]())
        for round in Int64(0)..<70 {
            _ = history.note((0..<100).map { finding("\(round) \($0)", at: round) }, at: round)
            save(&history, to: &file)
        }
        #expect(history.entries.count == History.limit.entries && file.count(where: { $0 == 10 }) <= 6001)
        _ = history.note([], at: 70)
        _ = history.note([], at: 31 * 86_400)
        save(&history, to: &file)
        #expect(history.entries.isEmpty && file.count { $0 == 10 } == 1)
    }

    @Test func `the agents tell each takeover and each finding once`() {
        var all: [HistoryEntry] = []
        for (node, delay) in [(Int32(1), Int64(0)), (2, 2), (3, 500)] {
            var history = History(startedAt: 0)
            for (owner, time) in [(Int32(1), Int64(0)), (2, 10 + delay), (1, 1000)] {
                guard let former = history.note(owner: owner, of: "vip/1", isOwn: true, at: time) else { continue }
                let reason = node == 2 ? "it is drained" : nil
                history.add(HistoryEntry(takeoverOf: "vip/1", by: owner, from: former, at: time, because: reason))
            }
            _ = history.note([finding("a", at: 20 + delay)], at: 20 + delay)
            _ = history.note([], at: 30 + delay)
            all += history.entries
        }
        #expect(all.joined.map(\.from) == [10, 20, 520, 1000])
        #expect(all.joined.first?.summary == "Node 2 has taken the tag vip/1 from node 1, because it is drained.")
    }

    @Test func `an agent that was away records only its own takeovers`() {
        var history = History(startedAt: 0)
        history.owners = ["vip/1": 1]
        let sightings: [(owner: Int32, time: Int64)] = [(2, 0), (1, 5), (2, 500), (3, 900)]
        let formers = sightings.map { history.note(owner: $0.owner, of: "vip/1", isOwn: $0.owner == 3, at: $0.time) }
        #expect(formers == [nil, 2, nil, 2])
    }

    @Test func `a finding keeps its key and its final cause, also in the file`() throws {
        var (history, file) = (History(startedAt: 100), [UInt8]())
        _ = history.note([finding("stalled-link", at: 100)], at: 100)
        save(&history, to: &file)
        var cause = HistoryEntry(.finding, "node-down", at: 100, summary: "down", key: "stalled-link")
        (cause.rule, cause.severity, cause.to) = ("node-down", "warning", 130)
        #expect(names(history.note([cause], at: 130)) == ["renamed"] && history.note([cause], at: 131).isEmpty)
        save(&history, to: &file)
        history = History(startedAt: 140)
        var again = finding("node-down", at: 150)
        again.rule = "node-down"
        #expect(try history.read(file) && history.note([again], at: 150).isEmpty)
        #expect(history.entries.map { [$0.subject, $0.key, $0.rule] } == [["node-down", "stalled-link", "node-down"]])
    }

    @Test func `the view of a host that was cut off is a part of its outage`() {
        func entry(_ rule: String, node: Int32?, at time: Int64, by witness: Int32) -> HistoryEntry {
            var entry = finding(rule, at: time)
            (entry.rule, entry.node, entry.to, entry.seenBy) = (rule, node, time + 60, [witness])
            return entry
        }
        let all = [
            entry("node-down", node: 3, at: 100, by: 1), entry("missing-link", node: 3, at: 102, by: 3),
            entry("tag-active-nowhere", node: nil, at: 98, by: 3),
            entry("tag-active-nowhere", node: nil, at: 500, by: 3),
        ]
        #expect(all.joined.map(\.from) == [100, 500])
    }

    @Test func `the drains are known after their end`() throws {
        var (work, history) = (PlannedWork(), History(startedAt: 0))
        _ = work.give(.drain(2), reason: "", for: nil, at: 100_000)
        _ = work.give(.pause, reason: "", for: nil, at: 100_000)
        for time: Int64 in [100, 150] { _ = history.note(work.orders.map { HistoryEntry($0, at: time) }, at: time) }
        #expect(history.drains(at: 160) == [2: [95...165]])
        _ = history.note([], at: 151)
        #expect(history.drains(at: 900) == [2: [95...155]])
    }

    @Test func `repairs are summed until a minute is quiet`() {
        var history = History(startedAt: 0)
        for time: Int64 in [0, 50, 100, 200] {
            history.note(repairs: ["missing": 2], on: 1, areWritten: true, at: time)
        }
        #expect(history.entries.map(\.counts) == [["missing": 6], ["missing": 2]])
    }
}
