/// The start of a line that syslog, the journal, a container or the server has put before a message.
struct LogPrefix {
    /// The name of the program, without its folder; nil if the line has none, as on standard error.
    private(set) var program: String?
    private(set) var process: Int?
    /// The position after the name of the program or the id of its process; nil if the line has neither.
    private(set) var end: Int?
    /// Whether other words than times and ids follow ``end``. They are the text of a script, which can quote a phone.
    private(set) var hasText = false
    private var hasWords = false
    private var isSIPOrCode = false

    private static let fillers = Set(
        "jan feb mar apr may jun jul aug sep oct nov dec err error crit warn warning notice info".split(separator: " "))

    /// - Parameter bytes: the words before a message, with single spaces.
    init(_ bytes: ArraySlice<UInt8>) {
        var hasTime = false
        var followsFiller = true
        var hasOpenLabel = false
        for word in bytes.split(separator: 32) where !hasText {
            let text = String(decoding: word, as: UTF8.self).lowercased()
            if let mark = Self.mark(word, afterTime: hasTime), !mark.name.isEmpty || followsFiller {
                if !mark.name.isEmpty, !Self.fillers.contains(mark.name[...]) { program = program ?? mark.name }
                process = mark.process ?? process
                end = word.endIndex
                hasOpenLabel = false
                followsFiller = true
                continue
            }
            let isLabel = word.first == UInt8(ascii: "[")
            let isFiller =
                word.first?.isDigit == true || !word.contains(where: \.isLetter)
                || Self.fillers.contains(text.filter(\.isLetter)[...])
            // The parameter log_prefix stands directly before the level.
            let isLogPrefix = word.endIndex == bytes.endIndex && Self.isHeaderName(word) && text != "sip:"
            let isHeader = !hasWords && !hasTime && !isFiller && Self.isHeaderName(word) && !text.contains("opensips")
            if isHeader && !isLogPrefix || text.contains("sip:") || text.contains("(\"") { isSIPOrCode = true }
            if word.first?.isDigit == true, word.contains(UInt8(ascii: ":")) { hasTime = true }
            if isLabel, !isFiller { hasOpenLabel = true }
            followsFiller = isFiller || isLabel
            if !followsFiller, !isLogPrefix {
                hasWords = true
                hasText = end != nil
            }
        }
        if end != nil, hasOpenLabel { hasText = true }
    }

    /// Whether the program is this toolkit.
    var isOfAgent: Bool { program?.hasPrefix("opensips-bin") == true }

    var isOfServer: Bool { program.map { $0.contains("opensips") && !isOfAgent && !$0.contains("-cli") } ?? false }

    /// Returns whether a message of the server can follow.
    /// - Parameter expectsProcess: whether the other messages of the log have the id of their process.
    func canPrecedeMessage(expectsProcess: Bool) -> Bool {
        end == nil ? !isSIPOrCode && !(expectsProcess && hasWords) : !hasText && !isOfAgent
    }

    private static func isHeaderName(_ word: ArraySlice<UInt8>) -> Bool {
        word.last == UInt8(ascii: ":") && word.dropLast().allSatisfy { $0.isOfName || "-.[]".utf8.contains($0) }
    }

    /// Reads a word such as `/usr/sbin/opensips[41]:`, `[41]` or `kernel:`.
    private static func mark(_ word: ArraySlice<UInt8>, afterTime: Bool) -> (name: String, process: Int?)? {
        func name(_ path: ArraySlice<UInt8>) -> String {
            String(decoding: path.split(separator: UInt8(ascii: "/")).last ?? [], as: UTF8.self).lowercased()
        }
        let hasColon = word.last == UInt8(ascii: ":")
        let word = word.dropLast(hasColon ? 1 : 0)
        if word.last == UInt8(ascii: "]"), let open = word.lastIndex(of: UInt8(ascii: "[")),
            let process = Int(String(decoding: word[(open + 1)...].dropLast(), as: UTF8.self))
        {
            return (name(word[..<open]), process)
        }
        guard hasColon, case let name = name(word) else { return nil }
        return name == "opensips-bin" || afterTime && (name == "kernel" || name.contains("opensips"))
            ? (name, nil) : nil
    }
}
