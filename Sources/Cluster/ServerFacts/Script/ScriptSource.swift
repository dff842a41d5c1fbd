/// The tokens of a configuration after its includes and its macros of m4 are resolved, as far as its files tell them.
struct ScriptSource {
    private static let limit = (files: 256, depth: 16, tokens: 1 << 20)

    private(set) var tokens: [ScriptToken] = []
    /// Whether no macro or mark can have been overlooked, so that each remaining word means what it says.
    private(set) var isExact: Bool
    /// Whether m4 or an unknown program reads the file.
    private(set) var hasMacros = false

    private let files: ScriptReader.Files
    private var macros = ScriptMacros()
    /// The number of bytes that files may still add.
    private var room = ScriptReader.sizeLimit
    /// The number of bytes that macros may still produce.
    private var macroRoom = ScriptReader.sizeLimit
    private var includes = 0
    private var depth = 0
    private var conditions = 0

    init(_ bytes: [UInt8], at path: String, preprocessor: ScriptPreprocessor, files: @escaping ScriptReader.Files) {
        self.files = files
        isExact = preprocessor != .unknown && preprocessor != .other
        hasMacros = preprocessor != .unknown && preprocessor != .none
        let start = ScriptToken(kind: .placeholder, spacing: .line, line: 1, file: path)
        if case .m4(let given, let names) = preprocessor {
            for (name, value) in given where !macros.define(name, as: value) { isExact = false }
            for name in names where !include(name, at: start) { isExact = false }
        }
        read(bytes, at: path, from: start)
    }

    private mutating func add(_ kind: ScriptToken.Kind, at token: ScriptToken) {
        if case .condition(let opens) = kind { conditions = max(0, conditions + (opens ? 1 : -1)) }
        guard tokens.count <= Self.limit.tokens else { return }
        var token = token
        token.kind = tokens.count == Self.limit.tokens ? .gap("\(token.file) has too many words") : kind
        tokens.append(token)
    }

    private mutating func read(_ bytes: [UInt8], at path: String, from token: ScriptToken) {
        guard bytes.count <= room else {
            return add(.gap("\(path) exceeds the limit of \(ScriptReader.sizeLimit >> 20) MB"), at: token)
        }
        room -= bytes.count
        resolve(ScriptTokens(bytes), in: path, spacing: .line)
    }

    private mutating func resolve(_ source: ScriptTokens, in path: String, spacing: ScriptToken.Spacing) {
        depth += 1
        defer { depth -= 1 }
        var first: ScriptToken.Spacing? = spacing
        for var token in source {
            token.file = path
            token.spacing = first.take() ?? token.spacing
            switch token.kind {
            case .word(let word):
                let text = macroRoom > 0 ? macros.substituting(in: word) : word
                if text == word { add(token.kind, at: token) } else { expand(text, at: token) }
            case .text(let written):
                let text = hasMacros ? macros.expanding(written, room: &macroRoom) : written
                guard let previous = tokens.last, ["include_file", "import_file"].contains(previous.word) else {
                    add(.text(text), at: token)
                    continue
                }
                tokens.removeLast()
                if !include(text, at: previous), hasMacros { isExact = false }
            case .call(let name, let arguments): call(name, arguments, at: token)
            // Without a preprocessor, a line such as `#ifdef` is a comment.
            case .condition where isExact: break
            default: add(token.kind, at: token)
            }
        }
    }

    private mutating func expand(_ text: String, at token: ScriptToken) {
        // Short texts count as longer ones, which limits the number of expansions, too.
        macroRoom -= max(text.utf8.count, 256)
        guard depth < 2 * Self.limit.depth, macroRoom > 0 else {
            return add(.gap("the macros in \(token.place) do not end"), at: token)
        }
        resolve(ScriptTokens(text, at: token.line), in: token.file, spacing: token.spacing)
    }

    /// Returns false if the file was not read.
    private mutating func include(_ name: String, at token: ScriptToken) -> Bool {
        includes += 1
        guard includes <= Self.limit.files, depth < Self.limit.depth else {
            add(.gap("the includes do not end"), at: token)
            return false
        }
        let folder = token.file.lastIndex(of: "/").map { String(token.file[...$0]) } ?? ""
        let beside = name.hasPrefix("/") ? name : folder + name
        // The folder of a copy has the includes of its server, whatever path the file names.
        let copies = name.split(separator: "/").suffix(4)
        var reason = ""
        for path in [beside, name] + copies.indices.map({ folder + copies[$0...].joined(separator: "/") }) {
            do throws(ScriptReader.Unreadable) {
                read(try files(path, room + 1), at: path, from: token)
                return true
            } catch {
                if reason.isEmpty { reason = error.reason }
            }
        }
        add(.gap("the include in \(token.place) cannot be read: \(reason)"), at: token)
        return false
    }

    private mutating func call(_ name: String, _ arguments: [String], at token: ScriptToken) {
        hasMacros = true
        let first = ScriptMacros.unquoted(arguments.first ?? "")
        switch name {
        case "": expand(first, at: token)
        case "define", "pushdef":
            let value = ScriptMacros.unquoted(arguments.dropFirst().first ?? "")
            if !macros.define(first, as: conditions > 0 ? nil : value) { isExact = false }
        case "undefine" where conditions == 0: macros.remove(first)
        case "undefine", "popdef": _ = macros.define(first, as: nil)
        case "include", "sinclude":
            if !include(macros.expanding(first, room: &macroRoom), at: token) { isExact = false }
        case "ifdef":
            let value = macros[first]
            let isKnown = value == nil ? isExact : value != ScriptMacros.unknown
            if isKnown {
                branch(arguments.dropFirst(value == nil ? 2 : 1).first, isCertain: true, at: token)
            } else {
                for text in arguments.dropFirst() { branch(text, isCertain: false, at: token) }
            }
        case "ifelse": choose(among: arguments[...], at: token)
        case "divert" where first.isEmpty || first == "0" || first == "-1": break
        default:
            isExact = false
            add(.gap("\(token.place) needs a preprocessor"), at: token)
        }
    }

    /// Reads the arguments of `ifelse`: groups of two texts and a branch, and then the default.
    private mutating func choose(among arguments: ArraySlice<String>, at token: ScriptToken) {
        var rest = arguments
        var isCertain = true
        while rest.count >= 3 {
            let sides = rest.prefix(2).map { value(of: $0) }
            let isKnown = !sides.contains(nil)
            isCertain = isCertain && isKnown
            if !isKnown || sides[0] == sides[1] { branch(rest.dropFirst(2).first, isCertain: isCertain, at: token) }
            if isKnown, sides[0] == sides[1] { return }
            rest = rest.dropFirst(3)
        }
        // A single argument is a comment.
        if arguments.count > 3 { branch(rest.first, isCertain: isCertain, at: token) }
    }

    /// Returns the value of an argument; nil if it is unknown.
    private mutating func value(of argument: String) -> String? {
        if argument.hasPrefix("`") { return ScriptMacros.unquoted(argument) }
        let text = macros.expanding(argument, room: &macroRoom)
        return text.contains("{{") || !isExact && ScriptMacros.hasCapitals(text) ? nil : text
    }

    private mutating func branch(_ text: String?, isCertain: Bool, at token: ScriptToken) {
        guard let text = text.map(ScriptMacros.unquoted), !text.isEmpty else { return }
        if !isCertain { add(.condition(opens: true), at: token) }
        expand(text, at: token)
        if !isCertain { add(.condition(opens: false), at: token) }
    }
}
