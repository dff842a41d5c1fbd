import AgentOperations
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
                history.note(owner: owner, of: "vip/1", at: time) { _ in node == 2 ? "it is drained" : nil }
            }
            _ = history.note([finding("a", at: 20 + delay)], at: 20 + delay)
            _ = history.note([], at: 30 + delay)
            all += history.entries
        }
        #expect(all.joined.map(\.from) == [10, 20, 520, 1000])
        #expect(all.joined.first?.summary == "Node 2 has taken the tag vip/1 from node 1, because it is drained.")
    }

    @Test func `repairs are summed until a minute is quiet`() {
        var history = History(startedAt: 0)
        for time: Int64 in [0, 50, 100, 200] {
            history.note(repairs: ["missing": 2], on: 1, areWritten: true, at: time)
        }
        #expect(history.entries.map(\.counts) == [["missing": 6], ["missing": 2]])
    }
}
