#if Redis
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

        /// Returns a value in the form of version 1.
        package static func normalised(_ value: String) -> String {
            let bytes = value.utf8
            let tail = bytes.suffix(member.utf8.count + RedisStore.sortKeyLength + 2)
            guard bytes.starts(with: indent.utf8), tail.starts(with: member.utf8) else { return value }
            let object = bytes.dropFirst(RedisStore.sortKeyLength).dropLast(tail.count)
            return String(decoding: Array(tail.dropFirst(member.utf8.count).dropLast(2)) + object, as: UTF8.self) + "}"
        }
    }
#endif
