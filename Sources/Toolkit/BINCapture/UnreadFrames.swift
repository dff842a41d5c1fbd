import BINWire
import Phrases

/// The frames that show a BIN packet behind a header which the reader does not know.
struct UnreadFrames: Sendable {
    private var count = 0
    /// The header of the first one.
    private var header = ""

    mutating func note(_ frame: RawSpan, behind header: @autoclosure () -> String) {
        // The high bytes of the length keep encrypted frames from matching by chance.
        let hasPacket = (0..<max(frame.byteCount - 7, 0)).contains {
            frame.uint32(uncheckedAt: $0) == Framing.magic && frame.uint16(bigEndianAt: $0 + 6) == 0
        }
        guard hasPacket else { return }
        if count == 0 { self.header = header() }
        count += 1
    }

    mutating func add(_ other: UnreadFrames) {
        if count == 0 { header = other.header }
        count += other.count
    }

    /// Returns nil if there are no such frames.
    func failure(in name: String) -> CaptureError? {
        guard count > 0 else { return nil }
        return .cannotOpen(
            path: "\(count.counted("frame")) of \(name)",
            reason: "BIN packets follow the unknown \(header); record on the server itself")
    }
}
