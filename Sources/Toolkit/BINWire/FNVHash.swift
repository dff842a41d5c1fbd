/// The 64-bit FNV-1a hash: fast and the same on every machine. It is not secure: an attacker can construct collisions.
@usableFromInline
package struct FNVHash {
    /// The hash of everything combined so far.
    @usableFromInline package var value: UInt64 = 0xCBF2_9CE4_8422_2325

    package init() {}

    package init(_ bytes: some Sequence<UInt8>) { combine(bytes) }

    package mutating func combine(_ bytes: some Sequence<UInt8>) {
        for byte in bytes { combine(byte: byte) }
    }

    @inlinable @inline(__always)
    package mutating func combine(byte: UInt8) { value = (value ^ UInt64(byte)) &* FNVHash.prime }

    /// Adds a 64-bit word in one step. This is faster than adding its eight bytes, but gives a different hash.
    @inline(__always)
    package mutating func combine(_ word: UInt64) {
        value = (value ^ word) &* FNVHash.prime
        // A multiplication spreads differences only to higher bits. The shift spreads them to lower bits.
        value ^= value >> 32
    }

    @inlinable static var prime: UInt64 { 0x0000_0100_0000_01B3 }

    package static func hash32(_ bytes: some Sequence<UInt8>) -> UInt32 {
        bytes.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }
}

extension RawSpan {
    /// A fast hash for use inside one process. A peer that can predict bytes can send others with the same hash.
    package var digest: UInt64 {
        var hash = FNVHash()
        var index = 0
        while index + 8 <= byteCount {
            hash.combine(uint64(uncheckedAt: index))
            index += 8
        }
        var rest = UInt64(byteCount)
        while index < byteCount {
            rest = rest << 8 | UInt64(uint8(uncheckedAt: index))
            index += 1
        }
        hash.combine(rest)
        return hash.value
    }
}
