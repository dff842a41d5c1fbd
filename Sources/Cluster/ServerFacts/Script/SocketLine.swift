import BINWire

/// Rewrites the value of `socket=` in the one form that ``ServerSettings/Socket`` reads.
struct SocketLine {
    /// The words that can follow the address, also on further lines.
    static let keywords: Set = [
        "as", "tag", "anycast", "use_workers", "use_children", "use_auto_scaling_profile", "tos", "frag", "reuse_port",
        "accept_subdomain", "proxy_protocol", "allow_proxy_protocol", "send_proxy_protocol",
    ]
    private static let open = ServerSettings.Socket.unknown

    /// One line per item of the list of ports. Each part that a preprocessor decides is `?`.
    private(set) var lines: [String] = []

    init(_ tokens: ArraySlice<ScriptToken>, _ literals: ScriptLiterals) {
        var words = Self.words(in: tokens, literals)[...]
        guard let address = Self.parts(of: words.popFirst() ?? "", literals), address.transport != Self.open else {
            lines = [Self.open]
            return
        }
        // A bond only groups other sockets.
        guard address.transport != "bond" else { return }
        var advertised: (host: String, ports: [String])?
        var options = ""
        while let word = words.popFirst() {
            switch word.lowercased() {
            case "anycast": options += " anycast"
            case "as":
                let parts = Self.parts(of: "udp:" + (words.popFirst() ?? ""), literals)
                advertised = parts.map { ($0.host, $0.ports) } ?? (Self.open, [])
            case "tag":
                let tag = words.popFirst() ?? Self.open
                options += " tag " + (tag.contains(Self.open) || !literals.isLiteral(tag) ? Self.open : tag)
            case "use_workers", "use_children", "use_auto_scaling_profile", "tos": _ = words.popFirst()
            // A placeholder can stand for any options.
            case let keyword:
                let isOpen = word.contains(Self.open) || literals.isPlaceholder(word: word)
                if isOpen, !Self.keywords.contains(keyword) { options += " tag " + Self.open }
            }
        }
        lines = (address.ports.isEmpty ? [""] : address.ports).enumerated().map { index, port in
            let alias = advertised.map { " as " + $0.host + ($0.ports.dropFirst(index).first ?? "") }
            return "\(address.transport):\(address.host)\(port)\(alias ?? "")\(options)"
        }
    }

    /// Returns the words of a line. The server ignores spaces around the punctuation of an address.
    private static func words(in tokens: ArraySlice<ScriptToken>, _ literals: ScriptLiterals) -> [String] {
        var words: [String] = []
        for token in tokens.prefix(200) where token.kind != .symbol(";") {
            let piece =
                switch token.kind {
                case .word(let word): word
                case .text(let text) where literals.isLiteral(text) && !text.contains(" "): text
                case .symbol(","): ","
                default: open
                }
            let isJoined =
                token.spacing == .none || words.last?.last.map(":,-".contains) == true
                || piece.first.map(":,-".contains) == true
            if isJoined, !words.isEmpty { words[words.count - 1] += piece } else { words.append(piece) }
        }
        return words
    }

    /// Returns the parts of an address; each port begins with its colon. Returns nil if the form is unknown.
    private static func parts(of address: String, _ literals: ScriptLiterals)
        -> (transport: String, host: String, ports: [String])?
    {
        let first = String(address.prefix { $0 != ":" })
        // Up to 2.4, an address without a transport is valid.
        let isBare = IPAddress(first) != nil
        guard isBare || first != address, !first.isEmpty else { return nil }
        let rest = isBare ? address[...] : address.dropFirst(first.count + 1)
        let isWhole = IPAddress(rest) != nil || rest.hasSuffix("]")
        let colon = isWhole ? nil : rest.lastIndex(of: ":")
        let host = rest[..<(colon ?? rest.endIndex)].filter { $0 != "[" && $0 != "]" }
        let ports = colon.map { rest[$0...].dropFirst().split(separator: ",") } ?? []
        let isKnown = !host.isEmpty && !host.contains(open) && !literals.isPlaceholder(word: host)
        let isTransport =
            first.allSatisfy { $0.isLetter || $0 == "_" } && (first.count < 5 || !literals.isPlaceholder(word: first))
        // A placeholder without a colon after it can contain the port.
        let hidden = !isKnown && ports.isEmpty ? [":" + open] : []
        return (
            isBare ? "udp" : isTransport ? first.lowercased() : open,
            IPAddress(host).map { $0.isIPv6 ? "[\($0)]" : "\($0)" } ?? (isKnown ? host : open),
            hidden + ports.map { ":" + ($0.split(separator: "-").allSatisfy { UInt16($0) != nil } ? String($0) : open) }
        )
    }
}
