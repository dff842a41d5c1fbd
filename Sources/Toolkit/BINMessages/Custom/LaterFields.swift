/// The fields that a later version has added to a message or a growing struct, as the bytes that were received.
///
/// A program that forwards messages keeps them with ``FieldCoder/keepLaterFields(in:)``.
public struct LaterFields: Hashable, Sendable {
    /// The version of the sender.
    var version: Int16 = 0
    /// The version of the declaration that has read the fields before these.
    var knownVersion: Int16 = 0
    var bytes: [UInt8] = []

    /// Creates a value without fields.
    public init() {}

    /// Whether the sender had no later version.
    public var isEmpty: Bool { version == 0 }
}
