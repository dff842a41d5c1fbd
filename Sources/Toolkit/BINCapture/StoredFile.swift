import BINWire
import LibC

/// A file that can be read several times. Its size is fixed, so that each pass sees the same bytes while a recorder writes.
final class StoredFile: Sendable {
    let name: String
    let size: UInt64
    /// Nil if the file is opened for each read, because a capture may have more files than a process may open.
    private let descriptor: CInt?

    private init(name: String, size: UInt64, descriptor: CInt?) {
        self.name = name
        self.size = size
        self.descriptor = descriptor
    }

    deinit { if let descriptor { close(descriptor) } }

    /// Returns the regular file at `path`; nil for pipes, devices and standard input.
    static func regular(_ path: String, staysOpen: Bool) throws(CaptureError) -> StoredFile? {
        var status = stat()
        // Safe: `stat` only fills the given structure.
        guard path != "-", unsafe stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return StoredFile(
            name: path, size: UInt64(clamping: status.st_size), descriptor: staysOpen ? try opened(path) : nil)
    }

    /// Copies a pipe to a temporary file without a name. Returns nil, and reads nothing, if no such file can be created.
    /// - Parameter progress: called with the number of bytes copied so far.
    static func copy(of path: String, progress: (UInt64) -> Void) throws(CaptureError) -> StoredFile? {
        var template = Array("\(temporaryFolder)/opensips-bin-XXXXXX".utf8CString)
        // Safe: `mkstemp` replaces the last six characters, and both calls use the text only while they run.
        let descriptor = unsafe mkstemp(&template)
        guard descriptor >= 0 else { return nil }
        unsafe unlink(template)
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        do throws(CaptureError) {
            var window = ByteWindow(try ByteInput(path: path))
            // Another format is refused at once, and a text or bare packets when they are too long, because the pipe may never end.
            let magic = try window.fill(4) ? window.bytes.uint32(uncheckedAt: 0) : nil
            let isText = InputPreview.isText(window.bytes.extracting(first: 64).array[...])
            while try window.fill(1) {
                if let magic, !(isText || magic == Framing.magic) || window.offset > HexDump.sizeLimit {
                    try CaptureFileReader.checkFormat(magic)
                }
                // Safe: the kernel reads the bytes only during the call.
                let count = unsafe window.bytes.withUnsafeBytes { unsafe write(descriptor, $0.baseAddress, $0.count) }
                if count < 0, errno == EINTR { continue }
                guard count > 0 else { throw noRoom(for: path, "\(SystemError.last)") }
                window.consume(count)
                progress(window.offset)
            }
            return StoredFile(name: ByteInput.name(of: path), size: window.offset, descriptor: descriptor)
        } catch {
            close(descriptor)
            throw error
        }
    }

    /// Returns the error for a pipe that cannot be copied.
    static func noRoom(for path: String, _ reason: String) -> CaptureError {
        .cannotOpen(
            path: ByteInput.name(of: path),
            reason: "a pipe needs a copy in \(temporaryFolder): \(reason); TMPDIR names another folder")
    }

    /// Reads the bytes at `position` into `buffer`, starting at `offset`. Returns their number; 0 at the end.
    func read(at position: UInt64, into buffer: inout [UInt8], at offset: Int) throws(CaptureError) -> Int {
        let room = Swift.min(buffer.count - offset, Int(clamping: size - position))
        guard room > 0 else { return 0 }
        let source = if let descriptor { descriptor } else { try StoredFile.opened(name) }
        defer { if descriptor == nil { close(source) } }
        while true {
            // The kernel writes at most `room` bytes, which lie inside the buffer.
            let count = unsafe buffer.withUnsafeMutableBytes {
                unsafe pread(source, $0.baseAddress?.advanced(by: offset), room, off_t(position))
            }
            if count >= 0 { return count }
            if errno != EINTR { throw .cannotRead(path: name, offset: position, reason: "\(SystemError.last)") }
        }
    }

    static func opened(_ path: String) throws(CaptureError) -> CInt {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .cannotOpen(path: path, reason: "\(SystemError.last)") }
        return descriptor
    }
}
