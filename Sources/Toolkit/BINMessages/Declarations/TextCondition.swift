package import BINWire

/// A condition on a text that decides whether other fields are present.
public enum TextCondition: Hashable, Sendable {
    case equals(String)
    case isNone(of: [String])
    case isNotEmpty

    /// Returns whether the bytes of `text` in `source` meet the condition. A text outside of `source` never does.
    package func holds(for text: Text, in source: RawSpan) -> Bool {
        guard let bytes = try? text.bytes(in: source) else { return false }
        switch self {
        case .equals(let expected): return TextCondition.areEqual(bytes, expected)
        case .isNone(let others): return !others.contains { TextCondition.areEqual(bytes, $0) }
        case .isNotEmpty: return !text.isEmpty
        }
    }

    private static func areEqual(_ bytes: RawSpan, _ string: String) -> Bool {
        let utf8 = string.utf8
        guard utf8.count == bytes.byteCount else { return false }
        for (position, byte) in utf8.enumerated() where byte != bytes.uint8(uncheckedAt: position) { return false }
        return true
    }
}

/// Limits for lists whose length the protocol does not limit.
enum PacketCapacity {
    /// Returns how many elements of at least `size` bytes fit into the largest packet.
    static func elements(ofAtLeast size: Int32) -> Int32 { Int32(Framing.maximumLength) / size }
}
