package import BINFormats
import BINMessages
package import BINReplica

// Reads the records that a mirror wrote, or that an OpenSIPS server wrote into its SQLite database.

extension StoreLocation {
    /// Calls `body` with each contact, until `body` returns false.
    package func forEachContact(_ body: (ListedRecord) -> Bool) throws(StoreFailure) {
        #if SQLite
            if case .sqlite(let path) = self {
                return try SQLiteStore(path: path, .reading).forEachContact { body(ListedRecord($0, node: nil)) }
            }
        #endif
        try forEachInRedis(.contacts, body)
    }

    package func forEachDialog(_ body: (ListedRecord) -> Bool) throws(StoreFailure) {
        #if SQLite
            if case .sqlite(let path) = self {
                return try SQLiteStore(path: path, .reading).forEachDialog { body(ListedRecord($0)) }
            }
        #endif
        try forEachInRedis(.dialogs, body)
    }

    /// Returns the contacts of a user at a time, in seconds since 1970.
    package func contacts(of user: EnteredUser, at time: UInt64) throws(StoreFailure) -> [ListedRecord] {
        #if SQLite
            if case .sqlite(let path) = self {
                return try SQLiteStore(path: path, .reading).contacts(of: user, at: time)
            }
        #endif
        #if Redis
            if case .redis = self {
                var reader = try redisReader()
                return try reader.contacts(of: user, at: time)
            }
        #endif
        throw unsupported
    }

    package func page(of kind: RecordKind, _ query: StoreQuery) throws(StoreFailure) -> StoredPage {
        #if SQLite
            if case .sqlite(let path) = self { return try SQLiteStore(path: path, .reading).page(of: kind, query) }
        #endif
        #if Redis
            if case .redis = self {
                var reader = try redisReader()
                return try reader.page(of: kind, query)
            }
        #endif
        throw unsupported
    }

    /// Returns the counters of dialog profiles, and the number of stored calls per profile and value.
    package func profiles() throws(StoreFailure) -> (counters: [ProfileRecord], calls: [ProfileLink: Int]) {
        #if SQLite
            if case .sqlite(let path) = self {
                let store = try SQLiteStore(path: path, .reading)
                return (try store.profiles(), try store.callCounts())
            }
        #endif
        #if Redis
            if case .redis = self {
                var reader = try redisReader()
                return (try reader.profiles(), try reader.callCounts())
            }
        #endif
        throw unsupported
    }

    package func pipes() throws(StoreFailure) -> [PipeRecord] {
        #if SQLite
            if case .sqlite(let path) = self { return try SQLiteStore(path: path, .reading).pipes() }
        #endif
        #if Redis
            if case .redis = self {
                var reader = try redisReader()
                return try reader.pipes()
            }
        #endif
        throw unsupported
    }

    private func forEachInRedis(_ kind: RecordKind, _ body: (ListedRecord) -> Bool) throws(StoreFailure) {
        #if Redis
            if case .redis = self {
                var reader = try redisReader()
                return try reader.forEach(kind) { json in ListedRecord(json: json).map(body) ?? true }
            }
        #endif
        throw unsupported
    }

    #if Redis
        private func redisReader() throws(StoreFailure) -> RedisReader {
            guard case .redis(let location) = self else { throw unsupported }
            return try RedisReader(location)
        }
    #endif
}
