package import BINWire

/// The layouts of the key-value store cachedb_local (Spec/cachedb_local.md).
package enum CachedbLocalLayout: UInt8, WireLayout {
    /// CDB-A, 3.0, 3.1.0–3.1.12, 3.2.0–3.2.9, 3.3.0–3.3.2: sync chunks have the expiry in seconds since the sender
    /// started.
    case a
    /// CDB-B, all later releases: sync chunks have the remaining lifetime.
    case b

    package var name: String { lettered("CDB-") }

    package var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(3, 0), .series(3, 1, 0...12), .series(3, 2, 0...9), .series(3, 3, 0...2))
        case .b:
            ReleaseSet(
                .series(3, 1, 13...), .series(3, 2, 10...), .series(3, 3, 3...), .from((3, 4), through: (4, 1)))
        }
    }

    func identity(type: Int32) -> MessageIdentity {
        .packet("cachedb-local-repl", type: type, version: 1, routing: .trailer)
    }
}

/// The message that stores an entry in the cache (Spec/cachedb_local.md, type 1).
package struct CacheInsert: Message {
    package static let name: StaticString = "REPL_CACHE_INSERT"

    /// The name of the cache collection; `default` if none is configured.
    package var collection = Text()
    package var key = Text()
    package var value = Text()
    package var expires: Int32 = 0

    package init() {}

    package static func identity(in layout: CachedbLocalLayout) -> MessageIdentity? { layout.identity(type: 1) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: CachedbLocalLayout) throws(WireError) {
        try visitor.text("collection", &collection, .plain, "name of the collection")
        try visitor.text("attr", &key, .plain, "key of the entry")
        try visitor.text("value", &value, .plain, "value of the entry; integers in decimal")
        try visitor.integer("expires", &expires, .seconds, "lifetime in seconds, 0 without limit")
    }
}

/// The message that removes an entry from the cache (Spec/cachedb_local.md, type 2).
package struct CacheRemove: Message {
    package static let name: StaticString = "REPL_CACHE_REMOVE"

    package var collection = Text()
    package var key = Text()

    package init() {}

    package static func identity(in layout: CachedbLocalLayout) -> MessageIdentity? { layout.identity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: CachedbLocalLayout) throws(WireError) {
        try visitor.text("collection", &collection, .plain, "name of the collection")
        try visitor.text("attr", &key, .plain, "key of the entry")
    }
}

/// The content of a sync chunk: one entry of the cache (Spec/cachedb_local.md, sync).
package struct CacheSyncChunk: Message {
    package static let name: StaticString = "sync-chunk"

    package var collection = Text()
    package var key = Text()
    package var value = Text()
    /// The expiry, in seconds after the start of the sender (CDB-A) or after the sync (CDB-B); 0 for none.
    package var expires: Int32 = 0

    package init() {}

    package static func identity(in layout: CachedbLocalLayout) -> MessageIdentity? {
        .chunk("cachedb-local-repl", version: 1)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: CachedbLocalLayout) throws(WireError) {
        try visitor.text("collection", &collection, .plain, "name of the collection")
        try visitor.text("attr", &key, .plain, "key of the entry")
        try visitor.text("value", &value, .plain, "value of the entry; integers in decimal")
        if layout == .a {
            try visitor.integer(
                "expires", &expires, .senderUptime,
                "seconds from the start of the sender to the expiry, 0 without limit")
        } else {
            try visitor.integer("expires", &expires, .seconds, "remaining lifetime in seconds, 0 without limit")
        }
    }
}
