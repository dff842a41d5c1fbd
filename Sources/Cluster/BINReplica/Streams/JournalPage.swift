/// The changes that began at one server, as its agent passes them to a peer (PG-19).
package struct JournalPage: Sendable {
    /// The place from which the peer goes on.
    package var run: UInt64
    package var next: UInt64
    /// The time of the answer.
    package var time: ReplicaTime
    /// The time up to which wanted changes are not in the journal; nil if it has all.
    package var lostUntil: ReplicaTime?
    /// The milliseconds for which the answer has waited for a change.
    package var waited: UInt32 = 0
    package var hasMore = false
    private var frames: [UInt8] = []
    /// The changes of a page that was received.
    package private(set) var changes = ChangeList()

    /// What a peer asks for.
    package struct Request: Sendable {
        package var run: UInt64 = 0
        package var next: UInt64 = 0
        /// The milliseconds since the time from which changes are wanted, if the journal does not continue the place.
        package var age: UInt64 = 0
        /// Whether the peer only keeps its place near the end, in case its copy turns out to have a gap.
        package var skips = false

        package init() {}
    }

    package var isEmpty: Bool { frames.isEmpty && lostUntil == nil && !hasMore }

    /// Reads the changes of a node.
    /// - Parameter limit: the largest size of the changes, in bytes.
    package init(
        for request: Request, of kind: ClusterRecord.Kind, node: Int32, in journal: ChangeJournal, limit: Int,
        at now: ReplicaTime
    ) {
        (run, next, time) = (journal.run, request.next, now)
        if !journal.continues(ChangeCursor(run: request.run, position: next, time: now), of: [kind]) {
            let since = now.earlier(by: request.age)
            next = journal.position(of: kind, at: since)
            if case let start = journal.start(of: kind) ?? now, start > since { lostUntil = start }
        }
        guard !request.skips else {
            next = max(next, journal.position(of: kind, at: now.earlier(by: PeerProgress.gapMargin)))
            return
        }
        let pages = journal.pages(of: [kind], after: next, upTo: journal.end)
        for page in pages where !hasMore { read(page, of: node, limit: limit) }
        if !hasMore { hasMore = !journal.pages(of: [kind], after: next, upTo: journal.end).isEmpty }
    }

    private mutating func read(_ page: ChangeJournal.Page, of node: Int32, limit: Int) {
        for index in Int(max(next, page.start) - page.start)..<page.changes.count {
            let (change, details) = page.changes[index]
            if details.node == node, !details.wasFound, change.record != nil {
                let start = frames.count
                // The former state of a call can be large, and the peer usually has it.
                let previous = change.record?.kind == .contact ? details.previous : nil
                ChangeFrame.append(
                    change, ChangeDetails(time: details.time, previous: previous, isReplaced: details.isReplaced),
                    to: &frames)
                if frames.count > limit {
                    frames.removeLast(frames.count - start)
                    hasMore = start > 0
                    if hasMore { return }
                    lostUntil = details.time
                }
            }
            next = page.start + UInt64(index) + 1
        }
    }

    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        for number in [run, next, time.milliseconds, lostUntil?.milliseconds ?? 0] { bytes.put(number) }
        for number in [waited, hasMore ? 1 : 0] { bytes.put(number) }
        return bytes + frames
    }

    /// Returns nil if the bytes are damaged.
    package init?(_ bytes: [UInt8]) {
        var reader = FrameReader(bytes, bytes.indices)
        (run, next, time) = (reader.number(), reader.number(), reader.time())
        if case let lost = reader.time(), lost.milliseconds > 0 { lostUntil = lost }
        (waited, hasMore) = (reader.number(), (reader.number() as UInt32) & 1 != 0)
        var (rest, list) = (Array(bytes[reader.position...]), ChangeList())
        guard !reader.isDamaged, ChangeFrame.take(from: &rest, { list.append($0.change, $0.details) }), rest.isEmpty
        else { return nil }
        changes = list
    }

    /// Moves all times to another clock.
    /// - Parameter offset: the milliseconds by which that clock is ahead.
    package mutating func shift(by offset: Int64) {
        func moved(_ time: ReplicaTime) -> ReplicaTime {
            offset < 0 ? time.earlier(by: offset.magnitude) : time.advanced(by: offset.magnitude)
        }
        (time, lostUntil) = (moved(time), lostUntil.map(moved))
        var details = changes.details
        for index in details.indices { details[index].time = moved(details[index].time) }
        changes = ChangeList(changes.changes, details)
    }
}
