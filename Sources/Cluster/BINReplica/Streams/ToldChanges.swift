import BINMessages

/// Remembers what a journal has told lately, so that it tells a change once, although the copy and a peer both bring it (PG-20).
///
/// A peer can tell of a change before the copy has it. The journal is then *ahead* of the copy for that record.
struct ToldChanges: Sendable {
    private struct Latest {
        let time: ReplicaTime
        let isEnd: Bool
        /// Whether a server has reported the change.
        let isCertain: Bool
    }

    private struct Lead {
        let change: ClusterChange
        let event: Int
        let details: ChangeDetails
        /// The time from which the copy counts again.
        var until: ReplicaTime
    }

    private var events = RecentValues<Void>(size: 100_000)
    private var latest = RecentValues<Latest>(size: 100_000)
    private var leads: [Int: Lead] = [:]

    /// The milliseconds in which the server usually gets a contact that a peer has told of.
    private static let contactLead: UInt64 = 30_000
    private static let leadLimit = 50_000

    /// The records for which the journal is ahead, each with its latest change.
    var ahead: [ClusterChange] { leads.values.map(\.change) }

    func hasTold(_ id: ChangeIdentity) -> Bool { events[id.event] != nil }

    /// Takes a change of the copy.
    /// - Parameter mayBeLate: whether TCP may have held its packet back.
    mutating func take(
        copied change: ClusterChange, _ details: ChangeDetails, _ id: ChangeIdentity, mayBeLate: Bool,
        into list: inout ChangeList
    ) {
        guard let record = change.record else { return }
        if let lead = leads[id.record] {
            if lead.event == id.event || lead.change.isEnd && change.isEnd { return leads[id.record] = nil }
            // The copy is catching up.
            if events[id.event] != nil || lead.change.isEnd && record.kind == .dialog { return }
            leads[id.record] = nil
            return tell(change.following(lead.change), details, id, into: &list)
        }
        guard record.kind == .dialog || mayBeLate && !change.isEnd && events[id.event] != nil,
            let known = latest[id.record], known.isEnd, known.isCertain
        else { return tell(change, details, id, into: &list) }
        // A late packet or a sync has brought back a record that has ended.
        guard !change.isEnd else { return }
        lead(with: .removed(record), details, id, until: Self.endOfLead(of: .removed(record), at: details.time))
    }

    /// Takes a change that a peer's server has made.
    mutating func take(
        logged change: ClusterChange, _ details: ChangeDetails, at now: ReplicaTime, into list: inout ChangeList
    ) {
        guard let id = ChangeIdentity(change), let record = change.record else { return }
        guard events[id.event] == nil else { return }
        // The journal has told the removal of another version. The contact must return before this removal can be told.
        if change.isEnd, record.kind != .dialog, let last = latest[id.record], last.isEnd, !last.isCertain {
            list.append(.added(record), ChangeDetails(time: details.time, notBefore: details.time, wasFound: true))
            latest.set(Latest(time: last.time, isEnd: false, isCertain: false), for: id.record)
            leads[id.record] = nil
        }
        let known = latest[id.record]
        guard known?.isEnd != true || record.kind != .dialog && !change.isEnd else { return }
        let named = known.map { change.isEnd ? change : $0.isEnd ? .added(record) : .updated(record) } ?? change
        guard let known, known.time > details.time, record.kind != .dialog || !change.isEnd else {
            tell(named, details, id, into: &list)
            return lead(with: change, details, id, until: Self.endOfLead(of: change, at: now))
        }
        // A later change has overtaken this one, and must count again afterwards.
        events.set((), for: id.event)
        list.append(named, details)
        if let later = leads[id.record], later.until > now {
            list.append(later.change.following(change), later.details)
        } else {
            latest.set(Latest(time: known.time, isEnd: change.isEnd, isCertain: false), for: id.record)
            lead(with: change, details, id, until: now)
        }
    }

    /// Compares a record for which the journal is ahead with the copy. After the end of its lead, the journal returns to the copy.
    /// - Parameter present: the record in the copy.
    mutating func compare(
        _ id: ChangeIdentity, with present: ClusterRecord?, at now: ReplicaTime, into list: inout ChangeList
    ) {
        guard let lead = leads[id.record], let record = lead.change.record else { return }
        let change = present.map(ClusterChange.added) ?? .removed(record)
        guard let copied = ChangeIdentity(change) else { return }
        if copied.event == lead.event || change.isEnd && lead.change.isEnd { return leads[id.record] = nil }
        guard lead.until <= now || leads.count > Self.leadLimit else { return }
        leads[id.record] = nil
        let details = ChangeDetails(time: now, notBefore: min(lead.details.time, now), wasFound: true)
        tell(change.following(lead.change), details, copied, into: &list)
    }

    /// Ends the lead of the running calls that a peer has told of, because it may never tell of their ends.
    mutating func distrust(_ node: Int32, at now: ReplicaTime) {
        for (key, lead) in leads where lead.details.node == node && !lead.change.isEnd { leads[key]?.until = now }
    }

    private static func endOfLead(of change: ClusterChange, at now: ReplicaTime) -> ReplicaTime {
        guard case .dialog(let call)? = change.record else { return now.advanced(by: contactLead) }
        let timeout = UInt64(UInt32(bitPattern: call.state.timeout))
        return change.isEnd || timeout == 0 ? .never : ReplicaTime(seconds: timeout)
    }

    private mutating func lead(
        with change: ClusterChange, _ details: ChangeDetails, _ id: ChangeIdentity, until end: ReplicaTime
    ) {
        var details = details
        details.previous = nil
        leads[id.record] = Lead(change: change, event: ChangeIdentity(change)?.event ?? 0, details: details, until: end)
    }

    private mutating func tell(
        _ change: ClusterChange, _ details: ChangeDetails, _ id: ChangeIdentity, into list: inout ChangeList
    ) {
        let isCertain = !details.wasFound && change.name != .expired
        // The end of a call that a read has wrongly found must not hide the real one.
        if isCertain || !change.isEnd || change.record?.kind != .dialog { events.set((), for: id.event) }
        latest.set(Latest(time: details.time, isEnd: change.isEnd, isCertain: isCertain), for: id.record)
        list.append(change, details)
    }
}

extension ClusterChange {
    /// Returns the change under the name that it has after another change of its record.
    fileprivate func following(_ earlier: ClusterChange) -> ClusterChange {
        guard let record, !isEnd else { return self }
        return earlier.isEnd ? .added(record) : .updated(record)
    }
}

extension ReplicaTime {
    fileprivate static let never = ReplicaTime(milliseconds: .max)
}
