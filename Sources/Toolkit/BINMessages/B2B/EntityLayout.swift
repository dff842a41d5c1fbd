/// The layouts of packets about back-to-back entities (Spec/b2b.md). They differ in the last fields, which a module
/// such as b2b_logic appends.
package enum EntityLayout: UInt8, WireLayout, Comparable {
    /// B2B-A, 3.1.0–3.1.13: b2b_logic sends the state of the scenario, but not that of the bridge.
    case a
    /// B2B-B, 3.1.14 to the end of 3.1: b2b_logic combines the states of scenario and bridge in one number.
    case b
    /// B2B-C, 3.2 with scenarios in XML: the same fields as B2B-A.
    case c
    /// B2B-D, 3.2 with scenarios in the script: b2b_logic sends an outbound proxy, but no scenario parameters.
    case d
    /// B2B-E, 3.3: b2b_sdp_demux appends fields. media_exchange sends forked streams as bits instead of a list.
    case e
    /// B2B-F, 3.4.0–3.4.16: b2b_logic sends the outgoing SDP of the entity (twice) instead of one SDP for the call.
    case f
    /// B2B-G, 3.4.17 to the end of 3.4: b2b_logic sends the incoming SDP of the entity, then the outgoing one.
    case g
    /// B2B-H, 3.5: like B2B-F, but siprec also appends fields.
    case h
    /// B2B-I, 3.6.0–3.6.3: like B2B-H, but media forks and recording sessions also have an instance name.
    case i
    /// B2B-J, 3.6.4 and later: like B2B-I, but b2b_logic sends the incoming SDP, then the outgoing one.
    case j

    /// All layouts. Of the two in 3.2, the more common one (D) comes first, because the first one is the default.
    package static let allCases: [EntityLayout] = [.a, .b, .d, .c, .e, .f, .g, .h, .i, .j]

    package var name: String { lettered("B2B-") }

    package var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(3, 1, 0...13))
        case .b: ReleaseSet(.series(3, 1, 14...))
        case .c, .d: ReleaseSet(.series(3, 2))
        case .e: ReleaseSet(.series(3, 3))
        case .f: ReleaseSet(.series(3, 4, 0...16))
        case .g: ReleaseSet(.series(3, 4, 17...))
        case .h: ReleaseSet(.series(3, 5))
        case .i: ReleaseSet(.series(3, 6, 0...3))
        case .j: ReleaseSet(.series(3, 6, 4...), .from((4, 0), through: (4, 1)))
        }
    }

    func identity(type: Int32) -> MessageIdentity {
        .packet("b2be-entities-repl", type: type, version: 1, routing: .trailer)
    }

    /// Whether b2b_logic appends the parameters and the next state of the scenario.
    var hasScenarioParameters: Bool { self <= .c }
    /// Whether b2b_logic sends the state of the scenario alone, without the state of the bridge.
    var hasPlainScenarioState: Bool { self == .a || self == .c }
    /// Whether b2b_logic sends the session descriptions of the entity instead of one for the whole call.
    var hasEntitySDPs: Bool { self >= .f }
    /// Whether b2b_logic sends the incoming SDP, then the outgoing one. Otherwise it sends the outgoing one twice.
    var hasIncomingSDP: Bool { self == .g || self == .j }
    var hasProxy: Bool { self >= .d }
    /// Whether media_exchange lists all media forks. Otherwise it sends one bit per forked stream.
    var hasForkLists: Bool { self < .e }
    var hasForkInstance: Bool { self >= .i }
    var hasDemux: Bool { self >= .e }
    /// The layout of the recording sessions that siprec appends; nil before 3.5.
    var siprec: SiprecLayout? { self < .h ? nil : self == .h ? .d : .e }
}

/// The maximum lengths of lists in packets about entities, computed from the minimum size of an element.
enum EntityLimits {
    static let values = PacketCapacity.elements(ofAtLeast: 4)
    static let forks = PacketCapacity.elements(ofAtLeast: 12)
    static let clients = PacketCapacity.elements(ofAtLeast: 14)
    static let streams = PacketCapacity.elements(ofAtLeast: 6)
}
