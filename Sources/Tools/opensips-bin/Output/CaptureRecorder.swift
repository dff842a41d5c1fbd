import BINCapture
import Synchronization

/// Writes packets or frames to a capture file as they arrive.
final class CaptureRecorder: Sendable {
    let file: OutputFile
    private let writer: Mutex<CaptureFileWriter>

    /// Opens the file, and writes its header.
    init(path: String, linkType: LinkType = .ethernet) throws(CommandFailure) {
        file = try OutputFile(path)
        var options = CaptureFileWriter.Options()
        options.keepsNanoseconds = true
        options.linkType = linkType
        writer = Mutex(CaptureFileWriter(options))
        try flush()
    }

    /// Buffers a packet until the next ``flush()``.
    func append(_ packet: RawSpan, from origin: PacketOrigin) throws(CaptureError) {
        try writer.withLock { (writer) throws(CaptureError) in try writer.append(packet, from: origin) }
    }

    /// Buffers a frame until the next ``flush()``.
    func append(frame: RawSpan, originalLength: Int, at time: CaptureTime) {
        writer.withLock { $0.append(frame: frame, originalLength: originalLength, at: time) }
    }

    func flush() throws(CommandFailure) { try file.append(writer.withLock { $0.takeBytes() }) }
}
