/// One stream of a ``ChangeJournal`` (PG-3 to PG-6). It does no I/O and reads no clock.
///
/// ```
///                    ┌── the journal continues the cursor ──► REPLAY ─────────┐
///  NEEDS A STATE ────┼── no cursor ─────────────────────────────────────────► STATE ──► mark ──► LIVE
///       ▲            └── otherwise ──► reset, and the calls that have ended ──┘                   │
///       └───────────────────────── the journal has forgotten the position ────────────────────────┘
/// ```
package struct JournalReader: Sendable {
    package typealias Kind = ClusterRecord.Kind
    private typealias Gaps = [Kind: (gap: ClusterGap, since: ReplicaTime)]

    /// The journal's end when the stream began, and the state at that position.
    private struct Opening {
        let position: UInt64
        let time: ReplicaTime
        let gaps: Gaps
        /// Nil if the reader has the records.
        var state: ReplicaDifference?
    }

    package let kinds: [Kind]
    package private(set) var needsState = true
    /// The place after the latest change; nil until the first state is complete.
    private var cursor: ChangeCursor?
    private let wantsCopy: Bool
    private var run: UInt64 = 0
    private var position: UInt64 = 0
    private var opening: Opening?
    private var prelude = ChangeList()
    private var pages: ArraySlice<ChangeJournal.Page> = []
    private var gaps: Gaps = [:]
    private var lastMark: ClusterChange?

    /// The most by which the clocks of two agents may differ without a loss of calls, in milliseconds.
    static let clockTolerance: UInt64 = 10_000

    /// - Parameter wantsCopy: whether a stream that continues also gets the records, as silent changes.
    package init(of kinds: [Kind], after cursor: ChangeCursor?, wantsCopy: Bool) {
        (self.kinds, self.cursor, self.wantsCopy) = (kinds, cursor, wantsCopy)
    }

    /// - Parameter replica: the records at the end of the journal.
    package mutating func begin(with replica: Replica, at journal: ChangeJournal) {
        (needsState, run, position, gaps) = (false, journal.run, journal.end, [:])
        var (common, isWanted) = (ChangeDetails(time: replica.time, wasFound: true), true)
        if let cursor, journal.continues(cursor, of: kinds) {
            (position, common.isSilent, isWanted) = (cursor.position, true, wantsCopy)
        } else if let lost = cursor?.adrift {
            (cursor, common.cursor, common.notBefore) = (lost, lost, lost.time)
            var reset = ChangeDetails(time: replica.time, notBefore: lost.time)
            (reset.cursor, reset.isReset) = (lost, true)
            prelude.append(.stale(ClusterGap("the agent does not have the changes after the cursor")), reset)
            let start = max(lost.time.milliseconds, Self.clockTolerance) - Self.clockTolerance
            for (change, var details) in kinds.contains(.dialog)
                ? journal.endedCalls(since: ReplicaTime(milliseconds: start)) : ChangeList()
            {
                details.cursor = lost
                prelude.append(change, details)
            }
        }
        var present: Gaps = [:]
        for kind in kinds {
            guard let (mark, details) = journal.mark(of: kind), case .stale(let gap) = mark else { continue }
            present[kind] = (gap, min(details.notBefore ?? details.time, cursor?.time ?? details.time))
        }
        let state = ReplicaDifference(from: Replica(replica.configuration), to: replica, of: kinds, details: common)
        opening = Opening(position: journal.end, time: replica.time, gaps: present, state: isWanted ? state : nil)
    }

    /// Takes the next pages. This is quick, so the journal may be locked meanwhile.
    package mutating func take(from journal: ChangeJournal) {
        let last = opening?.position ?? journal.end
        guard !needsState, pages.isEmpty, position < last else { return }
        guard journal.continues(ChangeCursor(run: run, position: position, time: .init(seconds: 0)), of: kinds) else {
            (needsState, opening, cursor) = (true, nil, cursor?.adrift)
            return
        }
        pages = journal.pages(of: kinds, after: position, upTo: last)[...]
        if pages.isEmpty { position = last }
    }

    /// Returns the next changes, which may be none; nil if nothing is to do until the journal grows.
    package mutating func next() -> ChangeList? {
        if !prelude.isEmpty { return exchange(&prelude, with: ChangeList()) }
        if !pages.isEmpty {
            var list = ChangeList()
            list.reserve(pages[pages.startIndex].changes.count)
            while list.count < 1024, let page = pages.popFirst() { pass(page, into: &list) }
            return list
        }
        guard position == opening?.position else { return nil }
        if let changes = opening?.state?.next() { return ChangeList(changes, opening?.state?.details ?? []) }
        guard let opening = opening.take() else { return nil }
        gaps = opening.gaps
        var details = ChangeDetails(time: opening.time, notBefore: earliestGap)
        cursor = ChangeCursor(run: run, position: position, time: earliestGap ?? opening.time)
        (details.cursor, details.endsState, lastMark) = (cursor, true, mark)
        return ChangeList([mark], [details])
    }

    private var earliestGap: ReplicaTime? { gaps.isEmpty ? nil : gaps.values.map(\.since).min() }
    private var mark: ClusterChange { kinds.lazy.compactMap { gaps[$0] }.first.map { .stale($0.gap) } ?? .current }

    private mutating func pass(_ page: ChangeJournal.Page, into list: inout ChangeList) {
        for index in Int(max(position, page.start) - page.start)..<page.changes.count {
            var (change, details) = page.changes[index]
            position = page.start + UInt64(index) + 1
            switch change {
            case .stale(let gap): gaps[page.kind] = (gap, details.notBefore ?? cursor?.time ?? details.time)
            case .current: gaps[page.kind] = nil
            default: break
            }
            let time = details.notBefore ?? details.time
            cursor = ChangeCursor(run: run, position: position, time: min(earliestGap ?? time, time))
            details.cursor = cursor
            if change.name == .stale || change.name == .current {
                change = mark
                // A replay is not current before its end.
                guard change != lastMark, change != .current || opening == nil else { continue }
                lastMark = change
            }
            list.append(change, details)
        }
    }
}
