import BINFormats
package import BINWire

/// The address of a management interface (MI). Neither its description nor its errors contain the password.
package enum ManagementAddress: Hashable, Sendable, CustomStringConvertible {
    /// The FIFO of `mi_fifo`, and the folder in which the server looks for the FIFO of the answer, if it is known.
    case fifo(path: String, replyFolder: String?)
    case udp(HostAndPort)
    case unix(path: String)
    case http(Web)

    package struct Web: Hashable, Sendable {
        package var server: HostAndPort
        package var path: String
        package var isEncrypted = false
        package var user: String?
        package var password: String?
        /// A file whose first line is the password.
        package var passwordFile: String?
        /// A PEM file with the root certificates; nil for those of the system.
        package var trust: String?
        /// PEM files with the certificate of the client, and with its key.
        package var certificate: String?
        package var key: String?

        package init(_ server: HostAndPort, path: String) {
            self.server = server
            self.path = path
        }
    }

    package struct ParsingError: Error, Hashable, CustomStringConvertible {
        package let description: String

        static let unknownForm = ParsingError(
            description: "the address of a management interface is expected: fifo:FILE, udp:HOST:PORT, unix:FILE, "
                + "or a URL such as http://127.0.0.1:8888/mi")
    }

    /// Parses `fifo:FILE`, `udp:HOST:PORT`, `unix:FILE`, a URL, or the absolute path of a FIFO.
    /// - Parameter defaultPort: the port of an `http:` URL that names none.
    package init(parsing text: String, defaultPort: Int = 80) throws(ParsingError) {
        let scheme = text.prefix { $0 != ":" }.lowercased()
        let rest = text.dropFirst(scheme.count + 1)
        switch scheme {
        case _ where text.hasPrefix("/"): self = try Self.fifo(text[...])
        case "fifo": self = try Self.fifo(rest)
        case "unix" where !rest.isEmpty: self = .unix(path: String(rest))
        case "udp": self = .udp(try Self.server(rest.drop { $0 == "/" }, defaultPort: 8080))
        case "http" where rest.hasPrefix("//"): self = .http(try Self.web(rest.dropFirst(2), defaultPort: defaultPort))
        case "https" where rest.hasPrefix("//"):
            var web = try Self.web(rest.dropFirst(2), defaultPort: 443)
            web.isEncrypted = true
            self = .http(web)
        default: throw .unknownForm
        }
    }

    package var description: String {
        switch self {
        case .fifo(let path, _): "fifo:\(path)"
        case .udp(let server): "udp:\(server)"
        case .unix(let path): "unix:\(path)"
        // A query may have a token.
        case .http(let web): "\(web.isEncrypted ? "https" : "http")://\(web.server)\(web.path.prefix { $0 != "?" })"
        }
    }

    /// The description, with the folder for the answers of a FIFO.
    package var setting: String {
        guard case .fifo(_, let folder?) = self else { return description }
        return "\(self)?reply-dir=\(folder.replacing("%", with: "%25").replacing("&", with: "%26"))"
    }

    package var isWeb: Bool { if case .http = self { true } else { false } }

    /// Whether an answer must fit into one datagram.
    package var usesDatagrams: Bool {
        switch self {
        case .udp, .unix: true
        case .fifo, .http: false
        }
    }

    /// The host of the server; nil if the address is a file of this machine.
    package var host: String? {
        switch self {
        case .fifo, .unix: nil
        case .udp(let server): server.host
        case .http(let web): web.server.host
        }
    }

    private static func fifo(_ text: Substring) throws(ParsingError) -> ManagementAddress {
        var query = Query(text)
        let folder = query.take("reply-dir")
        guard !query.base.isEmpty else { throw .unknownForm }
        guard query.items.isEmpty else { throw ParsingError(description: "the only option of a FIFO is ?reply-dir=") }
        return .fifo(path: String(query.base), replyFolder: folder)
    }

    private static func web(_ text: Substring, defaultPort: Int) throws(ParsingError) -> Web {
        // People paste passwords without escaping them, so the login ends at the last @.
        let at = text.lastIndex(of: "@")
        var query = Query(at.map { text[$0...].dropFirst() } ?? text)
        let host = query.base.prefix { $0 != "/" }
        let path = query.base[host.endIndex...]
        var web = Web(try server(host, defaultPort: defaultPort), path: path.isEmpty ? "/mi" : String(path))
        web.passwordFile = query.take("password-file")
        web.trust = query.take("trust")
        if let certificate = query.take("certificate") {
            (web.certificate, web.key) = (certificate, query.take("key") ?? certificate)
        }
        if !query.items.isEmpty { web.path += "?" + query.items.joined(separator: "&") }
        guard web.path.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else { throw .unknownForm }
        if let at {
            let login = text[..<at].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(decoded)
            (web.user, web.password) = (login.first, login.dropFirst().first)
        } else if web.passwordFile != nil {
            throw ParsingError(description: "password-file needs a user, as in https://USER@HOST:PORT/mi")
        }
        return web
    }

    private static func server(_ text: Substring, defaultPort: Int) throws(ParsingError) -> HostAndPort {
        guard !text.contains("@"), let server = try? HostAndPort(parsing: String(text), defaultPort: defaultPort) else {
            throw ParsingError(description: "the address of the management interface has no valid HOST:PORT")
        }
        return server
    }
}

private func decoded(_ text: Substring) -> String { RequestTarget.decode(text) ?? String(text) }

/// A text with options after a question mark.
private struct Query {
    let base: Substring
    var items: [Substring]

    init(_ text: Substring) {
        base = text.prefix { $0 != "?" }
        items = text[base.endIndex...].dropFirst().split(separator: "&")
    }

    /// Removes an option and returns its value.
    mutating func take(_ name: String) -> String? {
        items.firstIndex { $0.hasPrefix(name + "=") }.map { decoded(items.remove(at: $0).dropFirst(name.count + 1)) }
    }
}
