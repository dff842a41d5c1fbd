import BINMessages
import BINWire

package struct JSONError: Error, CustomStringConvertible {
    package var offset: Int
    package var reason: String

    package var description: String { "\(reason) at byte \(offset)" }
}

/// Parses JSON (RFC 8259). Refuses objects with duplicate names.
package enum JSONParser {
    private static let depthLimit = 64

    /// - Parameter isStrict: false to keep members with duplicate names.
    package static func parse(_ bytes: [UInt8], isStrict: Bool = true) throws(JSONError) -> JSONValue {
        var scanner = JSONScanner(bytes.span.bytes)
        let value = try value(&scanner, depth: 0, isStrict)
        scanner.skipBlanks()
        guard scanner.isAtEnd else { throw error("unexpected text after the value", scanner) }
        return value
    }

    /// Returns where a value begins in valid JSON.
    /// - Parameter path: the index of the member or element at each depth.
    static func offset(of path: [Int], in bytes: [UInt8]) -> Int {
        var scanner = JSONScanner(bytes.span.bytes)
        scanner.skipBlanks()
        for index in path {
            // In an object, the names are skipped like values.
            let skipped = scanner.take(UInt8(ascii: "[")) || !scanner.take(UInt8(ascii: "{")) ? index : 2 * index + 1
            for _ in 0..<skipped {
                _ = try? value(&scanner, depth: 0, false)
                scanner.skipBlanks()
                _ = scanner.take(UInt8(ascii: ",")) || scanner.take(UInt8(ascii: ":"))
            }
            scanner.skipBlanks()
        }
        return scanner.position
    }

    private static func error(_ reason: String, _ scanner: borrowing JSONScanner) -> JSONError {
        JSONError(offset: scanner.position, reason: reason)
    }

    private static func value(_ scanner: inout JSONScanner, depth: Int, _ isStrict: Bool) throws(JSONError) -> JSONValue
    {
        scanner.skipBlanks()
        guard depth <= depthLimit else { throw error("arrays and objects are nested too deeply", scanner) }
        switch scanner.next {
        case UInt8(ascii: "\""): return .string(try string(&scanner))
        case UInt8(ascii: "{"): return .object(try members(&scanner, depth: depth + 1, isStrict))
        case UInt8(ascii: "["): return .array(try elements(&scanner, depth: depth + 1, isStrict))
        default: break
        }
        let start = scanner.position
        let word = scanner.word()
        if isNumber(word) { return .number(String(ascii: word)) }
        switch word.validatedString() {
        case "true": return .bool(true)
        case "false": return .bool(false)
        case "null": return .null
        case let name? where ["NaN", "Infinity", "-Infinity"].contains(name):
            throw JSONError(offset: start, reason: "\(name) needs quotes in JSON")
        default: throw JSONError(offset: start, reason: "expected a value")
        }
    }

    private static func string(_ scanner: inout JSONScanner) throws(JSONError) -> String {
        guard let string = scanner.string() else { throw error("expected a valid string", scanner) }
        return string
    }

    private static func members(
        _ scanner: inout JSONScanner, depth: Int, _ isStrict: Bool
    ) throws(JSONError) -> [(name: String, value: JSONValue)] {
        var members: [(name: String, value: JSONValue)] = []
        // Only large objects pay for a set. Without it, their time would grow with the square of their size.
        var laterNames: Set<[UInt8]> = []
        // The union of the marks of all names so far. A name with a new mark needs no search.
        var marks: UInt64 = 0
        _ = scanner.take(UInt8(ascii: "{"))
        scanner.skipBlanks()
        if scanner.take(UInt8(ascii: "}")) { return members }
        members.reserveCapacity(4)
        repeat {
            scanner.skipBlanks()
            guard scanner.next != UInt8(ascii: "}") else { throw error("a comma stands before '}'", scanner) }
            let name = try string(&scanner)
            let mark = name.withBytes { Self.mark(of: $0) }
            let mayBeKnown = marks & mark != 0
            marks |= mark
            if isStrict,
                (mayBeKnown && members.position(of: name, among: 32) != nil)
                    || (members.count >= 32 && !laterNames.insert(Array(name.utf8)).inserted)
            {
                throw error("the object has two members named '\(name)'", scanner)
            }
            scanner.skipBlanks()
            guard scanner.take(UInt8(ascii: ":")) else { throw error("expected ':'", scanner) }
            // An object that is not small usually has all fields of a packet.
            if members.count == 4 { members.reserveCapacity(22) }
            members.append((name, try value(&scanner, depth: depth, isStrict)))
            scanner.skipBlanks()
        } while scanner.take(UInt8(ascii: ","))
        guard scanner.take(UInt8(ascii: "}")) else { throw error("expected ',' or '}'", scanner) }
        return members
    }

    /// Returns one bit, which is the same for equal names.
    private static func mark(of name: RawSpan) -> UInt64 {
        guard name.byteCount > 0 else { return 1 }
        let (first, last) = (name.uint8(uncheckedAt: 0), name.uint8(uncheckedAt: name.byteCount - 1))
        return 1 &<< (Int(first) &* 5 &+ Int(last) &* 11 &+ name.byteCount)
    }

    private static func elements(_ scanner: inout JSONScanner, depth: Int, _ isStrict: Bool) throws(JSONError)
        -> [JSONValue]
    {
        var elements: [JSONValue] = []
        _ = scanner.take(UInt8(ascii: "["))
        scanner.skipBlanks()
        if scanner.take(UInt8(ascii: "]")) { return elements }
        repeat {
            elements.append(try value(&scanner, depth: depth, isStrict))
            scanner.skipBlanks()
        } while scanner.take(UInt8(ascii: ","))
        guard scanner.take(UInt8(ascii: "]")) else { throw error("expected ',' or ']'", scanner) }
        return elements
    }

    /// Returns whether `text` is a JSON number, which has no leading zeros.
    private static func isNumber(_ text: RawSpan) -> Bool {
        var position = 0
        @inline(__always)
        func take(_ first: Unicode.Scalar, or second: Unicode.Scalar) -> Bool {
            guard position < text.byteCount else { return false }
            let byte = text.uint8(uncheckedAt: position)
            guard byte == UInt8(ascii: first) || byte == UInt8(ascii: second) else { return false }
            position += 1
            return true
        }
        @inline(__always)
        func takeDigits() -> Bool {
            let start = position
            while position < text.byteCount, text.uint8(uncheckedAt: position) &- UInt8(ascii: "0") <= 9 {
                position += 1
            }
            return position > start
        }
        _ = take("-", or: "-")
        guard take("0", or: "0") || takeDigits() else { return false }
        if take(".", or: "."), !takeDigits() { return false }
        if take("e", or: "E") {
            _ = take("+", or: "-")
            guard takeDigits() else { return false }
        }
        return position == text.byteCount
    }
}
