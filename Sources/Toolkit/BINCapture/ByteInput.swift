import LibC

/// An input that is read once from beginning to end: a file, a pipe, standard input or an array.
public struct ByteInput: ~Copyable, Sendable {
    /// The name of the input in error messages. For a file, this is its path.
    public let name: String
    /// The total size of a regular file or an array; nil for pipes.
    public let totalBytes: UInt64?
    package private(set) var bytesRead: UInt64 = 0

    private var descriptor: CInt = -1
    private var closesDescriptor = false
    /// All bytes or, with a descriptor, those that were read from it before.
    private var memory: [UInt8] = []
    private var largestRead = Int.max
    private var stored: StoredFile?

    /// - Parameter path: a file; `-` is standard input.
    public init(path: String) throws(CaptureError) {
        if let (descriptor, first) = InputPreview.take(path) {
            self.init(descriptor: descriptor, name: ByteInput.name(of: path), closing: path != "-")
            memory = first
            return
        }
        if path == "-" {
            self.init(descriptor: 0, name: ByteInput.name(of: path))
            return
        }
        let descriptor = try StoredFile.opened(path)
        self.init(descriptor: descriptor, name: path, closing: true)
    }

    /// Creates an input from a file descriptor, which must be in blocking mode.
    /// - Parameter closing: whether the input closes the descriptor when it is destroyed.
    public init(descriptor: CInt, name: String, closing: Bool = false) {
        self.name = name
        var status = stat()
        // Safe: `fstat` only fills the given structure.
        let isRegular = unsafe fstat(descriptor, &status) == 0 && (status.st_mode & S_IFMT) == S_IFREG
        self.totalBytes = isRegular ? UInt64(clamping: status.st_size) : nil
        self.descriptor = descriptor
        self.closesDescriptor = closing
    }

    /// Creates an input from an array. Each read returns at most `largestRead` bytes.
    public init(bytes: [UInt8], name: String = "memory", largestRead: Int = 262_144) {
        self.name = name
        self.totalBytes = UInt64(bytes.count)
        self.memory = bytes
        self.largestRead = Swift.max(largestRead, 1)
    }

    /// Creates an input that reads a stored file from its beginning.
    init(_ file: StoredFile) {
        self.name = file.name
        self.totalBytes = file.size
        self.stored = file
    }

    /// Returns the name of a path in messages.
    package static func name(of path: String) -> String { path == "-" ? "standard input" : path }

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
        if descriptor < 0 || bytesRead < memory.count {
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
            if errno != EINTR { throw .cannotRead(path: name, offset: bytesRead, reason: "\(SystemError.last)") }
        }
    }
}

/// Calls `read(2)`. Inside ``ByteInput``, the name `read` means its own method.
private func readDescriptor(_ descriptor: CInt, _ bytes: UnsafeMutableRawBufferPointer) -> Int {
    unsafe read(descriptor, bytes.baseAddress, bytes.count)
}
