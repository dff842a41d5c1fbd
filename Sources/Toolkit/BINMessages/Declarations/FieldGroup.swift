public import BINWire

/// Fields that belong together: a whole message, or a group that repeats within a message.
public protocol FieldGroup: Sendable {
    /// The layouts of the group. The layout decides which fields are present.
    associatedtype Layout: WireLayout

    /// Creates a group whose fields are empty.
    init()

    /// Visits every field that `layout` has, in wire order.
    ///
    /// Declare optional fields and lists with the conditions and counts of the visitor. An `if` on a value would hide
    /// fields from exports, which visit an empty group.
    mutating func fields(_ visitor: inout some Visitor, in layout: Layout) throws(WireError)

    /// Returns whether the decoded values make sense. This decides between layouts if the same bytes fit several.
    func isPlausible(in layout: Layout, source: RawSpan) -> Bool
}

extension FieldGroup {
    public func isPlausible(in layout: Layout, source: RawSpan) -> Bool { true }
}

/// A layout of the packets of one capability, with the releases that send it.
public protocol WireLayout: Hashable, Sendable, CaseIterable {
    /// The name of the layout in the specification, such as `U-K`.
    var name: String { get }
    var releases: ReleaseSet { get }
    var framing: Framing { get }
}

extension WireLayout {
    /// The framing of 2.3 and later.
    @inline(__always)
    public var framing: Framing { .v2_3 }
}

extension WireLayout where Self: RawRepresentable<UInt8> {
    /// Orders layouts by the release that introduced them.
    @inline(__always)
    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    /// Returns `prefix` followed by the letter of the layout: A for the first layout, B for the second.
    func lettered(_ prefix: String) -> String {
        prefix + String(UnicodeScalar(UInt8(ascii: "A") + rawValue))
    }
}

/// The fields of a packet's body or of a sync chunk.
public protocol Message: FieldGroup {
    /// The name of the message in the specification and in the output of the tools, such as `contact-insert` or `PING`.
    static var name: StaticString { get }

    /// Returns the capability, type and version of the message in `layout`; nil if the layout does not have it.
    static func identity(in layout: Layout) -> MessageIdentity?

    /// Returns the releases that send this message in `layout`, by default all releases of the layout.
    static func releases(in layout: Layout) -> ReleaseSet

    /// Returns the name that distinguishes the layouts of this message, by default the name of the layout.
    static func layoutName(in layout: Layout) -> String

    /// Returns the layout in which a receiver reads a packet with `version` in the header; nil if it drops the packet.
    ///
    /// `layout` is the one that the receiver sends. By default, the receiver accepts only the version of this layout.
    static func reading(version: Int16?, in layout: Layout) -> Layout?
}

extension Message {
    public static func releases(in layout: Layout) -> ReleaseSet { layout.releases }

    public static func layoutName(in layout: Layout) -> String { layout.name }

    public static func reading(version: Int16?, in layout: Layout) -> Layout? {
        identity(in: layout)?.version == version ? layout : nil
    }
}

/// A message that consists of one group of fields, such as the state of a dialog.
public protocol SingleGroupMessage: Message where Content.Layout == Layout {
    associatedtype Content: FieldGroup

    var content: Content { get set }
}

extension SingleGroupMessage {
    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: Layout) throws(WireError) {
        try content.fields(&visitor, in: layout)
    }

    public func isPlausible(in layout: Layout, source: RawSpan) -> Bool {
        content.isPlausible(in: layout, source: source)
    }
}

/// The capability, type and version by which a receiver recognises a message.
public struct MessageIdentity: Hashable, Sendable {
    /// The name of the capability; up to 2.3 the name of the module.
    public var capability: String
    /// The packet type; nil for sync chunks, which have no type.
    public var type: Int32?
    /// The version in the packet header; for a sync chunk the data version. Nil if the release sends no version.
    public var version: Int16?
    package var routing: RoutingKind

    package static func packet(
        _ capability: String, type: Int32, version: Int16?, routing: RoutingKind
    ) -> MessageIdentity {
        MessageIdentity(capability: capability, type: type, version: version, routing: routing)
    }

    /// Returns the identity of a sync chunk. `version` is the data version, which 2.4.0–2.4.6 and 3.0.0 do not send.
    package static func chunk(_ capability: String, version: Int16?) -> MessageIdentity {
        MessageIdentity(capability: capability, type: nil, version: version, routing: .none)
    }
}

/// The part of a packet that names its cluster and nodes.
package enum RoutingKind: Hashable, Sendable {
    /// The packet names no nodes (2.1), or only the sender, in the first field (2.2).
    case none
    /// The first two fields are the cluster and the source node.
    case leading
    /// The trailer after the body names the cluster, the source and the destination.
    case trailer
}
