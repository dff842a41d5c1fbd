import AgentProtocol
import BINFormats
import BINHealing
import ManagementProtocol
import Testing

@Suite struct RowComparisonTests {
    private func row(_ name: Int, _ value: Int32 = 1, lasting: Int32 = SharedRow.endless, isNumber: Bool = false)
        -> SharedRow
    {
        SharedRow(id: SharedRow.id(Array("\(name)".utf8)), value: value, lifetime: lasting, isNumber: isNumber)
    }

    /// Passes each request and answer through its bytes.
    private func walk(_ own: RowSnapshot, _ other: RowSnapshot) throws -> (ids: Set<Int64>, requests: Int) {
        var walk = try RowWalk(own, sums: other.sums(bits: own.bits), serial: 7, ages: (0, 0), blur: 0)
        var requests = 0
        while let request = walk.request {
            guard case .page(7, let groups, let bits, let from)? = RowRequest(bytes: request.bytes),
                case let bytes = RowAnswer.page(other.page(of: groups, bits: bits, in: from ... .max)).bytes,
                bytes.count < AgentMessage.sizeLimit - 200, case .page(let page)? = RowAnswer(bytes: bytes)
            else { throw AgentFault.malformed }
            try walk.take(page)
            requests += 1
        }
        return (Set(walk.differences.map(\.id)), requests)
    }

    @Test(arguments: [
        (0..<3000, 0..<3000), (0..<3000, 2..<3001), (0..<0, 0..<700), (0..<700, 0..<0), (0..<3000, 900..<3900),
    ])
    func `a walk finds exactly the missing rows`(own: Range<Int>, other: Range<Int>) throws {
        let (ids, requests) = try walk(RowSnapshot(own.map { row($0) }), RowSnapshot(other.map { row($0) }))
        #expect(ids == Set(Set(own).symmetricDifference(other).map { row($0).id }))
        #expect(requests <= ids.count / 20 + min(ids.count, 1))
    }

    @Test func `a page with the longest rows fits into a message`() throws {
        var other = RowSnapshot((0..<600).map { row($0, .min, isNumber: true) })
        for row in other.rows { other.overwritten[row.id] = Array(repeating: .min, count: RowJournal.overwrittenLimit) }
        #expect(try walk(RowSnapshot([]), other).ids.count == 600)
    }

    @Test func `a peer cannot repeat a page for ever`() throws {
        let page = RowSnapshot((0..<RowSnapshot.pageSize).map { row($0) })
        var walk = try RowWalk(RowSnapshot([]), sums: [1], serial: 0, ages: (0, 0), blur: 0)
        try walk.take(page)
        #expect(throws: AgentFault.malformed) { try walk.take(page) }
    }

    @Test func `counters and rows that expire are no difference, but a store with another end is`() throws {
        let own = [
            row(1, 5, isNumber: true), row(2, 5, lasting: 900, isNumber: true), row(3, 5, lasting: 900, isNumber: true),
            row(4, lasting: 3), row(5, 1), row(6, 5, isNumber: true),
        ]
        let other = [
            row(1, 6, isNumber: true), row(2, 6, lasting: 899, isNumber: true), row(3, 6, lasting: 870, isNumber: true),
            row(5, 2), row(6, 6),
        ]
        #expect(try walk(RowSnapshot(own), RowSnapshot(other)).ids == Set([3, 5, 6].map { row($0).id }))
    }

    /// The servers had 1, and the own one has stored 2.
    @Test(arguments: [(2, 1, false, true), (2, 3, false, false), (3, 2, false, false), (2, 1, true, false)])
    func `a number differs if a server holds the value that a store has overwritten`(
        own: Int, other: Int, wasRemoved: Bool, differs: Bool
    ) throws {
        var journal = RowJournal()
        if wasRemoved { journal.remove(row(1).id, at: .seconds(5)) }
        journal.store(row(1, 2, isNumber: true), at: .seconds(9), after: (RowSnapshot([row(1, isNumber: true)]), .zero))
        var snapshot = RowSnapshot([row(1, Int32(own), isNumber: true)])
        snapshot.overwritten = journal.overwritten(in: snapshot)
        let peer = RowSnapshot([row(1, Int32(other), isNumber: true)])
        #expect(try [walk(snapshot, peer), walk(peer, snapshot)].map { !$0.ids.isEmpty } == [differs, differs])
    }

    @Test func `a journal keeps its latest changes within its limit`() {
        var journal = RowJournal()
        for number in 0...RowJournal.limit { journal.remove(Int64(number), at: .milliseconds(number)) }
        #expect(journal.count <= RowJournal.limit / 2 + 1)
        #expect(
            journal.history(of: Int64(RowJournal.limit), since: .seconds(90), at: .seconds(100)).change == .presence)
    }

    private func outcomes(
        _ rounds: [(second: Int, RowDifference?)], _ history: RowHistory = RowHistory(), cleaning: Int = 0
    )
        -> String
    {
        var judge = RowJudge()
        return rounds.map { second, difference in
            let differences = [difference].compactMap(\.self).map { ($0, history) }
            judge.note(
                differences, of: differences.count, in: .seconds(second) ... .seconds(second + 1),
                cleaning: .seconds(cleaning))
            return switch judge.outcome(describe: { "\($0)" }) {
            case .equal: "="
            case .open: "?"
            case .different: "x"
            }
        }.joined()
    }

    @Test func `a difference must show twice, and ends with its cause`() {
        let lost = RowDifference(id: 1, own: 1, other: 2)
        #expect(outcomes([(0, lost), (5, lost), (20, nil)]) == "?x=")
        #expect(outcomes([(0, nil), (30, lost), (31, lost), (35, lost)]) == "===x")
        #expect(outcomes([(0, lost), (5, RowDifference(id: 2, own: 1, other: nil))]) == "?=")
    }

    @Test func `a recent store explains another value, but not a key that stays missing`() {
        var history = RowHistory()
        history.change = .value
        #expect(outcomes([(0, RowDifference(id: 1, own: 1, other: 2))], history) == "=")
        #expect(outcomes([0, 5].map { ($0, RowDifference(id: 1, own: Int32($0), other: nil)) }, history) == "?x")
    }

    @Test(arguments: [(nil, "??x"), (false, "?xx"), (true, "===")] as [(Bool?, String)])
    func `a state that may have expired gets time to be removed`(hasExpired: Bool?, expected: String) {
        var history = RowHistory()
        history.hasExpired = hasExpired
        let rounds = [0, 5, 130].map { (second: $0, Optional(RowDifference(id: 1, own: 0, other: nil))) }
        #expect(outcomes(rounds, history, cleaning: 115) == expected)
    }

    @Test func `a call differs if it has lost its session, but not while it rings or ends`() throws {
        func snapshot(legs: String, _ entities: String) throws -> RowSnapshot {
            var collector = RowCollector()
            collector.add(sessions: try JSONParser.parse(Array(#"{"Tuples":[{"BRIDGE_ENTITIES":[\#(legs)]}]}"#.utf8)))
            collector.add(entities: try JSONParser.parse(Array("[\(entities)]".utf8)))
            return collector.snapshot
        }
        let call = #"{"state":5,"callid":"in","to_tag":"B2B.1"},{"state":5,"callid":"B2B.2"}"#
        let own = try snapshot(
            legs: #"{"key":"B2B.1"},{"key":"B2B.2"}"#, call + #",{"state":3,"callid":"a"},{"state":7,"callid":"b"}"#)
        let other = try snapshot(legs: #"{"key":"B2B.1"}"#, call + #",{"state":5,"callid":"b"}"#)
        #expect(try walk(own, other).ids == [SharedRow.id(Array("B2B.2".utf8))])
    }

    @Test func `an open result does not bring a snapshot forward while a link settles`() {
        var schedule = RowSchedule(isSynced: true)
        schedule.noteEnd(at: .zero, cost: .zero, hasFailed: false)
        schedule.ask(.link, since: .seconds(100), delay: .seconds(5))
        let reasons = [101, 105].map {
            schedule.begin(at: .seconds($0), confirmation: nil, differs: true, isDisputed: false)?.reason
        }
        #expect(reasons == [nil, .link])
    }

    @Test(arguments: [(false, false, 6), (true, false, 12), (false, true, 60)])
    func `syncs stay rare for an hour`(isDisputed: Bool, differs: Bool, most: Int) {
        var schedule = RowSchedule(isSynced: true)
        schedule.ask(.start, since: .zero)
        var count = 0
        for now in (0..<3600).map({ Duration.seconds($0) }) {
            guard schedule.begin(at: now, confirmation: nil, differs: differs, isDisputed: isDisputed) != nil else {
                continue
            }
            schedule.noteEnd(at: now, cost: .milliseconds(10), hasFailed: false)
            count += 1
        }
        #expect((most / 2...most).contains(count))
    }
}
