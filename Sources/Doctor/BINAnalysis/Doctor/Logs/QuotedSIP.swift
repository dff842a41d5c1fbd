/// Leaves out the lines in which the server quotes SIP that it could not parse.
///
/// Standard error keeps the line breaks of such a message, so a phone can put lines there that look like the server's.
/// A quotation has no certain end. The lines after its start wait, and count only if its end does not come.
struct QuotedSIP: Sendable {
    private enum Kind {
        /// A whole message. The same process names its sender next.
        case message
        /// A part of a message. The same process goes on with further errors about that message.
        case part
        /// The buffer of a connection. A line `parsed:` follows, and the start of the buffer again.
        case buffer
    }

    private var start: (line: LogLine, kind: Kind)?
    private var waiting: [LogLine] = []
    /// The texts in the latest buffer, which the server repeats.
    private var buffered: Set<[UInt8]> = []

    /// The number of lines after which a quotation has lost its end.
    private static let limit = 200

    private static func kind(of line: LogLine) -> Kind? {
        // Syslog keeps a message in one line, and writes its line breaks as #012.
        guard line.level >= .error, !line.text.contains("#012".utf8) else { return nil }
        if line.text.starts(with: "bad request, state".utf8) { return .buffer }
        guard line.origin.hasPrefix("core:parse_") else { return nil }
        if line.text.starts(with: "message=<".utf8) { return .message }
        let isOpen = line.text.last { $0 == UInt8(ascii: "<") || $0 == UInt8(ascii: ">") } == UInt8(ascii: "<")
        return isOpen && line.text.count < LogLine.textLimit ? .part : nil
    }

    /// Takes the next message, and adds those that are known to be the server's.
    mutating func pass(_ line: LogLine, to messages: inout [LogLine]) {
        let next = Self.kind(of: line)
        if let (first, kind) = start {
            let isNear = line.number - first.number <= Self.limit
            let isSame = line.process == first.process
            if isNear, line.process == nil && !isSame || buffered.contains(line.text) { return }
            let isEnd =
                switch kind {
                case .message: line.origin == "core:receive_msg"
                case .part: UnknownErrors.kind(of: line.origin) == .sip
                case .buffer: false
                }
            if isNear, isSame, isEnd {
                waiting = []
            } else if isNear, next == nil || !isSame && kind != .buffer {
                return waiting.append(line)
            }
            finish(adding: &messages)
        }
        start = next.map { (line, $0) }
        messages.append(line)
    }

    /// Takes a line that is not a log message.
    mutating func note(_ bytes: [UInt8]) {
        guard start?.kind == .buffer, bytes.reversed().starts(with: "parsed:".utf8.reversed()) else { return }
        buffered.formUnion(exchange(&waiting, with: []).map(\.text))
    }

    mutating func finish(adding messages: inout [LogLine]) {
        messages += exchange(&waiting, with: [])
        buffered = []
        start = nil
    }
}
