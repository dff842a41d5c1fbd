import BINWire
import LibC
import Synchronization

/// Looks at the start of a file, to tell a capture from a text. Of a pipe, the next ``ByteInput`` gets these bytes again.
package enum InputPreview {
    /// The open pipes with the bytes that they have given, by path.
    private static let pipes = Mutex<[String: (descriptor: CInt, bytes: [UInt8])]>([:])
    /// The length of a preview, in bytes. The first block of bzip2 must fit.
    private static let length = 1 << 20

    static func take(_ path: String) -> (descriptor: CInt, bytes: [UInt8])? {
        pipes.withLock { $0.removeValue(forKey: path) }
    }

    /// Returns the start of a text, which may be compressed; nil for anything else, also for a file that cannot be read.
    package static func text(of path: String) -> [UInt8]? {
        guard let descriptor = path == "-" ? 0 : try? StoredFile.opened(path) else { return nil }
        var input = ByteInput(descriptor: descriptor, name: path)
        var (bytes, count) = ([UInt8](repeating: 0, count: length), 0)
        func mayBeText() -> Bool {
            count < 4 || isText(bytes[..<4])
                || Compression(magic: unsafe bytes.span.bytes.uint32(uncheckedAt: 0)) != nil
        }
        while mayBeText(), let read = try? input.read(into: &bytes, at: count), read > 0 { count += read }
        bytes.removeLast(length - count)
        if path == "-" || input.totalBytes == nil {
            pipes.withLock { $0[path] = (descriptor, bytes) }
        } else {
            close(descriptor)
        }
        var start: [UInt8] = []
        try? read(ByteInput(bytes: bytes)) { part in
            start += part
            return start.count < length
        }
        return isText(start.prefix(4096)) ? start : nil
    }

    /// Passes the bytes of a file, which may be compressed, until `body` returns false.
    package static func read(_ input: consuming ByteInput, _ body: ([UInt8]) -> Bool) throws(CaptureError) {
        var window = ByteWindow(input)
        if (try? window.fill(4)) == true, let format = Compression(magic: window.bytes.uint32(uncheckedAt: 0)) {
            try window.decompress(format)
        }
        while try window.fill(1), body(window.bytes.array) { window.consume(window.count) }
    }

    /// Returns whether bytes can begin a text. A crash can leave zeros in a log, but not in its first line.
    static func isText(_ bytes: ArraySlice<UInt8>) -> Bool {
        let isCapture =
            bytes.count >= 4
            && (try? CaptureFileReader.checkFormat(unsafe Array(bytes).span.bytes.uint32(uncheckedAt: 0))) != nil
        return !bytes.isEmpty && !isCapture && !bytes.starts(with: "P4CK".utf8)
            && bytes.prefix(64).allSatisfy { $0 >= 32 || (9...13).contains($0) || $0 == 27 }
    }
}
