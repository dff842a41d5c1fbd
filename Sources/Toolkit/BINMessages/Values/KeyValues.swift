import BINWire

/// The key/values of contacts and AoRs: a flat JSON object of strings and 32-bit integers (Spec/usrloc.md, kv).
///
/// The key `_st` holds the sharing tag that owns a contact, and `_urec_kvs` the key/values of the AoR as a string.
/// Other keys belong to other modules.
public struct KeyValues: Hashable, Sendable {
    public enum Value: Hashable, Sendable {
        case string(String)
        case integer(Int32)
    }

    /// The keys and values in the order in which they are sent.
    public private(set) var entries: [(key: String, value: Value)] = []
    /// The received text, if ``entries`` do not have all of it. It is sent and stored in their place (UL-53).
    private(set) var unreadableText: [UInt8]?

    public init() {}

    /// Parses the text form. Returns nil unless `text` is empty, or a flat JSON object without spaces.
    public init?(_ text: RawSpan) {
        guard text.byteCount > 0 else { return }
        guard let entries = KeyValues.parse(text, isTolerant: false)?.entries else { return nil }
        self.entries = entries
    }

    /// Parses the text form as tolerantly as a server (UL-10, UL-12). Leaves out values other than strings and 32-bit
    /// integers, and ignores text after the object. If `text` is not an object, the map has no entries.
    ///
    /// A map that lacks a part of its object keeps the received ``text`` until a key is set.
    public init(received text: RawSpan) {
        guard !text.isEmpty else { return }
        let parsed = KeyValues.parse(text)
        entries = parsed?.entries ?? []
        if parsed?.isComplete != true { unreadableText = text.array }
    }

    /// Whether ``entries`` have all that was received.
    package var isReadable: Bool { unreadableText == nil }

    /// Returns whether the map of a received text is readable.
    package static func isReadable(_ text: RawSpan) -> Bool { isNormal(text) || parse(text)?.isComplete == true }

    /// - Parameter other: takes the place of values that are neither strings nor 32-bit integers; nil to leave them out.
    /// - Returns: the entries, and whether the text has no such values.
    static func parse(
        _ text: RawSpan, isTolerant: Bool = true, other: Value? = nil
    ) -> (entries: [(key: String, value: Value)], isComplete: Bool)? {
        var isComplete = true
        var scanner = JSONScanner(text)
        var entries: [(key: String, value: Value)] = []
        scanner.skipSpaces(if: isTolerant)
        guard scanner.take(UInt8(ascii: "{")) else { return nil }
        scanner.skipSpaces(if: isTolerant)
        if !scanner.take(UInt8(ascii: "}")) {
            repeat {
                scanner.skipSpaces(if: isTolerant)
                guard let key = scanner.string(ofAnyBytes: isTolerant) else { return nil }
                scanner.skipSpaces(if: isTolerant)
                guard scanner.take(UInt8(ascii: ":")) else { return nil }
                scanner.skipSpaces(if: isTolerant)
                if let string = scanner.string(ofAnyBytes: isTolerant) {
                    entries.append((key, .string(string)))
                } else if let integer = scanner.integer() {
                    entries.append((key, .integer(integer)))
                } else if !isTolerant || !scanner.skipValue() {
                    return nil
                } else {
                    isComplete = false
                    if let other { entries.append((key, other)) }
                }
                scanner.skipSpaces(if: isTolerant)
            } while scanner.take(UInt8(ascii: ","))
            guard scanner.take(UInt8(ascii: "}")) else { return nil }
        }
        return isTolerant || scanner.isAtEnd ? (entries, isComplete) : nil
    }

    /// The value of `key`. Setting it to nil removes the key. New keys are appended at the end.
    public subscript(key: String) -> Value? {
        get { entries.first { $0.key == key }?.value }
        set {
            let place = entries.firstIndex { $0.key == key }
            switch (place, newValue) {
            case (let place?, let value?): entries[place].value = value
            case (let place?, nil): entries.remove(at: place)
            case (nil, let value?): entries.append((key, value))
            case (nil, nil): return
            }
            unreadableText = nil
        }
    }

    /// Returns whether both maps have the same keys and values in the same order.
    public static func == (left: KeyValues, right: KeyValues) -> Bool {
        left.unreadableText == right.unreadableText && left.entries.elementsEqual(right.entries) { $0 == $1 }
    }

    public func hash(into hasher: inout Hasher) {
        for entry in entries {
            hasher.combine(entry.key)
            hasher.combine(entry.value)
        }
    }
}
