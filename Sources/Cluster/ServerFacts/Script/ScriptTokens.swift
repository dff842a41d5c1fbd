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
        /// A call of a built-in macro of m4, with its arguments as they are written. A quotation has no name.
        case call(String, [String])
        /// A part that cannot be read, with the reason as a phrase after "because".
        case gap(String)
        /// A text or comment without an end.
        case unfinished
    }

    /// What separates a token from the one before it.
    enum Spacing: Sendable {
        case none, space, line
    }

    var kind: Kind
    var spacing: Spacing
    var line: Int
    var file = ""

    var place: String { "line \(line) of \(file)" }
    var word: String? { if case .word(let word) = kind { word } else { nil } }
}

/// Splits a configuration file into tokens. It knows the marks of m4, cpp, Jinja, ERB, Go templates and envsubst.
struct ScriptTokens: Sequence, IteratorProtocol {
    private static let builtins: Set = [
        "define", "pushdef", "undefine", "popdef", "ifdef", "ifelse", "include", "sinclude", "divert", "undivert",
        "changequote", "changecom",
    ]
    private static let templates = [("{{", "}}"), ("{%", "%}"), ("<%", "%>"), ("${", "}")]
    /// The largest distance to the end of a mark whose start can also have another meaning, in bytes.
    private static let markLimit = 200

    private var rest: ArraySlice<UInt8>
    private var line: Int
    private var previousEnd: (line: Int, index: Int)?
    /// Whether m4 throws the text away, which can then be prose.
    private var isDiverted = false

    init(_ bytes: [UInt8]) {
        rest = bytes.trimmingPrefix("\u{FEFF}".utf8)
        line = 1
    }

    init(_ text: String, at line: Int) {
        rest = Array(text.utf8)[...]
        self.line = line
    }

    mutating func next() -> ScriptToken? {
        while let first = rest.first {
            let start = (line: line, index: rest.startIndex)
            guard let kind = token(at: first) else { continue }
            let spacing: ScriptToken.Spacing =
                previousEnd?.line != start.line ? .line : previousEnd?.index == start.index ? .none : .space
            previousEnd = (line, rest.startIndex)
            return ScriptToken(kind: kind, spacing: spacing, line: start.line)
        }
        return nil
    }

    /// Takes at least one byte. Returns nil for spaces and comments.
    private mutating func token(at first: UInt8) -> ScriptToken.Kind? {
        switch Character(Unicode.Scalar(first)) {
        case "#":
            let word = Self.firstWord(in: takeLine().dropFirst(), after: "!")
            return ["ifdef", "ifndef", "endif"].contains(word) ? .condition(opens: word != "endif") : nil
        case "/" where begins("/*") && !isDiverted: return skipNested("/*", "*/") ? nil : .unfinished
        case _ where Self.isWord(first): return word()
        case _ where isDiverted:
            take(1)
            return nil
        // A quoted mark lets m4 expand the macros in a comment.
        case "`" where begins("`#'"):
            takeLine()
            return nil
        case "`":
            let start = rest
            return skipNested("`", "'") ? .call("", [Self.text(start[..<rest.startIndex])]) : .unfinished
        case "\"", "'": return text(within: first)
        case "{" where begins("{#") && previousEnd?.line != line && distance(to: "#}", onOneLine: false) != nil:
            take(distance(to: "#}", onOneLine: false) ?? 1)
            return nil
        case "{" where templateEnd != nil, "<" where templateEnd != nil, "$" where templateEnd != nil: return template()
        // A transformation can contain any character.
        case "$" where begins("$("):
            take(1)
            return skipNested("(", ")", onOneLine: true) ? .symbol("$") : .unfinished
        case let symbol:
            take(1)
            return first <= 32 || first > 127 || symbol == "\\" ? nil : .symbol(symbol)
        }
    }

    private static func isWord(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", ":", "_", ".", "-", "*", "/", "[", "]": true
        default: false
        }
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    private static func firstWord(in bytes: ArraySlice<UInt8>, after marks: String) -> String {
        text(bytes.drop(while: marks.utf8.contains).prefix { (97...122).contains($0) })
    }

    private func begins(_ mark: String) -> Bool { rest.starts(with: mark.utf8) }

    /// Returns the number of bytes up to the end of the next `mark`; nil unless that is near.
    private func distance(to mark: String, onOneLine: Bool) -> Int? {
        let first = mark.utf8.first
        for index in rest.indices.prefix(onOneLine ? Self.markLimit : 5 * Self.markLimit).dropFirst(2) {
            if onOneLine, rest[index] == 10 { return nil }
            if rest[index] == first, rest[index...].starts(with: mark.utf8) {
                return index - rest.startIndex + mark.utf8.count
            }
        }
        return nil
    }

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

    @discardableResult
    private mutating func takeLine() -> ArraySlice<UInt8> { take(rest.prefix { $0 != 10 && $0 != 13 }.count) }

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

    private mutating func word() -> ScriptToken.Kind? {
        var count = 1
        while rest.dropFirst(count).first.map(Self.isWord) == true, !rest.dropFirst(count).starts(with: "/*".utf8) {
            count += 1
        }
        let word = Self.text(take(count))
        let name = word.hasPrefix("m4_") ? String(word.dropFirst(3)) : word
        if name == "dnl" {
            takeLine()
            return nil
        }
        guard Self.builtins.contains(name), begins("(") || name == "divert" || name == "changequote" else {
            return isDiverted ? nil : .word(word)
        }
        guard let arguments = begins("(") ? macroArguments() : [] else { return .unfinished }
        if name == "divert" { isDiverted = arguments.first?.contains("-") == true }
        return .call(name, arguments)
    }

    /// Takes the list in parentheses after a macro of m4. Returns nil if its end is missing.
    private mutating func macroArguments() -> [String]? {
        take(1)
        var arguments: [String] = []
        var start = rest
        var depth = 1
        while let first = rest.first {
            switch Unicode.Scalar(first) {
            case "`":
                guard skipNested("`", "'") else { return nil }
                continue
            case "#":
                takeLine()
                continue
            case "(": depth += 1
            case ")": depth -= 1
            default: break
            }
            let isEnd = depth == 0 || depth == 1 && first == UInt8(ascii: ",")
            if isEnd { arguments.append(Self.text(start[..<rest.startIndex].drop { $0 <= 32 })) }
            take(1)
            if depth == 0 { return arguments }
            if isEnd { start = rest }
        }
        return nil
    }

    private mutating func text(within quote: UInt8) -> ScriptToken.Kind {
        take(1)
        var bytes: [UInt8] = []
        while let byte = rest.first {
            // The expression of a template can have quotes of its own.
            if let end = templateEnd, end.utf8.count > 1, let count = distance(to: end, onOneLine: true) {
                bytes += take(count)
                continue
            }
            take(1)
            if byte == quote { return .text(Self.text(bytes[...])) }
            guard byte == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") else {
                bytes.append(byte)
                continue
            }
            bytes += take(1).filter { $0 != 10 }
        }
        return .unfinished
    }

    /// The mark that closes the part of a template which begins here; nil if none begins.
    private var templateEnd: String? {
        guard let first = rest.first, "{<$".utf8.contains(first) else { return nil }
        return Self.templates.first { begins($0.0) }?.1
    }

    private mutating func template() -> ScriptToken.Kind? {
        let end = templateEnd ?? ""
        let isStatement = begins("{%") || begins("<%") && !begins("<%=")
        take(2)
        let start = rest
        while !begins(end) { if take(1).isEmpty { return .unfinished } }
        let body = start[..<rest.startIndex].drop { $0 <= 32 || "-+~".utf8.contains($0) }
        take(end.utf8.count + (body.first == UInt8(ascii: "{") && rest.starts(with: "}}}".utf8) ? 1 : 0))
        guard end != "}" else { return .placeholder }
        if body.starts(with: "/*".utf8) || isStatement && body.starts(with: "#".utf8) { return nil }
        let words = Self.text(body).split { $0.isWhitespace || $0 == "(" }
        switch words.first ?? "" {
        case "if", "for", "unless", "range", "with", "case", "macro": return .condition(opens: true)
        case "end", "endif", "endfor", "endwith", "endmacro", "}": return .condition(opens: false)
        case "else", "elif", "elsif", "when": return nil
        case "include", "extends", "block": return .placeholder
        case let word where word.hasPrefix("#") || word.hasPrefix("/"): return .condition(opens: word.hasPrefix("#"))
        default: return !isStatement ? .placeholder : words.contains("do") ? .condition(opens: true) : nil
        }
    }
}
