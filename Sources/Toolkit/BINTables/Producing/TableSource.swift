import BINWire

/// The state machine of a producer: its encoded rows, their latest changes, and what each follower gets next.
///
/// A snapshot reads the live table in parts. Changes that are made meanwhile are sent between those parts (TB-9).
package struct TableSource: Sendable {
    package struct Sizes: Sendable {
        /// The maximum size of the entries in one packet, in bytes. A single entry may be larger.
        package var packet = 65_400
        /// The output size in bytes at which ``TableSource/next(for:)`` stops adding packets.
        package var write = 128 << 10
        /// The minimum limit of the log, in bytes. The limit grows with the table, because a snapshot would cost more.
        package var log = 16 << 20

        package init() {}
    }

    /// The state of one follower's connection.
    package struct Feed: Sendable {
        /// Nil if the follower needs a snapshot.
        fileprivate var cursor: RevisionLog.Cursor?
        /// The next slot of a running snapshot.
        fileprivate var slot: Int?
        fileprivate var probe: UInt64
        fileprivate var owesAnswer = true
        /// The revision that the follower has last reported.
        package fileprivate(set) var revision: Int
    }

    private let kind: RowKind
    private let epoch: UInt64
    private let sizes: Sizes
    private var log: RevisionLog
    /// The entry of the row in each slot; empty for a free slot.
    private var entries: [[UInt8]] = []
    private var byteCount = 0
    package private(set) var rowCount = 0

    /// - Parameter epoch: a random number other than 0.
    package init(_ kind: RowKind, epoch: UInt64, sizes: Sizes = Sizes()) {
        self.kind = kind
        self.epoch = epoch
        self.sizes = sizes
        log = RevisionLog(segmentSize: sizes.packet)
    }

    package var revision: Int { log.revision }

    package subscript(slot: Int) -> [UInt8] { entries[slot] }

    // MARK: Writing

    /// Applies a batch as one revision. Returns false if it changes nothing.
    package mutating func commit(_ batch: EntryBatch) -> Bool {
        for slot in batch.removals { clear(slot) }
        var hasChanged = !batch.removals.isEmpty
        var start = 0
        let bytes = batch.bytes
        for (slot, end) in zip(batch.slots, batch.ends) {
            if put(unsafe bytes.span.bytes.extracting(start..<end), in: slot) { hasChanged = true }
            start = end
        }
        if hasChanged { log.endRevision(keeping: max(sizes.log, byteCount)) }
        return hasChanged
    }

    private mutating func clear(_ slot: Int) {
        let former = exchange(&entries[slot], with: [])
        let removal = EntryBatch.removal(of: unsafe former.span.bytes)
        log.append(unsafe removal.span.bytes)
        byteCount -= former.count
        rowCount -= 1
    }

    /// Returns false if the slot already has this entry.
    private mutating func put(_ entry: RawSpan, in slot: Int) -> Bool {
        if slot == entries.count { entries.append([]) }
        guard !entry.isEqual(entries[slot]) else { return false }
        // Equal keys can differ in their bytes, as Unicode texts do. Followers compare the bytes (TB-5).
        if !entries[slot].isEmpty, !Self.haveSameKey(entry, entries[slot]) { clear(slot) }
        if entries[slot].isEmpty { rowCount += 1 }
        byteCount += entry.byteCount - entries[slot].count
        entries[slot].removeAll(keepingCapacity: entries[slot].capacity <= 2 * entry.byteCount)
        entries[slot].append(entry)
        log.append(entry)
        return true
    }

    private static func haveSameKey(_ entry: RawSpan, _ other: [UInt8]) -> Bool {
        let end = EntryBatch.endOfKey(in: entry)
        return entry.extracting(first: end).isEqual(unsafe other.span.bytes.extracting(first: end))
    }

    // MARK: Followers

    /// Takes a packet of a follower. Its feed is nil until it has sent FOLLOW.
    /// - Throws: the reason for a REFUSAL.
    package mutating func receive(_ bytes: RawSpan, for feed: inout Feed?) throws(TableFault) {
        switch (try TablePacket(bytes), feed) {
        case (.follow(let wanted, let position, let probe)?, nil):
            if let wanted, wanted != kind { throw TableFault("the producer has the table \(kind), and not \(wanted)") }
            log.isRecording = true
            let cursor = position.epoch == epoch ? log.cursor(after: position.revision) : nil
            feed = Feed(cursor: cursor, probe: probe, revision: cursor?.revision ?? 0)
        case (.probe(let revision, let probe)?, .some):
            feed?.revision = revision
            feed?.probe = probe
            feed?.owesAnswer = true
        case (nil, .some): break
        default: throw TableFault("a follower must send one FOLLOW, and then only PROBE packets")
        }
    }

    /// Returns the next packets for a follower; none if the follower is up to date.
    package func next(for feed: inout Feed) -> [UInt8] {
        var output: [UInt8] = []
        var cursor = feed.cursor.flatMap { log.has($0) ? $0 : nil } ?? beginSnapshot(for: &feed, into: &output)
        defer { feed.cursor = cursor }
        while log.read(at: &cursor, into: &output) {
            // The rest of this function needs a follower that has received every revision.
            guard output.count < sizes.write || cursor.revision == revision else { return output }
        }
        if let slot = feed.slot { feed.slot = appendRows(from: slot, to: &output) }
        if feed.slot == nil, exchange(&feed.owesAnswer, with: false) {
            TablePacket.current(revision: revision, rowCount: rowCount, probe: feed.probe).append(to: &output)
        }
        return output
    }

    private func beginSnapshot(for feed: inout Feed, into output: inout [UInt8]) -> RevisionLog.Cursor {
        let position = TablePosition(epoch: epoch, revision: revision)
        TablePacket.snapshot(kind, position, rowCount: rowCount).append(to: &output)
        feed.slot = 0
        feed.owesAnswer = true
        return log.head
    }

    /// Appends some packets of a snapshot. Returns the next slot; nil after the last one.
    private func appendRows(from first: Int, to output: inout [UInt8]) -> Int? {
        let update = TablePacket.update(previous: revision, revision: revision, continues: false, entries: [])
        let limit = output.count + sizes.write
        var slot = first
        var rows: [UInt8] = []
        rows.reserveCapacity(min(byteCount, sizes.packet))
        output.reserveCapacity(output.count + min(byteCount, sizes.write + sizes.packet) + 1000)
        while slot < entries.count, output.count < limit {
            rows.removeAll(keepingCapacity: true)
            while slot < entries.count, rows.isEmpty || rows.count + entries[slot].count <= sizes.packet {
                rows += entries[slot]
                slot += 1
            }
            if !rows.isEmpty { update.append(to: &output, entries: unsafe rows.span.bytes) }
        }
        return slot < entries.count ? slot : nil
    }
}
