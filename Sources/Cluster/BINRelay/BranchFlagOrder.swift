package import BINMessages

/// The bit of each branch flag, by its name.
///
/// Releases up to 3.5 send the branch flags of a contact as bits, later releases send names (UL-17, UL-18). The
/// configuration of the servers decides which bit a name has. A wrong guess would change the flags of every contact, so
/// flags without a known bit cannot be translated.
public struct BranchFlagOrder: Hashable, Sendable {
    /// The known flags: each value has exactly one bit.
    public private(set) var bits: [String: Int32] = [:]
    /// Whether the operator named the flags. Otherwise their bits are learned from contacts.
    public let isGiven: Bool
    /// Whether contacts contradict the order. Then no flags can be translated.
    public private(set) var isContradicted = false
    /// Flags of contacts that one node sent as bits and another one as names. The names are sorted.
    private var observations: Set<BranchFlags> = []

    /// The maximum number of stored observations. Servers have few flags, so they have few combinations of them.
    private static let observationLimit = 1024

    /// - Parameter names: the flags in the order of their bits, beginning with bit 0; nil to learn the order.
    public init(_ names: [String]? = nil) {
        isGiven = names != nil
        for (bit, name) in (names ?? []).prefix(32).enumerated() { bits[name] = 1 << Int32(bit) }
    }

    /// Adds the missing form to `flags`: names for bits, or bits for names.
    /// - Returns: false if a flag has no known name or bit. Then `flags` stays unchanged.
    package func complete(_ flags: inout BranchFlags) -> Bool {
        guard !isContradicted else { return flags.bits == 0 && flags.names.isEmpty }
        if flags.names.isEmpty {
            let known = bits.filter { flags.bits & $0.value != 0 }
            if known.values.reduce(0, |) == flags.bits {
                flags.names = known.sorted { UInt32(bitPattern: $0.value) < UInt32(bitPattern: $1.value) }.map(\.key)
                return true
            }
        } else if flags.bits == 0 {
            let known = flags.names.compactMap { bits[$0] }
            if known.count == flags.names.count {
                flags.bits = known.reduce(0, |)
                return true
            }
        } else {
            return true
        }
        // Flags that always occur together have no known bits of their own.
        let names = flags.names.sorted()
        guard let known = observations.first(where: { names.isEmpty ? $0.bits == flags.bits : $0.names == names })
        else { return false }
        flags = known
        return true
    }

    /// Processes the flags of one contact that a node sent as bits and another node sent as names.
    /// - Returns: false if they contradict the known order.
    package mutating func learn(bits: Int32, names: [String]) -> Bool {
        guard !isGiven else {
            var flags = BranchFlags(names: names)
            isContradicted = isContradicted || complete(&flags) && flags.bits != bits
            return !isContradicted
        }
        let isNew = observations.insert(BranchFlags(bits: bits, names: names.sorted())).inserted
        guard isNew, observations.count <= BranchFlagOrder.observationLimit else { return true }
        var candidates: [String: Int32] = [:]
        for name in Set(observations.flatMap(\.names)) {
            candidates[name] = observations.reduce(-1) { $0 & ($1.names.contains(name) ? $1.bits : ~$1.bits) }
        }
        // A bit that belongs to one flag cannot belong to another one.
        var settled: Set<String> = []
        while let (name, bit) = candidates.first(where: { $0.value.nonzeroBitCount == 1 && !settled.contains($0.key) })
        {
            settled.insert(name)
            for other in candidates.keys where other != name { candidates[other, default: 0] &= ~bit }
        }
        self.bits = candidates.filter { $0.value.nonzeroBitCount == 1 }
        isContradicted = candidates.values.contains(0)
        return !isContradicted
    }
}
