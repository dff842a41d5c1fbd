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
        /// The changes by which the journal is ahead of that state.
        var ahead: ChangeList
        let horizon: ReplicaTime?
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

    /// - Parameters:
    ///   - replica: the copy at the end of the journal.
    ///   - ahead: the changes that the journal has, and the copy lacks.
    package mutating func begin(with replica: Replica, ahead: [ClusterChange] = [], at journal: ChangeJournal) {
        (needsState, run, position, gaps) = (false, journal.run, journal.end, [:])
        var (common, isWanted) = (ChangeDetails(time: replica.time, wasFound: true), true)
        if let cursor, journal.continues(cursor, of: kinds) {
            (position, common.isSilent, isWanted) = (cursor.position, true, wantsCopy)
        } else if let lost = cursor?.adrift {
            (cursor, common.cursor, common.notBefore) = (lost, lost, lost.time)
            var reset = ChangeDetails(time: replica.time, notBefore: lost.time)
            (reset.cursor, reset.isReset) = (lost, true)
            if kinds.contains(.dialog), let start = journal.start(of: .dialog), start > lost.time {
                (reset.time, reset.isLoss) = (start, true)
            }
            prelude.append(
                .stale(ClusterGap("the agent cannot go on from the last change, so the present records follow")), reset)
            let start = lost.time.earlier(by: Self.clockTolerance)
            for (change, var details) in kinds.contains(.dialog)
                ? journal.endedCalls(since: start) : ChangeList()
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
        var lead = ChangeList()
        for change in isWanted ? ahead : [] {
            guard let record = change.record, kinds.contains(record.kind) else { continue }
            if replica.record(like: record) != nil {
                lead.append(change.isEnd ? change : .updated(record), common)
            } else if !change.isEnd {
                lead.append(.added(record), common)
            }
        }
        opening = Opening(
            position: journal.end, time: replica.time, gaps: present, state: isWanted ? state : nil, ahead: lead,
            horizon: kinds.compactMap(journal.horizon).min())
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
        if let ahead = opening?.ahead, !ahead.isEmpty {
            opening?.ahead = ChangeList()
            return ahead
        }
        guard let opening = opening.take() else { return nil }
        gaps = opening.gaps
        var details = ChangeDetails(time: opening.time, notBefore: earliestGap)
        let time = min(earliestGap ?? opening.time, opening.horizon ?? opening.time)
        cursor = ChangeCursor(run: run, position: position, time: time)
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
            case .stale(let gap) where !details.isLoss:
                gaps[page.kind] = (gap, details.notBefore ?? cursor?.time ?? details.time)
            case .current: gaps[page.kind] = nil
            default: break
            }
            let time = min(details.notBefore ?? details.time, page.horizon ?? details.time)
            cursor = ChangeCursor(run: run, position: position, time: min(earliestGap ?? time, time))
            details.cursor = cursor
            if details.isLoss {
                lastMark = change
            } else if change.name == .stale || change.name == .current {
                change = mark
                // A replay is not current before its end.
                guard change != lastMark, change != .current || opening == nil else { continue }
                lastMark = change
            }
            list.append(change, details)
        }
    }
}
