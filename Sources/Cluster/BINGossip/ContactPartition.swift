public import BINMessages
import BINWire

/// Divides contacts into groups, so that nodes can share the work of NAT pings. Each group has a flag, and the node
/// that owns the flag pings the contacts of the group. All nodes must be configured with the same number of groups.
public struct ContactPartition: Hashable, Sendable {
    /// The number of groups, from 1 to 64. Each group needs one of the 64 possible flags.
    public let groups: Int
    /// The start of each flag's name, such as `nat-ping` in `nat-ping/0`.
    public let prefix: String

    /// Creates `groups` groups, whose flags are named `prefix/0`, `prefix/1` and so on.
    public init(groups: Int, prefix: String = "nat-ping") {
        self.groups = Swift.min(Swift.max(1, groups), GossipConfiguration.mostFlags)
        self.prefix = prefix
    }

    /// Returns the group that an address of record belongs to. All nodes compute the same group.
    public func group(ofAoR bytes: [UInt8]) -> Int {
        Int(SeededRandom.mix(FNVHash(bytes).value).multipliedFullWidth(by: UInt64(groups)).high)
    }

    package func flag(ofGroup group: Int) -> WireName { WireName("\(prefix)/\(group)") }

    /// Returns a flag for each group. The order of preferred nodes differs by group, so that each node owns about the
    /// same number of groups. With ``FlagConfiguration/HandBack/after(_:)``, a node gets its groups back after an
    /// outage.
    public func flags(
        among nodes: [Int32], policy: FlagConfiguration.Policy = .available,
        handBack: FlagConfiguration.HandBack = .never
    ) -> [FlagConfiguration] {
        (0..<groups).map { group in
            let first = nodes.isEmpty ? 0 : group % nodes.count
            var flag = FlagConfiguration(
                flag(ofGroup: group), preferred: Array(nodes[first...] + nodes[..<first]), policy: policy)
            flag.handBack = handBack
            return flag
        }
    }
}

extension GossipMember {
    /// Whether this node must ping the contacts of an address of record.
    public func pings(aor: [UInt8], of partition: ContactPartition, at now: Instant) -> Bool {
        owns(partition.flag(ofGroup: partition.group(ofAoR: aor)), at: now) != nil
    }
}
