/// The progress of a mirror.
package struct MirrorStatus: Hashable, Sendable {
    /// The number of successful record writes.
    package var written: UInt64 = 0
    /// The number of records that were skipped because the store can never accept them.
    package var refused: UInt64 = 0
    /// The number of records waiting to be written.
    package var waiting = 0
    /// The last error of the store; nil after a successful write.
    package var failure: StoreFailure?
    /// The kinds of records whose first sync is completely written.
    package var synced: Set<RecordKind> = []
    /// The number of stored records that were kept, for each kind whose first sync was suspiciously small.
    package var kept: [RecordKind: Int] = [:]

    package init() {}
}
