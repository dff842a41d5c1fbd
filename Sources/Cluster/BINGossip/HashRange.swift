import BINWire

extension Knowledge {
    /// The number that a member adds to the checksum of its range (Spec/extensions/gossip.md, sums).
    @inline(__always)
    var share: UInt64 {
        let first = SeededRandom.mix(UInt64(UInt32(bitPattern: node)) << 32 | UInt64(UInt32(bitPattern: generation)))
        return SeededRandom.mix(
            first ^ (UInt64(UInt32(bitPattern: version)) << 32 | UInt64(UInt32(bitPattern: standing.raw))))
    }
}

/// Returns the position of a node on the hash ring: the upper half of the hash of its ID.
@inline(__always)
func ringPosition(_ node: Int32) -> UInt32 {
    UInt32(truncatingIfNeeded: SeededRandom.mix(UInt64(UInt32(bitPattern: node))) >> 32)
}

/// A range of the hash ring: all members whose positions begin with the same bits.
package struct HashRange: Hashable, Sendable {
    var prefix: UInt32
    /// The length of `prefix` in bits; a multiple of 4.
    var bits: Int

    static let all = HashRange(prefix: 0, bits: 0)
    /// The maximum prefix length, in bits, of a range that is divided further.
    static let maximumSplit = 24

    func part(_ index: Int) -> HashRange {
        HashRange(prefix: prefix << 4 | UInt32(truncatingIfNeeded: index), bits: bits + 4)
    }

    @inline(__always)
    func contains(_ position: UInt32) -> Bool {
        bits == 0 || position >> UInt32(truncatingIfNeeded: 32 - bits) == prefix
    }
}

extension HashRange {
    /// Creates a range from values that a peer sent. Returns nil if they are invalid.
    init?(prefix: Int32, bits: Int32, atMost limit: Int) {
        guard bits >= 0, bits <= Int32(limit), bits % 4 == 0 else { return nil }
        let prefix = UInt32(bitPattern: prefix)
        guard bits == 0 ? prefix == 0 : prefix >> UInt32(bits) == 0 else { return nil }
        self.init(prefix: prefix, bits: Int(bits))
    }
}
