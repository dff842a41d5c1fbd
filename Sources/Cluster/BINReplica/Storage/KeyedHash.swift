import BINWire

/// SipHash-1-3 with a secret seed. Peers can cause collisions of ``BINMessages/KeyHash``, but not of this one.
///
/// `Hasher` is the same function, but takes no key, so equal seeds would not give equal orders in each run.
package struct KeyedHash: Sendable {
    let seed: UInt64

    package init(seed: UInt64) { self.seed = seed }

    /// Returns the hash of `bytes`. Use a different `salt` for each kind of key.
    @inline(__always)
    func hash(_ bytes: RawSpan, salt: UInt64 = 0) -> UInt32 { UInt32(truncatingIfNeeded: whole(bytes, salt)) }

    /// Returns all 64 bits of the hash.
    package func longHash(_ bytes: RawSpan, salt: UInt64) -> UInt64 { whole(bytes, salt) }

    @inline(__always)
    private func whole(_ bytes: RawSpan, _ salt: UInt64) -> UInt64 {
        var state = State(
            v0: seed ^ 0x736F_6D65_7073_6575, v1: salt ^ 0x646F_7261_6E64_6F6D, v2: seed ^ 0x6C79_6765_6E65_7261,
            v3: salt ^ 0x7465_6462_7974_6573)
        let count = bytes.byteCount
        var offset = 0
        while offset &+ 8 <= count {
            state.absorb(bytes.uint64(uncheckedAt: offset))
            offset &+= 8
        }
        var last = UInt64(count) &<< 56
        while offset < count {
            last |= UInt64(bytes.uint8(uncheckedAt: offset)) &<< UInt64(8 &* (offset & 7))
            offset &+= 1
        }
        state.absorb(last)
        state.v2 ^= 0xFF
        state.round()
        state.round()
        state.round()
        return state.v0 ^ state.v1 ^ state.v2 ^ state.v3
    }

    private struct State {
        var v0: UInt64
        var v1: UInt64
        var v2: UInt64
        var v3: UInt64

        @inline(__always)
        mutating func absorb(_ word: UInt64) {
            v3 ^= word
            round()
            v0 ^= word
        }

        @inline(__always)
        mutating func round() {
            func rotated(_ word: UInt64, _ bits: UInt64) -> UInt64 { word &<< bits | word &>> (64 &- bits) }
            v0 &+= v1
            v1 = rotated(v1, 13) ^ v0
            v0 = rotated(v0, 32)
            v2 &+= v3
            v3 = rotated(v3, 16) ^ v2
            v0 &+= v3
            v3 = rotated(v3, 21) ^ v0
            v2 &+= v1
            v1 = rotated(v1, 17) ^ v2
            v2 = rotated(v2, 32)
        }
    }
}

extension RawSpan {
    /// A hash with the secret seed of this process.
    var secretHash: Int {
        var hasher = Hasher()
        unsafe withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        return hasher.finalize()
    }

    /// Compares the bytes. The result is negative if this span sorts first, 0 if both are equal, otherwise positive.
    func compare(_ other: RawSpan) -> Int {
        let common = Swift.min(byteCount, other.byteCount)
        for offset in 0..<common {
            let left = uint8(uncheckedAt: offset)
            let right = other.uint8(uncheckedAt: offset)
            if left != right { return left < right ? -1 : 1 }
        }
        return byteCount == other.byteCount ? 0 : byteCount < other.byteCount ? -1 : 1
    }
}
