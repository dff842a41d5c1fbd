public import BINWire

/// The layouts of dialog replication (Spec/dialog.md, layout matrix).
@nonexhaustive
public enum DialogLayout: UInt8, WireLayout, Comparable {
    /// D-A, 2.1: headers have no version, and dialogs have no module flags.
    case a
    /// D-B, 2.2.0–2.2.5: packets begin with the node id of the sender.
    case b
    /// D-C, 2.2.6 to the end of 2.2: dialogs have module flags.
    case c
    /// D-D, 2.3.0–2.3.2: dialogs have no module flags.
    case d
    /// D-E, 2.3.3 to the end of 2.3: dialogs have module flags.
    case e
    /// D-E, 2.4.0–2.4.4: the fields of 2.3.3, but with syncs, and with a capability name in the header.
    case e2_4
    /// D-F, 2.4.5 to the end of 2.4: dialogs have two advertised SDPs.
    case f
    /// D-G, 3.0.0: dialogs have four SDPs and two advertised contacts.
    case g
    /// D-H, 3.0.1 to the end of 3.0: the fields of D-G with version 2.
    case h
    /// D-I, 3.1.0–3.1.3, 3.2.0: dialogs have three route names.
    case i
    /// D-J, 3.1.4–3.1.5, 3.2.1–3.2.2: the fields of D-I with version 3.
    case j
    /// The layout that 3.4 and later expect in packets of version 3: D-J with typed variables. No release sends it.
    case jTyped
    /// D-K, 3.1.6 to the end of 3.1, 3.2.3 to the end of 3.2, 3.3: deletes and CSeq updates have the dialog id.
    case k
    /// D-L, 3.4–4.0: variables and profiles have types.
    case l
    /// D-M, 4.1 (the development branch): dialogs have two ping intervals.
    case m

    /// The layouts that some release sends: all but ``jTyped``.
    public static let allCases: [DialogLayout] = [.a, .b, .c, .d, .e, .e2_4, .f, .g, .h, .i, .j, .k, .l, .m]

    public var name: String {
        switch self {
        case .a: "D-A"
        case .b: "D-B"
        case .c: "D-C"
        case .d: "D-D"
        case .e, .e2_4: "D-E"
        case .f: "D-F"
        case .g: "D-G"
        case .h: "D-H"
        case .i: "D-I"
        case .j, .jTyped: "D-J"
        case .k: "D-K"
        case .l: "D-L"
        case .m: "D-M"
        }
    }

    public var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(2, 1))
        case .b: ReleaseSet(.series(2, 2, 0...5))
        case .c: ReleaseSet(.series(2, 2, 6...))
        case .d: ReleaseSet(.series(2, 3, 0...2))
        case .e: ReleaseSet(.series(2, 3, 3...))
        case .e2_4: ReleaseSet(.series(2, 4, 0...4))
        case .f: ReleaseSet(.series(2, 4, 5...))
        case .g: ReleaseSet(.series(3, 0, 0...0))
        case .h: ReleaseSet(.series(3, 0, 1...))
        case .i: ReleaseSet(.series(3, 1, 0...3), .series(3, 2, 0...0))
        case .j: ReleaseSet(.series(3, 1, 4...5), .series(3, 2, 1...2))
        case .jTyped: ReleaseSet()
        case .k: ReleaseSet(.series(3, 1, 6...), .series(3, 2, 3...), .series(3, 3))
        case .l: ReleaseSet(.from((3, 4), through: (4, 0)))
        case .m: ReleaseSet(.series(4, 1))
        }
    }

    @inline(__always)
    public var framing: Framing {
        switch self {
        case .a: .v2_1
        case .b, .c: .v2_2
        default: .v2_3
        }
    }

    /// The version in the header, which is also the data version of sync packets.
    public var version: Int16? {
        switch self {
        case .a: nil
        case .b, .c, .d, .e, .e2_4, .f, .g: 1
        case .h, .i: 2
        case .j, .jTyped: 3
        case .k, .l: 4
        case .m: 5
        }
    }

    /// The name in the header of dialog packets. Up to 2.3 it is a module name, later a capability.
    var capability: String { self < .e2_4 ? "dialog" : CapabilityName.dialogs }

    /// The name in the header of profile counter packets. Up to 2.3 it is a module name, later a capability.
    var profileCapability: String { self < .e2_4 ? "dialog" : CapabilityName.profiles }

    @inline(__always)
    package var hasServerID: Bool { self == .b || self == .c }
    package var hasModuleFlags: Bool { self != .a && self != .b && self != .d }
    package var hasAdvertisedSDP: Bool { self == .f }
    package var hasSDPsAndContacts: Bool { self >= .g }
    package var hasRoutes: Bool { self >= .i }
    package var hasDialogID: Bool { self >= .k }
    package var hasTypedValues: Bool { self >= .l || self == .jTyped }
    package var hasPingIntervals: Bool { self >= .m }

    func identity(type: Int32) -> MessageIdentity {
        .packet(capability, type: type, version: version, routing: self < .d ? .none : .trailer)
    }

    /// Returns the layout in which a receiver of this layout reads a packet with `version`; nil if it drops the packet.
    func reading(version: Int16?) -> DialogLayout? {
        switch self {
        case .a, .d, .e, .e2_4, .f, .g: self
        case .b, .c, .h, .i, .j, .jTyped: version == self.version ? self : nil
        case .k: version == 4 ? .k : version == 3 ? .j : nil
        case .l: version == 4 ? .l : version == 3 ? .jTyped : nil
        case .m: version == 5 ? .m : version == 4 ? .l : version == 3 ? .jTyped : nil
        }
    }
}

extension Message where Layout == DialogLayout {
    public static func reading(version: Int16?, in layout: DialogLayout) -> DialogLayout? {
        layout.reading(version: version)
    }
}
