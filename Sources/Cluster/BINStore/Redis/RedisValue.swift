#if Redis
    import BINFormats
    import Phrases

    /// The two forms of a stored record. In both, its JSON object begins after 35 bytes.
    ///
    /// In version 1, these bytes are the sort key. In version 2 they are spaces, so that the whole value is JSON, and the
    /// sort key is the last member of the object. The scripts read both forms, too.
    package enum RedisValue {
        private static let indent = String(repeating: " ", count: RedisStore.sortKeyLength)
        private static let member = #","sortKey":""#

        package static func text(sortKey: String, object: String, version: Int) -> String {
            version == 1 ? sortKey + object : indent + object.dropLast() + member + sortKey + #""}"#
        }

        /// Returns a value in the form of version 1. A script may have written it again with other spaces.
        package static func normalised(_ value: String) -> String {
            let bytes = value.utf8
            let tail = bytes.suffix(member.utf8.count + RedisStore.sortKeyLength + 2)
            guard bytes.starts(with: indent.utf8), tail.starts(with: member.utf8) else {
                return reparsed(value) ?? value
            }
            let object = bytes.dropFirst(RedisStore.sortKeyLength).dropLast(tail.count)
            return String(decoding: Array(tail.dropFirst(member.utf8.count).dropLast(2)) + object, as: UTF8.self) + "}"
        }

        private static func reparsed(_ value: String) -> String? {
            guard value.first?.isNumber != true, case .object(let members)? = try? JSONParser.parse(Array(value.utf8)),
                let key = members.first(where: { $0.name == "sortKey" })?.value.string,
                key.utf8.count == RedisStore.sortKeyLength
            else { return nil }
            return key + JSONValue.object(members.filter { $0.name != "sortKey" }).text
        }

        /// Returns the JSON object in a value of version 1; nil if the value has none.
        static func object(in value: String) -> String? {
            let object = value.utf8.dropFirst(RedisStore.sortKeyLength)
            let hasKey = value.utf8.first.map { $0 != UInt8(ascii: "{") } == true
            return hasKey && object.first == UInt8(ascii: "{") ? String(decoding: object, as: UTF8.self) : nil
        }

        static func failure(unreadable count: Int) -> StoreFailure {
            StoreFailure("Redis has \(count.counted("record")) in a newer or foreign form")
        }
    }
#endif
