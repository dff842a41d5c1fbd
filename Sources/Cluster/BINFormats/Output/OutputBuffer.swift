import BINWire
package import LibC
import Synchronization

/// A text buffer for standard output, another file or memory.
///
/// Printing a packet appends hundreds of small pieces. For speed, the buffer is raw memory without exclusivity checks.
/// Every append must therefore reserve space first.
package final class OutputBuffer {
    @exclusivity(unchecked) private var base: UnsafeMutablePointer<UInt8>
    @exclusivity(unchecked) private var capacity: Int
    @exclusivity(unchecked) package private(set) var count = 0
    private let descriptor: CInt
    private let flushThreshold: Int
    /// True after writing failed, for example because the reader closed the pipe. Further output is discarded.
    @exclusivity(unchecked) package private(set) var isClosed = false

    /// The reason why writing to standard output failed, such as a full disk. It stays nil if the reader only closed its pipe.
    package static var standardOutputFailure: SystemError? { failure.withLock { $0 } }
    private static let failure = Mutex<SystemError?>(nil)

    /// Output stays in memory if `descriptor` is -1. Otherwise, ``flushIfFull()`` writes it to the file when at least
    /// `flushThreshold` bytes are buffered.
    package init(descriptor: CInt = 1, flushThreshold: Int = 1 << 16) {
        self.descriptor = descriptor
        self.flushThreshold = flushThreshold
        capacity = flushThreshold * 2
        base = .allocate(capacity: capacity)
    }

    deinit { base.deallocate() }

    @inline(__always)
    private func reserve(_ more: Int) {
        if count + more > capacity { grow(more) }
    }

    private func grow(_ more: Int) {
        let larger = max(capacity * 2, count + more)
        let moved = UnsafeMutablePointer<UInt8>.allocate(capacity: larger)
        moved.update(from: base, count: count)
        base.deallocate()
        base = moved
        capacity = larger
    }

    @inline(__always)
    package func append(_ byte: UInt8) {
        reserve(1)
        base[count] = byte
        count += 1
    }

    package func append(_ text: StaticString) {
        append(RawSpan(_unsafeStart: text.utf8Start, byteCount: text.utf8CodeUnitCount))
    }

    package func append(_ text: String) { text.withBytes { append($0) } }

    package func append(_ bytes: RawSpan) {
        reserve(bytes.byteCount)
        UnsafeMutableRawPointer(base + count).copy(bytes)
        count &+= bytes.byteCount
    }

    /// Appends bytes in double quotes, without escaping them.
    func append(quoted bytes: RawSpan) {
        reserve(bytes.byteCount + 2)
        let (start, length) = (base + count, bytes.byteCount)
        start[0] = UInt8(ascii: "\"")
        UnsafeMutableRawPointer(start + 1).copy(bytes)
        start[length &+ 1] = UInt8(ascii: "\"")
        count &+= length &+ 2
    }

    /// Appends the name of a JSON member and its colon. The name must need no escapes.
    @inline(__always)
    func append(member name: StaticString, afterComma: Bool) {
        let length = name.utf8CodeUnitCount
        reserve(length + 4)
        base[count] = UInt8(ascii: ",")
        let start = base + count + (afterComma ? 1 : 0)
        start[0] = UInt8(ascii: "\"")
        UnsafeMutableRawPointer(start + 1).copy(RawSpan(_unsafeStart: name.utf8Start, byteCount: length))
        (start[length &+ 1], start[length &+ 2]) = (UInt8(ascii: "\""), UInt8(ascii: ":"))
        count = start - base &+ length &+ 3
    }

    func append(spaces: Int) {
        reserve(spaces)
        (base + count).update(repeating: UInt8(ascii: " "), count: spaces)
        count &+= spaces
    }

    package func append(_ value: Int64) {
        if value < 0 { append(UInt8(ascii: "-")) }
        append(value.magnitude)
    }

    /// Appends a decimal number, with leading zeros if it has fewer than `digits` digits.
    package func append(_ value: UInt64, digits: Int = 1) {
        if value < 10, digits <= 1 { return append(UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: value)) }
        reserve(20)
        var length = 1
        var power: UInt64 = 10
        while length < 20, length < digits || value >= power {
            length &+= 1
            power &*= 10
        }
        let start = base + count
        var (rest, index) = (value, length)
        // Two digits per step halve the number of divisions that must wait for each other.
        while index >= 2 {
            let pair = UInt8(truncatingIfNeeded: rest % 100)
            (start[index &- 2], start[index &- 1]) = (UInt8(ascii: "0") &+ pair / 10, UInt8(ascii: "0") &+ pair % 10)
            (rest, index) = (rest / 100, index &- 2)
        }
        if index == 1 { start[0] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest) }
        count &+= length
    }

    package func appendHex(_ byte: UInt8) {
        reserve(2)
        base[count] = (byte >> 4).hexadecimalDigit
        base[count + 1] = (byte & 15).hexadecimalDigit
        count += 2
    }

    package func appendHex(_ bytes: RawSpan) {
        reserve(bytes.byteCount * 2)
        bytes.withUnsafeBytes { source in
            for byte in source { appendHex(byte) }
        }
    }

    package func truncate(to count: Int) { self.count = min(self.count, count) }

    /// Lends some of the buffered bytes.
    func withBytes<Value>(in range: Range<Int>, _ body: (RawSpan) -> Value) -> Value {
        body(RawSpan(_unsafeStart: base, byteCount: count).extracting(range))
    }

    package var bytes: [UInt8] { Array(UnsafeBufferPointer(start: base, count: count)) }

    package var string: String { String(decoding: UnsafeBufferPointer(start: base, count: count), as: UTF8.self) }

    @inline(__always)
    package func flushIfFull() {
        if count >= flushThreshold { flush() }
    }

    /// Writes the buffer to the file, if there is one. If writing fails, further output is discarded.
    package func flush() {
        defer { if descriptor >= 0 { count = 0 } }
        guard descriptor >= 0, !isClosed else { return }
        var written = 0
        while written < count {
            let result = write(descriptor, base + written, count - written)
            if result < 0 {
                let error = SystemError.last
                if error.code == EAGAIN {
                    // The parent process has made the pipe non-blocking.
                    var file = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                    _ = poll(&file, 1, -1)
                }
                if error.code == EINTR || error.code == EAGAIN { continue }
                if descriptor == 1, error.code != EPIPE { Self.failure.withLock { $0 = error } }
                isClosed = true
                return
            }
            written += result
        }
    }
}
