import LibC

/// An input that is read once from beginning to end: a file, a pipe, standard input or an array.
public struct ByteInput: ~Copyable, Sendable {
    /// The name of the input in error messages. For a file, this is its path.
    public let name: String
    /// The total size of a regular file or an array; nil for pipes.
    public let totalBytes: UInt64?
    public private(set) var bytesRead: UInt64 = 0

    private let descriptor: CInt
    private let closesDescriptor: Bool
    private let memory: [UInt8]
    private let largestRead: Int
    private var stored: StoredFile?

    /// - Parameter path: a file; `-` is standard input.
    public init(path: String) throws(CaptureError) {
        if path == "-" {
            self.init(descriptor: 0, name: ByteInput.name(of: path))
            return
        }
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw CaptureError.cannotOpen(path: path, reason: ByteInput.systemText(errno))
        }
        self.init(descriptor: descriptor, name: path, closing: true)
    }

    /// Creates an input from a file descriptor, which must be in blocking mode.
    /// - Parameter closing: whether the input closes the descriptor when it is destroyed.
    public init(descriptor: CInt, name: String, closing: Bool = false) {
        self.name = name
        self.descriptor = descriptor
        self.closesDescriptor = closing
        self.memory = []
        self.largestRead = .max
        var status = stat()
        // Safe: `fstat` only fills the given structure.
        let isRegular = unsafe fstat(descriptor, &status) == 0 && (status.st_mode & S_IFMT) == S_IFREG
        self.totalBytes = isRegular ? UInt64(clamping: status.st_size) : nil
    }

    /// Creates an input from an array. Each read returns at most `largestRead` bytes.
    public init(bytes: [UInt8], name: String = "memory", largestRead: Int = 262_144) {
        self.name = name
        self.descriptor = -1
        self.closesDescriptor = false
        self.memory = bytes
        self.largestRead = Swift.max(largestRead, 1)
        self.totalBytes = UInt64(bytes.count)
    }

    /// Creates an input that reads a stored file from its beginning.
    init(_ file: StoredFile) {
        self.name = file.name
        self.descriptor = -1
        self.closesDescriptor = false
        self.memory = []
        self.largestRead = .max
        self.totalBytes = file.size
        self.stored = file
    }

    /// Returns the name of a path in messages.
    static func name(of path: String) -> String { path == "-" ? "standard input" : path }

    deinit {
        if closesDescriptor { close(descriptor) }
    }

    /// Reads available bytes into `buffer`, starting at `offset`. Returns their number; 0 at the end of the input.
    package mutating func read(into buffer: inout [UInt8], at offset: Int) throws(CaptureError) -> Int {
        let room = Swift.min(buffer.count - offset, largestRead)
        guard room > 0 else { return 0 }
        if let stored {
            let count = try stored.read(at: bytesRead, into: &buffer, at: offset)
            bytesRead += UInt64(count)
            return count
        }
        if descriptor < 0 {
            let position = Int(bytesRead)
            let count = Swift.min(room, memory.count - position)
            buffer.replaceSubrange(offset..<(offset + count), with: memory[position..<(position + count)])
            bytesRead += UInt64(count)
            return count
        }
        while true {
            // The kernel writes at most `room` bytes, which lie inside the buffer.
            let count = unsafe buffer.withUnsafeMutableBytes { bytes in
                let part = unsafe UnsafeMutableRawBufferPointer(rebasing: bytes[offset..<(offset + room)])
                return unsafe readDescriptor(descriptor, part)
            }
            if count >= 0 {
                bytesRead += UInt64(count)
                return count
            }
            let code = errno
            if code == EINTR { continue }
            throw CaptureError.cannotRead(path: name, offset: bytesRead, reason: ByteInput.systemText(code))
        }
    }

    static func systemText(_ code: CInt) -> String {
        // `strerror` should never return null.
        guard let text = unsafe strerror(code) else { return "error \(code)" }
        return unsafe String(cString: text)
    }
}

/// Calls `read(2)`. Inside ``ByteInput``, the name `read` means its own method.
private func readDescriptor(_ descriptor: CInt, _ bytes: UnsafeMutableRawBufferPointer) -> Int {
    unsafe read(descriptor, bytes.baseAddress, bytes.count)
}
