/// Flags that describe how a contact is stored and reached (Spec/usrloc.md, flags).
public struct ContactFlags: OptionSet, Hashable, Sendable {
    public let rawValue: Int32

    public init(rawValue: Int32) { self.rawValue = rawValue }

    /// The contact is not written to the database.
    public static let memoryOnly = ContactFlags(rawValue: 1)
    /// The contact is reached over another hop. Sent by 2.4 and later.
    public static let extraHop = ContactFlags(rawValue: 2)
    /// The contact is woken by push notifications. Sent by 3.1 and later.
    public static let pushNotification = ContactFlags(rawValue: 4)

    /// Returns the flags to send to a release. 3.1 and later receive all bits, including bits that have no name here.
    static func known(in layout: ContactLayout, _ release: Release) -> ContactFlags {
        if layout < .d { return .memoryOnly }
        return release < Release(3, 1, 0) ? [.memoryOnly, .extraHop] : ContactFlags(rawValue: -1)
    }
}

/// A set of SIP methods (Spec/usrloc.md, methods).
public struct SIPMethods: OptionSet, Hashable, Sendable {
    public let rawValue: Int32

    public init(rawValue: Int32) { self.rawValue = rawValue }

    public static let invite = SIPMethods(rawValue: 1)
    public static let cancel = SIPMethods(rawValue: 2)
    public static let ack = SIPMethods(rawValue: 4)
    public static let bye = SIPMethods(rawValue: 8)
    public static let info = SIPMethods(rawValue: 16)
    public static let options = SIPMethods(rawValue: 32)
    public static let update = SIPMethods(rawValue: 64)
    public static let register = SIPMethods(rawValue: 128)
    public static let message = SIPMethods(rawValue: 256)
    public static let subscribe = SIPMethods(rawValue: 512)
    public static let notify = SIPMethods(rawValue: 1024)
    public static let prack = SIPMethods(rawValue: 2048)
    public static let refer = SIPMethods(rawValue: 4096)
    public static let publish = SIPMethods(rawValue: 8192)
    public static let other = SIPMethods(rawValue: 16384)

    /// The REGISTER did not list its methods. All 32 bits are set.
    public static let notStated = SIPMethods(rawValue: -1)

    /// The names of the methods, or `["ALL"]` for ``notStated``.
    public var names: [String] { FlagNames.methods.names(in: rawValue) }
}
