package import BINFormats
package import BINReplica

/// An open database from which records are read. Calls block the thread.
protocol StoreReader {
    /// Calls `body` with each record, until `body` returns false.
    mutating func forEachRecord(of kind: RecordKind, _ body: (ListedRecord) -> Bool) throws(StoreFailure)
    mutating func contacts(of user: EnteredUser, at time: UInt64) throws(StoreFailure) -> [ListedRecord]
    mutating func page(of kind: RecordKind, _ query: StoreQuery) throws(StoreFailure) -> StoredPage
    mutating func profiles() throws(StoreFailure) -> [ProfileRecord]
    mutating func callCounts() throws(StoreFailure) -> [ProfileLink: Int]
    mutating func pipes() throws(StoreFailure) -> [PipeRecord]
    mutating func currency() throws(StoreFailure) -> StoreCurrency
}

// Reads the records that a mirror wrote, or that an OpenSIPS server wrote into its SQLite database.

extension StoreLocation {
    /// Calls `body` with each contact, until `body` returns false.
    package func forEachContact(_ body: (ListedRecord) -> Bool) throws(StoreFailure) {
        var reader = try openReader()
        try reader.forEachRecord(of: .contacts, body)
    }

    package func forEachDialog(_ body: (ListedRecord) -> Bool) throws(StoreFailure) {
        var reader = try openReader()
        try reader.forEachRecord(of: .dialogs, body)
    }

    /// Returns the contacts of a user at a time, in seconds since 1970.
    package func contacts(of user: EnteredUser, at time: UInt64) throws(StoreFailure) -> [ListedRecord] {
        var reader = try openReader()
        return try reader.contacts(of: user, at: time)
    }

    package func page(of kind: RecordKind, _ query: StoreQuery) throws(StoreFailure) -> StoredPage {
        var reader = try openReader()
        return try reader.page(of: kind, query)
    }

    /// Returns the counters of dialog profiles, and the number of stored calls per profile and value.
    package func profiles() throws(StoreFailure) -> (counters: [ProfileRecord], calls: [ProfileLink: Int]) {
        var reader = try openReader()
        return (try reader.profiles(), try reader.callCounts())
    }

    package func pipes() throws(StoreFailure) -> [PipeRecord] {
        var reader = try openReader()
        return try reader.pipes()
    }

    package func currency() throws(StoreFailure) -> StoreCurrency {
        var reader = try openReader()
        return try reader.currency()
    }

    private func openReader() throws(StoreFailure) -> any StoreReader {
        #if SQLite
            if case .sqlite(let path) = self { return try SQLiteStore(path: path, .reading) }
        #endif
        #if Redis
            if case .redis(let location) = self { return try RedisReader(location) }
        #endif
        throw unsupported
    }
}
