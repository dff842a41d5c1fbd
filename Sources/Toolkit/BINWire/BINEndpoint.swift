/// The transport, host and port of a node, in the notation of OpenSIPS: `bin:10.0.0.1:5555`.
public struct BINEndpoint: Hashable, Sendable {
    /// The transports of the protocol (Spec/framing.md, Transports).
    public enum Transport: String, Hashable, Sendable, CaseIterable {
        /// TCP, releases 2.2 and later.
        case bin
        /// TLS over TCP, releases 3.2 and later.
        case bins
        /// UDP, used by release 2.1 and by this package's gossip extension.
        case udp

        /// The default port. OpenSIPS itself has none for UDP.
        public var defaultPort: Int { self == .bins ? 5556 : 5555 }

        fileprivate init?(word: String) { self.init(rawValue: ["tcp": "bin", "tls": "bins"][word] ?? word) }
    }

    /// The reason why a text is not a valid endpoint.
    public enum ParsingError: Error, Hashable, Sendable, CustomStringConvertible {
        case unknownTransport(String)
        case missingHost
        case badBracket
        case ambiguousAddress(String)
        case badPort(String)

        public var description: String {
            switch self {
            case .unknownTransport(let name): "unknown transport '\(name)': write tcp:, tls:, udp:, bin: or bins:"
            case .missingHost: "the host is missing: write for instance bin:10.0.0.1:5555"
            case .badBracket: "an IPv6 address is written in brackets, for instance bin:[::1]:5555"
            case .ambiguousAddress(let host): "'\(host)' looks like an IPv6 address: write it in brackets"
            case .badPort(let port): "'\(port)' is not a port: write a number from 0 to 65535"
            }
        }
    }

    public var transport: Transport
    /// A host name or an IP address, without brackets.
    public var host: String
    /// The port. Use 0 to listen on a port that the system chooses.
    public var port: Int

    /// Creates an endpoint. If `port` is nil, the endpoint has the default port of `transport`.
    public init(_ transport: Transport = .bin, host: String, port: Int? = nil) {
        self.transport = transport
        self.host = host
        self.port = port ?? transport.defaultPort
    }

    /// Parses texts such as `bin:host`, `bins:host:port` and `udp:[::1]:port`. Without a transport, `bin` is assumed,
    /// as in OpenSIPS 2.3 and later. `tcp:` means `bin:`, and `tls:` means `bins:`.
    public init(parsing text: String) throws(ParsingError) {
        var transport = Transport.bin
        // Searches Unicode scalars, not characters: a colon and a combining mark after it form a single character.
        let scalars = text.unicodeScalars
        var rest = scalars[...]
        if let colon = scalars.firstIndex(of: ":"), scalars.first != "[" {
            let word = String(scalars[..<colon])
            let tail = scalars[scalars.index(after: colon)...]
            // In `tcp:5555`, the word is the name of a host.
            if let known = Transport(word: word.lowercased()),
                word.lowercased() == known.rawValue || UInt16(String(tail)) == nil
            {
                transport = known
                rest = tail
            } else if tail.contains(":"), word.contains(where: { !$0.isHexDigit }) {
                throw .unknownTransport(word)
            }
        }
        let address = try HostAndPort(parsing: String(rest), defaultPort: transport.defaultPort)
        self.init(transport, host: address.host, port: address.port)
    }
}

extension BINEndpoint: CustomStringConvertible {
    public var description: String { "\(transport.rawValue):\(hostAndPort)" }

    /// The endpoint without its transport, such as `[::1]:5555`.
    package var hostAndPort: String { "\(HostAndPort(host, port))" }
}
