/// What a server has of one record and of its group.
struct OwnRecords {
    var record: RecordVersion?
    /// The other contacts of the AoR.
    var siblings: [RecordVersion.Key] = []
}

/// What the own server holds now, as its latest snapshot and its latest packets show. It answers the claims of guards (HE-50).
///
/// It keeps both only for some seconds, and takes packets only while questions are likely.
struct Holdings: Sendable {
    typealias Kind = RecordVersion.Kind

    private struct Snapshot {
        let records: ServerRecords
        let start: Uptime
        let validUntil: Uptime
    }

    /// The version is nil if the result is unknown, as after a write that the server may have refused.
    private typealias Change = (version: RecordVersion?, time: Uptime)

    /// The kinds that are being read, and the start of that.
    private var reading: (kinds: [Kind], start: Uptime)?
    private var snapshots: [Kind: Snapshot] = [:]
    /// The latest change of each record, in two generations that `time` divides. A sweep drops the older generation whole.
    private var changes: (older: [RecordID: Change], time: Uptime, newer: [RecordID: Change]) = ([:], .distantPast, [:])
    /// The latest time at which a claim of each kind had to wait for a snapshot.
    private var neededAt: [Kind: Uptime] = [:]
    private var askedAt = Uptime.distantPast
    private var sweptAt = Uptime.distantPast

    /// The maximum number of changes in a generation.
    private static let changeLimit = 400_000

    var isReading: Bool { reading != nil }

    /// The kinds of which a claim waits for a snapshot.
    var needed: [Kind] { Kind.allCases.filter { neededAt[$0] != nil } }

    /// Notes that questions will probably come, because a link has changed.
    mutating func expectQuestions(at uptime: Uptime) { askedAt = uptime }

    /// - Parameter version: nil if the present state is unknown.
    mutating func noteChange(of id: RecordID, to version: RecordVersion?, at uptime: Uptime) {
        guard isReading || !snapshots.isEmpty || uptime - askedAt < Periods.probingRound else { return }
        if changes.newer.count >= Self.changeLimit { forget() }
        changes.newer[id] = (version, uptime)
        changes.newer[Self.id(ofGroupOf: id)] = (nil, uptime)
    }

    /// Returns the id under which the latest change of any record in a group is kept.
    private static func id(ofGroupOf id: RecordID) -> RecordID {
        RecordID(group: id.group, record: .max)
    }

    mutating func beginReading(of kinds: [Kind], at uptime: Uptime) { reading = (kinds, uptime) }

    /// - Parameter records: nil if the snapshot has failed.
    mutating func endReading(_ records: ServerRecords?, at uptime: Uptime) {
        guard let (kinds, start) = reading.take(), let records else { return }
        // A server rests for twice the time of a snapshot before it gives the next one.
        let snapshot = Snapshot(
            records: records, start: start, validUntil: uptime + Periods.staleLog + (uptime - start))
        for kind in kinds {
            snapshots[kind] = snapshot
            neededAt[kind] = nil
        }
    }

    /// Notes that the server can have changed unseen.
    mutating func forget() {
        reading?.kinds = []
        snapshots = [:]
        changes = ([:], .distantPast, [:])
    }

    /// Drops the snapshots and changes that are too old to answer a claim.
    mutating func sweep(at uptime: Uptime) {
        guard uptime - sweptAt >= 1000 else { return }
        sweptAt = uptime
        snapshots = snapshots.filter { $1.validUntil >= uptime }
        neededAt = neededAt.filter { uptime - $1 < Periods.staleLog }
        let oldest = snapshots.values.reduce(reading?.start ?? uptime) { min($0, $1.start) }
        if changes.time < min(oldest, uptime + -Periods.staleLog) { changes = (changes.newer, uptime, [:]) }
    }

    /// Returns whether a claim is true; nil until a snapshot has shown that.
    mutating func check(_ asked: AskedClaim, as id: RecordID, _ clock: ClusterClock) -> Bool? {
        let kind = asked.claim.key.group.kind
        askedAt = clock.uptime
        if let (version, time) = latest(id, kind, at: clock.uptime) {
            // The packets of other servers do not reach the agent, and can have brought the state since.
            let isTrue = asked.claim.isTrue(of: version.flatMap { $0.isValid(at: clock.unixSeconds) ? $0 : nil })
            if isTrue || clock.time(of: time) >= min(asked.since, clock.now) { return isTrue }
        }
        neededAt[kind] = clock.uptime
        return nil
    }

    /// Returns what the server has of a record and of its group; nil until a snapshot has shown that.
    /// - Parameter time: the time of the change in question. Only a later snapshot shows that the server lacks the record.
    mutating func records(
        around key: RecordVersion.Key, as id: RecordID, since time: ClusterTime, _ clock: ClusterClock
    )
        -> OwnRecords?
    {
        let kind = key.group.kind
        askedAt = clock.uptime
        if let record = latest(id, kind, at: clock.uptime)?.version, record.isValid(at: clock.unixSeconds) {
            return OwnRecords(record: record)
        }
        // A change of the group since the snapshot makes this nil.
        let shownAt = latest(Self.id(ofGroupOf: id), kind, at: clock.uptime)?.time
        guard let shownAt, clock.time(of: shownAt) >= min(time, clock.now), let snapshot = snapshots[kind] else {
            neededAt[kind] = clock.uptime
            return nil
        }
        let contacts = snapshot.records.contacts(inGroupOf: id).filter { $0.isValid(at: clock.unixSeconds) }
        return OwnRecords(siblings: contacts.map(\.key).filter { $0.group == key.group })
    }

    private func latest(_ id: RecordID, _ kind: Kind, at uptime: Uptime) -> Change? {
        let snapshot = snapshots[kind].flatMap { $0.validUntil >= uptime ? $0 : nil }
        if let change = changes.newer[id] ?? changes.older[id], change.time >= snapshot?.start ?? .distantPast {
            let isPresent = snapshot != nil || uptime - change.time <= Periods.staleLog
            return isPresent && change.version != nil ? change : nil
        }
        return snapshot.map { ($0.records[id], $0.start) }
    }
}
