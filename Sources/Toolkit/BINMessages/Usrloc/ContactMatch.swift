public import BINWire

/// The way in which the receiver looks up the contact (Spec/usrloc.md, match block; 3.1.3 and later).
public struct ContactMatch: FieldGroup, Hashable {
    public var mode: Int32 = -1
    /// The names of the URI parameters to compare. Sent only in mode 2.
    public var parameters = TextList()

    /// The maximum number of URI parameters that receivers accept.
    package static let parameterLimit: Int32 = 64

    public init() {}

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.integer(
            "matchMode", &mode, .matchMode, "-1 default, 0 contact only, 1 contact and Call-ID, 2 URI parameters")
        if visitor.begin(.equals(2), on: "matchMode", value: mode) {
            try visitor.texts(
                "matchParams", &parameters, countedBy: "matchCount", atMost: ContactMatch.parameterLimit,
                "names of the URI parameters")
            visitor.endCondition()
        }
    }
}
