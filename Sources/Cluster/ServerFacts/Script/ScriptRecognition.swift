extension ScriptReader {
    /// Returns whether the start of a text looks like a configuration. A log or a guide that quotes a few lines does not.
    package static func recognises(_ bytes: [UInt8]) -> Bool {
        let tokens = Array(ScriptTokens(bytes).prefix(1 << 16))
        var isTypical = false
        var statements = 0
        var strangers = 0
        var depth = 0
        for (index, token) in tokens.enumerated() {
            let next = tokens.dropFirst(index + 1).prefix(2)
            if token.kind == .symbol("{") { depth += 1 }
            if token.kind == .symbol("}") { depth = max(0, depth - 1) }
            if case .call(let name, let arguments) = token.kind, !name.isEmpty {
                statements += 1
                isTypical = isTypical || arguments.contains { $0.contains("loadmodule ") || $0.contains("modparam(") }
                isTypical = isTypical || name == "include"
            }
            guard depth == 0, token.spacing == .line, let word = token.word else { continue }
            switch (word, next.first?.kind) {
            case ("modparam", .symbol("(")), ("socket", .symbol("=")), ("listen", .symbol("=")), ("loadmodule", .text),
                ("include_file", .text), ("import_file", .text):
                isTypical = true
                statements += 1
            case (_, .symbol("=")): statements += 1
            case _ where beginsRoute(word): statements += 1
            // A macro can stand alone, and a setting can have further lines.
            case _ where ScriptLiterals.isMacro(word) && next.first?.word == nil, ("scale", _): break
            default: if !SocketLine.keywords.contains(word) { strangers += 1 }
            }
        }
        return isTypical && statements >= 3 * strangers
    }
}
