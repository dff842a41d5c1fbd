package import BINMessages

// The leases of programs share the gossip with the sharing tags of failover (PG-17).

extension FlagConfiguration {
    private static let leasePrefix = "lease:"

    package static func name(ofLease lease: String) -> WireName { WireName(leasePrefix + lease) }

    /// Whether the flag is the lease of a program, and not a sharing tag.
    package var isOfPrograms: Bool { name.bytes.starts(with: Self.leasePrefix.utf8) }

    /// The name under which programs know the lease; nil for other flags.
    package var leaseName: String? {
        isOfPrograms ? String(decoding: name.bytes.dropFirst(Self.leasePrefix.utf8.count), as: UTF8.self) : nil
    }
}
