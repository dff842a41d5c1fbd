public import BINWire

extension FieldVisitor where Self: ~Copyable, Self: ~Escapable {
    public mutating func sized<Group: FieldGroup>(
        _ field: FieldLabel, _ value: inout Group, in layout: Group.Layout
    ) throws(WireError) {
        beginGroup(field.name)
        try value.fields(&self, in: layout)
        endGroup()
    }
}

extension Decoder {
    @usableFromInline
    package mutating func sized<Group: FieldGroup>(
        _ field: FieldLabel, _ value: inout Group, in layout: Group.Layout
    ) throws(WireError) {
        let end = try beginSized(layout.framing)
        try value.fields(&self, in: layout)
        try endSized(continuingTo: end, layout.framing)
    }

    /// Reads a size, and limits the decoder to that many bytes. Returns the previous limit.
    mutating func beginSized(_ framing: Framing) throws(WireError) -> Int {
        let (start, end) = (offset, cursor.end)
        let size = Int(try cursor.readInt32())
        guard size >= 0, size <= cursor.remaining else { throw WireError(.countOutOfRange, at: start) }
        cursor = FieldCursor(cursor.bytes, range: offset..<(offset + size), framing: framing)
        return end
    }

    mutating func endSized(continuingTo end: Int, _ framing: Framing) throws(WireError) {
        try finish()
        cursor = FieldCursor(cursor.bytes, range: offset..<end, framing: framing)
    }
}

extension Encoder {
    @usableFromInline
    package mutating func sized<Group: FieldGroup>(
        _ field: FieldLabel, _ value: inout Group, in layout: Group.Layout
    ) throws(WireError) {
        let start = writer.offset
        try writer.write(Int32(0))
        try value.fields(&self, in: layout)
        writer.patch(Int32(truncatingIfNeeded: writer.offset - start - 4), at: start)
    }
}
