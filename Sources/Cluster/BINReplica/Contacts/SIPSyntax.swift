import BINWire

/// The forms of URIs and paths that servers store (UL-50). They drop a contact with another one.
package enum SIPSyntax {
    private typealias Bytes = ArraySlice<UInt8>

    /// The parameters of push notifications, which need a value.
    private static let pushParameters = ["pn-prid", "pn-param", "pn-purr"]

    package static func isURI(_ text: String) -> Bool { isURI(text.wireBytes[...]) }

    private static func isURI(_ bytes: Bytes) -> Bool {
        // A server writes a URI between < and > in a header, so a > would end the URI early.
        guard bytes.allSatisfy({ $0 > 0x20 && $0 != UInt8(ascii: ">") }), let (scheme, rest) = bytes.cut(at: ":")
        else { return false }
        let (user, tail) = rest.cut(at: "@").map { (Bytes?.some($0), $1) } ?? (nil, rest)
        let (place, headers) = tail.cut(at: "?") ?? (tail, [])
        let (host, parameters) = place.cut(at: ";") ?? (place, [])
        guard user.map(isUser) ?? true, !tail.has(anyOf: "@"), !headers.has(anyOf: ";"), areParameters(parameters)
        else { return false }
        switch scheme.lowercased {
        case "sip", "sips": return isHostAndPort(host)
        case "tel": return !host.isEmpty && !host.has(anyOf: "[]:&") && unescaped(host) != nil
        default: return false
        }
    }

    /// Returns the parts of a SIP URI as a registrar stores them: the user without escapes, the host in lower case.
    package static func userAndHost(of text: String) -> (user: String, host: String)? {
        let bytes = text.wireBytes[...]
        guard isURI(bytes), let (head, tail) = bytes.cut(at: ":")?.1.cut(at: "@"),
            let user = unescaped(head.cut(at: ":")?.0 ?? head)
        else { return nil }
        let place = tail.prefix { !";?".utf8.contains($0) }
        let port = place.last == UInt8(ascii: "]") ? nil : place.lastIndex(of: UInt8(ascii: ":"))
        return (String(wire: Array(user)), place[..<(port ?? place.endIndex)].lowercased)
    }

    /// Returns nil for a user that servers cannot compare. They would add its contact again with each update.
    private static func unescaped(_ user: Bytes) -> Bytes? {
        guard user.count < 1000 else { return nil }
        guard user.contains(UInt8(ascii: "%")) else { return user }
        var (rest, plain) = (user, [UInt8]())
        while var byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard rest.prefix(2).count(where: \.isAlphanumeric) == 2,
                    let value = UInt8(rest.prefix(2).lowercased, radix: 16), (32...126).contains(value)
                else { return nil }
                (byte, rest) = (value, rest.dropFirst(2))
            }
            plain.append(byte)
        }
        return plain[...]
    }

    private static func isUser(_ bytes: Bytes) -> Bool {
        let (name, password) = bytes.cut(at: ":") ?? (bytes, [])
        return !name.isEmpty && unescaped(name) != nil && !bytes.has(anyOf: "[]") && !password.has(anyOf: ":;?")
            // A server takes these for parameters until it meets the @.
            && areParameters(name.cut(at: ";")?.1 ?? [])
    }

    private static func isHostAndPort(_ bytes: Bytes) -> Bool {
        var host = bytes
        if let last = bytes.lastIndex(of: UInt8(ascii: ":")), bytes.last != UInt8(ascii: "]") {
            let port = bytes[(last + 1)...]
            guard port.first ?? 0 >= 0x30, UInt16(port.lowercased) != nil else { return false }
            host = bytes[..<last]
        }
        if host.first == UInt8(ascii: "["), host.last == UInt8(ascii: "]") {
            return IPAddress(host.dropFirst().dropLast().lowercased) != nil
        }
        return !host.isEmpty && host.allSatisfy { $0.isAlphanumeric || "-._".utf8.contains($0) }
    }

    private static func areParameters(_ bytes: Bytes) -> Bool {
        guard !bytes.isEmpty else { return true }
        let all = bytes.split(separator: UInt8(ascii: ";"), omittingEmptySubsequences: false).map(\.lowercased)
        if let last = all.last, last.utf8.count > 1, "maddr=".hasPrefix(last) { return false }
        return all.allSatisfy { text in
            pushParameters.allSatisfy { name in
                !text.utf8.starts(with: name.utf8)
                    || text.utf8.starts(with: "\(name)=".utf8) && text.utf8.count > name.utf8.count + 1
            }
        }
    }

    /// Returns whether a text has hops such as `"name" <URI>;key=value`, with commas between them.
    package static func isPath(_ text: String) -> Bool {
        var rest = text.wireBytes[...]
        guard rest.allSatisfy({ $0 >= 0x20 || $0 == UInt8(ascii: "\t") }) else { return false }
        repeat {
            rest.skipSpaces()
            if !rest.takeQuoted() { rest = rest.drop { $0.isToken || $0 <= 0x20 } }
            guard rest.take("<"), let (uri, tail) = rest.cut(at: ">"), isURI(uri), !uri.has(anyOf: "\"")
            else { return false }
            rest = tail
            while rest.take(";") {
                guard rest.takeToken(), !rest.take("=") || rest.takeQuoted() || rest.takeToken() else { return false }
            }
        } while rest.take(",")
        return rest.isEmpty
    }
}

extension UInt8 {
    fileprivate var isAlphanumeric: Bool { (0x30...0x39).contains(self) || (0x61...0x7A).contains(self | 0x20) }

    /// Whether the byte may be part of a name or value without quotes.
    fileprivate var isToken: Bool { isAlphanumeric || self > 0x7F || "-.!%*_+`'~[]:/@".utf8.contains(self) }
}

extension ArraySlice<UInt8> {
    fileprivate var lowercased: String {
        let text = String(decoding: self, as: UTF8.self)
        // Unicode's conversion is slow, even if it changes nothing.
        return contains { (0x41...0x5A).contains($0) || $0 > 0x7F } ? text.lowercased() : text
    }

    fileprivate func has(anyOf signs: String) -> Bool { !isEmpty && signs.utf8.contains { contains($0) } }

    /// Returns the bytes before and after the first sign of a kind.
    fileprivate func cut(at sign: Unicode.Scalar) -> (Self, Self)? {
        firstIndex(of: UInt8(ascii: sign)).map { (self[..<$0], self[($0 + 1)...]) }
    }

    fileprivate mutating func skipSpaces() { self = drop { $0 <= 0x20 } }

    /// Removes a sign, and the spaces around it. Returns false if another sign follows.
    fileprivate mutating func take(_ sign: Unicode.Scalar) -> Bool {
        skipSpaces()
        guard first == UInt8(ascii: sign) else { return false }
        self = dropFirst()
        if sign != "<" { skipSpaces() }
        return true
    }

    fileprivate mutating func takeToken() -> Bool {
        let before = count
        self = drop(while: \.isToken)
        return count < before
    }

    /// Removes a text in quotes, unless it has escapes.
    fileprivate mutating func takeQuoted() -> Bool {
        guard first == UInt8(ascii: "\""), let (text, rest) = dropFirst().cut(at: "\""), !text.has(anyOf: "\\")
        else { return false }
        self = rest
        return true
    }
}
