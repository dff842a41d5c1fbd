package import BINGossip

/// The key `programs` of a configuration file: what an agent does for the programs that connect to it.
package struct ProgramSettings: Hashable, Sendable {
    /// Whether programs may send contacts, counts and messages to the server.
    package var publishes = false
    /// The memory for the latest changes of each kind, in bytes; nil for the default.
    package var history: Int?
    /// The leases that programs can hold, as flags of the gossip.
    package var leases: [FlagConfiguration] = []

    package init() {}

    init(_ item: YAMLValue) throws(ProvisioningError) {
        try item.forEach(ProgramKey.self, of: "programs") { (key, value) throws(ProvisioningError) in
            switch key {
            case .publish: publishes = try value.flag()
            case .history: history = Int(try value.number(1...65_536)) << 20
            case .leases:
                leases = try value.list { (item) throws(ProvisioningError) in try Self.lease(item) }
                guard leases.count <= 32, Set(leases.map(\.name)).count == leases.count else {
                    throw value.error("there may be 32 leases, each with a name of its own")
                }
            }
        }
    }

    private static func lease(_ item: YAMLValue) throws(ProvisioningError) -> FlagConfiguration {
        enum Key: String, CaseIterable { case name, nodes }
        var (name, nodes) = ("", [Int32]())
        try item.forEach(Key.self, of: "a lease") { (key, value) throws(ProvisioningError) in
            switch key {
            case .name: name = try value.text()
            case .nodes: nodes = try value.list { (item) throws(ProvisioningError) in try item.number(1...65_535) }
            }
        }
        guard (1...48).contains(name.utf8.count), name.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }),
            (1...32).contains(nodes.count), Set(nodes).count == nodes.count
        else {
            throw item.error(
                "a lease needs a name of up to 48 ASCII characters without spaces, and its nodes, such as {name: billing, nodes: [1, 2, 3]}"
            )
        }
        return FlagConfiguration(FlagConfiguration.name(ofLease: name), preferred: nodes.sorted(), policy: .quorum)
    }
}
