package import BINWire

extension ServerSettings {
    /// A socket of a line `socket=`. A line with several ports has one for each.
    package struct Socket: Hashable, Sendable {
        /// The address that the server writes into its messages, after `as`.
        package struct Advertised: Hashable, Sendable {
            package let host: String
            /// Nil if the line names none.
            package let port: Int?
        }

        /// Stands for a host, a port or a tag that a preprocessor decides.
        static let unknown = "?"
        /// The ports of lines without one. For each transport, a parameter such as `bin_port` can set another one.
        static let defaultPorts = [
            "udp": 5060, "tcp": 5060, "sctp": 5060, "tls": 5061, "ws": 80, "wss": 443, "bin": 5555, "bins": 5556,
        ]

        package let transport: String
        /// An address without brackets, the name of a host or an interface, or `*` for the addresses of all interfaces.
        package let host: String
        /// The port of the line, or else the default of its transport; nil if it is unknown.
        package private(set) var port: Int?
        package let tag: String?
        package let isAnycast: Bool
        package let advertised: Advertised?
        /// Whether the line names the port.
        let hasPort: Bool
        /// Whether a preprocessor decides a part of the line.
        package let isOpen: Bool

        /// Returns the sockets of a line in the form of ``SocketLine``; nil if there are more than `limit`.
        static func sockets(in line: String, of settings: ServerSettings, atMost limit: Int) -> [Socket]? {
            let words = line.split(separator: " ")
            let address = parts(of: words.first ?? "")
            let socket = Socket(address, options: words.dropFirst())
            let bounds = address.port?.split(separator: "-").map { UInt16($0).map(Int.init) } ?? []
            var ports: [Int?] = [nil]
            if let first = bounds.first ?? nil, let last = bounds.last ?? nil, first <= last {
                guard last - first < limit else { return nil }
                ports = (first...last).map { $0 }
            } else if address.port == nil {
                let key = "proto_\(socket.transport).\(socket.transport)_port"
                let given = settings.values[key]?.last.flatMap { Int($0) }
                ports = [settings.unknown.contains(key) ? nil : given ?? defaultPorts[socket.transport]]
            }
            return ports.map { port in
                var result = socket
                result.port = port
                return result
            }
        }

        private init(_ address: (transport: String, host: String, port: Substring?), options: ArraySlice<Substring>) {
            func option(_ name: String) -> Substring? { options.drop { $0.lowercased() != name }.dropFirst().first }
            transport = address.transport
            host = address.host
            hasPort = address.port != nil
            tag = option("tag").map(String.init)
            isAnycast = options.contains { $0.lowercased() == "anycast" }
            advertised = option("as").map { Self.parts(of: "udp:" + $0) }.map {
                Advertised(host: $0.host, port: $0.port.flatMap { Int($0) })
            }
            isOpen =
                host == Self.unknown || address.port?.contains("?") == true || options.contains { $0.contains("?") }
        }

        private static func parts(of address: Substring) -> (transport: String, host: String, port: Substring?) {
            var rest = address
            var port: Substring?
            if let colon = rest.lastIndex(of: ":"),
                rest[colon...].dropFirst().allSatisfy({ $0.isNumber || "-?".contains($0) })
            {
                port = rest[colon...].dropFirst()
                rest = rest[..<colon]
            }
            let colon = rest.hasPrefix("[") ? nil : rest.firstIndex(of: ":")
            let host = colon.map { rest[$0...].dropFirst() } ?? rest
            return (colon.map { rest[..<$0].lowercased() } ?? "udp", canonical(String(host)), port)
        }

        /// Returns the one spelling of a host, because the server ignores case, and compares IPv6 addresses by value.
        static func canonical(_ host: String) -> String {
            let bare = host.filter { $0 != "[" && $0 != "]" }
            return IPAddress(bare)?.description ?? bare.lowercased()
        }

        /// Whether others reach it at another address.
        package var isAdvertised: Bool { advertised != nil }
        package var isBIN: Bool { transport.hasPrefix("bin") }
        package var isSIP: Bool { !isBIN && !["hep", "msrp", "smpp"].contains(where: transport.hasPrefix) }
        package var address: String { "\(transport):\(host):\(port.map(String.init) ?? Self.unknown)" }
        /// The address in the syntax of the server, which has IPv6 in brackets.
        package var text: String {
            host.contains(":") ? address.replacing(host, with: "[\(host)]", maxReplacements: 1) : address
        }
        /// Whether it takes packets for each address of its host.
        package var isWildcard: Bool { ["*", "0.0.0.0", "::"].contains(host) }
        /// The one address at which it listens; nil for a name or a wildcard.
        package var ip: IPAddress? { isWildcard ? nil : IPAddress(host) }

        /// The name by which replicated records refer to it; nil if that depends on its host or on a preprocessor.
        package var replicatedName: String? {
            if let tag { return tag == Self.unknown ? nil : tag }
            return IPAddress(host) != nil && port != nil ? text : nil
        }

        /// Returns whether a text of the script, such as `udp:10.0.0.1:5060` or a tag, means this socket.
        package func isNamed(_ name: String) -> Bool { answers(to: name, globalHost: nil) == true }

        /// Returns whether the server takes this socket for the one that a record names; nil if that is unknown.
        func answers(to name: String, globalHost: String?) -> Bool? {
            guard name.contains(":") else { return tag == Self.unknown ? nil : tag?.lowercased() == name.lowercased() }
            let wanted = Self.parts(of: name[...])
            guard wanted.transport == transport else { return false }
            // Packets name a socket with a tag as `udp:TAG`.
            if wanted.port == nil, IPAddress(wanted.host) == nil {
                if tag == Self.unknown { return nil }
                if tag?.lowercased() == wanted.host { return true }
            }
            let wantedPort = wanted.port.flatMap { Int($0) }
            let hasPort = wantedPort == nil || [port, advertised?.port].contains(wantedPort)
            if hasPort, [host, advertised?.host ?? globalHost].contains(wanted.host) { return true }
            let mayHaveHost = IPAddress(host) == nil || host == wanted.host || advertised?.host == Self.unknown
            return mayHaveHost && (hasPort || port == nil) ? nil : false
        }
    }
}

extension ServerSettings.Socket {
    /// The transports of SIP that need a connection.
    package static let streams: Set = ["tcp", "tls", "ws", "wss"]
}
