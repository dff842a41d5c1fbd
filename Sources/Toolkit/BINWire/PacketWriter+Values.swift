// The same writes for strings and arrays, so that programs need no spans.

extension PacketWriter {
    /// Begins a packet and discards an unfinished one.
    /// - Throws: ``WireError/Code/badCapabilityLength`` if `capability` is empty or does not fit.
    @inlinable
    public mutating func begin(
        capability: String, type: Int32, version: Int16 = 1, framing: Framing = .v2_3
    ) throws(WireError) {
        unsafe try begin(capability: capability.utf8.span.bytes, type: type, version: version, framing: framing)
    }

    /// Appends a length-prefixed string in UTF-8.
    public mutating func write(_ text: String) throws(WireError) { unsafe try write(text.utf8.span.bytes) }

    /// Appends bytes as a length-prefixed string.
    public mutating func write(_ bytes: [UInt8]) throws(WireError) { unsafe try write(bytes.span.bytes) }
}
