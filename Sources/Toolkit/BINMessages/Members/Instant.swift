/// A moment on two clocks: a monotonic one for timeouts, and the Unix time for packets.
///
/// State machines never read a clock. Their caller passes the time with each call, always from the same two clocks.
@frozen
public struct Instant: Hashable, Sendable {
    /// Nanoseconds on the monotonic clock, whose zero point is arbitrary.
    public var nanoseconds: Int64
    /// Unix time in seconds, used only for timestamps in packets.
    public var unixSeconds: Int64

    @inlinable
    public init(nanoseconds: Int64, unixSeconds: Int64) {
        self.nanoseconds = nanoseconds
        self.unixSeconds = unixSeconds
    }

    /// Returns the moment `duration` later on both clocks.
    public func advanced(by duration: Duration) -> Instant {
        let step = duration.wholeNanoseconds
        return Instant(
            nanoseconds: nanoseconds.adding(step), unixSeconds: unixSeconds.adding(step / 1_000_000_000))
    }

    /// The timestamp for packets: the lower 32 bits of the Unix time (Spec/clusterer.md, CL-21).
    package var timestamp: Int32 { Int32(truncatingIfNeeded: unixSeconds) }
}

extension Instant: Comparable {
    /// Compares two moments by the monotonic clock alone.
    public static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }
}

extension Duration {
    /// The duration in nanoseconds, clamped to 64 bits.
    package var wholeNanoseconds: Int64 {
        let (seconds, attoseconds) = components
        let (product, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        guard !overflow else { return seconds < 0 ? .min : .max }
        return product.adding(attoseconds / 1_000_000_000)
    }
}

extension Int64 {
    /// Returns the sum of both numbers, clamped to 64 bits.
    package func adding(_ other: Int64) -> Int64 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? (other < 0 ? .min : .max) : sum
    }

    /// Returns the product with a positive `factor`, clamped to 64 bits.
    package func multiplied(by factor: Int64) -> Int64 {
        let (product, overflow) = multipliedReportingOverflow(by: factor)
        return overflow ? (self < 0 ? .min : .max) : product
    }
}
