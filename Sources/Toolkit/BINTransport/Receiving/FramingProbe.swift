import BINWire
import NIOCore

/// Detects the framing of a connection from its first bytes, which it buffers until they suffice. Reports 2.3 for bytes
/// that match no framing, so that the `StreamSplitter` refuses them.
struct FramingProbe {
    private var held = ByteBuffer()

    /// The maximum number of bytes needed to detect the framing: a 2.2 header with a long capability name.
    private static let longestBeginning = 128

    /// Adds the bytes of one read. Returns the framing and all bytes so far, or nil if more are needed.
    mutating func take(_ bytes: ByteBuffer) -> (framing: Framing, bytes: ByteBuffer)? {
        held.writeImmutableBuffer(bytes)
        switch Framing.detect(stream: held.readableBytesSpan) {
        case .packet(let framing): return (framing, held)
        case .notBIN: return (.v2_3, held)
        case .needsMoreBytes:
            // Waits for more bytes only if the buffered ones can begin a packet.
            let isPossible = "P4CK".utf8.starts(with: held.readableBytesView.prefix(4))
            return isPossible && held.readableBytes < Self.longestBeginning ? nil : (.v2_3, held)
        }
    }

    var pendingBytes: Int { held.readableBytes }
}
