import BINMessages

/// Everything apart from the ledger on which an agent bases a write.
struct Evidence: Sendable {
    typealias Kind = RecordVersion.Kind

    var settings: Healer.Settings
    let packets: RecordPackets
    var clock: ClusterClock
    var own = OwnLog()
    var peers = PeerLogs()
    /// The latest gaps in all logs.
    var gaps = LogGaps()
    /// The results of the latest snapshots of the own server.
    var checks: [Kind: SnapshotCheck] = [:]
    var syncs = ServerSyncs()
    var tags = SharingTags()
    var traits = ServerTraits()
    var registrar = RegistrarHabits()
    /// The branch flags that the running server has named, in the order of their bits.
    var askedFlags: [String]?
    /// The number of keys in the latest snapshot of the cache. The ledger has only those that have changed lately.
    var cacheSize = 0
    /// The period in which the links have changed, until snapshots have shown the result. Packets of that time may be lost or late.
    var disturbance: ClosedRange<ClusterTime>?
    var disabledLinks = DisabledLinks()
    private(set) var lackedAddressAt = Uptime.distantPast

    var node: Int32 { settings.node }
    var now: ClusterTime { clock.now }

    var flagOrder: [String]? { settings.flags ?? askedFlags }

    /// Whether a host has lately lacked an address of its server. During a partition, two hosts can have that address.
    var hasFloatingAddress: Bool { clock.uptime - lackedAddressAt < Periods.retention }

    /// Remembers the missing addresses and the disabled links of this moment.
    mutating func notePresent() {
        let addresses = [traits.hasAddresses] + peers.all.values.map { $0.page?.testimony.hasAddresses }
        if addresses.contains(false) { lackedAddressAt = clock.uptime }
        disabledLinks.now = Set(peers.all.filter { $1.hasDisabledLink(at: clock.uptime) }.keys)
        // The list of a server's nodes is some seconds old.
        for peer in disabledLinks.now { disabledLinks.add(max(now - Periods.staleLog, 0)...now, for: peer) }
    }

    /// Follows the clock that is furthest ahead. Returns the correction that the entries of this process need.
    mutating func followClock(_ time: ClusterTime) -> ClusterClock.Step? {
        let hasMetAll = clock.provisionalSince == nil || peers.all.values.allSatisfy { $0.page != nil }
        guard let step = clock.follow(time, hasMetAllPeers: hasMetAll) else { return nil }
        own.correct(by: step)
        disabledLinks.correct(by: step)
        step.correct(&gaps.latest)
        step.correct(&gaps.blind)
        for kind in settings.kinds { step.correct(&checks[kind, default: SnapshotCheck()].time) }
        return step
    }

    // MARK: Logs

    func isCurrent(_ peer: PeerLog) -> Bool { peer.isCurrent(at: clock.uptime) }

    /// Returns the latest page of a peer whose log is current.
    func page(of node: Int32) -> LedgerPage? { peers[node].flatMap { isCurrent($0) ? $0.page : nil } }

    /// Returns the lowest id among the peers whose log is current, and whose page meets a condition.
    func firstPage(where isMeant: (Int32, LedgerPage) -> Bool) -> Int32? {
        peers.first { node, peer in isCurrent(peer) && peer.page.map { isMeant(node, $0) } == true }
    }

    var hearsAllPeers: Bool { peers.all.values.allSatisfy(isCurrent) }

    /// A node whose changes reach the server, but not the log.
    var unheardPeer: Int32? { peers.first { $1.link.delivers && !isCurrent($1) } }

    /// Whether a peer's server cannot read the contacts of the own one.
    var hasOlderPeer: Bool {
        packets.contacts.hasFlagNames && firstPage { $1.release < Release(3, 6, 0) } != nil
    }

    /// Returns whether the agent of a peer leaves a kind out of its log, although its server shares it.
    func isUnlogged(_ kind: Kind) -> Bool {
        peers.all.values.contains { $0.page?.testimony.unlogged.contains(kind) == true }
    }

    /// Whether a peer without a current log has a stalled connection. Its packets can arrive before the link shows as up.
    var mayGetUnloggedPackets: Bool { peers.all.values.contains { $0.link.path == .stalled && !isCurrent($0) } }

    /// The latest time at which a server was in reach whose log is not current now.
    var unheardUntil: ClusterTime { peers.all.values.reduce(0) { isCurrent($1) ? $0 : max($0, $1.reachedUntil) } }

    /// The same for the logs that cannot be read at all. The log of a stopped server can be.
    var unreadUntil: ClusterTime {
        peers.all.values.reduce(0) { $1.isRead(at: clock.uptime) ? $0 : max($0, $1.reachedUntil) }
    }

    /// Returns whether this host has been out of touch with a peer, so that pings may have failed for lack of a network.
    func wasCutOff(since time: ClusterTime) -> Bool {
        guard own.isListening else { return true }
        return peers.all.values.contains { peer in
            clock.uptime - (peer.readUntil ?? .distantPast) > Periods.staleLog / 2
                || clock.time(of: peer.currentPeriod.lowerBound) > time
        }
    }

    // MARK: Snapshots

    func checkedAt(_ kind: Kind) -> ClusterTime { checks[kind]?.time ?? 0 }

    /// Returns the time up to which the own server can have changed without a log.
    func uncertainUntil(_ kind: Kind) -> ClusterTime {
        let end = max(gaps.latest, unheardUntil)
        guard kind == .gateway else { return end }
        // A reload changes gateways without a packet, so a peer that returns needs their present states.
        return peers.all.values.reduce(end) { max($0, clock.time(of: $1.currentPeriod.lowerBound)) }
    }

    /// Returns the check of the own server as the peers get it; nil if the server gives no snapshots of that kind.
    func check(of kind: Kind) -> SnapshotCheck? {
        guard syncs[kind] == .complete else { return nil }
        var check = checks[kind] ?? SnapshotCheck()
        check.needed = clock.isPaused ? now + 1 : uncertainUntil(kind)
        return check
    }

    /// Returns whether a snapshot is due that may contradict an entry which was confirmed at `time`.
    func isPending(_ check: SnapshotCheck?, since time: ClusterTime = 0) -> Bool {
        check.map { max($0.time, time) < max($0.needed, gaps.latest) } == true
    }

    /// Notes that the ledger has lost what the snapshots had shown.
    mutating func forgetSnapshots() {
        checks = [:]
        own.unloggedSince = nil
        registrar.hasBeenRead = false
        syncs.unfinished = [:]
    }

    // MARK: Entries

    /// Returns the latest time at which an entry is known to have been true: that of its change, or of a snapshot that had it.
    func confirmedAt(_ entry: LedgerEntry) -> ClusterTime {
        guard entry.state == .live else { return entry.time }
        return max(entry.isFound ? 0 : entry.time, entry.isMissing ? entry.seenAt : checkedAt(entry.version.kind))
    }

    /// Returns whether the own server has restarted since an entry was confirmed.
    func hasRestarted(since entry: LedgerEntry) -> Bool { own.restartedAt > confirmedAt(entry) }

    /// Returns whether a change is so recent that the packets of the servers could still be on their way.
    func isFresh(_ entry: LedgerEntry) -> Bool { !entry.isFound && now - entry.time < Periods.transit }

    /// Returns whether an operator's order justifies an entry. After a minute or a gap, it is an entry like any other.
    func isOrder(_ entry: LedgerEntry) -> Bool {
        entry.isOrdered && now - entry.time < 60_000 && gaps.latest <= entry.time
    }

    /// Returns whether the phones talked to the origin of an entry at its time, because that had last taken a tag of the own server.
    func wasServedByOrigin(_ entry: LedgerEntry) -> Bool {
        let tenures = peers[entry.origin]?.page?.testimony.tenures ?? [:]
        return tags.active.contains { tag, held in
            guard let tenure = tenures[tag], tenure.contains(entry.time) else { return false }
            return !(tenure.lowerBound...entry.time).contains(clock.time(of: held.since))
        }
    }

    /// Returns whether the running server of a peer holds a live entry.
    func isHeld(_ entry: LedgerEntry, by peer: Int32, _ page: LedgerPage) -> Bool {
        let check = page.check(of: entry.version.kind)
        if check?.mayLack(entry) == true { return false }
        if entry.origin == peer, isFresh(entry), entry.time >= gaps.latest { return true }
        guard let check, !isPending(check) else { return false }
        return entry.origin == peer || entry.latestTime < check.time
    }
}
