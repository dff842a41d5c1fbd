/// The latest known state of one record. Times are milliseconds on the common clock of the agents (HE-5).
struct LedgerEntry: Hashable, Sendable {
    enum State: Int32, Sendable {
        case live
        /// The present state is not known, so no agent writes or removes the record.
        case abandoned
        case removed
    }

    var version: RecordVersion
    var state: State
    /// The node whose server has made the change; 0 if an agent has corrected its time.
    var origin: Int32
    /// The earliest time at which the change can have happened, and the time from there to the latest one.
    var time: Int64
    var slack: Int64 = 0
    /// The highest numbers of all versions that this one has replaced, and of itself.
    var highestSequence: Int64
    var highestModified: Int64
    /// The time at which a change last ended states that may be in no log; 0 for never. For a contact, these are the contacts
    /// with its URI and another Call-ID. For a gateway, it is the state off, which only an operator ends.
    var overruledAt: Int64 = 0
    /// Whether the entry is abandoned because a server that was cut off has given the record up.
    var isTimeout = false
    /// Whether an operator has named the origin as right.
    var isOrdered = false

    // The following values concern only the own server, and no other agent gets them.

    /// Whether a sync has shown the record, and no log. It may be outdated.
    var isFound = false
    /// Whether the server may never have got this state, or the latest sync had another one.
    var isMissing = false
    /// Whether different servers have changed the record.
    var isContested = false
    /// Whether the server probably has no version of the record at all.
    var isAbsent = false
    /// Whether two dialogs have this key, so that no packet can name one of them.
    var isOnTrial = false
    /// The time of the latest confirmation, once a snapshot has shown a difference; 0 if the server never had the record.
    var seenAt: ClusterTime = 0
    /// The time at which the record was last written.
    var writtenAt: ClusterTime?
    /// Whether that write only guarded against a wrong order of packets.
    var isRewritten = false
    /// The number of writes that no snapshot has confirmed.
    var attempts: UInt8 = 0
    /// The node from whose log the entry has come unchanged; 0 for none.
    var source: Int32 = 0
    /// The position in the log.
    var position: Int64 = 0

    /// The error of the common clock.
    static let tolerance: Int64 = 1000

    init(_ version: RecordVersion, origin: Int32, time: Int64, slack: Int64 = 0) {
        (self.version, self.origin, self.time, self.slack) = (version, origin, time, slack)
        (highestSequence, highestModified) = (version.sequence, version.modified)
        state = version.isRemoval ? .removed : .live
    }

    var key: RecordVersion.Key { version.key }
    var latestTime: Int64 { time + slack }
    var knownOrigin: Int32? { isFound || origin == 0 ? nil : origin }

    /// Whether the own server has probably had a version of the record.
    var wasOnServer: Bool { !isAbsent || seenAt > 0 }

    /// Whether the entry is live, and perhaps not on the server.
    var isUnsettled: Bool { isMissing && state == .live }

    /// Whether the latest repair was written when this change had already happened.
    var isOvertaken: Bool { writtenAt.map { time - $0 < 100 } == true }

    /// Notes that a snapshot has shown this state.
    mutating func noteSeen() {
        isMissing = false
        isAbsent = false
        seenAt = 0
        attempts = 0
    }

    /// Takes the values that concern the own server from the entry that this one replaces.
    mutating func keepOwnValues(of known: LedgerEntry) {
        isMissing = known.isMissing
        isAbsent = known.isAbsent
        isContested = known.isContested
        isOnTrial = known.isOnTrial
        seenAt = known.seenAt
        writtenAt = known.writtenAt
        isRewritten = known.isRewritten
        attempts = known.attempts
        source = known.source
        position = known.position
    }

    /// Whether the time of this contact is a guess, as when a sync has shown it after a gap (HE-16).
    private var isAdopted: Bool {
        version.kind == .contact && state == .live && version.matching == .keeps && slack > 0
    }

    /// Returns whether a page would have the same bytes for both.
    func isShared(as other: LedgerEntry) -> Bool {
        (state, origin, time, slack) == (other.state, other.origin, other.time, other.slack)
            && (highestSequence, highestModified, overruledAt)
                == (other.highestSequence, other.highestModified, other.overruledAt)
            && version.packet == other.version.packet
    }

    /// Returns whether a version is this one, or one that it has replaced.
    func covers(_ other: RecordVersion) -> Bool {
        if version.kind == .dialog, state == .removed { return true }
        if state == .live, other.sequence < version.sequence { return true }
        return other.sequence <= highestSequence && other.modified <= highestModified
    }

    /// Returns the state that follows from two changes of the record, in whichever order they are known (HE-6, HE-7).
    func merged(with other: LedgerEntry) -> LedgerEntry {
        let (loser, winner) = precedes(other) ? (self, other) : (other, self)
        var result = winner
        if winner.isFound != loser.isFound {
            // The time of a found record is that of its sync, and says nothing about its age.
            let (found, logged) = winner.isFound ? (winner, loser) : (loser, winner)
            let isEnded =
                logged.state != .live
                && (version.kind == .dialog || logged.time > found.time
                    || logged.version.sequence == found.version.sequence)
            result =
                isEnded || logged.isOrdered || logged.covers(found.version)
                    || logged.version.sequence > found.version.sequence
                ? logged : found
            if version.kind == .dialog, result.state == .live, result.version.packet.count <= Self.packetLimit {
                result.isFound = false
            }
        } else if winner.isOrdered {
            // The operator overrules the CSeqs.
        } else if winner.isAdopted, !loser.isAdopted, loser.state != .abandoned, loser.covers(winner.version) {
            // The server had got this version from another one.
            result = loser
        } else if loser.disproves(winner) {
            result = loser
            (result.origin, result.time) = (0, winner.time + 1)
            result.slack = max(loser.latestTime - result.time, 0)
        }
        result.highestSequence = max(highestSequence, other.highestSequence)
        result.highestModified = max(highestModified, other.highestModified)
        result.overruledAt = max(overruledAt, other.overruledAt)
        return result
    }

    private func precedes(_ other: LedgerEntry) -> Bool {
        if version.kind == .dialog, !(time > other.time ? isOrdered : other.isOrdered && other.time > time) {
            // Only a later request shows that an abandoned call goes on.
            if state == .abandoned, other.state == .live { return isResumed(by: other) }
            if state == .live, other.state == .abandoned { return !other.isResumed(by: self) }
            let ranks = [self, other].map { $0.state == .removed ? .max : $0.version.sequence }
            if ranks[0] != ranks[1] { return ranks[0] < ranks[1] }
        }
        return (time, origin, state.rawValue, slack, version.sequence)
            < (other.time, other.origin, other.state.rawValue, other.slack, other.version.sequence)
    }

    private func isResumed(by live: LedgerEntry) -> Bool { live.time > time && live.version.sequence > highestSequence }

    /// Returns whether the CSeqs show that this contact is the later one, although its time is a little earlier.
    private func disproves(_ other: LedgerEntry) -> Bool {
        guard version.kind == .contact, origin != other.origin || isAdopted, other.time <= latestTime + Self.tolerance,
            state != .abandoned, other.state == .live
        else { return false }
        return version.sequence > other.version.sequence
            || state == .removed && version.sequence == other.version.sequence && other.time < latestTime
    }
}
