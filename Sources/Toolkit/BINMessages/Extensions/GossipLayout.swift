import BINWire

/// The layout of gossip messages (Spec/extensions/gossip.md). OpenSIPS itself does not send them.
public enum GossipLayout: UInt8, WireLayout {
    case a

    public var name: String { "GS-A" }
    public var releases: ReleaseSet { ReleaseSet() }

    public static let capability = "ext-gossip"
    public static let version: Int16 = 1

    func identity(type: Int32) -> MessageIdentity {
        .packet(GossipLayout.capability, type: type, version: GossipLayout.version, routing: .trailer)
    }
}
