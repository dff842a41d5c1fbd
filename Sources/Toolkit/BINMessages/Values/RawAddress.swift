import BINWire

/// The memory image of an address structure on the sender's host (Spec/tm.md, source address).
package struct RawAddress: Hashable, Sendable {
    /// The number of the address family on the sender's operating system: on Linux 2 for IPv4 and 10 for IPv6.
    package var family: UInt32
    /// The length of the address in bytes: 4 for IPv4, 16 for IPv6.
    package var length: UInt32
    /// The 16 bytes for the address. With IPv4, the last 12 are undefined memory of the sender.
    package var bytes: [UInt8]

    /// The size of the structure in bytes.
    package static let size: Int32 = 24

    /// Parses the structure. Returns nil unless `source` has 24 bytes and its length field is 4 or 16.
    package init?(_ source: RawSpan) {
        guard source.byteCount == Int(RawAddress.size) else { return nil }
        family = source.uint32(uncheckedAt: 0)
        length = source.uint32(uncheckedAt: 4)
        guard length == 4 || length == 16 else { return nil }
        bytes = (8..<24).map { source.uint8(uncheckedAt: $0) }
    }

    /// The undefined bytes after the address; empty for IPv6.
    package var unused: ArraySlice<UInt8> { bytes[Int(length)...] }

    /// Whether the length is correct for the address family. For unknown families, any length is accepted.
    var isConsistent: Bool { family == 2 ? length == 4 : family != 10 || length == 16 }

    /// The address as text: `192.0.2.1`, or eight groups of hexadecimal digits, with all zeros written out.
    package var text: String {
        if length == 4 { return bytes[..<4].map { "\($0)" }.joined(separator: ".") }
        return stride(from: 0, to: 16, by: 2).map {
            String(UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]), radix: 16)
        }.joined(separator: ":")
    }
}
