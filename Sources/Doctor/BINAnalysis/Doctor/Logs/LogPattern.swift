/// The start of a text, with gaps. Upper and lower case make no difference.
///
/// | sign | stands for |
/// |---|---|
/// | `*` | any text |
/// | `%` | any text, which becomes the detail |
/// | `#` | a number, which becomes the node |
/// | `?` | one digit |
/// | `$` | the end of the text |
struct LogPattern: Sendable {
    struct Match: Sendable {
        var node: Int32?
        var detail: String?
    }

    /// The parts between the gaps. Each has the sign of the gap before it, except for the first.
    private let parts: [(gap: UInt8?, signs: [UInt8])]

    init(_ pattern: some StringProtocol) {
        var parts: [(gap: UInt8?, signs: [UInt8])] = [(nil, [])]
        for sign in pattern.lowercased().utf8 {
            if sign == UInt8(ascii: "*") || sign == UInt8(ascii: "%") {
                parts.append((sign, []))
            } else {
                parts[parts.count - 1].signs.append(sign)
            }
        }
        self.parts = parts
    }

    /// Whether a text that fits is one of OpenSIPS, although its line does not name a module.
    var isDistinct: Bool {
        let signs = parts.flatMap(\.signs)
        return signs.count >= 15 && Self.serverWords.contains { signs.contains($0.utf8) }
    }

    private static let serverWords = [
        "node [", "node id", "id [", "sync packet", "sync chunk", "donor", "capability", "shm", "pkg", "binary packet",
        "replicated", "dlg", "unknown source", "in cluster", "already scheduled", "sendto", "local socket", "marker",
    ]

    /// Takes the first place at which each part fits, so the time is at most the product of the two lengths.
    func match(_ text: [UInt8]) -> Match? {
        var match = Match()
        var position = 0
        for (gap, signs) in parts {
            var start = gap != nil && signs.isEmpty ? text.count : position
            var found = Self.fit(signs, to: text, at: start)
            while found == nil, gap != nil, start < text.count {
                start += 1
                found = Self.fit(signs, to: text, at: start)
            }
            guard let found else { return nil }
            if gap == UInt8(ascii: "%") { match.detail = Self.detail(text[position..<start]) }
            match.node = found.node ?? match.node
            position = found.end
        }
        return match
    }

    private static func fit(_ signs: [UInt8], to text: [UInt8], at start: Int) -> (end: Int, node: Int32?)? {
        var position = start
        var node: Int32?
        for sign in signs {
            if sign == UInt8(ascii: "$") { return position == text.count ? (position, node) : nil }
            guard position < text.count else { return nil }
            if sign == UInt8(ascii: "#") {
                let digits = text[position...].prefix(12).prefix(while: \.isDigit)
                guard !digits.isEmpty else { return nil }
                node = Int32(String(decoding: digits, as: UTF8.self))
                position = digits.endIndex
            } else if sign == UInt8(ascii: "?") ? text[position].isDigit : sign == text[position].lowercased {
                position += 1
            } else {
                return nil
            }
        }
        return (position, node)
    }

    /// Returns a name or an address. Longer texts and URLs, which can have a login, stay out of sentences.
    private static func detail(_ bytes: ArraySlice<UInt8>) -> String? {
        let isName = bytes.allSatisfy { $0.isOfName || ".:-/[]".utf8.contains($0) }
        return isName && (1...80).contains(bytes.count) && !bytes.contains("://".utf8)
            ? String(decoding: bytes, as: UTF8.self) : nil
    }
}

/// Places in the source of a server, each as `module:function`, where `*` stands for any text.
struct LogOrigins: Sendable {
    private let patterns: [LogPattern]

    /// - Parameter places: the places, separated by spaces.
    init(_ places: String) { patterns = places.split(whereSeparator: \.isWhitespace).map { LogPattern("\($0)$") } }

    func contains(_ origin: String) -> Bool {
        let bytes = Array(origin.utf8)
        return patterns.contains { $0.match(bytes) != nil }
    }
}

extension UInt8 {
    var isDigit: Bool { self >= 0x30 && self <= 0x39 }
    var isCapital: Bool { self >= 0x41 && self <= 0x5A }
    var isLetter: Bool { (self | 0x20) >= 0x61 && (self | 0x20) <= 0x7A }
    /// Whether the byte can be part of a name in C.
    var isOfName: Bool { isLetter || isDigit || self == 0x5F }
    fileprivate var lowercased: UInt8 { isCapital ? self + 0x20 : self }
}
