public import BINWire

/// The layouts of rate-limit replication (Spec/ratelimit.md).
@nonexhaustive
public enum PipeLayout: UInt8, WireLayout, Comparable {
    /// R-A, 2.2: the first field is the node id of the sender.
    case a
    /// R-B, 2.3: the header names the module.
    case b2_3
    /// R-B, 2.4–3.2: the header names a capability.
    case b
    /// R-C, 3.3–3.6: each pipe has flags.
    case c
    /// R-C, 4.0 and later: clusters also send their total counts to other clusters.
    case d

    public var name: String {
        switch self {
        case .a: "R-A"
        case .b2_3, .b: "R-B"
        case .c, .d: "R-C"
        }
    }

    public var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(2, 2))
        case .b2_3: ReleaseSet(.series(2, 3))
        case .b: ReleaseSet(.from((2, 4), through: (3, 2)))
        case .c: ReleaseSet(.from((3, 3), through: (3, 6)))
        case .d: ReleaseSet(.from((4, 0), through: (4, 1)))
        }
    }

    @inline(__always)
    public var framing: Framing { self == .a ? .v2_2 : .v2_3 }

    @inline(__always)
    package var hasServerID: Bool { self == .a }
    @inline(__always)
    package var hasFlags: Bool { self >= .c }

    func identity(type: Int32) -> MessageIdentity {
        .packet(
            self < .b ? "ratelimit" : CapabilityName.pipes, type: type, version: 1,
            routing: self == .a ? .none : .trailer)
    }
}

extension Message where Layout == PipeLayout {
    /// Returns the layout in which a receiver reads a packet; nil if it drops the packet. Only 2.2 checks `version`.
    public static func reading(version: Int16?, in layout: PipeLayout) -> PipeLayout? {
        layout != .a || version == 1 ? layout : nil
    }
}
