/// The cause of a syntax error, in the words of the person who has typed the file.
struct YAMLMistake {
    /// The index of the line.
    private(set) var line: Int
    private(set) var sentence: String

    /// A line such as `key: value`, or `- key: value`.
    private struct Entry {
        let column: Int
        let key: String
        /// The rest of the line, without a comment.
        let value: String

        init?(_ bytes: ArraySlice<UInt8>) {
            let text = String(decoding: bytes.prefix(2000), as: UTF8.self)
            guard let match = text.prefixMatch(of: /([ -]*)([A-Za-z][A-Za-z-]{0,40}):(?=\s|$)/) else { return nil }
            var rest = text[match.range.upperBound...]
            rest = rest[..<(rest.firstRange(of: " #")?.lowerBound ?? rest.endIndex)].drop(while: \.isWhitespace)
            while rest.last?.isWhitespace == true { rest.removeLast() }
            (column, key, value) = (match.1.count, String(match.2), String(rest))
        }
    }

    static let noBreakSpace = "a no-break space follows the colon, but YAML needs a plain space"

    /// The keys that take either one word or further keys, and the key for that word.
    private static let shortForms = ["heal": "mode", "notify": "command"]

    /// - Parameters:
    ///   - problem: the sentence of libyaml, which remains if the cause is unknown.
    ///   - line: the index of the line at which libyaml has stopped.
    init(_ problem: String, at line: Int, in input: [UInt8]) {
        (self.line, sentence) = (line, problem)
        let (feed, carriageReturn) = (UInt8(ascii: "\n"), UInt8(ascii: "\r"))
        let lines = input.split(
            separator: input.contains(feed) ? feed : carriageReturn, omittingEmptySubsequences: false)
        let text = lines.dropFirst(line).first ?? []
        if text.prefix(while: { " \t-".utf8.contains($0) }).contains(UInt8(ascii: "\t")) {
            sentence = "the line is indented with a tab, but YAML allows only spaces"
        } else if text.starts(with: "```".utf8) {
            sentence = "``` belongs to Markdown: remove the line"
        } else if let index = lines.prefix(line + 1).firstIndex(where: { $0.firstRange(of: ":\u{A0}".utf8) != nil }) {
            // A no-break space joins key and value, which libyaml notices only in a later line.
            (self.line, sentence) = (index, Self.noBreakSpace)
        } else if let index = lines.prefix(line + 1).firstIndex(where: { $0.drop { $0 == 32 }.starts(with: "//".utf8) })
        {
            (self.line, sentence) = (index, "a comment begins with #, not with //")
        } else if let (number, key) = Self.disabledParent(of: line, in: lines) {
            sentence = "the line belongs below '\(key)', which is a comment: remove the # in line \(number)"
        } else if let entry = Entry(text) {
            let former = lines.prefix(line).last { $0.first { $0 > 32 }.map { $0 != UInt8(ascii: "#") } == true }
            sentence =
                former.flatMap(Entry.init).flatMap { Self.nesting(of: entry, below: $0) } ?? Self.quoting(entry)
                ?? problem
        }
    }

    /// Returns the comment, such as `#agent:`, below which an indented line stands.
    private static func disabledParent(of line: Int, in lines: [ArraySlice<UInt8>]) -> (Int, String)? {
        guard lines.dropFirst(line).first?.first == UInt8(ascii: " ") else { return nil }
        for (index, bytes) in lines.prefix(line).enumerated().reversed() {
            let text = String(decoding: bytes.prefix(200), as: UTF8.self)
            if let key = text.firstMatch(of: /^# ?([a-z-]+:)\s*(#.*)?$/)?.1 { return (index + 1, String(key)) }
            if let first = text.first, !first.isWhitespace, first != "#" { return nil }
        }
        return nil
    }

    /// Explains a key below one that has a value.
    private static func nesting(of entry: Entry, below parent: Entry) -> String? {
        guard entry.column > parent.column, let first = parent.value.first, !"|>".contains(first),
            !"[{".contains(first) || parent.value.last.map("]}".contains) == true
        else { return nil }
        let fault = "'\(entry.key)' is indented below '\(parent.key)', which has a value already"
        var keys = ["\(entry.key): \(entry.value.prefix(60))"]
        // Further keys switch a feature on by themselves, except healing. Any other word must stay.
        if parent.key == "heal" || !["on", "true", "yes"].contains(parent.value.lowercased().filter(\.isLetter)) {
            guard let key = shortForms[parent.key] else { return fault + ": indent both alike, or remove that value" }
            keys.insert("\(key): \(parent.value.count > 60 ? "…" : parent.value)", at: 0)
        } else if parent.column > 0 {
            return fault + ": indent both alike"
        }
        return fault + ": indent both alike, or write \(parent.key): {\(keys.joined(separator: ", "))}"
    }

    /// Explains a value that YAML does not take for a text.
    private static func quoting(_ entry: Entry) -> String? {
        guard let first = entry.value.first, let last = entry.value.last, last != "," else { return nil }
        let remedy =
            "needs quotes around all of it. Or write '\(entry.key): |-', and the value indented in the next line"
        if let close = (["[": "]", "{": "}", "\"": "\"", "'": "'"] as [Character: Character])[first] {
            guard last != close, entry.value.dropFirst().contains(close) else { return nil }
        } else if !"@%`".contains(first) {
            return (entry.value + " ").contains(": ") ? "a value with ': ' \(remedy)" : nil
        }
        return "a value that begins with \(first) \(remedy)"
    }
}
