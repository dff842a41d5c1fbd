import BINWire

/// The name of a capability, a sharing tag or a command. Names are compared byte for byte (Spec/clusterer.md, CL-45).
///
/// Not a `String`: strings with different bytes can be equal, and peers may send bytes that are not UTF-8.
public struct WireName: Hashable, Sendable {
    public let bytes: [UInt8]

    /// The maximum length of a received name, in bytes. Names in use have up to 25 bytes.
    package static let maximumLength = 128

    public init(bytes: [UInt8]) {
        self.bytes = bytes
    }

    package func isEqual(to other: RawSpan) -> Bool { other.isEqual(bytes) }

    public init(_ text: String) {
        self.bytes = Array(text.utf8)
    }
}

extension WireName: ExpressibleByStringLiteral {
    public init(stringLiteral text: String) {
        self.init(text)
    }
}

extension WireName: Comparable {
    public static func < (left: WireName, right: WireName) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }
}

extension WireName: CustomStringConvertible {
    /// The name as text. Bytes that are not UTF-8 are replaced.
    public var description: String { String(decoding: bytes, as: UTF8.self) }
}
