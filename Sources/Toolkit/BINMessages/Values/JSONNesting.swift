/// Follows the strings and brackets of JSON byte by byte, so that a reader finds the end of a value. It checks no syntax.
@usableFromInline
package struct JSONNesting: Sendable {
    /// The number of open arrays and objects.
    @usableFromInline package var depth = 0
    @usableFromInline package var isInString = false
    @usableFromInline var isEscaped = false

    package init() {}

    /// Takes the next byte. Returns whether it belongs to a string, including its quotes.
    @inlinable @discardableResult
    package mutating func take(_ byte: UInt8) -> Bool {
        switch byte {
        case _ where isEscaped: isEscaped = false
        case UInt8(ascii: "\""):
            isInString.toggle()
            return true
        case _ where isInString: isEscaped = byte == UInt8(ascii: "\\")
        case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
        case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
        default: break
        }
        return isInString
    }
}
