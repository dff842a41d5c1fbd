import BINCapture

/// Estimates the clock of a node from the times in its phones and calls.
///
/// Packets can arrive late, but not early. So the greatest difference to the observer's clock is the most accurate.
struct ClockSamples: Sendable {
    private var greatest = -Double.infinity
    /// The packets that had about that difference.
    private var agreeing: Attempts?

    /// The seconds by which the clock is ahead; nil if the packets may only have been late, as after a stall.
    var offset: Double? {
        guard let agreeing else { return nil }
        return greatest > -2 || agreeing.count > 2 && agreeing.duration > 5 ? greatest : nil
    }

    /// - Parameter seconds: a time that the node has just read from its clock.
    mutating func note(_ seconds: UInt64, at time: CaptureTime) {
        guard (1..<1 << 33).contains(seconds) else { return }
        let difference = Double(seconds) - Double(time.nanosecondsSinceEpoch) / 1e9
        if difference > greatest + 2 { agreeing = nil }
        if difference > greatest - 2 { agreeing.add(time) }
        greatest = max(greatest, difference)
    }
}
