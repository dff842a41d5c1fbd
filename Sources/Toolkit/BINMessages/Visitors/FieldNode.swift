public import BINWire

/// A field in the description of a packet, or the beginning or end of a group of fields.
///
/// A description is a flat list of nodes in wire order. Each byte of the body belongs to exactly one field.
public struct FieldNode: Hashable, Sendable {
    public enum Kind: UInt8, Hashable, Sendable {
        case integer
        case text
        /// A string that carries a 64-bit number.
        case value64
        /// A string that carries a 32-bit number.
        case value32
        /// The number of elements in a list.
        case count
        /// Bytes without a length prefix.
        case bytes
        /// The beginning of a list of integers or strings.
        case beginList
        case endList
        /// The beginning of a list of groups.
        case beginRecords
        case endRecords
        /// The beginning of one group in a list.
        case beginRecord
        case endRecord
        /// The beginning of a group of fields that are shown together.
        case beginGroup
        case endGroup

        @inlinable
        var isText: Bool {
            switch self {
            case .text, .bytes: true
            default: false
            }
        }
    }

    // A description has a node for every field, and often passes from one thread to another. The order of the properties, and the
    // common storage of value and text, make a node 40 instead of 56 bytes long.

    /// The name of the field. Elements of a list have the name of the list.
    public let name: StaticString
    public let kind: Kind
    /// How to interpret the value, for example as a time or as named flags.
    public let meaning: Meaning
    package var form = FieldForm.plain
    /// The offset in the packet at which the field begins. A string begins with its length prefix.
    public package(set) var offset: UInt32
    /// The length of the field in bytes, including its length prefix.
    public let length: UInt32
    /// See ``FieldLabel/enumeration``.
    package var enumeration: UInt16 = 0
    /// The bits of ``value``, or the offset and length of ``text``.
    @usableFromInline
    let content: UInt64

    /// - Parameters:
    ///   - value: the value of an integer or a count.
    ///   - text: the position of a string or of bytes.
    @inline(__always)
    package init(
        _ kind: Kind, _ name: StaticString, _ meaning: Meaning = .plain, offset: Int = 0, end: Int = 0,
        value: Int64 = 0, text: Text = Text()
    ) {
        self.name = name
        self.kind = kind
        self.meaning = meaning
        self.offset = UInt32(truncatingIfNeeded: offset)
        self.length = UInt32(truncatingIfNeeded: end - offset)
        content =
            kind.isText ? UInt64(text.offset) | UInt64(text.length) << 32 : UInt64(bitPattern: value)
    }

    /// The value, if the field is an integer or a count; otherwise 0.
    @inlinable
    public var value: Int64 { kind.isText ? 0 : Int64(bitPattern: content) }

    /// The position of the value, if the field is a string or bytes; otherwise empty.
    @inlinable
    public var text: Text {
        guard kind.isText else { return Text() }
        return Text(offset: UInt32(truncatingIfNeeded: content), length: UInt32(content >> 32))
    }

    /// Whether ``value`` has the bits of a number without a sign.
    @inlinable
    package var isUnsigned: Bool { kind == .value64 && (meaning == .contactID || meaning == .bits) }

    /// Whether the node is a field. Otherwise it begins or ends a list or group.
    @inlinable
    package var isField: Bool { kind.rawValue <= Kind.bytes.rawValue }

    /// Whether the node ends a list or group.
    package var isEnd: Bool { kind == .endList || kind == .endRecords || kind == .endRecord || kind == .endGroup }

    public static func == (left: FieldNode, right: FieldNode) -> Bool {
        left.kind == right.kind && left.meaning == right.meaning && left.form == right.form
            && left.name.description == right.name.description
            && left.offset == right.offset && left.length == right.length && left.content == right.content
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(kind)
        hasher.combine(offset)
        hasher.combine(length)
    }
}
