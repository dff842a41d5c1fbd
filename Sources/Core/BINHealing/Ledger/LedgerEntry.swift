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
    /// The time at which it last replaced the contacts with its URI and another Call-ID; 0 for never.
    var replacedTwinsAt: Int64 = 0

    // The following values concern only the own server, and no other agent gets them.

    /// Whether a sync has shown the record, and no log. It may be outdated.
    var isFound = false
    /// Whether the server may never have got this state, or the latest sync had another one.
    var isMissing = false
    /// Whether different servers have changed the record.
    var isContested = false
    /// Whether the server has inserted the contact beside twins, and no sync has shown yet whether it keeps them.
    var isOnTrial = false
    /// The uptime at which the record was last written.
    var writtenAt: Int64?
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

    /// Whether the time of this contact is a guess, as when a sync has shown it after a gap (HE-16).
    private var isAdopted: Bool {
        version.kind == .contact && state == .live && version.matching == .keeps && slack > 0
    }

    /// Returns whether a page would have the same bytes for both.
    func isShared(as other: LedgerEntry) -> Bool {
        (state, origin, time, slack) == (other.state, other.origin, other.time, other.slack)
            && (highestSequence, highestModified, replacedTwinsAt)
                == (other.highestSequence, other.highestModified, other.replacedTwinsAt)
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
                logged.state == .removed
                && (logged.time > found.time || logged.version.sequence == found.version.sequence)
            result =
                isEnded || logged.covers(found.version) || logged.version.sequence > found.version.sequence
                ? logged : found
            if version.kind == .dialog, result.state == .live, result.version.packet.count <= Self.packetLimit {
                result.isFound = false
            }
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
        result.replacedTwinsAt = max(replacedTwinsAt, other.replacedTwinsAt)
        return result
    }

    private func precedes(_ other: LedgerEntry) -> Bool {
        if version.kind == .dialog {
            let ranks = [self, other].map { $0.state == .removed ? .max : $0.version.sequence }
            if ranks[0] != ranks[1] { return ranks[0] < ranks[1] }
        }
        return (time, origin, state.rawValue, slack, version.sequence)
            < (other.time, other.origin, other.state.rawValue, other.slack, other.version.sequence)
    }

    /// Returns whether the CSeqs show that this contact is the later one, although its time is a little earlier.
    private func disproves(_ other: LedgerEntry) -> Bool {
        guard version.kind == .contact, origin != other.origin, other.time <= latestTime + Self.tolerance else {
            return false
        }
        switch (state, other.state) {
        case (.removed, .live): return version.sequence >= other.version.sequence
        case (.live, .live): return version.sequence > other.version.sequence
        // A removal has the CSeq that its server had stored, which a split can leave behind.
        case (.live, .removed): return version.sequence > other.version.sequence && other.time <= latestTime
        default: return false
        }
    }
}
