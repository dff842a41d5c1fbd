package import BINMessages

/// Decides when other nodes may sync from a follower's copy. A copy that may be stale is withheld while a server has the
/// records. If none has, the copy is the best that is left.
package struct CopyOffer: Sendable {
    package enum Step: Sendable {
        case withhold, offer
        /// Offer a copy that no server has filled, so that servers without a seed can start.
        case seed
    }

    /// Whether a current copy is also offered while servers have the records.
    package let isStanding: Bool
    /// How long to wait for a server before the empty copy counts as complete; nil for ever.
    private let seedDelay: Duration?
    private var withoutDonorSince: Instant?
    /// Whether the copy was current once, or counts as complete.
    package private(set) var isFilled = false
    package private(set) var isOffered = false
    /// Whether no server had the records at the latest update.
    package private(set) var isAlone = true

    package init(isStanding: Bool, seedDelay: Duration?) {
        self.isStanding = isStanding
        self.seedDelay = seedDelay
    }

    /// Notes a complete read. The servers may be gone before the next update.
    package mutating func fill() { isFilled = true }

    /// - Parameters:
    ///   - hasServer: whether a running server has the records.
    ///   - hasDonor: whether a server or another copy has them.
    package mutating func update(isCurrent: Bool, hasServer: Bool, hasDonor: Bool, at now: Instant) -> Step {
        isAlone = !hasServer
        withoutDonorSince = hasDonor ? nil : withoutDonorSince ?? now
        var seeds = false
        if !isFilled, !isCurrent, let seedDelay, let withoutDonorSince {
            seeds = now.nanoseconds >= withoutDonorSince.advanced(by: seedDelay).nanoseconds
        }
        isFilled = isFilled || isCurrent || seeds
        isOffered = isStanding ? isCurrent || (isFilled && isAlone) : isFilled && !hasDonor
        return seeds ? .seed : isOffered ? .offer : .withhold
    }
}
