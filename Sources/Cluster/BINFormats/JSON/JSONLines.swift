package import BINCapture
import BINMessages
import LibC

/// Splits an input into the texts of JSON values: one per line, or one per several lines if it is indented.
///
/// An invalid line costs only itself.
package struct JSONLines: ~Copyable {
    package enum Item: Equatable {
        case text([UInt8])
        /// The value has more bytes than the limit.
        case tooLong
        /// The input is UTF-16 or binary. Nothing more is read.
        case notText
    }

    /// The number of the line on which the latest item begins.
    package private(set) var line = 0

    private let limit: Int
    private var input: ByteInput
    private var buffer = [UInt8](repeating: 0, count: 1 << 16)
    private var unread = 0..<0
    private var isAtEnd = false
    /// Whether the rest of the current line is to be discarded.
    private var isSkipping = false
    private var linesRead = 0
    /// A line that was read, but belongs to the next value.
    private var pending: Item?

    /// - Parameter limit: the maximum length of a value in bytes.
    package init(_ input: consuming ByteInput, limit: Int) {
        self.input = input
        self.limit = limit
    }

    /// Returns the next value, or nil at the end.
    package mutating func next() throws(CaptureError) -> Item? {
        let item = try nextBeginning()
        guard case .text(let first)? = item else { return item }
        return try completed(first)
    }

    /// Whether the next line is in memory, so that reading it cannot block.
    var hasLine: Bool { pending != nil || lineBreak() != nil }

    /// Returns the first line of the next value. Unless that is valid JSON, pass it to ``completed(_:)``.
    mutating func nextBeginning() throws(CaptureError) -> Item? {
        while let item = try nextLine() {
            line = linesRead
            guard case .text(var text) = item else { return item }
            if line == 1 {
                if text.starts(with: [0xEF, 0xBB, 0xBF]) { text.removeFirst(3) }
                if text.prefix(64).contains(0) {
                    (isAtEnd, unread) = (true, 0..<0)
                    return .notText
                }
            }
            if text.contains(where: { $0 > 0x20 }) { return .text(text) }
        }
        return nil
    }

    /// Appends lines until all brackets are closed. An opening brace in the first column begins the next value.
    mutating func completed(_ first: [UInt8]) throws(CaptureError) -> Item {
        var (text, depth) = (first, Self.openBrackets(in: first))
        let isArray = first.first { $0 > 0x20 } == UInt8(ascii: "[")
        var isTooLong = false
        while depth > 0, let item = try nextLine() {
            guard case .text(let more) = item, isArray || more.first != UInt8(ascii: "{") else {
                pending = item
                break
            }
            depth += Self.openBrackets(in: more)
            isTooLong = isTooLong || text.count + more.count >= limit
            if !isTooLong { text += [UInt8(ascii: "\n")] + more }
        }
        return isTooLong ? .tooLong : .text(text)
    }

    /// Returns the number of brackets that a line opens, less those that it closes.
    private static func openBrackets(in line: [UInt8]) -> Int {
        var nesting = JSONNesting()
        for byte in line { nesting.take(byte) }
        // A string cannot go on in the next line, so nothing completes such a line.
        return nesting.isInString ? -line.count : nesting.depth
    }

    private mutating func nextLine() throws(CaptureError) -> Item? {
        if let item = pending.take() { return item }
        var text: [UInt8] = []
        while !unread.isEmpty || !isAtEnd {
            if unread.isEmpty {
                unread = 0..<(try input.read(into: &buffer, at: 0))
                isAtEnd = unread.isEmpty
            }
            let end = lineBreak()
            let wasSkipping = isSkipping
            if !isSkipping { text += buffer[unread.lowerBound..<(end ?? unread.upperBound)] }
            unread = (end.map { $0 + 1 } ?? unread.upperBound)..<unread.upperBound
            isSkipping = end == nil && (wasSkipping || text.count > limit)
            if !wasSkipping, end != nil || isSkipping { return counted(text) }
        }
        return text.isEmpty ? nil : counted(text)
    }

    private mutating func counted(_ text: [UInt8]) -> Item {
        linesRead += 1
        return text.count > limit ? .tooLong : .text(text)
    }

    /// Returns the position of the first line break among the unread bytes.
    private func lineBreak() -> Int? {
        let range = unread
        return buffer.withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress else { return nil }
            return memchr(base + range.lowerBound, 0x0A, range.count).map { UnsafeRawPointer($0) - base }
        }
    }
}
