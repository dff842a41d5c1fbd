/// The link to another node, and the state of its log.
struct PeerLog: Sendable {
    private(set) var link = ServerLink(.none)
    /// Its latest page, without the entries.
    private(set) var page: LedgerPage?
    /// The time up to which its log has been read.
    private(set) var readUntil: Uptime?
    /// Why its log is not current.
    var failure = LogFailure.unanswered
    /// The latest period in which its log was current.
    private(set) var currentPeriod = Uptime.distantPast...Uptime.distantPast
    /// The latest time at which its server was in reach. Its changes of that time can have arrived here.
    private(set) var reachedUntil: ClusterTime
    /// The latest period without a direct link at one of the ends, or several in quick succession.
    private(set) var latestBreak: ClosedRange<Uptime>?
    /// The latest period in which no packet of the own server got there.
    private(set) var latestOutage: ClosedRange<Uptime>?
    /// The latest time at which its server certainly worked on while its log was not current.
    private var unheardUntil: ClusterTime = 0
    private var wasCurrent = false
    /// The time by which its next page should have arrived.
    private var nextPageDue = Uptime.distantPast

    init(reachedUntil: ClusterTime) { self.reachedUntil = reachedUntil }

    /// Returns whether the log has just been read to its end.
    func isRead(at uptime: Uptime) -> Bool { readUntil.map { uptime - $0 <= Periods.staleLog } == true }

    /// Returns whether the log is read, and gets the changes of its server.
    func isCurrent(at uptime: Uptime) -> Bool { page?.isListening == true && isRead(at: uptime) }

    /// Returns whether the next page is late. The agent may have ended, while its server still changes records.
    func isOverdue(at uptime: Uptime) -> Bool { isCurrent(at: uptime) && uptime >= nextPageDue }

    /// Returns whether the link between the servers is not direct at one of its ends.
    func hasBrokenLink(at uptime: Uptime) -> Bool {
        link.path != .direct || isCurrent(at: uptime) && page?.link.path != .direct
    }

    /// Returns whether an operator has disabled the link between the servers at one of its ends.
    func hasDisabledLink(at uptime: Uptime) -> Bool {
        link.isDisabled || isRead(at: uptime) && page?.link.isDisabled == true
    }

    var mayGetLatePackets: Bool { link.path == .stalled || page?.link.holdsPackets == true }

    /// Takes the present link, and returns whether it has changed.
    mutating func note(_ new: ServerLink, _ clock: ClusterClock) -> Bool {
        let uptime = clock.uptime
        let former = exchange(&link, with: new)
        if hasBrokenLink(at: uptime) || former.breaks != new.breaks {
            let earlier = latestBreak.flatMap { uptime - $0.upperBound < 30_000 ? $0.lowerBound : nil }
            latestBreak = (earlier ?? uptime + -Periods.transit)...uptime
        }
        if !new.delivers { latestOutage = (former.delivers ? uptime : latestOutage?.lowerBound ?? uptime)...uptime }
        noteFreshness(clock)
        if former.delivers || new.delivers { reachedUntil = clock.now + 1 }
        guard !wasCurrent, new.delivers else { return former != new }
        // After a cut or a crash, the link looks intact for some seconds.
        let grace: Int64 = isRead(at: uptime) ? 2000 : Periods.transit
        let isUnbroken = latestBreak?.upperBound ?? .distantPast < currentPeriod.upperBound
        if isUnbroken, uptime - currentPeriod.upperBound > grace { unheardUntil = clock.now }
        return former != new
    }

    private mutating func noteFreshness(_ clock: ClusterClock) {
        defer { wasCurrent = isCurrent(at: clock.uptime) }
        guard isCurrent(at: clock.uptime) else { return }
        currentPeriod = (wasCurrent ? currentPeriod.lowerBound : clock.uptime)...clock.uptime
        reachedUntil = clock.now + 1
    }

    /// Takes a page, and returns the gaps that it shows.
    mutating func take(_ new: LedgerPage, askedAt: Uptime, _ clock: ClusterClock) -> LogGaps {
        wasCurrent = isCurrent(at: clock.uptime)
        let former = exchange(&page, with: new.withoutPackets)
        nextPageDue = clock.uptime + (Periods.betweenPages + (clock.uptime - askedAt))
        if !new.hasMore { readUntil = askedAt } else if new.run != former?.run { readUntil = nil }
        failure = !new.isListening ? .deaf : new.hasMore ? .partlyRead : .late
        noteFreshness(clock)
        var gaps = new.testimony.gaps
        // Late packets can have changes from a gap, whose effect then shows only now. The outage may have begun before its agent saw it.
        if let former, former.link.drains != new.link.drains || former.run != new.run && former.link.holdsPackets,
            min(gaps.blind, new.now - new.listenedFor) + Periods.transit > new.testimony.outage?.lowerBound ?? .max
        {
            gaps.latest = clock.now + 1
        }
        let unheard = exchange(&unheardUntil, with: 0)
        if former.map({ !$0.isListening || ($0.run, $0.gaps) != (new.run, new.gaps) }) ?? true {
            gaps.merge(LogGaps(blind: unheard))
        }
        return LogGaps(latest: min(gaps.latest, clock.now + 1), blind: min(gaps.blind, clock.now + 1))
    }

    mutating func rewind(to position: Int64) { page?.next = position }
}
