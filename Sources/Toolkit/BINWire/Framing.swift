/// The three generations of BIN framing. They differ in header, string lengths and size limits (Spec/framing.md).
@frozen
public enum Framing: UInt8, Hashable, Sendable, CaseIterable {
    /// OpenSIPS 2.1: one packet per UDP datagram, CRC-32 instead of a length, no version, 32-bit string lengths.
    case v2_1
    /// OpenSIPS 2.2: TCP, 16-bit length and version each followed by two undefined bytes, 32-bit string lengths.
    case v2_2
    /// OpenSIPS 2.3 and later: TCP or TLS, 32-bit length, 16-bit version, 16-bit string lengths.
    case v2_3

    /// The first four bytes of every packet, `P4CK`, as a little-endian number.
    @inlinable
    public static var magic: UInt32 { 0x4B43_3450 }

    /// The maximum packet size in bytes of releases up to 3.6.
    @inlinable
    public static var maximumLength: Int { 65535 }

    /// The maximum packet size in bytes since 4.0: 20 bytes less than before, because a relay may append five integers.
    @inlinable
    package static var maximumLengthSince4_0: Int { 65515 }

    /// The maximum UDP payload over IPv4 in bytes.
    public static let maximumDatagram = 65507

    /// The number of bytes before the capability name.
    @inlinable
    package var fixedHeaderSize: Int {
        switch self {
        case .v2_1, .v2_3: 12
        case .v2_2: 16
        }
    }

    /// The minimum packet size in bytes: the fixed header, a capability name of one byte, and the type. In 2.1 it is
    /// one byte more, because receivers of 2.1 drop datagrams under 18 bytes.
    @inlinable
    package var minimumLength: Int {
        switch self {
        case .v2_1: 18
        case .v2_2: 21
        case .v2_3: 17
        }
    }

    /// The size of the length field before each string, in bytes.
    @inlinable
    package var textLengthSize: Int { self == .v2_3 ? 2 : 4 }

    /// The number of bytes up to the end of the length field. Meaningless in 2.1, which has no such field.
    @inlinable
    package var lengthPrefixSize: Int { self == .v2_3 ? 8 : 6 }
}

extension Framing: CustomStringConvertible {
    public var description: String {
        switch self {
        case .v2_1: "2.1"
        case .v2_2: "2.2"
        case .v2_3: "2.3"
        }
    }
}
