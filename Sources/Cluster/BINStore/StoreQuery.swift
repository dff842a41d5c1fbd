package import BINFormats

/// Selects records of a store, in pages.
package struct StoreQuery: Sendable {
    /// A part of the address of record, contact or Call-ID; for dialogs, of the Call-ID or the addresses of both sides. If it
    /// is empty, all records are selected.
    package var text: String
    /// The position at which the previous page ended; nil for the first page.
    package var position: String?
    package var limit: Int
    /// The time in seconds since 1970. Records that have expired are left out.
    package var time: UInt64

    package init(_ text: String = "", after position: String? = nil, limit: Int, at time: UInt64) {
        self.text = text
        self.position = position
        self.limit = limit
        self.time = time
    }
}

/// A part of the records of a store.
package struct StoredPage: Sendable {
    package var records: [ListedRecord] = []
    /// The position to continue from; nil after the last page.
    package var next: String?
}
