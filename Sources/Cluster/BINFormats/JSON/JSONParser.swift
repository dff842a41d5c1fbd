import BINMessages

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
        skipSpaces(&scanner)
        guard scanner.isAtEnd else { throw error("unexpected text after the value", scanner) }
        return value
    }

    /// Returns where a value begins in valid JSON.
    /// - Parameter path: the index of the member or element at each depth.
    static func offset(of path: [Int], in bytes: [UInt8]) -> Int {
        var scanner = JSONScanner(bytes.span.bytes)
        skipSpaces(&scanner)
        for index in path {
            // In an object, the names are skipped like values.
            let skipped = scanner.take(UInt8(ascii: "[")) || !scanner.take(UInt8(ascii: "{")) ? index : 2 * index + 1
            for _ in 0..<skipped {
                _ = try? value(&scanner, depth: 0, false)
                skipSpaces(&scanner)
                _ = scanner.take(UInt8(ascii: ",")) || scanner.take(UInt8(ascii: ":"))
            }
            skipSpaces(&scanner)
        }
        return scanner.position
    }

    private static func error(_ reason: String, _ scanner: borrowing JSONScanner) -> JSONError {
        JSONError(offset: scanner.position, reason: reason)
    }

    private static func skipSpaces(_ scanner: inout JSONScanner) {
        scanner.take { $0 == 0x20 || $0 == 0x0A || $0 == 0x0D || $0 == 0x09 }
    }

    private static func value(_ scanner: inout JSONScanner, depth: Int, _ isStrict: Bool) throws(JSONError) -> JSONValue
    {
        skipSpaces(&scanner)
        guard depth <= depthLimit else { throw error("arrays and objects are nested too deeply", scanner) }
        if scanner.take(UInt8(ascii: "{")) { return .object(try members(&scanner, depth: depth + 1, isStrict)) }
        if scanner.take(UInt8(ascii: "[")) { return .array(try elements(&scanner, depth: depth + 1, isStrict)) }
        if scanner.next == UInt8(ascii: "\"") { return .string(try string(&scanner)) }
        let start = scanner.position
        let word = scanner.take {
            $0 > 0x20 && $0 != UInt8(ascii: ",") && $0 != UInt8(ascii: "]") && $0 != UInt8(ascii: "}")
        }
        switch word {
        case "true": return .bool(true)
        case "false": return .bool(false)
        case "null": return .null
        case _ where isNumber(word): return .number(word)
        case "NaN", "Infinity", "-Infinity": throw JSONError(offset: start, reason: "\(word) needs quotes in JSON")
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
        skipSpaces(&scanner)
        if scanner.take(UInt8(ascii: "}")) { return members }
        repeat {
            skipSpaces(&scanner)
            guard scanner.next != UInt8(ascii: "}") else { throw error("a comma stands before '}'", scanner) }
            let name = try string(&scanner)
            if isStrict,
                members.prefix(32).contains(where: { $0.name.utf8.elementsEqual(name.utf8) })
                    || (members.count >= 32 && !laterNames.insert(Array(name.utf8)).inserted)
            {
                throw error("the object has two members named '\(name)'", scanner)
            }
            skipSpaces(&scanner)
            guard scanner.take(UInt8(ascii: ":")) else { throw error("expected ':'", scanner) }
            members.append((name, try value(&scanner, depth: depth, isStrict)))
            skipSpaces(&scanner)
        } while scanner.take(UInt8(ascii: ","))
        guard scanner.take(UInt8(ascii: "}")) else { throw error("expected ',' or '}'", scanner) }
        return members
    }

    private static func elements(_ scanner: inout JSONScanner, depth: Int, _ isStrict: Bool) throws(JSONError)
        -> [JSONValue]
    {
        var elements: [JSONValue] = []
        skipSpaces(&scanner)
        if scanner.take(UInt8(ascii: "]")) { return elements }
        repeat {
            elements.append(try value(&scanner, depth: depth, isStrict))
            skipSpaces(&scanner)
        } while scanner.take(UInt8(ascii: ","))
        guard scanner.take(UInt8(ascii: "]")) else { throw error("expected ',' or ']'", scanner) }
        return elements
    }

    /// Returns whether `text` is a JSON number, which has no leading zeros.
    private static func isNumber(_ text: String) -> Bool {
        var rest = text.utf8[...]
        func digits() -> Int {
            let count = rest.prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }.count
            rest = rest.dropFirst(count)
            return count
        }
        if rest.first == UInt8(ascii: "-") { rest.removeFirst() }
        let hasLeadingZero = rest.first == UInt8(ascii: "0")
        let count = digits()
        guard count > 0, !hasLeadingZero || count == 1 else { return false }
        if rest.first == UInt8(ascii: ".") {
            rest.removeFirst()
            guard digits() > 0 else { return false }
        }
        if rest.first == UInt8(ascii: "e") || rest.first == UInt8(ascii: "E") {
            rest.removeFirst()
            if rest.first == UInt8(ascii: "+") || rest.first == UInt8(ascii: "-") { rest.removeFirst() }
            guard digits() > 0 else { return false }
        }
        return rest.isEmpty
    }
}
