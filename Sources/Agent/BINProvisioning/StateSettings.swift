/// The key `state` of a configuration file or a plan: the shared values for the routing script of the server.
package struct StateSettings: Hashable, Sendable {
    /// The id of the cache that gets the values, as `cache_fetch` names it.
    package var cache = "local"
    /// The beginning of each key in the cache.
    package var prefix = "cluster/"

    /// Returns nil for `off`.
    init?(_ item: YAMLValue) throws(ProvisioningError) {
        guard item.isMapping else {
            guard !item.isNull, try item.flag() else { return nil }
            return
        }
        try item.forEach(StateKey.self, of: "state") { (key, value) throws(ProvisioningError) in
            let text = try value.text()
            guard (1...64).contains(text.utf8.count), text.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
                throw value.error("\(key) needs 1 to 64 characters of ASCII, without spaces")
            }
            if key == .cache { cache = text } else { prefix = text }
        }
    }
}
