import BINMessages
import BINWire

/// Joins the streams of several connections, to any agents, into one. It does no I/O and reads no clock.
///
/// It keeps the records that the program has got. If an agent cannot continue the stream, and sends its state instead, the
/// program gets only the difference. A stale state can lack any record, so its removals wait until the stream is current.
package struct StreamCopy: Sendable {
    /// The place from which to go on; nil to begin with the state.
    package private(set) var cursor: ChangeCursor?
    /// Whether the program has records that this copy lacks, from before its restart.
    package private(set) var needsCopy: Bool
    /// The records in the form of frames, by a keyed hash of their ids.
    private var records: [Int: [UInt8]] = [:]
    /// The records that the state has not confirmed yet; nil unless one is being compared.
    private var former: [Int: [UInt8]]?
    /// The cursor before that state.
    private var comparedSince: ChangeCursor?
    /// The calls that have ended lately. Another agent can report them again.
    private var ended: (recent: [Int: ReplicaTime], earlier: [Int: ReplicaTime]) = ([:], [:])
    private var lastMark: ClusterChange?

    private static let endedLimit = 100_000

    package init(after cursor: ChangeCursor?) { (self.cursor, needsCopy) = (cursor, cursor != nil) }

    package var isStale: Bool { lastMark?.name == .stale }

    /// The cursor for the program. If it restarts before the end of a comparison, it must get the state again.
    private var safeCursor: ChangeCursor? { former == nil ? cursor : comparedSince }

    package mutating func connect() {
        if needsCopy { records = [:] } else if cursor == nil { beginComparing() }
    }

    /// Tells the program that the connection has ended, unless it knows of a gap.
    package mutating func noteLoss(_ gap: ClusterGap, at now: ReplicaTime, into list: inout ChangeList) {
        guard !isStale else { return }
        var details = ChangeDetails(time: now, notBefore: cursor?.time)
        (details.cursor, lastMark) = (safeCursor, .stale(gap))
        list.append(.stale(gap), details)
    }

    package mutating func take(_ frame: ChangeFrame, into list: inout ChangeList) {
        cursor = frame.details.cursor ?? cursor
        guard let record = frame.change.record else { return take(mark: frame.change, frame.details, into: &list) }
        var frame = frame
        if former != nil { frame.details.cursor = comparedSince }
        let key = Self.key(of: record)
        if frame.change.isEnd {
            let wasKnown = (records.removeValue(forKey: key) ?? former?.removeValue(forKey: key)) != nil
            if frame.details.isSilent { return }
            if !wasKnown, !needsCopy {
                // The end of a call counts even if its start has never come.
                guard record.kind == .dialog, endOfCall(key) == nil else { return }
                var found = frame.details
                (found.wasFound, found.node) = (true, nil)
                list.append(.added(record), found)
            }
            if record.kind == .dialog { noteEnd(of: key, at: frame.details.time) }
            return list.append(frame.change, frame.details)
        }
        if former != nil, records[key] == nil { return compare(record, key, frame, into: &list) }
        let isNew = records.updateValue(frame.record, forKey: key) == nil && !needsCopy
        // The time of an update is not that of the record's beginning.
        if isNew, frame.change.name != .added { frame.details.wasFound = true }
        if !frame.details.isSilent { list.append(isNew ? .added(record) : frame.change, frame.details) }
    }

    private mutating func compare(
        _ record: ClusterRecord, _ key: Int, _ frame: ChangeFrame, into list: inout ChangeList
    ) {
        let known = former?.isEmpty == false ? former?.removeValue(forKey: key) : nil
        // This agent has not learned of the end yet.
        if known == nil, record.kind == .dialog, let end = endOfCall(key),
            end.advanced(by: JournalReader.clockTolerance) > frame.details.time
        {
            return
        }
        records[key] = frame.record
        guard let known else { return list.append(.added(record), frame.details) }
        guard known != frame.record, let previous = ChangeFrame.record(in: known), previous.timeless != record.timeless
        else { return }
        var details = frame.details
        details.previous = previous
        list.append(.updated(record), details)
    }

    private mutating func take(mark: ClusterChange, _ details: ChangeDetails, into list: inout ChangeList) {
        var details = details
        if details.isReset {
            if needsCopy { records = [:] }
            details.isReset = exchange(&needsCopy, with: false)
            beginComparing()
        } else if details.endsState {
            needsCopy = false
        }
        if mark == .current || details.endsState && former?.isEmpty == true {
            endComparing(at: details.time, into: &list)
        }
        if former != nil { details.cursor = comparedSince }
        guard mark != lastMark || details.isReset || details.isLoss else { return }
        lastMark = mark
        list.append(mark, details)
    }

    private mutating func beginComparing() {
        comparedSince = former == nil ? cursor : comparedSince ?? cursor
        former = exchange(&records, with: [:]).merging(former ?? [:]) { latest, _ in latest }
    }

    private mutating func endComparing(at time: ReplicaTime, into list: inout ChangeList) {
        var details = ChangeDetails(time: time, notBefore: comparedSince?.time, wasFound: true)
        details.cursor = comparedSince
        for (key, bytes) in former.take() ?? [:] {
            guard let record = ChangeFrame.record(in: bytes) else { continue }
            if record.kind == .dialog { noteEnd(of: key, at: time) }
            let hasExpired =
                if case .contact(let contact) = record { !contact.isValid(at: time.seconds) } else { false }
            list.append(hasExpired ? .expired(record) : .removed(record), details)
        }
    }

    private func endOfCall(_ key: Int) -> ReplicaTime? { ended.recent[key] ?? ended.earlier[key] }

    private mutating func noteEnd(of key: Int, at time: ReplicaTime) {
        if ended.recent.count >= Self.endedLimit { ended = ([:], ended.recent) }
        ended.recent[key] = time
    }

    private static func key(of record: ClusterRecord) -> Int {
        var hasher = Hasher()
        guard case .contact(let contact) = record else {
            hasher.combine(record.kind)
            for part in record.id.parts { hasher.combine(part.wireBytes) }
            return hasher.finalize()
        }
        let (texts, fields) = (contact.texts, contact.record)
        func add(_ text: Text) {
            hasher.combine(text.length)
            unsafe texts.bytes(of: text).withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
        add(fields.domain)
        add(fields.aor)
        add(fields.contact)
        add(fields.callID)
        return hasher.finalize()
    }
}
