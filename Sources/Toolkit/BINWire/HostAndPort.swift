/// A host and a port, such as `127.0.0.1:8080`, `[::1]:8080` or `db.example.com:6379`.
public struct HostAndPort: Hashable, Sendable, CustomStringConvertible {
    /// A host name or an address, IPv6 without brackets.
    public var host: String
    public var port: Int

    public init(_ host: String, _ port: Int) {
        self.host = host
        self.port = port
    }

    /// Parses `HOST`, `HOST:PORT`, `[ADDRESS]` or `[ADDRESS]:PORT`.
    public init(parsing text: String, defaultPort: Int) throws(BINEndpoint.ParsingError) {
        // Searches Unicode scalars, not characters: a colon and a combining mark after it form a single character.
        let scalars = text.unicodeScalars
        let host: Substring.UnicodeScalarView
        var port: Substring.UnicodeScalarView?
        if scalars.first == "[" {
            guard let end = scalars.firstIndex(of: "]") else { throw .badBracket }
            host = scalars[scalars.index(after: scalars.startIndex)..<end]
            let tail = scalars[scalars.index(after: end)...]
            guard !host.contains("["), tail.isEmpty || tail.first == ":" else { throw .badBracket }
            if !tail.isEmpty { port = tail.dropFirst() }
        } else {
            let parts = scalars.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count <= 2 else { throw .ambiguousAddress(text) }
            host = parts.first ?? scalars[..<scalars.startIndex]
            port = parts.count == 2 ? parts[1] : nil
        }
        guard !host.isEmpty else { throw .missingHost }
        self.init(String(host), defaultPort)
        if let port {
            let digits = String(port)
            guard !digits.isEmpty, digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let number = UInt16(digits)
            else { throw .badPort(digits) }
            self.port = Int(number)
        }
    }

    /// Whether only this machine can reach the address.
    package var isLoopback: Bool { host == "localhost" || IPAddress(host)?.isLoopback == true }

    public var description: String { host.unicodeScalars.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
