import BINWire

// The maps that crash servers (UL-49).

extension KeyValues {
    /// The key under which a contact carries the map of its AoR.
    package static let recordKey = "_urec_kvs"
    /// The keys that `mid_registrar` reads as texts, if a map has all but the last one.
    private static let registrarKeys = ["F", "T", "ru", "CID", "Con", "hop"]
    /// Servers parse nested values recursively, and have no limit.
    private static let mostBrackets = 1000

    /// Returns whether a text has one short entry, whose value is a string without escapes. Most maps have only a tag.
    @inline(__always)
    static func isSingleString(_ text: Text, in bytes: RawSpan) -> Bool {
        text.isEmpty
            || (2..<mostBrackets).contains(text.range.count)
                && bytes.uint8(uncheckedAt: text.range.upperBound - 2) == UInt8(ascii: "\"")
                && !bytes.contains(UInt8(ascii: ","), in: text) && !bytes.contains(UInt8(ascii: "\\"), in: text)
    }

    /// Throws an error if a server would crash on the text form of a map.
    package static func checkHarm(_ text: RawSpan) throws(ProductionFailure) { try checkHarm(text, isOfAoR: false) }

    private static func checkHarm(_ text: RawSpan, isOfAoR: Bool) throws(ProductionFailure) {
        guard !text.isEmpty else { return }
        guard let entries = parse(text, other: .integer(0))?.entries else {
            let brackets = (0..<text.byteCount).count { text.uint8(uncheckedAt: $0) | 0x20 == UInt8(ascii: "{") }
            guard brackets > mostBrackets else { return }
            throw .outOfRange(field: "the depth of kv", value: Int64(brackets))
        }
        let isOfRegistrar = registrarKeys.dropLast().allSatisfy { key in entries.contains { $0.key == key } }
        for (key, value) in entries {
            switch value {
            case .integer(let number):
                guard !isOfAoR && (key == "_st" || key == recordKey) || isOfRegistrar && registrarKeys.contains(key)
                else { continue }
                throw .outOfRange(field: ProductionFailure.keyPrefix + key, value: Int64(number))
            case .string(let map) where key == recordKey && !isOfAoR:
                let bytes = Array(map.utf8)
                try unsafe checkHarm(bytes.span.bytes, isOfAoR: true)
            case .string: continue
            }
        }
    }
}
