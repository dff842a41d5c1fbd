/// Tells a path that loses only large segments from one that loses all, in one direction of a connection.
///
/// A receiver says when a later segment has arrived. If the awaited one then fails again and again, its size is the cause.
struct SegmentLoss {
    private var acknowledged: UInt32?
    private var isOvertaken = false
    private var repetitions = 0

    /// The smallest segment that a path may refuse, in bytes (RFC 9293).
    private static let smallest = 536

    /// - Parameter sent: the sequence number after the bytes that were sent.
    mutating func note(answer: TCPSegment, sent: UInt32) {
        if answer.acknowledgement != acknowledged {
            (acknowledged, isOvertaken, repetitions) = (answer.acknowledgement, false, 0)
        }
        if answer.hasSelectiveAcknowledgement, answer.acknowledgement != sent { isOvertaken = true }
    }

    /// Returns the size of a segment if that is why it is lost, otherwise 0.
    mutating func note(repetition: TCPSegment) -> UInt16 {
        guard repetition.sequence == acknowledged else { return 0 }
        repetitions += 1
        return isOvertaken && repetitions > 3 && repetition.length > Self.smallest
            ? UInt16(clamping: repetition.length) : 0
    }
}
