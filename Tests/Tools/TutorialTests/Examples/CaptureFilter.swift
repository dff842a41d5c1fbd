import BINCapture
import BINWire

/// Copies the packets of one capability to a new capture, for example for a bug report.
struct CaptureFilter: PacketSink {
    let capability: String
    var writer = CaptureFileWriter()

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard header.capability.string(in: bytes) == capability else { return }
        // Fails only for packets that no capture can contain.
        try? writer.append(bytes, from: origin)
    }

    /// Returns the content of the new capture.
    static func packets(of capability: String, in path: String) throws(CaptureError) -> [UInt8] {
        var filter = CaptureFilter(capability: capability)
        try PacketAssembler.read(path, into: &filter)
        return filter.writer.takeBytes()
    }
}
