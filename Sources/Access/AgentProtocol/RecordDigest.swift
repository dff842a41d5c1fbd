import BINWire

/// The records of one node as hashes, with a sum for each range of them (Spec/extensions/agent.md, AG-9 to AG-12).
package struct RecordDigest: Sendable {
    package struct Entry: Hashable, Sendable {
        package let hash: UInt64
        /// The beginning of the address of record or Call-ID, for people.
        package let name: String

        /// The longest name, in Unicode scalars.
        static let nameLimit = 96

        init(hash: UInt64, name: String) {
            self.hash = hash
            self.name = name.utf8.count <= Self.nameLimit ? name : String(name.unicodeScalars.prefix(Self.nameLimit))
        }

        /// - Parameter identity: the parts of a `ClusterRecord.ID`.
        package init(identity: [String], name: String) { self.init(hash: RecordDigest.hash(of: identity), name: name) }
    }

    /// The hashes that begin with the same hexadecimal digits.
    package struct Range: Hashable, Sendable {
        let first: UInt64
        /// The number of common digits, from 0 to 16.
        let depth: Int

        static let all = Range(first: 0, depth: 0)

        var last: UInt64 { first | UInt64.max >> (4 * depth) }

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

    /// Ordered by their hashes, without duplicates.
    private let entries: [Entry]
    /// The sums of the hashes before each position, modulo 2⁶⁴.
    private let sums: [UInt64]

    package init(_ records: [Entry]) {
        var (entries, sums) = ([Entry](), [UInt64(0)])
        for entry in records.sorted(by: { $0.hash < $1.hash }) where entry.hash != entries.last?.hash {
            sums.append(sums[entries.count] &+ entry.hash)
            entries.append(entry)
        }
        (self.entries, self.sums) = (entries, sums)
    }

    package var count: Int { entries.count }

    /// Returns the hash of some texts, which is the same in every process.
    package static func hash(of parts: [String]) -> UInt64 {
        var hash = FNVHash()
        for part in parts {
            hash.combine(part.utf8)
            hash.combine(CollectionOfOne(UInt8(0)))
        }
        // The last steps of SplitMix64 spread similar names over all ranges.
        var value = (hash.value ^ hash.value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }

    /// Answers as many questions as fit into one message, and at least one.
    package func answers(to questions: [Question]) -> [Answer] {
        var (answers, bytes) = ([Answer](), 0)
        for question in questions {
            let found = entries(in: question.range)
            if sum(of: question.range) == question.sum {
                answers.append(.equal)
            } else if found.count > Self.entryLimit {
                answers.append(.parts(question.range.parts.map(sum)))
            } else {
                answers.append(.entries(Array(found)))
                // JSON needs up to six bytes for a byte.
                bytes += found.reduce(0) { $0 + 24 + 6 * min($1.name.utf8.count, 2 * Entry.nameLimit) }
            }
            if bytes > 20_000 { break }
        }
        return answers
    }

    func sum(of range: Range) -> UInt64 {
        let found = entries(in: range)
        return sums[found.endIndex] &- sums[found.startIndex]
    }

    func entries(in range: Range) -> ArraySlice<Entry> {
        entries[position { $0 >= range.first }..<position { $0 > range.last }]
    }

    /// Returns the position of the first hash that passes a test which all later ones pass, too.
    private func position(where passes: (UInt64) -> Bool) -> Int {
        var (low, high) = (0, entries.count)
        while low < high {
            let middle = (low + high) / 2
            if passes(entries[middle].hash) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
