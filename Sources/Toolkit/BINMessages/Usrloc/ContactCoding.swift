public import BINWire

// Most packets in a cluster carry contacts. These functions do the same as those of `Message`, but they are not
// generic, so that callers in other modules get specialized code too.

extension ContactInsert {
    public mutating func decode(
        _ bytes: RawSpan, range: Range<Int>, in layout: ContactLayout
    ) throws(WireError) {
        try decodeBody(bytes, range: range, in: layout)
    }

    public mutating func encode(
        from source: RawSpan, in layout: ContactLayout, into writer: inout PacketWriter
    ) throws(WireError) {
        try encodeBody(from: source, in: layout, into: &writer)
    }
}

extension ContactUpdate {
    public mutating func decode(
        _ bytes: RawSpan, range: Range<Int>, in layout: ContactLayout
    ) throws(WireError) {
        try decodeBody(bytes, range: range, in: layout)
    }

    public mutating func encode(
        from source: RawSpan, in layout: ContactLayout, into writer: inout PacketWriter
    ) throws(WireError) {
        try encodeBody(from: source, in: layout, into: &writer)
    }
}
