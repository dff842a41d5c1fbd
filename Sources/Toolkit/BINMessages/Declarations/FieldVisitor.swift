public import BINWire

/// An operation over the fields of a message in wire order, such as decoding, encoding or describing.
///
/// A message declares its fields once, by calling one function of the visitor per field (``FieldGroup``). Messages call
/// the functions that take name, meaning and note. Visitors implement those that take a ``FieldLabel``.
public protocol FieldVisitor: ~Copyable, ~Escapable {
    /// Visits a 32-bit integer.
    mutating func integer(_ field: FieldLabel, _ value: inout Int32) throws(WireError)

    /// Visits a length-prefixed string.
    mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError)

    /// Visits a string of exactly `size` bytes: the memory image of a structure, or a text of a fixed length.
    mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) throws(WireError)

    /// Visits a string of exactly 8 bytes: the memory image of a 64-bit number.
    mutating func value64(_ field: FieldLabel, _ value: inout UInt64) throws(WireError)

    /// Visits a string of exactly 4 bytes: the memory image of a 32-bit number.
    mutating func value32(_ field: FieldLabel, _ value: inout Int32) throws(WireError)

    /// Visits the number of elements in a list that follows later. Decoding fails unless the number is 0 to `limit`.
    mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) throws(WireError)

    /// Visits a list of `count` 32-bit integers.
    mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) throws(WireError)

    /// Visits a list of `count` strings.
    mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError)

    /// Visits a list of `count` groups of fields. If `count` is nil, the list extends to the end of the message.
    mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError)

    /// Visits a group of fields after their size in bytes, a 32-bit integer. Only users' messages have such groups. By
    /// default, this visits the fields between `beginGroup` and `endGroup`.
    mutating func sized<Group: FieldGroup>(
        _ field: FieldLabel, _ value: inout Group, in layout: Group.Layout
    ) throws(WireError)

    /// Visits all remaining bytes of the message as one value without a length prefix.
    mutating func rest(_ field: FieldLabel, _ value: inout Text) throws(WireError)

    /// Begins fields that depend on the value of `field`. If this returns true, visit them and call ``endCondition()``.
    mutating func begin(_ condition: FieldCondition, on field: StaticString, value: Int32) -> Bool

    /// Begins fields that are present only if `text`, the value of `field`, meets `condition`.
    mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool

    /// Begins optional fields at the end of a message, which some senders omit. Returns whether they are present.
    ///
    /// A decoder sets `isPresent` to whether bytes are left. An encoder returns `isPresent` unchanged.
    mutating func beginRemainder(_ isPresent: inout Bool) -> Bool

    /// Ends the optional fields that `begin` or ``beginRemainder(_:)`` began.
    mutating func endCondition()

    /// Begins a group of fields that is shown under `name`. The group takes no bytes on the wire.
    mutating func beginGroup(_ name: StaticString)

    /// Ends the innermost group that ``beginGroup(_:)`` began.
    mutating func endGroup()
}

/// Any ``FieldVisitor``, including those that cannot be copied or stored, such as `Decoder`.
public typealias Visitor = FieldVisitor & ~Copyable & ~Escapable

/// The name, meaning and note of a field.
@frozen
public struct FieldLabel: Sendable {
    /// The name of the field in the specification, in camelCase.
    public let name: StaticString
    /// The interpretation of the value, such as a time or a list of names.
    public let meaning: Meaning
    /// One line that describes the value, including its unit.
    public let note: StaticString
    package var form = FieldForm.plain
    /// If the field has named cases, its key in ``MessageCandidate/cases``; otherwise 0.
    package var enumeration: UInt16 = 0

    @inlinable @inline(__always)
    package init(_ name: StaticString, _ note: StaticString, _ meaning: Meaning = .plain) {
        self.name = name
        self.meaning = meaning
        self.note = note
    }
}

extension FieldVisitor where Self: ~Copyable, Self: ~Escapable {
    @inline(__always)
    public mutating func begin(_ condition: FieldCondition, on field: StaticString, value: Int32) -> Bool {
        condition.holds(for: value)
    }

    @inline(__always)
    public mutating func endCondition() {}

    @inline(__always)
    public mutating func beginGroup(_ name: StaticString) {}

    @inline(__always)
    public mutating func endGroup() {}
}

// The functions that messages call. They are inlined, so that a decoder does not create labels that it ignores.
extension FieldVisitor where Self: ~Copyable, Self: ~Escapable {
    @inline(__always)
    package mutating func integer(
        _ name: StaticString, _ value: inout Int32, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) { try integer(FieldLabel(name, note, meaning), &value) }

    @inline(__always)
    package mutating func text(
        _ name: StaticString, _ value: inout Text, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) { try text(FieldLabel(name, note, meaning), &value) }

    @inline(__always)
    package mutating func fixedText(
        _ name: StaticString, _ value: inout Text, size: Int32, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) { try fixedText(FieldLabel(name, note, meaning), &value, size: size) }

    @inline(__always)
    package mutating func value64(
        _ name: StaticString, _ value: inout UInt64, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) { try value64(FieldLabel(name, note, meaning), &value) }

    @inline(__always)
    package mutating func value32(
        _ name: StaticString, _ value: inout Int32, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) { try value32(FieldLabel(name, note, meaning), &value) }

    @inline(__always)
    package mutating func rest(
        _ name: StaticString, _ value: inout Text, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) { try rest(FieldLabel(name, note, meaning), &value) }

    /// Visits the number of elements in a list. Returns that number, which a decoder reads from the packet.
    @inline(__always)
    mutating func count(_ name: StaticString, of elements: Int, atMost limit: Int32) throws(WireError) -> Int32 {
        var count = Int32(truncatingIfNeeded: elements)
        try self.count(FieldLabel(name, "number of elements in the list"), &count, atMost: limit)
        return count
    }

    /// Visits the number of elements in a list, then the list itself.
    @inline(__always)
    mutating func integers(
        _ name: StaticString, _ values: inout [Int32], countedBy countName: StaticString, atMost limit: Int32,
        _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) {
        let count = try self.count(countName, of: values.count, atMost: limit)
        try integers(FieldLabel(name, note, meaning), &values, count: count)
    }

    @inline(__always)
    mutating func texts(
        _ name: StaticString, _ values: inout TextList, countedBy countName: StaticString, atMost limit: Int32,
        _ note: StaticString
    ) throws(WireError) {
        let count = try self.count(countName, of: Int(values.count), atMost: limit)
        try texts(FieldLabel(name, note), &values, count: count)
    }

    @inline(__always)
    mutating func records<Group: FieldGroup>(
        _ name: StaticString, _ values: inout [Group], countedBy countName: StaticString, atMost limit: Int32,
        in layout: Group.Layout, _ note: StaticString
    ) throws(WireError) {
        let count = try self.count(countName, of: values.count, atMost: limit)
        try records(FieldLabel(name, note), &values, count: count, in: layout)
    }

    /// Visits the node id of the sender, the first field of every packet of 2.2 (FR-15).
    @inline(__always)
    mutating func serverID(_ value: inout Int32) throws(WireError) {
        try integer("serverId", &value, .node, "node id of the sender")
    }
}

/// A condition on an integer that decides whether other fields are present.
@frozen
public enum FieldCondition: Hashable, Sendable {
    case equals(Int32)
    case differs(from: Int32)

    @inlinable @inline(__always)
    package func holds(for value: Int32) -> Bool {
        switch self {
        case .equals(let expected): value == expected
        case .differs(let other): value != other
        }
    }
}

/// A list of strings, given by its position in the bytes that contain it.
@frozen
public struct TextList: Hashable, Sendable, BitwiseCopyable {
    /// The position of the whole list, in which a 16-bit length precedes each string.
    public var extent: Text
    public var count: Int32

    @inlinable
    public init() {
        extent = Text()
        count = 0
    }

    @inlinable
    public init(extent: Text, count: Int32) {
        self.extent = extent
        self.count = count
    }

    /// Returns the position of each string in `source`.
    /// - Throws: ``BINWire/WireError`` if the list is not well formed or lies outside of `source`.
    public func texts(in source: RawSpan) throws(WireError) -> [Text] {
        let start = Int(extent.offset)
        var cursor = FieldCursor(source, range: start..<(start + Int(extent.length)), framing: .v2_3)
        var texts: [Text] = []
        for _ in 0..<Swift.max(0, count) { texts.append(try cursor.readText()) }
        return texts
    }
}
