import BINReplica
import BINWire
import TestSupport
import Testing

@testable import AgentProtocol

func digest(_ names: some Sequence<String>) -> RecordDigest {
    RecordDigest(names.map { RecordDigest.Entry(identity: ["location", $0], name: $0) })
}

@Suite struct DigestTests {
    @Test func `a difference with a copy from logs counts only after a later reading`() {
        var comparison = PeerComparison()
        let differences = [DigestWalk.Difference(entry: .init(hash: 1, name: "alice"), isOwn: true)]
        for second in [10, 30] { comparison.note(differences, readAt: .seconds(5), at: .seconds(second)) }
        #expect(comparison.lasting.isEmpty && comparison.unconfirmedSince == .seconds(10) && comparison.obstacle != nil)
        comparison.note(differences, readAt: .seconds(31), at: .seconds(33))
        #expect(comparison.lasting == differences && comparison.unconfirmedSince == nil && comparison.obstacle == nil)
    }

    /// Compares two nodes through encoded messages.
    private func compare(_ own: RecordDigest, _ other: RecordDigest) throws -> (
        own: Set<String>, other: Set<String>, bytes: Int
    ) {
        var (walk, bytes) = (DigestWalk(own), 0)
        func pass(_ content: AgentMessage.Content) throws -> AgentMessage.Content {
            let encoded = try AgentMessage(content, number: 1, node: 2).encoded()
            bytes += encoded.count
            return try AgentMessage(decoding: encoded).content
        }
        while !walk.questions.isEmpty {
            guard case .compare(_, let questions) = try pass(.compare(.contact, walk.questions)),
                case .compared(let answers) = try pass(.compared(other.answers(to: questions)))
            else { throw AgentFault.malformed }
            try walk.take(answers, comparing: own)
        }
        let names = Dictionary(grouping: walk.differences, by: \.isOwn).mapValues { Set($0.map(\.entry.name)) }
        return (names[true] ?? [], names[false] ?? [], bytes)
    }

    @Test(arguments: 0..<12 as Range<UInt64>)
    func `a walk finds exactly the records that one node lacks`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let all = (0..<Int.random(in: 0...2000, using: &random)).map { "user\($0)" }
        let sets = (0..<2).map { _ in
            let loss: Double = [0.0, 0.01, 0.5, 1.0].randomElement(using: &random) ?? 0
            return Set(all.filter { _ in Double.random(in: 0..<1, using: &random) >= loss })
        }
        let found = try compare(digest(sets[0]), digest(sets[1]))
        #expect(found.own == sets[0].subtracting(sets[1]) && found.other == sets[1].subtracting(sets[0]))
    }

    @Test func `the cost follows the differences`() throws {
        let names = (0..<20_000).map { "user\($0)@example.org" }
        let all = digest(names)
        #expect(try compare(all, all).bytes < 300)
        let one = try compare(digest(names.dropFirst()), all)
        #expect(one.other == [names[0]] && one.bytes < 3000)
    }

    @Test(arguments: ["\u{1}", "😀", "a"]) func `the longest names fit into messages`(letter: String) throws {
        let names = (0..<600).map { "\($0)" + String(repeating: letter, count: 500) }
        #expect(try compare(digest([]), digest(names)).other.count == 600)
    }

    @Test func `hashes are those of the specification`() {
        #expect(TextsHash(["location", "alice", "sip:alice@192.0.2.1", "c1"]).value == 0xF37E_2797_8EA6_ACF6)
    }

    @Test func `answers that never end, or leave their range, are refused`() throws {
        let (one, none) = (digest(["a"]), digest([]))
        var walk = DigestWalk(one)
        #expect(throws: AgentFault.malformed) { try walk.take([], comparing: one) }
        #expect(throws: AgentFault.malformed) {
            for _ in 0...16 { try walk.take([.parts(Array(repeating: 1, count: 16))], comparing: one) }
        }
        walk = DigestWalk(none)
        try walk.take([.parts([1] + Array(repeating: 0, count: 15))], comparing: none)
        #expect(throws: AgentFault.malformed) {
            try walk.take([.entries([.init(hash: .max, name: "a")])], comparing: none)
        }
    }
}

@Suite struct PeerComparisonTests {
    private let lost = DigestWalk.Difference(entry: .init(hash: 1, name: "lost"), isOwn: true)
    private let new = DigestWalk.Difference(entry: .init(hash: 2, name: "new"), isOwn: false)

    @Test func `a difference counts once it has lasted, and until the data are equal`() {
        var comparison = PeerComparison()
        comparison.note([lost, new], at: .seconds(0))
        comparison.note([lost], at: .seconds(4))
        #expect(comparison.lasting == [] && comparison.obstacle == .unsettled)
        comparison.note([lost, new], at: .seconds(8))
        #expect(comparison.lasting == [lost] && comparison.obstacle == nil)
        comparison.noteFailure(.peer(.late), at: .seconds(100))
        #expect(comparison.lasting == [lost] && comparison.obstacle == .peer(.late))
        // The time without comparisons does not count for a difference that had not lasted.
        comparison.note([lost, new], at: .seconds(104))
        #expect(comparison.lasting == [lost])
        comparison.note([], at: .seconds(108))
        #expect(comparison.lasting == [] && comparison.obstacle == nil)
    }

    @Test func `a result that cannot be renewed is forgotten`() {
        var comparison = PeerComparison()
        for second in [0, 10] { comparison.note([lost], at: .seconds(second)) }
        comparison.noteFailure(.peer(.stopped), at: .seconds(611))
        #expect(comparison.lasting == [] && comparison.latest == nil && comparison.obstacle == .peer(.stopped))
    }
}
