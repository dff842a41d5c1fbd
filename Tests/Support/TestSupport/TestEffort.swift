import Foundation

/// How much the tests try. `make test` tries a part of the inputs; `make test-long` tries all of them, before a release.
package enum TestEffort {
    package static let isLong = ProcessInfo.processInfo.environment["BIN_TESTS_LONG"] != nil

    /// Returns the number of rounds of a test that has `all` rounds when time does not matter.
    package static func rounds(_ all: Int) -> Int { isLong ? all : Swift.max(1, all / 10) }
}

extension Array {
    /// Every tenth element, or all of them in a long run.
    package var sampled: [Element] { TestEffort.isLong ? self : stride(from: 0, to: count, by: 10).map { self[$0] } }
}
