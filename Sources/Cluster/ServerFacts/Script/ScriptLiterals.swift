/// Tells the values of a configuration from the placeholders of templates.
struct ScriptLiterals {
    /// Whether each word is known to mean what it says.
    private let isExact: Bool
    /// Whether words in capitals may be macros, also within quotes.
    private let hasMacros: Bool

    init(_ source: ScriptSource) {
        isExact = source.isExact
        // No server takes a bare word in capitals as the value of a parameter.
        var opening = -1
        let hasBareMacro = source.tokens.enumerated().contains { index, token in
            if token.word == "modparam" { opening = index }
            return opening >= 0 && index == opening + 6 && source.tokens[index - 1].kind == .symbol(",")
                && token.word.map(Self.isMacro) == true
        }
        hasMacros = !isExact && (source.hasMacros || hasBareMacro)
    }

    /// Returns whether a word outside of quotes looks like a macro, and like nothing else.
    static func isMacro(_ word: String) -> Bool {
        !word.contains(where: \.isLowercase) && ScriptMacros.hasCapitals(word) || word.hasPrefix("__")
    }

    /// Parses a number as the server does. Returns nil if the word is not a number.
    static func number(_ word: String) -> String? {
        if ["yes", "true", "on", "enable"].contains(word) { return "1" }
        if ["no", "false", "off", "disable"].contains(word) { return "0" }
        let number =
            word.hasPrefix("0x") ? Int(word.dropFirst(2), radix: 16) : Int(word, radix: word.hasPrefix("0") ? 8 : 10)
        return number.map(String.init)
    }

    /// Returns whether a bare word may stand for other text.
    func isPlaceholder(word: String) -> Bool { !isExact && Self.isMacro(word) }

    /// Returns whether a quoted text reaches the server as it is.
    /// - Parameter allowsCapitals: whether people write such a value in capitals, as they do the names of flags.
    func isLiteral(_ text: String, allowsCapitals: Bool = false) -> Bool {
        if isExact { return !text.contains(ScriptMacros.unknown) }
        if ["{{", "{%", "<%", "${", "%(", "[%"].contains(where: text.contains) { return false }
        if ["@", "%", "__", "##"].contains(where: { text.ranges(of: $0).count > 1 }) { return false }
        if text.drop(while: { $0 != "<" }).contains(">") { return false }
        return allowsCapitals || !hasMacros || !ScriptMacros.hasCapitals(text)
    }

    /// Returns whether the value of a parameter reaches the server as it is. None that is read here has variables.
    func isLiteral(_ text: String, of key: String) -> Bool {
        let allowsCapitals = ["_bflag", "_algorithm", "_prefix"].contains(where: key.hasSuffix)
        guard isLiteral(text, allowsCapitals: allowsCapitals) else { return false }
        guard !isExact, !SharedSetting.secretKeys.contains(key) else { return true }
        if text.contains("$") || text.contains("{") { return false }
        if key == "clusterer.sharing_tag" {
            let rest = text.drop { $0 != "/" && $0 != "=" }
            return ServerSettings.Tag(text) != nil || !ScriptMacros.hasCapitals(rest.isEmpty ? text : String(rest))
        }
        if ["_info", "_sock", "_socket"].contains(where: key.hasSuffix) {
            return !text.split { ",=: ".contains($0) }.contains {
                Self.isMacro(String($0)) && !["BIN", "BINS", "UDP", "TCP", "TLS"].contains($0)
            }
        }
        return allowsCapitals || !text.contains("_") || !Self.isMacro(text)
    }
}
