/// A random number generator that returns the same numbers for the same seed on every machine (SplitMix64).
package struct SeededRandom: RandomNumberGenerator, Sendable {
    /// The difference between two successive states: 2⁶⁴ divided by the golden ratio.
    package static let increment: UInt64 = 0x9E37_79B9_7F4A_7C15

    private var state: UInt64

    package init(seed: UInt64) { state = seed }

    package mutating func next() -> UInt64 {
        defer { state &+= SeededRandom.increment }
        return SeededRandom.mix(state)
    }

    /// Returns a number from 0 up to but not including `bound`, which must be positive.
    package mutating func below(_ bound: Int) -> Int {
        Int(truncatingIfNeeded: next().multipliedFullWidth(by: UInt64(Swift.max(1, bound))).high)
    }

    /// Returns true with a probability of `part` / `whole`.
    package mutating func happens(_ part: Int, of whole: Int) -> Bool { below(whole) < part }

    /// Scrambles a number: each of its bits affects about half of the bits of the result.
    @inline(__always)
    package static func mix(_ number: UInt64) -> UInt64 {
        var value = number &+ increment
        value = (value ^ (value >> 30)) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ (value >> 27)) &* 0x94D0_49BB_1331_11EB
        return value ^ (value >> 31)
    }
}
