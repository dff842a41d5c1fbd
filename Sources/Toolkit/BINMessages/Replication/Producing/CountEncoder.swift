public import BINWire

/// Writes the record of a count, and leaves a gap for each text. It takes the length of a text, and sets its offset.
///
/// The caller then copies each string straight into its gap. Like ``Decoder``, it must be `@usableFromInline` to be fast.
@usableFromInline
package struct CountEncoder: FieldVisitor {
    var writer: WriteCursor

    @inline(__always) @usableFromInline
    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        try writer.write(value)
    }

    @inline(__always) @usableFromInline
    package mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        value = try writer.writeGap(length: Int(value.length))
    }

    private var refusal: WireError { WireError(.valueOutOfRange, at: 0) }

    // Counts have no other kinds of fields.

    @usableFromInline
    package func fixedText(_: FieldLabel, _: inout Text, size: Int32) throws(WireError) { throw refusal }

    @usableFromInline
    package func value64(_: FieldLabel, _: inout UInt64) throws(WireError) { throw refusal }

    @usableFromInline
    package func value32(_: FieldLabel, _: inout Int32) throws(WireError) { throw refusal }

    @usableFromInline
    package func count(_: FieldLabel, _: inout Int32, atMost: Int32) throws(WireError) { throw refusal }

    @usableFromInline
    package func integers(_: FieldLabel, _: inout [Int32], count: Int32) throws(WireError) { throw refusal }

    @usableFromInline
    package func texts(_: FieldLabel, _: inout TextList, count: Int32) throws(WireError) { throw refusal }

    @usableFromInline
    package func rest(_: FieldLabel, _: inout Text) throws(WireError) { throw refusal }

    @usableFromInline
    package func begin(_: TextCondition, on: StaticString, text: Text) -> Bool { false }

    @usableFromInline
    package func beginRemainder(_: inout Bool) -> Bool { false }

    @usableFromInline
    package func records<Group: FieldGroup>(_: FieldLabel, _: inout [Group], count: Int32?, in: Group.Layout)
        throws(WireError)
    {
        throw refusal
    }
}
