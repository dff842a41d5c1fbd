/// Finds the records on which this node and another one disagree. It descends only into ranges with different sums.
///
/// Send ``questions``, and pass the answers to ``take(_:comparing:)``, until no question is left. Each step may use a later
/// digest (AG-12).
package struct DigestWalk: Sendable {
    /// A record, or a route of a contact, that only one of the two nodes has.
    package struct Difference: Hashable, Sendable {
        package let entry: RecordDigest.Entry
        /// Whether this node is the one that has it.
        package let isOwn: Bool

        /// Whether both nodes have the contact. Each of its two routes is a difference, so a stale one lasts while the
        /// other one changes.
        package var isRoute: Bool { entry.route != nil }
    }

    /// The largest number of questions in a message.
    static let questionLimit = 32
    /// The numbers of differences and of messages after which a walk ends. The same data give the same part.
    package static let differenceLimit = 50_000
    private static let messageLimit = 4096

    package private(set) var differences: [Difference] = []
    package private(set) var questions: [RecordDigest.Question] = []
    /// The ranges that are still to compare, the next one last.
    private var open = [RecordDigest.Range.all]
    private var messages = 0

    package init(_ own: RecordDigest) { prepareQuestions(own) }

    private mutating func prepareQuestions(_ own: RecordDigest) {
        let goesOn = differences.count < Self.differenceLimit && messages < Self.messageLimit
        questions = open.suffix(goesOn ? Self.questionLimit : 0).reversed().map {
            .init(range: $0, sum: own.sum(of: $0))
        }
    }

    /// Takes the answers to the first ``questions``.
    package mutating func take(_ answers: [RecordDigest.Answer], comparing own: RecordDigest) throws(AgentFault) {
        defer { prepareQuestions(own) }
        let asked = questions.prefix(answers.count).map(\.range)
        guard !answers.isEmpty, asked.count == answers.count else { throw .malformed }
        messages += 1
        open.removeLast(asked.count)
        for (range, answer) in zip(asked, answers) {
            switch answer {
            case .equal: break
            case .parts(let sums):
                guard sums.count == 16, range.depth < 16 else { throw .malformed }
                open += zip(range.parts, sums).filter { own.sum(of: $0) != $1 }.map(\.0)
            case .entries(let others):
                guard others.allSatisfy({ range.hashes.contains($0.hash) }) else { throw .malformed }
                for entry in own.entries(in: range, limit: Self.differenceLimit) {
                    compare(entry, with: others.first { $0.hash == entry.hash }, isOwn: true)
                }
                for entry in others { compare(entry, with: own.entry(entry.hash), isOwn: false) }
            }
            guard differences.count < Self.differenceLimit else { return }
        }
    }

    private mutating func compare(_ entry: RecordDigest.Entry, with counterpart: RecordDigest.Entry?, isOwn: Bool) {
        if counterpart == nil {
            // A missing contact stays the same difference when its route changes.
            differences.append(Difference(entry: .init(hash: entry.hash, name: entry.name), isOwn: isOwn))
        } else if let route = entry.route, let other = counterpart?.route, route != other {
            differences.append(Difference(entry: entry, isOwn: isOwn))
        }
    }
}
