import BINFormats

// The objects and lists in the report of an agent. They come from a peer, so their length is limited.

extension JSONValue {
    /// The largest number of names that are read in each object or list.
    private static let limit = 256

    static func sorted(_ members: [String: JSONValue]) -> JSONValue {
        .object(members.sorted { $0.key < $1.key }.map { ($0, $1) })
    }

    static func texts(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

    /// The first strings of an array.
    var boundedTexts: [String] { (array ?? []).prefix(Self.limit).compactMap(\.string) }

    func texts(of name: String) -> [String] { self[name]?.boundedTexts ?? [] }

    func members(of name: String) -> [String: JSONValue] {
        guard case .object(let members)? = self[name] else { return [:] }
        return Dictionary(members.prefix(Self.limit).map { ($0, $1) }) { first, _ in first }
    }
}
