package import BINWire
package import ManagementProtocol

/// The key `agent` of a configuration file.
package struct AgentSettings: Hashable, Sendable {
    /// The address of the page and the API.
    package var http: HostAndPort?
    package var keyFile: String?
    package var tokenFile: String?
    package var readTokenFile: String?
    /// Whether users of this machine may read without a token, as far as their rights go.
    package var opensReads = false
    /// The address at which other agents reach this one.
    package var url: BINEndpoint?
    /// The addresses of agents that the server's list of nodes does not lead to.
    package var neighbours: [BINEndpoint] = []
    /// The names by which questions about the shared state select this node.
    package var site: String?
    package var groups: [String] = []
    /// The address to which the scripts of other servers send requests for this one.
    package var sip: HostAndPort?

    /// The node as which the agent joins its server; nil for the one that the server lists.
    package var row: LoopbackNode.Choice?
    /// Whether the operator's script runs `agent unlink` before each stop of the server (GU-15).
    package var stopUnlinks = false

    package static let defaultHTTP = HostAndPort("127.0.0.1", 5580)
    package static let defaultPort = 5581

    package init() {}

    init(_ item: YAMLValue) throws(ProvisioningError) {
        try item.forEach(AgentKey.self, of: "agent") { (key, value) throws(ProvisioningError) in
            switch key {
            case .http:
                guard let address = HostAndPort(httpAddress: try value.text()) else {
                    throw value.error("http needs an address or a port, such as 127.0.0.1:5580 or 5580")
                }
                http = address
            case .row where ["none", "off", "no", "false"].contains(value.word?.lowercased()): row = .some(.none)
            case .row where value.isNull: row = nil
            case .row:
                guard let stated = LoopbackNode(try value.text()) else {
                    throw value.error("row needs an id and a loopback address, such as 9=bin:127.0.0.1:5566, or none")
                }
                row = .stated(stated)
            case .stopUnlinks: stopUnlinks = try value.flag()
            case .sip: sip = try value.sipAddress()
            case .site: site = value.isNull ? nil : try value.label()
            case .groups: groups = try value.list { (item) throws(ProvisioningError) in try item.label() }
            case .listen: url = try value.url()
            case .neighbours: neighbours = try value.list { (item) throws(ProvisioningError) in try item.url() }
            case .keyFile: keyFile = value.isNull ? nil : try value.text()
            case .tokenFor:
                guard value.isNull || ["all", "writes"].contains(value.word?.lowercased()) else {
                    throw value.error("token-for needs all or writes")
                }
                opensReads = value.word?.lowercased() == "writes"
            case .readTokenFile: readTokenFile = value.isNull ? nil : try value.text()
            case .tokenFile: tokenFile = value.isNull ? nil : try value.text()
            }
        }
    }
}

extension HostAndPort {
    /// Parses an HTTP address such as `http://10.0.0.1:8080`, `10.0.0.1:8080`, or `8080` for a port of this machine.
    package init?(httpAddress text: String) {
        var text = text[...]
        if text.hasPrefix("http://") { text = text.dropFirst(7) }
        if text.hasSuffix("/") { text = text.dropLast() }
        if !text.contains(":") { text = "127.0.0.1:\(text)" }
        guard let address = try? HostAndPort(parsing: String(text), defaultPort: 80) else { return nil }
        self = address
    }
}

extension Provisioning {
    /// The row that the agent uses.
    package var rowChoice: LoopbackNode.Choice { agent.row ?? .listed(except: node) }
}
