/// One message in a log: `LEVEL:module:function: text` after any prefix, or the same as JSON.
struct LogLine: Sendable {
    enum Level: Comparable, Sendable { case debug, info, warning, error, critical }

    /// The writer of a line, and its message.
    enum Reading {
        case message(LogLine)
        /// A line of the server without a level, or of the host about the server.
        case server
        case agent
        case otherProgram
        /// A line without any prefix.
        case text
    }

    /// The origin of text that the script has written. It can quote a phone anywhere.
    static let script = "the script"
    /// The origin of a line of which only the text was copied.
    static let unknownOrigin = ""

    var level: Level
    /// The place in the source of the server, as `module:function`.
    var origin: String
    var process: Int?
    /// The message after its origin, with single spaces.
    var text: [UInt8]
    /// The line as it is shown, before secrets are removed.
    var source: [UInt8]
    /// Whether the line shows that the log is one of OpenSIPS.
    var provesServer: Bool
    /// The position in the log, from 1.
    var number = 0

    /// The number of bytes of a message that are compared and kept.
    static let textLimit = 400
    static let levels: [String: Level] = [
        "DBG": .debug, "INFO": .info, "NOTICE": .info, "WARNING": .warning, "ERROR": .error, "CRITICAL": .critical,
        "ALERT": .critical,
    ]
    private static let usualModules = LogOrigins(
        "core:* tm:* sl:* usrloc:* registrar:* dialog:* clusterer:* proto_*:* b2b_*:* cachedb_*:* ratelimit:* presence:*"
    )

    init(_ level: Level, _ origin: String, process: Int?, text: ArraySlice<UInt8>, source: ArraySlice<UInt8>) {
        self.level = level
        self.origin = origin
        self.process = process
        // The report of a bug begins with a line break, which syslog writes as #012, and with arrows.
        let start = text.drop { $0 == 32 }.trimmingPrefix("#012".utf8).drop { $0 == 32 || $0 == UInt8(ascii: ">") }
        self.text = Array(start.prefix(Self.textLimit))
        self.source = Array(source.prefix(Self.textLimit))
        // Python writes `ERROR:name:text`, too.
        provesServer = origin.utf8.contains(UInt8(ascii: "_")) || Self.usualModules.contains(origin)
    }

    /// Reads a line. Only its first level counts, because a later one is part of the text.
    /// - Parameter expectsProcess: whether the other messages of the log have the id of their process.
    static func read(_ raw: [UInt8], expectsProcess: Bool = false, depth: Int = 0) -> Reading {
        let bytes = cleaned(raw)
        let found = firstLevel(in: bytes)
        if let brace = bytes[..<(found?.start ?? bytes.count)].firstIndex(of: UInt8(ascii: "{")),
            let reading = readJSON(bytes[brace...], after: bytes[..<brace], depth: depth)
        {
            return reading
        }
        let prefix = LogPrefix(bytes[..<min(found?.start ?? bytes.count, textLimit)])
        if prefix.isOfAgent { return .agent }
        if let reading = readHost(bytes, prefix) { return reading }
        guard let (level, start, end) = found else {
            if prefix.end != nil { return prefix.isOfServer ? .server : .otherProgram }
            return withoutLevel(bytes).map(Reading.message) ?? .text
        }
        let source = bytes.count < 300 ? bytes[...] : bytes[start...]
        if prefix.canPrecedeMessage(expectsProcess: expectsProcess), let (origin, text) = origin(in: bytes[end...]) {
            var line = LogLine(level, origin, process: prefix.process, text: text, source: source)
            if prefix.isOfServer { line.provesServer = true }
            return line.provesServer || prefix.program == nil ? .message(line) : .otherProgram
        }
        guard prefix.program == nil || prefix.isOfServer else { return .otherProgram }
        var line = LogLine(level, script, process: prefix.process, text: bytes[end...], source: source)
        line.provesServer = prefix.isOfServer
        return .message(line)
    }

    /// Returns a line without colours, the marks of Markdown and HTML, and runs of spaces.
    static func cleaned(_ raw: [UInt8]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(raw.count)
        var rest = raw[...].trimmingPrefix([0xEF, 0xBB, 0xBF])
        while var byte = rest.popFirst() {
            if byte == 27, rest.first == UInt8(ascii: "[") {
                rest = rest.drop { !$0.isLetter }.dropFirst()
                continue
            }
            if byte == UInt8(ascii: "`") || byte == UInt8(ascii: "\\") && rest.first == UInt8(ascii: "_") { continue }
            if byte == UInt8(ascii: "*") || byte == UInt8(ascii: "&") || byte == 0xC2,
                let (mark, plain) = marks.first(where: { $0.mark[0] == byte && rest.starts(with: $0.mark.dropFirst()) })
            {
                rest = rest.dropFirst(mark.count - 1)
                guard let plain else { continue }
                byte = plain
            }
            if byte >= 9, byte <= 13 { byte = 32 }
            if byte != 32 || bytes.last ?? 32 != 32 { bytes.append(byte) }
        }
        if bytes.last == 32 { bytes.removeLast() }
        return bytes
    }

    private static let marks: [(mark: [UInt8], plain: UInt8?)] = [
        (Array("**".utf8), nil), (Array("\u{A0}".utf8), 32), (Array("&lt;".utf8), 60), (Array("&gt;".utf8), 62),
    ]

    /// Returns whether a line has the level DBG. That is faster than ``read(_:expectsProcess:depth:)``.
    static func isDebug(_ raw: [UInt8]) -> Bool { firstLevel(in: raw)?.level == .debug }

    private static func firstLevel(in bytes: [UInt8]) -> (level: Level, start: Int, end: Int)? {
        var start = 0
        for (index, byte) in bytes.enumerated() where !byte.isCapital {
            if byte == UInt8(ascii: ":"), (3...8).contains(index - start), start == 0 || !bytes[start - 1].isOfName,
                let level = levels[String(decoding: bytes[start..<index], as: UTF8.self)]
            {
                return (level, start, index + 1)
            }
            start = index + 1
        }
        return nil
    }

    /// Reads `module:function:` at the start of some bytes.
    private static func origin(in bytes: ArraySlice<UInt8>) -> (origin: String, text: ArraySlice<UInt8>)? {
        let module = bytes.prefix(40).prefix { $0.isOfName && !$0.isCapital }
        let function = bytes.dropFirst(module.count + 1).prefix(80).prefix(while: \.isOfName)
        guard !module.isEmpty, !function.isEmpty, bytes[module.endIndex] == UInt8(ascii: ":"),
            bytes[function.endIndex...].first == UInt8(ascii: ":")
        else { return nil }
        return (String(decoding: bytes[..<function.endIndex], as: UTF8.self), bytes[(function.endIndex + 1)...])
    }

    /// Reads a line that was copied from the middle of its level on.
    private static func withoutLevel(_ bytes: [UInt8]) -> LogLine? {
        let start = bytes.drop { !$0.isLetter }.drop { $0.isCapital || $0 == UInt8(ascii: ":") }
        guard let (origin, text) = origin(in: start), usualModules.contains(origin), text.first == 32 else {
            return nil
        }
        return LogLine(.warning, origin, process: nil, text: text, source: bytes[...])
    }

    /// Reads what the kernel or systemd says about the server. Its origin is `host:kernel` or `host:systemd`.
    private static func readHost(_ bytes: [UInt8], _ prefix: LogPrefix) -> Reading? {
        guard let program = unnamedWriter(of: bytes, prefix) ?? prefix.program,
            program == "kernel" || program.hasPrefix("systemd")
        else { return nil }
        let names = ["opensips.service", "opensips[", "(opensips)"]
        guard names.contains(where: { bytes.contains($0.utf8) }) else { return .otherProgram }
        let origin = program == "kernel" ? "host:kernel" : "host:systemd"
        var line = LogLine(.info, origin, process: nil, text: bytes[...], source: bytes[...])
        line.provesServer = true
        return .message(line)
    }

    /// Returns the writer of a line about a crash in the output of `dmesg` or `coredumpctl info`, which does not name it.
    private static func unnamedWriter(of bytes: [UInt8], _ prefix: LogPrefix) -> String? {
        guard let end = prefix.end else {
            guard bytes.contains("(opensips)".utf8) else { return nil }
            return bytes.contains("Killed process".utf8)
                ? "kernel" : bytes.contains("dumped core".utf8) ? "systemd" : nil
        }
        // The line begins with the name of the process that has crashed.
        let isCrash = [" segfault at ", " general protection"].contains { bytes[end...].starts(with: $0.utf8) }
        return isCrash && prefix.isOfServer ? "kernel" : nil
    }

    /// The line for a finding, without the login of a URL and without anything after the name of a secret.
    var quotation: String {
        var words: [String] = []
        for word in String(decoding: source, as: UTF8.self).split(separator: " ") {
            if let scheme = word.firstRange(of: "://") {
                words.append(word[..<scheme.upperBound] + "…")
            } else if ["passw", "secret", "authorization:", "response="].contains(where: word.lowercased().contains) {
                words.append("…")
                break
            } else {
                words.append(String(word))
            }
        }
        return String(words.joined(separator: " ").prefix(300))
    }
}
