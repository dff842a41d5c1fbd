import BINMessages

/// Judges a server, or the address of one of its tags, by the results of repeated checks (FO-10). This is a state machine
/// without clocks.
package struct ServerHealth: Hashable, Sendable {
    package enum Check: Hashable, Sendable, CaseIterable {
        /// The network interface of a floating address.
        case link
        /// An OPTIONS request.
        case sip
        /// A command of the operator.
        case command
        /// A write of the memory file, without which the node gets no lease.
        case memory
    }

    package enum Outcome: Hashable, Sendable {
        case passed
        /// The cause is a phrase after "because".
        case failed(String)
        /// The check is not possible at present.
        case unknown
    }

    /// The time of the first failure since each check last passed.
    private var failedAt: [Check: Instant] = [:]
    /// The latest failure of the link. A link that flaps counts as failed since its first loss.
    private var linkLoss: Range<Instant>?
    private var causes: [Check: String] = [:]
    package private(set) var answersSIP = false
    /// The checks that have failed for too long.
    private var failed: [Check] = []

    package init() {}

    /// Whether no check has failed in its latest run. Only a sound server relieves one that fails its checks.
    package var isSound: Bool { failedAt.isEmpty }

    /// The checks that have failed for too long, with their causes.
    var failures: [(check: Check, cause: String)] { failed.compactMap { check in causes[check].map { (check, $0) } } }

    mutating func note(_ check: Check, _ outcome: Outcome, lease: Duration, at now: Instant) {
        if case .failed(let cause) = outcome {
            let isFlapping = check == .link && linkLoss.map { now < $0.upperBound.advanced(by: lease) } == true
            (failedAt[check], causes[check]) = (failedAt[check] ?? (isFlapping ? linkLoss?.lowerBound : now), cause)
        } else {
            if check == .link, let start = failedAt[check] { linkLoss = min(start, now)..<now }
            (failedAt[check], causes[check]) = (nil, nil)
        }
        if check == .sip { answersSIP = outcome == .passed }
    }

    /// A check must fail for a while, in which a fault that all servers share shows on the others. That of a link shows at once.
    mutating func judge(lease: Duration, at now: Instant) {
        failed = Check.allCases.filter { check in
            failedAt[check].map { $0.advanced(by: check == .link ? lease / 4 : lease * 6 / 10) <= now } ?? false
        }
    }
}
