import BINWire

/// Takes the packets of ext-ack out of what a receiver sends, so that only its replies reach the inbox.
final class ControlTap: BatchTap {
    /// Called with each such packet; with nil if it is invalid.
    private let take: (StreamControl?) -> Void

    init(_ take: @escaping (StreamControl?) -> Void) { self.take = take }

    func inspect(_ batch: inout InboundPackets) {
        let received = batch
        batch.entries = (0..<received.count).compactMap { index in
            received.withPacket(at: index) { bytes, header in
                guard StreamControl.isControl(header, bytes) else { return received.entries[index] }
                take(StreamControl(bytes, header))
                return nil
            }
        }
    }
}
