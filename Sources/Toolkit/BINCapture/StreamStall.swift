/// Finds the moments at which a receiver takes bytes that their sender had to repeat, in one direction of a connection.
struct StreamStall {
    /// The sequence numbers from the repeated segment to the end of the bytes that were sent by then.
    private var waiting: (start: UInt32, end: UInt32)?

    /// - Parameter sent: the sequence number after the bytes that were sent.
    mutating func note(repetition: TCPSegment, sent: UInt32) { waiting = (waiting?.start ?? repetition.sequence, sent) }

    /// Returns whether an acknowledgement covers some of the waiting bytes.
    mutating func takes(_ acknowledgement: UInt32) -> Bool {
        guard let (start, end) = waiting, Int32(bitPattern: acknowledgement &- start) > 0 else { return false }
        waiting = Int32(bitPattern: end &- acknowledgement) > 0 ? (acknowledgement, end) : nil
        return true
    }
}
