import BINWire

/// A piece of a server's configuration file.
struct ScriptToken: Sendable {
    enum Kind: Equatable, Sendable {
        case word(String)
        /// A quoted text, without its quotes.
        case text(String)
        case symbol(Character)
        /// A part that a preprocessor replaces.
        case placeholder
        /// The start and the end of a part that a preprocessor may leave out or repeat.
        case condition(opens: Bool)
        /// A text or comment without an end.
        case unfinished
    }

    let kind: Kind
    let line: Int
}

/// Splits a configuration file into tokens. It knows the marks of m4, cpp, Jinja, ERB, Go templates and envsubst.
struct ScriptTokens: Sequence, IteratorProtocol {
    private var rest: ArraySlice<UInt8>
    private var line = 1

    init(_ bytes: [UInt8]) { rest = (String(savedText: bytes).map { Array($0.utf8) } ?? bytes)[...] }

    mutating func next() -> ScriptToken? {
        while let first = rest.first {
            let start = line
            if let kind = token(at: first) { return ScriptToken(kind: kind, line: start) }
        }
        return nil
    }

    /// Takes at least one byte. Returns nil for spaces and comments.
    private mutating func token(at first: UInt8) -> ScriptToken.Kind? {
        switch Character(Unicode.Scalar(first)) {
        case "#":
            let word = Self.firstWord(in: take(rest.prefix { $0 != 10 && $0 != 13 }.count).dropFirst(), after: "!")
            return ["ifdef", "ifndef", "endif"].contains(word) ? .condition(opens: word != "endif") : nil
        case "/" where begins("/*"): return skipNested("/*", "*/") ? nil : .unfinished
        case "`": return skipNested("`", "'") ? .placeholder : .unfinished
        case "\"", "'": return text(within: first)
        case "{" where begins("{{"): return template(until: "}}")
        case "{" where begins("{%"): return template(until: "%}")
        case "<" where begins("<%"): return template(until: "%>")
        case "$" where begins("${"): return template(until: "}")
        // A transformation can contain any character.
        case "$" where begins("$("):
            take(1)
            return skipNested("(", ")", onOneLine: true) ? .symbol("$") : .unfinished
        case _ where Self.isWord(first):
            var count = 1
            while rest.dropFirst(count).first.map(Self.isWord) == true, !rest.dropFirst(count).starts(with: "/*".utf8) {
                count += 1
            }
            return .word(String(decoding: take(count), as: UTF8.self))
        case let symbol:
            take(1)
            return first <= 32 || first > 127 ? nil : .symbol(symbol)
        }
    }

    private static func isWord(_ byte: UInt8) -> Bool {
        (97...122).contains(byte | 32) || (48...58).contains(byte) || "_.-*/[]".utf8.contains(byte)
    }

    private static func firstWord(in bytes: ArraySlice<UInt8>, after marks: String) -> String {
        String(decoding: bytes.drop(while: marks.utf8.contains).prefix { (97...122).contains($0) }, as: UTF8.self)
    }

    private func begins(_ mark: String) -> Bool { rest.starts(with: mark.utf8) }

    @discardableResult
    private mutating func take(_ count: Int) -> ArraySlice<UInt8> {
        let taken = rest.prefix(count)
        rest = rest.dropFirst(count)
        for index in taken.indices where taken[index] == 10 || taken[index] == 13 {
            let next = index + 1 < taken.endIndex ? taken[index + 1] : rest.first
            if taken[index] == 10 || next != 10 { line += 1 }
        }
        return taken
    }

    /// Returns false if the end is missing.
    private mutating func skipNested(_ open: String, _ close: String, onOneLine: Bool = false) -> Bool {
        var depth = 0
        repeat {
            guard let first = rest.first, first != 10 || !onOneLine else { return false }
            let mark = begins(open) ? open : begins(close) ? close : nil
            if let mark { depth += mark == open ? 1 : -1 }
            take(mark?.utf8.count ?? 1)
        } while depth > 0
        return true
    }

    private mutating func text(within quote: UInt8) -> ScriptToken.Kind {
        take(1)
        var bytes: [UInt8] = []
        while let byte = take(1).first {
            if byte == quote { return .text(String(decoding: bytes, as: UTF8.self)) }
            bytes += byte == UInt8(ascii: "\\") && quote == UInt8(ascii: "\"") ? take(1) : [byte]
        }
        return .unfinished
    }

    private mutating func template(until end: String) -> ScriptToken.Kind {
        take(2)
        let word = Self.firstWord(in: rest.prefix(40), after: "- ")
        while !begins(end) { if take(1).isEmpty { return .unfinished } }
        take(end.utf8.count)
        if ["if", "for", "unless", "range", "with"].contains(word) { return .condition(opens: true) }
        return ["end", "endif", "endfor"].contains(word) ? .condition(opens: false) : .placeholder
    }
}
