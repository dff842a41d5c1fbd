public import BINWire

/// Writes a message into a packet. `source` contains the texts of the message: a received packet, or a `TextArena`.
@usableFromInline
package struct Encoder: FieldVisitor, ~Copyable, ~Escapable {
    let source: RawSpan
    var writer: WriteCursor

    /// Creates an encoder that appends at the cursor of a writer. Store its ``writer`` there afterwards.
    @inline(always)
    @_lifetime(copy source)
    init(source: RawSpan, writer: WriteCursor) {
        self.source = source
        self.writer = writer
    }

    @inline(__always)
    @usableFromInline
    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        try writer.write(value)
    }

    @inline(__always)
    @usableFromInline
    package mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        try writer.write(value, in: source)
    }

    @usableFromInline
    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) throws(WireError) {
        guard value.length == UInt32(bitPattern: size) else { throw WireError(.wrongValueSize, at: writer.offset) }
        try writer.write(value, in: source)
    }

    @inline(__always)
    @usableFromInline
    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) throws(WireError) {
        try writer.writeValue(value)
    }

    @inline(__always)
    @usableFromInline
    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        try writer.writeValue(UInt32(bitPattern: value))
    }

    @inline(__always)
    @usableFromInline
    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) throws(WireError) {
        guard value >= 0, value <= limit else { throw WireError(.countOutOfRange, at: writer.offset) }
        try writer.write(value)
    }

    @usableFromInline
    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) throws(WireError) {
        for value in values { try writer.write(value) }
    }

    @inline(__always)
    @usableFromInline
    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError) {
        if count > 0 { writer = try Self.write(values, in: source, at: writer) }
    }

    /// Takes the cursor as a value, so that the encoder can stay in registers.
    @inline(never)
    private static func write(_ list: TextList, in source: RawSpan, at start: WriteCursor) throws(WireError)
        -> WriteCursor
    {
        var cursor = start
        for text in try list.texts(in: source) { try cursor.write(text, in: source) }
        return cursor
    }

    @inline(__always)
    @usableFromInline
    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        guard !values.isEmpty else { return }
        // A subscript of the array would check its uniqueness for each record.
        var records = values.mutableSpan
        for index in records.indices { try records[index].fields(&self, in: layout) }
    }

    @usableFromInline
    package mutating func rest(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        try writer.writeRaw(try value.bytes(in: source))
    }

    @usableFromInline
    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        condition.holds(for: text, in: source)
    }

    @inline(__always)
    @usableFromInline
    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool { isPresent }
}
