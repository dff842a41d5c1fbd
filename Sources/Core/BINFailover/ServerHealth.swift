import BINMessages

/// Judges a server by the results of repeated checks (FO-10). This is a state machine without clocks.
package struct ServerHealth: Hashable, Sendable {
    package enum Check: Hashable, Sendable, CaseIterable {
        /// An OPTIONS request.
        case sip
        /// A command of the operator.
        case command
    }

    /// The time of the first failure since each check last passed.
    private var failures: [Check: Instant] = [:]
    private var hasAnsweredSIP = false
    /// The checks that have failed for too long.
    package private(set) var failed: [Check] = []

    package init() {}

    /// Whether the latest run of each check has passed. Only a sound server relieves one that fails its checks.
    package var isSound: Bool { failures.isEmpty }

    package var answersSIP: Bool { hasAnsweredSIP && failures[.sip] == nil }

    mutating func note(_ check: Check, passed: Bool, at now: Instant) {
        failures[check] = passed ? nil : failures[check] ?? now
        if check == .sip, passed { hasAnsweredSIP = true }
    }

    /// - Parameter grace: how long a check must fail. A fault that all servers share shows on the others within this time.
    mutating func judge(grace: Duration, at now: Instant) {
        failed = Check.allCases.filter { failures[$0].map { $0.advanced(by: grace) <= now } ?? false }
    }
}
