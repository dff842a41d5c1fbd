package import BINReplica

/// The records of one node as hashes, with a sum for each range of them (Spec/extensions/agent.md, AG-9 to AG-12).
package struct RecordDigest: Sendable {
    package struct Entry: Hashable, Sendable {
        package let hash: UInt64
        /// The beginning of the address of record or Call-ID, for people.
        package let name: String
        /// The hash of the fields by which a phone is reached; nil if they are not compared.
        let route: UInt64?

        /// The longest name, in Unicode scalars.
        static let nameLimit = 96

        init(hash: UInt64, name: String, route: UInt64? = nil) {
            self.hash = hash
            self.route = route
            self.name = name.utf8.count <= Self.nameLimit ? name : String(name.unicodeScalars.prefix(Self.nameLimit))
        }

        /// - Parameter identity: the parts of a `ClusterRecord.ID`.
        package init(identity: [String], name: String) { self.init(hash: TextsHash(identity).value, name: name) }
    }

    /// The hashes that begin with the same hexadecimal digits.
    package struct Range: Hashable, Sendable {
        let first: UInt64
        /// The number of common digits, from 0 to 16.
        let depth: Int

        static let all = Range(first: 0, depth: 0)

        var hashes: ClosedRange<UInt64> { first...first | UInt64.max >> (4 * depth) }

        /// The 16 ranges with one more digit; none for a single hash.
        var parts: [Range] {
            depth == 16 ? [] : (0..<16).map { Range(first: first | $0 << (60 - 4 * depth), depth: depth + 1) }
        }
    }

    /// A range, and its sum on the node that asks.
    package struct Question: Hashable, Sendable {
        let range: Range
        let sum: UInt64
    }

    package enum Answer: Hashable, Sendable {
        case equal
        /// The sums of the parts of the range.
        case parts([UInt64])
        /// All records in the range.
        case entries([Entry])
    }

    /// The largest number of records in one ``Answer``.
    static let entryLimit = 16

    /// Whether sums and entries cover routes, as those of contacts do (AG-22).
    private var hasRoutes = false
    private let hashes: RecordHashes
    /// The Unix time at which the records are valid.
    private let seconds: UInt64
    private let name: @Sendable (RecordHashes.Item) -> String

    package init(_ records: [Entry]) {
        var hashes = RecordHashes()
        for (index, entry) in records.enumerated() { hashes.insert(.init(hash: entry.hash, place: UInt32(index))) }
        self.hashes = hashes
        seconds = 0
        name = { records[Int($0.place)].name }
    }

    /// Creates the digest of the contacts that are valid at a Unix time.
    ///
    /// It has a snapshot of the store. So do not keep it: the store would copy each part that changes meanwhile.
    package init(_ contacts: ContactStore, at seconds: UInt64) {
        hashes = contacts.hashes
        self.seconds = seconds
        name = { contacts.name(of: $0) }
        hasRoutes = true
    }

    /// Answers as many questions as fit into one message, and at least one.
    package func answers(to questions: [Question]) -> [Answer] {
        var answers = [Answer]()
        var bytes = 0
        for question in questions {
            let total = hashes.total(in: question.range.hashes, at: seconds)
            if comparedSum(total) == question.sum {
                answers.append(.equal)
            } else if total.count > Self.entryLimit {
                answers.append(.parts(question.range.parts.map(sum)))
            } else {
                let found = entries(in: question.range)
                answers.append(.entries(found))
                // JSON needs up to six bytes for a byte.
                bytes += found.reduce(0) { $0 + 44 + 6 * min($1.name.utf8.count, 2 * Entry.nameLimit) }
            }
            if bytes > 20_000 { break }
        }
        return answers
    }

    func sum(of range: Range) -> UInt64 { comparedSum(hashes.total(in: range.hashes, at: seconds)) }

    private func comparedSum(_ total: RecordHashes.Total) -> UInt64 { total.sum &+ (hasRoutes ? total.routes : 0) }

    func entry(_ hash: UInt64) -> Entry? { entries(in: Range(first: hash, depth: 16)).first }

    /// Returns the first records in a range.
    func entries(in range: Range, limit: Int = entryLimit) -> [Entry] {
        hashes.items(in: range.hashes, at: seconds, limit: limit).prefix(limit).map {
            Entry(hash: $0.hash, name: name($0), route: hasRoutes ? $0.route : nil)
        }
    }
}
