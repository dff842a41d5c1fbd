/// One write to the file of a ledger (HE-11). Both lists have the form of the entries in a page.
package struct LedgerBatch: Hashable, Sendable {
    /// The entries that have ended. A reader takes these first.
    package var forgotten: [UInt8]
    package var entries: [UInt8]
    /// The number of the latest batches, including this one, that have the whole ledger; nil if all earlier ones are needed.
    package var keeps: Int?

    package init(forgotten: [UInt8] = [], entries: [UInt8] = []) {
        (self.forgotten, self.entries) = (forgotten, entries)
    }

    /// Whether writing this batch would change nothing.
    package var isEmpty: Bool { forgotten.isEmpty && entries.isEmpty && keeps == nil }
}

/// Builds the batches for the file of a ledger.
///
/// The file only grows at its end, because a change in place would write two pages of the disk for one entry. Once much of it is
/// outdated, a *round* adds all entries again, a part with each batch. Earlier batches are then deleted.
struct LedgerSaving: Sendable {
    private struct Round {
        /// The hash of the next group.
        var next: UInt32 = 0
        var batches = 0
        var entries = 0
    }

    private var changed: [RecordID] = []
    private var forgotten: [UInt8] = []
    /// The number of entries in the file, including outdated ones.
    private var saved = 0
    private var round: Round?
    /// Whether the next batch replaces all earlier ones. Changes need not be noted until then.
    private var beginsAnew = false
    /// Whether the file lacks entries until the round ends.
    private(set) var isPartial = false

    /// The largest numbers of entries and bytes that wait. Beyond them, the file begins anew.
    private static let limits = (changes: 200_000, forgotten: 32 << 20)
    /// The least number of entries that a round adds to a batch.
    private static let step = 2000

    /// Begins a file anew.
    init() { (round, beginsAnew, isPartial) = (Round(), true, true) }

    /// Continues a file with a number of entries.
    init(after saved: Int) { self.saved = saved }

    mutating func noteChange(of id: RecordID) {
        guard !beginsAnew else { return }
        changed.append(id)
        if changed.count > Self.limits.changes { self = LedgerSaving() }
    }

    mutating func noteRemoval(of entry: @autoclosure () -> LedgerEntry) {
        guard !beginsAnew else { return }
        entry().append(to: &forgotten, forOwnUse: true)
        saved += 1
        if forgotten.count > Self.limits.forgotten { self = LedgerSaving() }
    }

    mutating func takeBatch(of entries: PackedEntries, count: Int) -> LedgerBatch {
        var batch = LedgerBatch(forgotten: exchange(&forgotten, with: []))
        var added = 0
        for id in exchange(&changed, with: []) {
            guard let place = entries.place(of: id) else { continue }
            entries.encodable(at: place).append(to: &batch.entries, forOwnUse: true)
            added += 1
        }
        if exchange(&beginsAnew, with: false) { batch.keeps = 1 }
        if round == nil, saved > count * 3 / 2 + Self.step { round = Round() }
        guard var current = round.take() else {
            saved += added
            return batch
        }
        let rest = entries.forEach(from: current.next, limit: Self.step + 2 * added) { place in
            entries.encodable(at: place).append(to: &batch.entries, forOwnUse: true)
            added += 1
        }
        (current.batches, current.entries) = (current.batches + 1, current.entries + added)
        if let rest {
            current.next = rest
            (round, saved) = (current, saved + added)
        } else {
            (batch.keeps, saved, isPartial) = (current.batches, current.entries, false)
        }
        return batch
    }
}
