#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// Appends a ratio to the file that the environment variable BENCHMARK_RATIOS names. Tests/Benchmarks/compare reads the file.
/// - Parameter ratio: what the work costs in Swift, divided by what it costs in C. Less is better.
package func note(_ name: String, _ ratio: Double) {
    guard let path = getenv("BENCHMARK_RATIOS"), let file = fopen(path, "a") else { return }
    fputs("\(ratio) \(name)\n", file)
    fclose(file)
}

/// Times two implementations in turn. On a shared machine, the times vary, but their ratio is stable.
package struct Comparison {
    package let name: String
    private let unit: String
    package private(set) var ours = Trials()
    package private(set) var theirs = Trials()

    package struct Trials {
        fileprivate(set) var nanoseconds: [Double] = []
        package var best: Double { nanoseconds.min() ?? .infinity }
        package var median: Double {
            let sorted = nanoseconds.sorted()
            return sorted.isEmpty ? .infinity : sorted[sorted.count / 2]
        }
    }

    /// Runs `trials` trials of each implementation in turn. Each trial repeats the work `rounds` times.
    package init(_ name: String, unit: String, trials: Int, rounds: Int, ours: (Int) -> UInt64, theirs: (Int) -> UInt64)
    {
        self.name = name
        self.unit = unit
        _ = ours(rounds / 10 + 1)
        _ = theirs(rounds / 10 + 1)
        for _ in 0..<trials {
            self.ours.nanoseconds.append(Comparison.time(rounds, ours))
            self.theirs.nanoseconds.append(Comparison.time(rounds, theirs))
        }
    }

    private static func time(_ rounds: Int, _ body: (Int) -> UInt64) -> Double {
        let clock = ContinuousClock()
        var result: UInt64 = 0
        let duration = clock.measure { result = body(rounds) }
        precondition(result != 0, "the measured code must not fail")
        let (seconds, attoseconds) = duration.components
        return (Double(seconds) * 1e9 + Double(attoseconds) / 1e9) / Double(rounds)
    }

    package var ratio: Double { ours.best / theirs.best }
    package var medianRatio: Double { ours.median / theirs.median }

    /// Prints the times, and notes their ratio.
    package func report(reference: String = "plain C") {
        print(
            """
            \(name)
                Swift  \(decimals(ours.best)) (\(decimals(ours.median))) \(unit)
                \(reference)  \(decimals(theirs.best)) (\(decimals(theirs.median))) \(unit)
                ratio  \(decimals(ratio)) (\(decimals(medianRatio)))
            """)
        note(name, ratio)
    }
}

package func decimals(_ number: Double) -> String {
    let hundredths = Int(number * 100 + 0.5)
    return "\(hundredths / 100).\(hundredths % 100 < 10 ? "0" : "")\(hundredths % 100)"
}
