/// Turns the bytes of a log into messages, in bounded memory.
struct LogReader: Sendable {
    private(set) var lines = 0
    /// Whether any line comes from OpenSIPS.
    private(set) var hasServer = false
    /// Whether any line comes from this toolkit.
    private(set) var hasAgent = false
    private var line: [UInt8] = []
    private var followsReturn = false
    private var expectsProcess = false
    /// A message whose text is in the next line, as the server writes it for a bug.
    private var unfinished: LogLine?
    private var quotations = QuotedSIP()
    /// The lines without a prefix. They count only in a short paste that has nothing better.
    private var texts: [LogLine] = []

    /// The number of bytes of a line that are read. The journal puts many fields before its message.
    private static let lineLimit = 16384
    private static let pasteLimit = 20

    /// Reads the next bytes. Zeros are left out, so that UTF-16 reads as ASCII does.
    mutating func read(_ bytes: [UInt8]) -> [LogLine] {
        var messages: [LogLine] = []
        for byte in bytes where byte != 0 {
            let isSecondHalf = exchange(&followsReturn, with: byte == 13) && byte == 10
            if byte == 10 || byte == 13 {
                if !isSecondHalf { endLine(adding: &messages) }
            } else if line.count < Self.lineLimit, !line.isEmpty || byte < 0xFE {
                line.append(byte)
            }
        }
        return messages
    }

    /// Returns the messages that have waited for later lines.
    mutating func finish() -> [LogLine] {
        var messages: [LogLine] = []
        if !line.isEmpty { endLine(adding: &messages) }
        if let last = unfinished.take() { quotations.pass(last, to: &messages) }
        quotations.finish(adding: &messages)
        if !hasServer, !hasAgent, lines <= Self.pasteLimit { messages += exchange(&texts, with: []) }
        return messages
    }

    private mutating func endLine(adding messages: inout [LogLine]) {
        defer { line.removeAll(keepingCapacity: true) }
        lines += 1
        guard !line.isEmpty, !hasServer || !LogLine.isDebug(line) else { return }
        let reading = LogLine.read(line, expectsProcess: expectsProcess)
        if var first = unfinished.take() {
            if case .message = reading {} else { continueText(of: &first) }
            quotations.pass(first, to: &messages)
        }
        quotations.note(line)
        switch reading {
        case .message(var message):
            message.number = lines
            if message.provesServer { hasServer = true }
            if message.provesServer, message.process != nil { expectsProcess = true }
            guard message.level > .debug else { return }
            if message.text.isEmpty { unfinished = message } else { quotations.pass(message, to: &messages) }
        case .server: hasServer = true
        case .agent: hasAgent = true
        case .otherProgram: break
        case .text:
            guard lines <= Self.pasteLimit else { return }
            let text = LogLine.cleaned(line).drop { !$0.isLetter }
            var message = LogLine(.warning, LogLine.unknownOrigin, process: nil, text: text, source: text)
            message.number = lines
            texts.append(message)
        }
    }

    private func continueText(of message: inout LogLine) {
        let bytes = LogLine.cleaned(line)
        let text = bytes[(bytes.firstRange(of: ">>>".utf8)?.lowerBound ?? 0)...].prefix(200)
        message.text = Array(text.drop { !$0.isLetter })
        message.source += [32] + text
    }
}
