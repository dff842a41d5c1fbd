import BINWire

/// Reads the settings of replication from a configuration file and its includes. It does no I/O, and never quotes the file.
package struct ScriptReader {
    /// The reason why a file cannot be read, as a phrase.
    package struct Unreadable: Error {
        package let reason: String

        package init(_ reason: String) { self.reason = reason }
    }

    /// Returns the first bytes of a file, at most as many as the second argument says.
    package typealias Files = (String, Int) throws(Unreadable) -> [UInt8]

    /// The largest size of all files together, in bytes.
    package static let sizeLimit = 4 << 20
    private static let fileLimit = 256

    private let files: Files
    private var settings: ServerSettings
    private var room = ScriptReader.sizeLimit
    /// The files that are being read, the outermost first.
    private var paths: [String] = []
    private var includes = 0
    private var braces = 0
    private var conditions = 0
    /// Whether words in capitals may be macros, also within quotes.
    private var hasMacros: Bool

    /// - Parameter isPreprocessed: whether the server is known to pass the file through another program.
    package static func settings(
        in bytes: [UInt8], at path: String, isPreprocessed: Bool = false, files: @escaping Files
    ) -> ServerSettings {
        var reader = ScriptReader(files: files, settings: ServerSettings(file: path), hasMacros: isPreprocessed)
        if isPreprocessed { reader.settings.addGap("the server passes \(path) through a preprocessor") }
        reader.read(bytes, at: path)
        if reader.braces != 0 { reader.settings.addGap("the braces in \(path) do not match") }
        return reader.settings
    }

    /// Returns whether the start of a text looks like a configuration.
    package static func recognises(_ bytes: [UInt8]) -> Bool {
        var previous: ScriptToken?
        for token in ScriptTokens(bytes) {
            defer { previous = token }
            switch (previous?.kind, token.kind) {
            case (.word("modparam"), .symbol("(")), (.word("socket"), .symbol("=")), (.word("listen"), .symbol("=")),
                (.word("loadmodule"), .text), (.word("include_file"), .text), (.word("import_file"), .text):
                return true
            default: continue
            }
        }
        return false
    }

    private mutating func read(_ bytes: [UInt8], at path: String) {
        guard bytes.count <= room else {
            return settings.addGap("\(path) exceeds the limit of \(Self.sizeLimit >> 20) MB")
        }
        room -= bytes.count
        paths.append(path)
        defer { paths.removeLast() }
        var tokens = Array(ScriptTokens(bytes))[...]
        if tokens.contains(where: { $0.kind == .word("define") || $0.kind == .word("divert") }) { hasMacros = true }
        while let token = tokens.popFirst() {
            let place = "line \(token.line) of \(path)"
            switch token.kind {
            case .word(let word): statement(word, at: token.line, place, &tokens)
            case .symbol("{"): braces += 1
            case .symbol("}"): braces -= 1
            case .condition(let opens):
                conditions = max(0, conditions + (opens ? 1 : -1))
                if braces == 0 { settings.addGap("\(place) needs a preprocessor") }
            case .placeholder where braces == 0: settings.addGap("\(place) needs a preprocessor")
            case .unfinished: settings.addGap("a text or comment in \(place) has no end")
            default: break
            }
        }
    }

    private mutating func statement(
        _ word: String, at line: Int, _ place: String, _ tokens: inout ArraySlice<ScriptToken>
    ) {
        switch (word, tokens.first?.kind) {
        case ("include_file", .text(let name)?), ("import_file", .text(let name)?):
            tokens.removeFirst()
            include(name, place)
        case ("loadmodule", .text(let file)?):
            tokens.removeFirst()
            guard isLiteral(file) else { return settings.addGap("\(place) needs a preprocessor") }
            let module = String(file.split(separator: "/").last?.prefix { $0 != "." } ?? "")
            if SharedSetting.modules.contains(module) { add(module, to: ServerSettings.modules) }
        case ("modparam", .symbol("(")?): parameter(arguments(&tokens), place)
        case (_, .symbol("=")?) where braces == 0:
            let value = tokens.dropFirst().prefix { $0.line == line }
            tokens = tokens.dropFirst(value.count + 1)
            if word == "socket" || word == "listen" { add(socket(value), to: ServerSettings.sockets) }
        case (_, .symbol("(")?) where braces > 0: call(word, &tokens)
        case _ where braces > 0 || word.prefix { $0 != "[" }.hasSuffix("route") || word.hasSuffix("]") || word == "[":
            break
        default: settings.addGap("\(place) needs a preprocessor, or is not understood")
        }
    }

    private mutating func include(_ name: String, _ place: String) {
        includes += 1
        guard includes <= Self.fileLimit, paths.count < 16 else { return settings.addGap("the includes do not end") }
        guard isLiteral(name) else { return settings.addGap("\(place) needs a preprocessor") }
        let outer = paths.last ?? ""
        let folder = outer.lastIndex(of: "/").map { String(outer[...$0]) } ?? ""
        let beside = name.hasPrefix("/") ? name : folder + name
        // The folder of a copy has the includes of its server, whatever path the file names.
        var reason = ""
        for path in [beside, name, folder + String(name.split(separator: "/").last ?? "")] {
            do throws(Unreadable) { return read(try files(path, room + 1), at: path) } catch {
                if reason.isEmpty { reason = error.reason }
            }
        }
        settings.addGap("the include in \(place) cannot be read: \(reason)")
    }

    /// Takes a list in parentheses. An argument is nil unless it is a number or a literal text.
    private func arguments(_ tokens: inout ArraySlice<ScriptToken>) -> [String?] {
        var (arguments, depth): ([[ScriptToken.Kind]], Int) = ([[]], 1)
        tokens.removeFirst()
        while let token = tokens.first, token.kind != .symbol("{"), token.kind != .word("modparam") {
            tokens.removeFirst()
            if token.kind == .symbol("(") { depth += 1 }
            if token.kind == .symbol(")") { depth -= 1 }
            if depth == 0 { break }
            if token.kind == .symbol(","), depth == 1 {
                arguments.append([])
            } else {
                arguments[arguments.count - 1].append(token.kind)
            }
        }
        return arguments.map { parts in
            if case .word(let word)? = parts.first, parts.count == 1 { return Self.number(word) }
            let texts = parts.compactMap { if case .text(let text) = $0 { text } else { nil } }
            return !texts.isEmpty && texts.count == parts.count && texts.allSatisfy(isLiteral) ? texts.joined() : nil
        }
    }

    private static func number(_ word: String) -> String? {
        if ["yes", "true", "on", "enable"].contains(word) { return "1" }
        if ["no", "false", "off", "disable"].contains(word) { return "0" }
        let number =
            word.hasPrefix("0x") ? Int(word.dropFirst(2), radix: 16) : Int(word, radix: word.hasPrefix("0") ? 8 : 10)
        return number.map(String.init)
    }

    private func isLiteral(_ text: String) -> Bool {
        if ["{{", "{%", "<%", "${"].contains(where: text.contains) { return false }
        return !text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.contains { word in
            hasMacros && word.count > 2 && word.first?.isUppercase == true && !word.contains(where: \.isLowercase)
        }
    }

    private mutating func parameter(_ arguments: [String?], _ place: String) {
        guard arguments.count == 3, let modules = arguments[0], let name = arguments[1] else {
            return settings.addGap("\(place) needs a preprocessor, or is not understood")
        }
        // The first argument is a regular expression, of which people use only alternatives.
        for module in modules.lowercased().split(separator: "|") where SharedSetting.keys.contains("\(module).\(name)")
        {
            add(arguments[2], to: "\(module).\(name)")
        }
    }

    private func socket(_ tokens: ArraySlice<ScriptToken>) -> String? {
        var words: [String] = []
        for token in tokens where token.kind != .symbol(";") {
            switch token.kind {
            case .word(let word) where isLiteral(word), .text(let word) where isLiteral(word): words.append(word)
            default: return nil
            }
        }
        return words.joined(separator: " ")
    }

    private mutating func call(_ function: String, _ tokens: inout ArraySlice<ScriptToken>) {
        switch function {
        case "save", "mid_registrar_save":
            if let table = arguments(&tokens)[0] { add(table, to: ServerSettings.tables) }
        case "t_anycast_replicate": add(function, to: ServerSettings.functions)
        case "set_dlg_sharing_tag":
            add(function, to: ServerSettings.functions)
            if let tag = arguments(&tokens)[0], !tag.contains("$") { add(tag, to: ServerSettings.callTags) }
        case "rl_check":
            let words = arguments(&tokens).prefix(3)
            if words.count > 1, !words.contains(nil) {
                add(words.compactMap(\.self).joined(separator: " "), to: ServerSettings.pipes)
            }
        default: break
        }
    }

    private mutating func add(_ value: String?, to key: String) { settings.add(conditions > 0 ? nil : value, to: key) }
}
