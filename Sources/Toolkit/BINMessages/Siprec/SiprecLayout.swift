/// The layouts of recording sessions (Spec/dialog-contexts.md, siprec).
///
/// A session is a packet in a dialog variable. 3.5 and later also append it to packets about back-to-back entities.
package enum SiprecLayout: UInt8, WireLayout, Comparable {
    /// SR-A0, 2.4.0–2.4.6, 3.0.0–3.0.1: sessions have the Call-ID twice.
    case a0
    /// SR-A, 2.4.7 to the end of 2.4, 3.0.2 to the end of 3.0: sessions have the Call-ID once.
    case a
    /// SR-B, 3.1–3.2: participants have the time at which they joined.
    case b
    /// SR-C, 3.3–3.4: sessions have flags but no RTP proxy, and streams have no session description.
    case c
    /// SR-D, 3.5: sessions have two more fields, with additional XML for the recording server.
    case d
    /// SR-E, 3.6 and later: a dialog can have several sessions, each with the name of its instance.
    case e

    package var name: String {
        switch self {
        case .a0: "SR-A0"
        case .a: "SR-A"
        case .b: "SR-B"
        case .c: "SR-C"
        case .d: "SR-D"
        case .e: "SR-E"
        }
    }

    package var releases: ReleaseSet {
        switch self {
        case .a0: ReleaseSet(.series(2, 4, 0...6), .series(3, 0, 0...1))
        case .a: ReleaseSet(.series(2, 4, 7...), .series(3, 0, 2...))
        case .b: ReleaseSet(.from((3, 1), through: (3, 2)))
        case .c: ReleaseSet(.from((3, 3), through: (3, 4)))
        case .d: ReleaseSet(.series(3, 5))
        case .e: ReleaseSet(.from((3, 6), through: (4, 1)))
        }
    }

    var version: Int16 {
        switch self {
        case .a0, .a, .b: 0
        case .c, .d: 2
        case .e: 4
        }
    }

    var identity: MessageIdentity { .packet("siprec", type: 0, version: version, routing: .none) }

    var hasInstance: Bool { self >= .e }
    var hasFlags: Bool { self >= .c }
    var hasRTPProxy: Bool { self < .c }
    var hasExtensions: Bool { self >= .d }
    var repeatsCallID: Bool { self == .a0 }
    var hasParticipantTime: Bool { self >= .b }
    var hasStreamBody: Bool { self < .c }
}

/// The maximum lengths of lists in a recording session, and the size of its identifiers.
package enum SiprecLimits {
    /// The maximum number of participants: siprec keeps only the two ends of a call.
    package static let participants: Int32 = 2
    /// The size of an identifier in bytes: 16 bytes encoded in base64.
    static let identifierSize: Int32 = 24
    static let streams = PacketCapacity.elements(ofAtLeast: 34)
    static let sessions = PacketCapacity.elements(ofAtLeast: 74)
}
