/// Tells losses of the capture from losses of the network. Bytes that the receiver acknowledges have arrived, so the
/// sender will not repeat them.
extension TCPStream {
    /// In a capture without the opposite direction, the longest wait for a missing segment, in nanoseconds.
    private static let patience: Int64 = 5_000_000_000

    /// Processes an acknowledgement of the receiver.
    mutating func acknowledge(_ sequence: UInt32, _ context: inout StreamContext, _ sink: inout some PacketSink) {
        hasAcknowledgements = true
        let ahead = distance(to: sequence)
        guard ahead > 0, ahead <= TCPStream.farthest, !isClosed, phase != .ignored, !isBehindItsReceiver else { return }
        if acknowledged.map({ distance(to: $0) < ahead }) ?? true { acknowledged = sequence }
        skipHoles(&context, &sink)
    }

    /// Continues after the missing bytes that will not come, if a later segment is there.
    mutating func skipHoles(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        if !hasAcknowledgements, context.origin.time.nanoseconds(since: advancedAt) > TCPStream.patience,
            let first = held.first, context.origin.time.nanoseconds(since: first.time) > TCPStream.patience
        {
            skipAhead(&context, &sink)
        }
        guard let acknowledged else { return }
        while let first = held.first, distance(to: first.sequence) <= distance(to: acknowledged) {
            skipAhead(&context, &sink)
        }
        if held.isEmpty, let last = endSequence, distance(to: last) <= distance(to: acknowledged) {
            skip(to: last, &context, &sink)
            end(&context, &sink)
        } else if distance(to: acknowledged) <= 0 {
            self.acknowledged = nil
        }
    }

    /// The sequence number after a hole that an acknowledgement has shown; nil if all holes are reported.
    var unreportedEnd: UInt32? { acknowledged.flatMap { unreportedBytes(before: $0) > 1 && isBIN ? $0 : nil } }

    /// Reports acknowledged bytes as missing. The stream does not skip them, because they may only be late in the file.
    mutating func reportHole(before end: UInt32, _ context: inout StreamContext, _ sink: inout some PacketSink) {
        let count = unreportedBytes(before: end)
        // A single sequence number is a FIN.
        guard isBIN, acknowledged != nil, count > 1 else { return }
        reportedEnd = end
        sink.notice(.gap(bytes: UInt64(count)), from: context.origin)
    }

    /// Counts the bytes before `sequence` as lost.
    mutating func skip(to sequence: UInt32, _ context: inout StreamContext, _ sink: inout some PacketSink) {
        let gap = distance(to: sequence)
        guard gap > 0 else { return }
        let unreported = unreportedBytes(before: sequence)
        nextSequence = sequence
        if let reportedEnd, distance(to: reportedEnd) <= 0 { self.reportedEnd = nil }
        lose(UInt64(gap), unreported: UInt64(unreported), &context, &sink)
    }

    private func unreportedBytes(before end: UInt32) -> Int {
        Swift.max(Int(distance(to: end)) - Swift.max(Int(reportedEnd.map(distance) ?? 0), 0), 0)
    }
}
