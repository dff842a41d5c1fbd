import BINCapture

/// Estimates the clock of a node from the times in its phones and calls.
///
/// Packets can arrive late, but not early. So the greatest difference to the observer's clock is the most accurate, until the
/// clock is corrected.
struct ClockSamples: Sendable {
    private struct Estimate {
        var greatest = -Double.infinity
        /// The packets that had about that difference.
        var agreeing: Attempts?

        mutating func note(_ difference: Double, at time: CaptureTime) {
            // The observer's own clock can be set back.
            if difference > greatest + 2 || agreeing.map({ $0.first.seconds(since: time) > 2 }) == true {
                agreeing = nil
            }
            if difference > greatest - 2 { agreeing.add(time) }
            greatest = max(greatest, difference)
        }
    }

    private var present = Estimate()
    /// The estimate from the packets since the last one that agreed with ``present``.
    private var later = Estimate()

    /// The seconds for which packets must show a smaller difference before a fast clock counts as corrected.
    private static let correctionTime = 20.0

    /// The seconds by which the clock is ahead; nil if the packets may only have been late, as after a stall.
    var offset: Double? {
        guard let agreeing = present.agreeing else { return nil }
        return present.greatest > -2 || agreeing.count > 2 && agreeing.duration > 5 ? present.greatest : nil
    }

    /// - Parameters:
    ///   - seconds: a time that the node has just read from its clock.
    ///   - known: a difference that other packets have shown.
    /// - Returns: whether the clock was fast, and has been corrected.
    @discardableResult
    mutating func note(_ seconds: UInt64, at time: CaptureTime, besides known: Double? = nil) -> Bool {
        guard (1..<1 << 33).contains(seconds) else { return false }
        let difference = Double(seconds) - Double(time.nanosecondsSinceEpoch) / 1e9
        present.note(difference, at: time)
        let greatest = max(present.greatest, known ?? -.infinity)
        guard greatest > 2, difference < greatest - 2 else {
            later = Estimate()
            return false
        }
        later.note(difference, at: time)
        guard let signs = later.agreeing, signs.count > 2, signs.duration > Self.correctionTime else { return false }
        present = exchange(&later, with: Estimate())
        return true
    }
}

extension ObservedCluster.Node {
    /// - Parameter seconds: a time that the node has just read from its clock.
    mutating func noteClock(_ seconds: UInt64, at time: CaptureTime) {
        if clock.note(seconds, at: time, besides: clockOffset) { clockOffset = nil }
    }
}
