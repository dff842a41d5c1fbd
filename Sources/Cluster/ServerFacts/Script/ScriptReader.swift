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

    private var tokens: ArraySlice<ScriptToken>
    private let literals: ScriptLiterals
    private var order: ScriptOrder
    private var settings: ServerSettings
    private var braces = 0
    private var conditions = 0
    private var hasRoute = false
    /// Whether the next token begins a statement of a route.
    private var isAtStatement = true
    /// The whole values of the storage keys. They hold passwords, so the settings keep only a part.
    private var storage: [String: String] = [:]

    package static func settings(
        in bytes: [UInt8], at path: String, preprocessor: ScriptPreprocessor = .unknown, files: @escaping Files
    ) -> ServerSettings { contents(of: bytes, at: path, preprocessor: preprocessor, files: files).settings }

    /// Returns the settings, and the table of nodes if the file tells it. The URL of that table includes its login.
    package static func contents(
        of bytes: [UInt8], at path: String, preprocessor: ScriptPreprocessor, files: @escaping Files
    ) -> (settings: ServerSettings, nodeTable: NodeTableAddress?) {
        var reader = ScriptReader(ScriptSource(bytes, at: path, preprocessor: preprocessor, files: files), at: path)
        reader.read()
        if preprocessor == .other { reader.settings.addGap("the server passes \(path) through a preprocessor") }
        return (reader.settings, reader.nodeTable)
    }

    private var nodeTable: NodeTableAddress? {
        let (urlKey, nameKey) = ("clusterer.db_url", "clusterer.db_table")
        let url = storage[settings.storage(urlKey) == "" ? ServerSettings.defaultDatabase : urlKey]
        let name = settings.storage(nameKey) == "" ? "clusterer" : storage[nameKey]
        guard let url, let name else { return nil }
        return NodeTableAddress(url: url, name: name)
    }

    private init(_ source: ScriptSource, at path: String) {
        tokens = source.tokens[...]
        literals = ScriptLiterals(source)
        settings = ServerSettings(file: path)
        let modules = zip(source.tokens, source.tokens.dropFirst()).compactMap { first, second -> String? in
            if first.word == "loadmodule", case .text(let file) = second.kind { Self.module(in: file) } else { nil }
        }
        order = ScriptOrder(modules: Set(modules))
    }

    private static func module(in path: String) -> String {
        String(path.split(separator: "/").last?.prefix { $0 != "." } ?? "")
    }

    static func beginsRoute(_ word: String) -> Bool {
        let name = word.prefix { $0 != "[" }
        return name == "route"
            || ["failure", "onreply", "branch", "error", "local", "startup", "timer", "event"].contains {
                name.dropLast(6) == $0 && name.hasSuffix("_route")
            }
    }

    private mutating func read() {
        while let token = tokens.popFirst() {
            switch token.kind {
            case .word(let word): statement(word, token)
            case .symbol("{"): braces += 1
            case .symbol("}") where braces == 0: addBraceGap()
            case .symbol("}"): braces -= 1
            case .condition(let opens):
                conditions = max(0, conditions + (opens ? 1 : -1))
                continue
            case .placeholder where braces == 0 || isAtStatement: addGap("\(token.place) needs a preprocessor")
            case .gap(let reason): addGap(reason)
            case .unfinished: settings.addGap("a text or comment in \(token.place) has no end")
            default: break
            }
            isAtStatement = [.symbol(";"), .symbol("{"), .symbol("}")].contains(token.kind)
        }
        if braces != 0 { addBraceGap() }
        let isWhole = hasRoute && settings.values[ServerSettings.sockets] != nil
        for fault in order.faults(of: settings, isWhole: isWhole) {
            settings.add(fault.text, to: ServerSettings.faults)
        }
    }

    /// A part of a route can only hide calls of functions.
    private mutating func addGap(_ reason: String) {
        settings.addGap(reason, hiding: braces > 0 ? [ServerSettings.script] : ServerSettings.scopes)
    }

    private mutating func addBraceGap() {
        settings.addGap("the braces in \(settings.file) do not match", hiding: [ServerSettings.script])
        braces = 0
    }

    private mutating func statement(_ word: String, _ token: ScriptToken) {
        let next = tokens.first?.kind
        // Both branches of a template can open a brace.
        if braces > 0, word == "modparam" || word == "loadmodule" { addBraceGap() }
        switch (word, next) {
        case ("loadmodule", .text(let file)?):
            tokens.removeFirst()
            load(Self.module(in: file), token)
        case ("modparam", .symbol("(")?):
            let start = tokens
            let arguments = arguments()
            parameter(arguments, token)
            noteName(in: arguments, last: start[..<tokens.startIndex].dropLast().last)
        // The server knows no setting with capitals.
        case (_, .symbol("=")?) where braces == 0 && !word.contains(where: \.isUppercase): setting(word)
        case ("socket_out", .symbol("=")?), ("fs", .symbol("=")?):
            if case .text(let socket)? = tokens.dropFirst().first?.kind, literals.isLiteral(socket),
                !socket.contains("$")
            {
                add(socket, to: ServerSettings.chosenSockets)
            }
        case (_, .symbol("(")?) where braces > 0 && ScriptCall.functions.contains(word):
            for (key, value) in ScriptCall(function: word, arguments: arguments()).facts { add(value, to: key) }
        case _ where braces > 0:
            if isAtStatement, literals.isPlaceholder(word: word) { addGap("\(token.place) needs a preprocessor") }
        case _ where Self.beginsRoute(word):
            hasRoute = true
            tokens = tokens.dropFirst(tokens.prefix(16).prefix { $0.kind != .symbol("{") }.count)
        default: addGap("\(token.place) needs a preprocessor, or is not understood")
        }
    }

    private mutating func load(_ module: String, _ token: ScriptToken) {
        guard literals.isLiteral(module), !module.contains("$") else {
            return settings.addGap("\(token.place) needs a preprocessor", hiding: [ServerSettings.modules])
        }
        let isNew = order.load(module)
        guard SharedSetting.modules.contains(module) else {
            if conditions == 0, module.count < 40 { settings.addIfRoom(module, to: ServerSettings.modules) }
            return
        }
        add(module, to: ServerSettings.modules)
        // No line above the one that loads a module can set its parameters.
        if isNew, conditions == 0 { settings.reveal(module) }
    }

    /// Reads a setting of the core, such as `socket=`. No mark ends it, and several can share a line.
    private mutating func setting(_ name: String) {
        tokens.removeFirst()
        let start = tokens
        var depth = 0
        var previous = ScriptToken.Kind.symbol("=")
        while let token = tokens.first, continues(name, with: token, after: previous, depth: depth) {
            if token.kind == .symbol("{") { depth += 1 }
            if token.kind == .symbol("}") { depth -= 1 }
            previous = tokens.removeFirst().kind
        }
        let value = start[..<tokens.startIndex]
        switch name {
        case "socket", "listen":
            for line in SocketLine(value, literals).lines {
                let isKnown = conditions == 0 && !line.contains(ServerSettings.Socket.unknown)
                settings.add(isKnown ? line : nil, to: ServerSettings.sockets)
                // A socket under a condition may be absent, so nothing of it counts but its transport.
                let open = conditions == 0 || !line.contains(":") ? line : line.prefix { $0 != ":" } + ":?:? tag ?"
                if !isKnown { settings.add(open, to: ServerSettings.openSockets) }
            }
        case "mhomed", "advertised_address":
            let word =
                value.count == 1 ? value.first?.word.flatMap { literals.isPlaceholder(word: $0) ? nil : $0 } : nil
            add(argument(value).text ?? word, to: "core.\(name)")
        case "db_default_url": add(argument(value).text, to: ServerSettings.defaultDatabase)
        default: break
        }
    }

    private func continues(_ name: String, with token: ScriptToken, after previous: ScriptToken.Kind, depth: Int)
        -> Bool
    {
        switch token.kind {
        case .condition, .gap, .unfinished: return false
        case .word(let word):
            let next = tokens.dropFirst().first?.kind
            if next == .symbol("=") || word == "modparam" || word == "loadmodule" { return false }
            if previous != .symbol("="), Self.beginsRoute(word) { return false }
        default: break
        }
        if token.spacing != .line || depth > 0 || previous == .symbol("=") || previous == .symbol(",") { return true }
        if case .word(let word) = previous, word.hasSuffix(":") { return true }
        guard let word = token.word else { return token.kind == .symbol("{") }
        return SocketLine.keywords.contains(word.lowercased()) || word.lowercased() == "scale"
            || ["alias", "auto_scaling_profile"].contains(name) && !ScriptLiterals.isMacro(word)
    }

    /// Takes a list in parentheses.
    private mutating func arguments() -> [ScriptCall.Argument] {
        var result: [ScriptCall.Argument] = []
        var depth = 1
        tokens.removeFirst()
        var start = tokens
        while depth > 0, let token = tokens.first, token.kind != .symbol(";"),
            !["modparam", "loadmodule"].contains(token.word)
        {
            if token.kind == .symbol("(") { depth += 1 }
            if token.kind == .symbol(")") { depth -= 1 }
            let isEnd = depth == 0 || depth == 1 && token.kind == .symbol(",")
            if isEnd { result.append(argument(start[..<tokens.startIndex])) }
            tokens.removeFirst()
            if isEnd { start = tokens }
        }
        return result
    }

    private func argument(_ tokens: ArraySlice<ScriptToken>) -> ScriptCall.Argument {
        guard let first = tokens.first else { return .absent }
        let texts = tokens.compactMap { if case .text(let text) = $0.kind { text } else { nil } }
        if texts.count == tokens.count {
            let text = texts.joined()
            return literals.isLiteral(text) ? .literal(text) : .placeholder(text)
        }
        let isSigned = tokens.count == 2 && (first.kind == .symbol("+") || first.word == "-")
        if tokens.count == 1 || isSigned, let number = tokens.last?.word.flatMap(ScriptLiterals.number) {
            return .literal(isSigned && first.word == "-" ? "-" + number : number)
        }
        return first.kind == .symbol("$") ? .computed : .placeholder("")
    }

    private mutating func parameter(_ arguments: [ScriptCall.Argument], _ token: ScriptToken) {
        let reason = "\(token.place) needs a preprocessor, or is not understood"
        let pattern = arguments.first?.text
        guard arguments.count > 1, let name = arguments[1].text else {
            return settings.addGap(reason, hiding: keys(like: arguments))
        }
        if arguments.count != 3 { settings.addGap(reason, hiding: []) }
        guard let keys = SharedSetting.keysByParameter[name] else { return }
        let isCertain = conditions == 0 && settings.all(ServerSettings.modules) != nil
        guard
            let modules = pattern.flatMap({ order.receivers(of: $0, among: keys.keys.sorted(), isCertain: isCertain) })
        else { return settings.addGap(reason, hiding: Set(keys.values)) }
        for module in modules {
            guard let key = keys[module] else { continue }
            let value = arguments.count == 3 ? value(of: arguments[2], for: key) : nil
            if SharedSetting.lastReleases["\(module).\(name)"] != nil {
                add("\(module).\(name)", to: ServerSettings.formerNames)
            }
            if key == ServerSettings.ownEntries || key == ServerSettings.otherEntries, conditions == 0 {
                order.noteEntry(value, of: key, above: settings)
            }
            add(value, to: key)
        }
    }

    /// Keeps the name and the type of a parameter, unless all releases accept them.
    /// - Parameter last: the last token of the value.
    private mutating func noteName(in arguments: [ScriptCall.Argument], last: ScriptToken?) {
        guard conditions == 0, arguments.count == 3, let pattern = arguments[0].text, let name = arguments[1].text,
            arguments[2].text != nil, (1...60).contains(name.count), !ScriptLiterals.isMacro(name),
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == "-") })
        else { return }
        let type: ModuleParameter.ValueType = if case .text? = last?.kind { .text } else { .number }
        let loaded = ModuleParameter.byModule.keys.filter(settings.loads).sorted()
        for module in order.receivers(of: pattern, among: loaded, isCertain: false) ?? [] {
            let use = ModuleParameter.Use(module: module, name: name, type: type)
            if !use.isAlwaysAccepted { settings.addIfRoom(use.text, to: ServerSettings.parameters) }
        }
    }

    /// Returns what a `modparam` can set whose parameter has no literal name.
    private func keys(like arguments: [ScriptCall.Argument]) -> Set<String> {
        if let modules = arguments.first?.text.flatMap(ModulePattern.names) { return Set(modules) }
        guard case .placeholder(let name)? = arguments.dropFirst().first else { return SharedSetting.modules }
        let end = String(name.reversed().prefix { $0.isLowercase || $0 == "_" }.reversed())
        guard end.count > 2 else { return SharedSetting.modules }
        return Set(SharedSetting.keysByParameter.filter { $0.key.hasSuffix(end) }.flatMap(\.value.values))
    }

    private func value(of argument: ScriptCall.Argument, for key: String) -> String? {
        switch argument {
        case .literal(let text), .placeholder(let text):
            argument != .placeholder("") && literals.isLiteral(text, of: key) ? text : nil
        case .absent, .computed: nil
        }
    }

    private mutating func add(_ value: String?, to key: String) {
        if ServerSettings.storageKeys.contains(key) {
            storage[key] = conditions == 0 ? value : nil
            settings.add(ServerSettings.stored(storage[key], for: key), to: key)
        } else if key == ServerSettings.usedProfiles {
            if conditions == 0, let value { settings.addIfRoom(value, to: key) }
        } else if conditions > 0 {
            settings.addConditional(value, to: key)
        } else {
            settings.add(value, to: key)
        }
    }
}
