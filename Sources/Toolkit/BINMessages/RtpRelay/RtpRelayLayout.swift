/// The layouts of the packets that rtp_relay stores in dialog variables (Spec/dialog-contexts.md, rtp_relay).
package enum RtpRelayLayout: UInt8, WireLayout {
    /// RR-A, 3.2: packets have version 1.
    case a
    /// RR-B, 3.3 and later: packets have version 4.
    case b

    package var name: String { lettered("RR-") }

    package var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(3, 2))
        case .b: ReleaseSet(.from((3, 3), through: (4, 1)))
        }
    }

    var identity: MessageIdentity {
        .packet("rtp_relay_ctx", type: 0, version: self == .a ? 1 : 4, routing: .none)
    }
}

/// The maximum lengths of lists in a relay context, computed from the minimum size of an element.
enum RtpRelayLimits {
    static let copies = PacketCapacity.elements(ofAtLeast: 2)
    static let streams = PacketCapacity.elements(ofAtLeast: 16)
}
