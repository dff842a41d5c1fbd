package import BINWire

extension SeededRandom {
    /// Creates a generator and prints its seed, with which a failing test can be repeated.
    package static func printed() -> SeededRandom {
        let seed = UInt64.random(in: 0...UInt64.max)
        print("seed \(seed)")
        return SeededRandom(seed: seed)
    }
}
