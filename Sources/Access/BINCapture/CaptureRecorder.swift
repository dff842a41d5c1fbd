import LibC
import Synchronization

/// Writes packets or frames to a capture file as they arrive.
package final class CaptureRecorder: Sendable {
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    private let path: String
    private let descriptor: CInt
    private let writer: Mutex<CaptureFileWriter>

    /// Creates the file, or empties it, and writes its header.
    package init(path: String, linkType: LinkType = .ethernet) throws(Failure) {
        // Safe: `open` uses the path as a C string only during the call.
        descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o666)
        guard descriptor >= 0 else {
            throw Failure(description: "cannot write \(path): \(SystemError.last)")
        }
        self.path = path
        var options = CaptureFileWriter.Options()
        options.keepsNanoseconds = true
        options.linkType = linkType
        writer = Mutex(CaptureFileWriter(options))
        try flush()
    }

    deinit { close(descriptor) }

    /// Buffers a packet until the next ``flush()``.
    package func append(_ packet: RawSpan, from origin: PacketOrigin) throws(CaptureError) {
        try writer.withLock { (writer) throws(CaptureError) in try writer.append(packet, from: origin) }
    }

    /// Buffers a frame until the next ``flush()``.
    package func append(frame: RawSpan, originalLength: Int, at time: CaptureTime) {
        writer.withLock { $0.append(frame: frame, originalLength: originalLength, at: time) }
    }

    package func flush() throws(Failure) {
        var bytes = writer.withLock { $0.takeBytes() }[...]
        while !bytes.isEmpty {
            // Safe: the kernel reads the bytes only during the call.
            let count = unsafe bytes.withUnsafeBytes { unsafe write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else {
                throw Failure(description: "cannot write \(path): \(SystemError.last)")
            }
            bytes = bytes.dropFirst(count)
        }
    }
}
