import BINWire

/// Counts the packets of one TCP connection by their capability. Registrations have `usrloc-contact-repl`.
struct PacketCounter {
    private var splitter = StreamSplitter()
    private(set) var counts: [String: Int] = [:]

    /// Processes bytes as they arrive. A packet may begin and end anywhere in them.
    /// - Throws: `WireError` if the bytes are not BIN. Close the connection then.
    mutating func receive(_ bytes: [UInt8]) throws(WireError) {
        var position = 0
        while let frame = try splitter.next(in: bytes.span.bytes, at: &position) {
            let capability = frame.header.capability.string(in: splitter.bytes(of: frame, in: bytes.span.bytes))
            counts[capability ?? "not UTF-8", default: 0] += 1
        }
    }
}
