public import BINWire

/// The message that announces how many dialogs the sender has in each profile (Spec/dialog.md, type 4).
public struct ProfileCounters: Message {
    public static let name: StaticString = "profile-counters"

    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    public var profiles: [ProfileCounter] = []

    public init() {}

    public static func identity(in layout: DialogLayout) -> MessageIdentity? {
        guard layout != .a else { return nil }
        return .packet(
            layout.profileCapability, type: 4, version: layout.version, routing: layout < .d ? .none : .trailer)
    }

    /// Returns `layout` for every version, because receivers ignore the version of this message.
    public static func reading(version: Int16?, in layout: DialogLayout) -> DialogLayout? { layout }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        if layout.hasServerID { try visitor.serverID(&serverID) }
        try visitor.records(FieldLabel("profiles", "counters of the sender"), &profiles, count: nil, in: layout)
    }
}

/// The number of dialogs that the sender has in a profile, or in one value of a profile.
public struct ProfileCounter: FieldGroup, Hashable {
    /// The name of the profile, without the suffix `/b` that marks a replicated profile in the script.
    public var profile = Text()
    public var hasValue: Int32 = 0
    public var value = Text()
    /// The current count of the sender. It replaces the count that the receiver has stored for this sender.
    public var counter: Int32 = 0

    public init() {}

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        try visitor.text("profileName", &profile, .plain, "name of the profile")
        try visitor.integer("hasValue", &hasValue, .boolean, "1 if the counter belongs to one value")
        if visitor.begin(.differs(from: 0), on: "hasValue", value: hasValue) {
            try visitor.text("value", &value, .plain, "value of the profile")
            visitor.endCondition()
        }
        try visitor.integer("counter", &counter, .plain, "number of dialogs on the sender")
    }
}
