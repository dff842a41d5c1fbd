/// Completes the changes of a copy with those that the peers have journaled at their origin. It does no I/O and reads no clock.
///
/// ```
/// copy ──► waits while a peer may know its real time ──┐
///                                                      ├──► told once ──► journal
/// journals of the peers ───────────────────────────────┘
/// ```
package struct ChangeMerger: Sendable {
    private struct Waiting {
        let change: ClusterChange
        let details: ChangeDetails
        let id: ChangeIdentity?
        let arrival: ReplicaTime
    }

    private let kind: ClusterRecord.Kind
    /// Nil until the first state has passed.
    private var progress: PeerProgress?
    private var told = ToldChanges()
    private var waiting: ArraySlice<Waiting> = []
    /// The number of waiting changes of each record.
    private var waitingRecords: [Int: Int] = [:]
    private var mark: (change: ClusterChange, details: ChangeDetails)?
    /// The time from which the changes of the peers are wanted.
    package private(set) var start: ReplicaTime?

    /// The milliseconds for which a change waits: usually, and around a gap.
    private static let patience: (usual: UInt64, inDoubt: UInt64) = (1000, 8000)
    private static let waitingLimit = 50_000

    package init(of kind: ClusterRecord.Kind) { self.kind = kind }

    /// The latest changes of the records for which the journal is ahead of the copy.
    package var ahead: [ClusterChange] { told.ahead }

    /// The time up to which the journal is complete; nil if it is up to date.
    package func horizon(at now: ReplicaTime) -> ReplicaTime? {
        [progress?.horizon(at: now), waiting.first?.arrival].compactMap(\.self).min()
    }

    /// Returns whether the changes of a peer must be read. Those of calls always are, for the sake of their times.
    package func needsChanges(of node: Int32, at now: ReplicaTime) -> Bool {
        kind == .dialog || progress?.isInDoubt(node, at: now) == true
    }

    /// Takes changes of the copy, and returns those for the journal.
    package mutating func take(copied changes: ChangeList, at now: ReplicaTime) -> ChangeList {
        var list = ChangeList()
        list.reserve(changes.count)
        for (change, details) in changes {
            let isMark = change.name == .stale || change.name == .current
            if isMark, progress == nil {
                (progress, start) = (PeerProgress(since: now), now)
            } else if progress == nil {
                list.append(change, details)
                continue
            }
            if isMark { progress?.note(isStale: change.name == .stale, at: now) }
            let next = Waiting(change: change, details: details, id: ChangeIdentity(change), arrival: now)
            if change.name == .stale { waiting.removeAll { $0.id == nil } }
            let isBehind = next.id.map { waitingRecords[$0.record] != nil } ?? (change == .current && !waiting.isEmpty)
            guard isBehind || !awaited(by: next).isEmpty else {
                pass(next, at: now, into: &list)
                continue
            }
            waiting.append(next)
            if let id = next.id { waitingRecords[id.record, default: 0] += 1 }
        }
        release(at: now, into: &list)
        return list
    }

    /// Takes a page of a peer whose times are on the own clock, and returns the changes for the journal.
    package mutating func take(_ page: JournalPage, of node: Int32, at now: ReplicaTime) -> ChangeList {
        var list = ChangeList()
        if let end = page.lostUntil { reportLoss(of: node, until: end, at: now, into: &list) }
        for (change, given) in page.changes where change.record?.kind == kind {
            let previous = given.previous?.kind == kind ? given.previous : nil
            let details = ChangeDetails(
                time: min(given.time, now), node: node, previous: previous, isReplaced: given.isReplaced)
            told.take(logged: change, details, at: now, into: &list)
        }
        if !page.hasMore { progress?.noteRead(node, until: min(page.time, now)) }
        release(at: now, into: &list)
        return list
    }

    /// Lets time pass, and returns the changes for the journal.
    /// - Parameter copied: changes of ``ahead``, each with its record in the copy.
    package mutating func tick(
        peers: [Int32: PeerReach], copied: [(change: ClusterChange, present: ClusterRecord?)], at now: ReplicaTime
    ) -> ChangeList {
        var list = ChangeList()
        progress?.note(peers, at: now)
        release(at: now, into: &list)
        for node in waiting.isEmpty ? progress?.lost(at: now) ?? [] : [] {
            reportLoss(of: node, until: now, at: now, into: &list)
        }
        for (change, present) in copied {
            guard let id = ChangeIdentity(change), waitingRecords[id.record] == nil else { continue }
            told.compare(id, with: present, at: now, into: &list)
        }
        return list
    }

    private func awaited(by next: Waiting) -> [Int32] {
        guard let progress, next.change.name != .stale else { return [] }
        // A snapshot often repeats a known state. Waiting would hold up the next change of that record.
        if let id = next.id, told.hasTold(id) { return [] }
        if next.details.wasFound || next.change == .current { return progress.unread(about: nil, at: next.arrival) }
        guard let node = next.details.node, needsChanges(of: node, at: next.arrival) else { return [] }
        return progress.unread(about: node, at: next.arrival)
    }

    private mutating func release(at now: ReplicaTime, into list: inout ChangeList) {
        while let next = waiting.first {
            for node in awaited(by: next) {
                let patience = progress?.isInDoubt(node, at: now) == true ? Self.patience.inDoubt : Self.patience.usual
                if next.arrival.advanced(by: patience) > now, waiting.count <= Self.waitingLimit { return }
                progress?.stopAwaiting(node, forPacket: next.details.node != nil)
            }
            waiting.removeFirst()
            if let key = next.id?.record { waitingRecords[key] = waitingRecords[key].flatMap { $0 > 1 ? $0 - 1 : nil } }
            pass(next, at: now, into: &list)
        }
        waiting = []
    }

    private mutating func pass(_ next: Waiting, at now: ReplicaTime, into list: inout ChangeList) {
        var details = next.details
        guard let id = next.id else {
            if next.change.record == nil { mark = (next.change, details) }
            return list.append(next.change, details)
        }
        let isInDoubt = details.node.map { progress?.isInDoubt($0, at: next.arrival) == true } ?? false
        // The time of its arrival may be far from that of the change, and no peer has told the real one.
        if isInDoubt, let node = details.node, progress?.hasAnswered(node) == true {
            details.wasFound = true
        }
        told.take(copied: next.change, details, id, mayBeLate: isInDoubt, into: &list)
    }

    private mutating func reportLoss(
        of node: Int32, until end: ReplicaTime, at now: ReplicaTime, into list: inout ChangeList
    ) {
        told.distrust(node, at: now)
        guard let period = progress?.noteLoss(of: node, until: min(end, now)), var mark else { return }
        var details = ChangeDetails(time: period.upperBound, notBefore: period.lowerBound, node: node)
        details.isLoss = true
        list.append(
            .stale(ClusterGap("no agent has the changes that node \(node) made during a gap", node: node)), details)
        mark.details.time = now
        list.append(mark.change, mark.details)
    }
}
