/// The layout of gossip messages (Spec/extensions/gossip.md). OpenSIPS itself does not send them.
package enum GossipLayout: UInt8, WireLayout {
    case a

    package var name: String { "GS-A" }
    package var releases: ReleaseSet { ReleaseSet() }

    package static let capability = "ext-gossip"
    package static let version: Int16 = 1

    func identity(type: Int32) -> MessageIdentity {
        .packet(GossipLayout.capability, type: type, version: GossipLayout.version, routing: .trailer)
    }
}
