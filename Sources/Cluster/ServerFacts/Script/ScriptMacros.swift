/// The macros of m4 that a configuration defines.
struct ScriptMacros {
    /// Replaces a macro whose value is unknown. The tokens and the reader take it for the mark of a template.
    static let unknown = "{{}}"
    /// The built-in macros whose results are not computed here.
    private static let computed: Set = [
        "eval", "incr", "decr", "len", "index", "substr", "translit", "format", "regexp", "patsubst", "esyscmd",
        "syscmd",
        "ifdef", "ifelse", "include", "sinclude", "defn", "shift",
    ]
    /// The largest size of a text after substitution, in bytes.
    private static let sizeLimit = 1 << 16

    private var values: [String: String] = [:]

    /// Returns an argument without its outermost quotes.
    static func unquoted(_ argument: String) -> String {
        var depth = 0
        let bytes = argument.utf8.filter { byte in
            if byte == UInt8(ascii: "`") {
                depth += 1
                return depth > 1
            }
            guard byte == UInt8(ascii: "'"), depth > 0 else { return true }
            depth -= 1
            return depth > 0
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func isName(_ byte: UInt8) -> Bool {
        (97...122).contains(byte | 32) || (48...57).contains(byte) || byte == 95
    }

    /// Returns whether a text has a word in capitals, which is how people name macros.
    static func hasCapitals(_ text: String) -> Bool {
        text.utf8.split { !isName($0) }.contains { word in
            // Groups of an IPv6 address can be capitals, too.
            word.count > 2 && !word.contains { (97...122).contains($0) }
                && word.contains { (71...90).contains($0) || $0 == 95 }
        }
    }

    /// - Parameter value: nil if it is unknown.
    /// - Returns: false if the name is not a plain word.
    mutating func define(_ name: String, as value: String?) -> Bool {
        guard !name.isEmpty, name.utf8.allSatisfy(Self.isName) else { return false }
        let hasParameters = value.map { zip($0.utf8, $0.utf8.dropFirst()).contains { $0 == 36 && $1 < 65 && $1 != 40 } }
        values[name] = hasParameters == false ? value : Self.unknown
        return true
    }

    mutating func remove(_ name: String) { values[name] = nil }

    subscript(name: String) -> String? { values[name] }

    /// Returns a text in which each macro is replaced once.
    func substituting(in text: String) -> String {
        guard !values.isEmpty else { return text }
        var result: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let first = rest.first {
            // A name does not begin with a digit.
            let name = first > 57 && Self.isName(first) ? rest.prefix(while: Self.isName) : rest.prefix(1)
            rest = rest.dropFirst(name.count)
            result += values[String(decoding: name, as: UTF8.self)].map { Array($0.utf8)[...] } ?? name
            if result.count > Self.sizeLimit + text.utf8.count { break }
        }
        return String(decoding: result, as: UTF8.self) + (rest.isEmpty ? "" : Self.unknown)
    }

    /// Returns what m4 makes of a text. It does not know the quotes of the server, and so works within them, too.
    /// - Parameter room: the number of bytes that may still be produced.
    func expanding(_ text: String, room: inout Int) -> String {
        var result = text
        for _ in 0..<8 where room > 0 {
            let isComputed = result.utf8.split(separator: 40, omittingEmptySubsequences: false).dropLast().contains {
                Self.computed.contains(
                    String(decoding: $0.reversed().prefix(while: Self.isName).reversed(), as: UTF8.self))
            }
            guard !isComputed, !result.utf8.contains(96) else { break }
            let next = substituting(in: result)
            if next == result { return result }
            room -= next.utf8.count
            result = next
        }
        return Self.unknown
    }
}
