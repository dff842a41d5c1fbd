extension BINEndpoint {
    /// The maximum length of a node URL in bytes.
    public static let maximumURLLength = 128

    /// The IP address of the host; nil if ``host`` is a name.
    public var address: IPAddress? { IPAddress(host)?.unmapped }

    /// Parses the URL that a peer announces, such as `bin:10.0.0.7` or `bins:[2001:db8::7]:5556` (FR-32).
    ///
    /// The scheme may be in upper case. Stricter than ``init(parsing:)``: returns nil for UDP, port 0, invalid host names,
    /// and texts longer than ``maximumURLLength``.
    public init?(nodeURL text: some StringProtocol) {
        let start = text.prefix(5).lowercased()
        guard text.utf8.count <= BINEndpoint.maximumURLLength, start.hasPrefix("bin:") || start == "bins:",
            let endpoint = try? BINEndpoint(parsing: String(text)), endpoint.transport != .udp, endpoint.port > 0,
            // Only IPv6 addresses may stand in brackets.
            text.contains("[")
                ? endpoint.host.contains(":") && endpoint.address != nil
                : BINEndpoint.isHostName(endpoint.host),
            // `description` adds a missing port. Nodes forward this longer form, so the limit applies to it too.
            endpoint.description.utf8.count <= BINEndpoint.maximumURLLength
        else { return nil }
        self = endpoint
    }

    /// Parses the address of a node as a user types it: also with `tcp:` or `tls:`, or without a transport.
    package init?(typedNodeURL text: String) {
        guard let endpoint = try? BINEndpoint(parsing: text) else { return nil }
        self.init(nodeURL: endpoint.description)
    }

    private static func isHostName(_ text: String) -> Bool {
        text.utf8.allSatisfy { byte in
            (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20) || byte == 0x2E || byte == 0x2D
        }
    }
}
