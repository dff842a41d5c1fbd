/// Builds the text of a Kaitai Struct file, with the indentation that YAML needs.
struct KaitaiText {
    private(set) var text = ""
    private var indent = 0

    init(indent: Int = 0) { self.indent = indent }

    mutating func line(_ line: String) {
        text += String(repeating: " ", count: indent) + line + "\n"
    }

    /// Adds the line `key: value`. The value is quoted if YAML would otherwise misread it.
    mutating func pair(_ key: String, _ value: String) { line("\(key): \(KaitaiText.scalar(value))") }

    /// Adds the line `key:`, followed by the lines of `body` with more indentation.
    mutating func nested(_ key: String, _ body: (inout KaitaiText) -> Void) {
        line("\(key):")
        indent += 2
        body(&self)
        indent -= 2
    }

    /// Adds a list element with an id, followed by the lines of `body`.
    mutating func element(id: String, _ body: (inout KaitaiText) -> Void) {
        line("- id: \(id)")
        indent += 2
        body(&self)
        indent -= 2
    }

    /// Returns a text as a YAML scalar, in single quotes if necessary.
    static func scalar(_ text: String) -> String {
        let isNumber = !text.isEmpty && text.allSatisfy { $0.isNumber || $0 == "." || $0 == "-" }
        let begins = text.first.map { "'\"-?:,[]{}#&*!|>%@` ".contains($0) } ?? true
        let splits = text.contains(": ") || text.contains(" #") || text.hasSuffix(":")
        let isWord = ["true", "false", "null", "yes", "no", "on", "off", "~"].contains(text.lowercased())
        guard isNumber || begins || splits || isWord else { return text }
        return "'" + text.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''") + "'"
    }

    /// Converts a name to `lower_snake_case`.
    static func identifier(_ name: String) -> String {
        var result = ""
        var previous: Character = "A"
        for character in name {
            defer { previous = character }
            guard character.isASCII, character.isLetter || character.isNumber else {
                if result.last != "_" { result += "_" }
                continue
            }
            if character.isUppercase, previous.isLowercase { result += "_" }
            result += character.lowercased()
        }
        return result
    }
}
