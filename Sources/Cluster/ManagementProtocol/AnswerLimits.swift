/// The limits of an answer, which are checked while it arrives.
package struct AnswerLimits: Sendable {
    /// The maximum length of a list, in bytes.
    package static let list = 2047 << 20
    /// The length from which a datagram is refused, in bytes.
    package static let datagram = 64 << 20

    private let limit: Int
    private var count = 0
    /// The number of bytes since the last one that can end a record.
    private var open = 0

    package init(isList: Bool) { limit = isList ? Self.list : AnswerReader.limit }

    /// Counts the next bytes, and returns the limit that they exceed. It is fast, because the server waits meanwhile.
    package mutating func add(_ bytes: ArraySlice<UInt8>) -> AnswerReader.Failure? {
        count += bytes.count
        open = bytes.lastIndex(of: UInt8(ascii: "}")).map { bytes.endIndex - $0 - 1 } ?? open + bytes.count
        if count > limit { return AnswerReader.Failure(description: "the answer has more than \(limit >> 20) MB") }
        return open > AnswerReader.limit ? .longPart : nil
    }

    /// Returns whether the answer leaves as many bytes free on its disk as it takes.
    package func fits(besideFree free: Double) -> Bool { Double(count) <= free }
}
