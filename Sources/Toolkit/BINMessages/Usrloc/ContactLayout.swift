public import BINWire

/// The layouts of contact replication (Spec/usrloc.md, layout matrix).
@nonexhaustive
public enum ContactLayout: UInt8, WireLayout, Comparable {
    /// U-A, 2.1: packets have no version, and do not name the sender.
    case a
    /// U-B, 2.2: the first field is the node id of the sender.
    case b
    /// U-C, 2.3: the trailer names the sender.
    case c
    /// U-D, 2.4.0–2.4.1: the header names a capability instead of a module, and contacts can be synced.
    case d
    /// U-E, 2.4.2: inserts have the contact id, updates have key/values.
    case e
    /// U-F, 2.4.3–2.4.6: updates also have the contact id.
    case f
    /// U-G, 2.4.7 to the end of 2.4: AoRs have labels.
    case g
    /// U-H, 3.0.0: inserts have key/values, but AoRs have no labels.
    case h
    /// U-I, 3.0.1–3.1.2: inserts have key/values, and AoRs have labels.
    case i
    /// U-J, 3.1.3–3.5: packets say how to look up the contact (match block).
    case j
    /// U-K, 3.6 and later: branch flags are names, and AoRs have key/values.
    case k

    public var name: String { lettered("U-") }

    public var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(2, 1))
        case .b: ReleaseSet(.series(2, 2))
        case .c: ReleaseSet(.series(2, 3))
        case .d: ReleaseSet(.series(2, 4, 0...1))
        case .e: ReleaseSet(.series(2, 4, 2...2))
        case .f: ReleaseSet(.series(2, 4, 3...6))
        case .g: ReleaseSet(.series(2, 4, 7...))
        case .h: ReleaseSet(.series(3, 0, 0...0))
        case .i: ReleaseSet(.series(3, 0, 1...), .series(3, 1, 0...2))
        case .j: ReleaseSet(.series(3, 1, 3...), .from((3, 2), through: (3, 5)))
        case .k: ReleaseSet(.from((3, 6), through: (4, 1)))
        }
    }

    @inline(__always)
    public var framing: Framing {
        switch self {
        case .a: .v2_1
        case .b: .v2_2
        default: .v2_3
        }
    }

    /// The version in the header, which is also the data version of sync packets; nil in 2.1.
    public var version: Int16? {
        switch self {
        case .a: nil
        case .b, .c, .d, .e, .f, .h: 1
        case .g, .i: 2
        case .j: 3
        case .k: 5
        }
    }

    /// The name in the header of contact packets. Up to 2.3 it is a module name, later a capability.
    var capability: String { self < .d ? "ul" : CapabilityName.contacts }

    package var hasServerID: Bool { self == .b }
    package var hasLabels: Bool { self == .g || self >= .i }
    package var hasAoRKeyValues: Bool { self >= .k }
    package var hasContactIDInInsert: Bool { self >= .e }
    package var hasContactIDInUpdate: Bool { self >= .f }
    package var hasKeyValuesInInsert: Bool { self >= .h }
    package var hasKeyValuesInUpdate: Bool { self >= .e }
    package var hasFlagNames: Bool { self >= .k }
    package var hasMatch: Bool { self >= .j }

    func identity(type: Int32) -> MessageIdentity {
        .packet(capability, type: type, version: version, routing: self < .c ? .none : .trailer)
    }

    /// Returns the layout in which a receiver of this layout reads packets of `version`; nil if it drops them.
    func reading(version: Int16?) -> ContactLayout? {
        switch self {
        case .a: self
        case .b, .g, .i: version == self.version ? self : nil
        case .c, .d, .e, .f, .h: self
        case .j, .k:
            switch version {
            case 2: .i
            case 3: .j
            case 5 where self == .k: .k
            default: nil
            }
        }
    }
}

extension Message where Layout == ContactLayout {
    public static func reading(version: Int16?, in layout: ContactLayout) -> ContactLayout? {
        layout.reading(version: version)
    }
}
