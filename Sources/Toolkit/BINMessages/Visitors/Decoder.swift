public import BINWire

/// Reads a message from its bytes.
///
/// For speed, a decoder ignores field names and copies no text. To find the field that could not be read, run a
/// ``Describer`` over the same bytes.
///
/// The visitors and their methods are `@usableFromInline`. Otherwise the compiler does not inline them into the public
/// `fields` of a message, and decoding takes three times the instructions.
@usableFromInline
package struct Decoder: FieldVisitor, ~Copyable, ~Escapable {
    var cursor: FieldCursor

    @inline(__always)
    @_lifetime(copy cursor)
    package init(_ cursor: consuming FieldCursor) { self.cursor = cursor }

    /// Throws an error if bytes are left after the last field.
    @inline(__always)
    package func finish() throws(WireError) {
        guard cursor.isAtEnd else { throw WireError(.trailingBytes, at: cursor.offset) }
    }

    /// The offset of the next unread byte.
    package var offset: Int { cursor.offset }

    @inline(__always)
    @usableFromInline
    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        value = try cursor.readInt32()
    }

    @inline(__always)
    @usableFromInline
    package mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        value = try cursor.readText()
    }

    @usableFromInline
    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) throws(WireError) {
        let offset = cursor.offset
        let text = try cursor.readText()
        guard text.length == UInt32(bitPattern: size) else { throw WireError(.wrongValueSize, at: offset) }
        value = text
    }

    @inline(__always)
    @usableFromInline
    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) throws(WireError) {
        value = try cursor.readValue64()
    }

    @inline(__always)
    @usableFromInline
    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        value = try cursor.readValue32()
    }

    @inline(__always)
    @usableFromInline
    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) throws(WireError) {
        let offset = cursor.offset
        value = try cursor.readInt32()
        guard value >= 0, value <= limit else { throw WireError(.countOutOfRange, at: offset) }
    }

    @usableFromInline
    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) throws(WireError) {
        guard Int(count) <= cursor.remaining / 4 else { throw WireError(.integerPastEnd, at: cursor.offset) }
        values.removeAll(keepingCapacity: true)
        values.reserveCapacity(Int(count))
        for _ in 0..<count { values.append(try cursor.readInt32()) }
    }

    @inline(__always)
    @usableFromInline
    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError) {
        let start = cursor.offset
        for _ in 0..<count { _ = try cursor.readText() }
        values = TextList(extent: Text(start..<cursor.offset), count: count)
    }

    @inline(__always)
    @usableFromInline
    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        if let count {
            values.removeAll(keepingCapacity: true)
            for _ in 0..<count { try record(&values, in: layout) }
        } else {
            try overwrite(&values, in: layout)
            while !cursor.isAtEnd { try record(&values, in: layout) }
        }
    }

    /// Reads records into the places of earlier ones, and removes the rest of those. Appending would cost a call for each.
    @inline(__always)
    private mutating func overwrite<Group: FieldGroup>(
        _ values: inout [Group], in layout: Group.Layout
    ) throws(WireError) {
        guard !values.isEmpty else { return }
        var filled = 0
        defer { if filled < values.count { values.removeLast(values.count - filled) } }
        var places = values.mutableSpan
        while filled < places.count, !cursor.isAtEnd {
            var group = Group()
            try group.fields(&self, in: layout)
            places[filled] = group
            filled &+= 1
        }
    }

    @inline(__always)
    private mutating func record<Group: FieldGroup>(
        _ values: inout [Group], in layout: Group.Layout
    ) throws(WireError) {
        var group = Group()
        try group.fields(&self, in: layout)
        values.append(group)
    }

    @usableFromInline
    package mutating func rest(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        value = try cursor.readBytes(cursor.remaining)
    }

    @inline(__always)
    @usableFromInline
    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        condition.holds(for: text, in: cursor.bytes)
    }

    @inline(__always)
    @usableFromInline
    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool {
        isPresent = !cursor.isAtEnd
        return isPresent
    }
}
