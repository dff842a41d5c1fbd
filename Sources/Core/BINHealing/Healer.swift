package import BINMessages

/// Decides how to make one server equal to the logs of all agents (Spec/extensions/healing.md). It does no I/O and reads no clock.
///
/// ```
/// own server ── log ──────► ledger ◄── take ── pages of the other agents
///     │                     │    │
///     └─ sync ─► compare ◄──┘    └─ the link of a change is broken ─┐
///                  │                                                 ▼
///                  ├─ after a gap: log the missed changes          queue ─► repairs ─► own server
///                  └─ otherwise: differences ────────────────────────▲
/// ```
///
/// A sync is due after each sign of trouble. So an undisturbed server gets no packet.
package struct Healer: Sendable {
    package struct Settings: Sendable {
        package var node: Int32
        /// The kinds of records that the server shares.
        package var kinds: [RecordVersion.Kind] = [.contact, .dialog, .gateway]
        /// The share of the contacts that repairs may remove, in percent.
        package var removalShare = 20
        /// Whether repairs reach the server. Otherwise they are only reported.
        package var writes = true
        /// Whether the server has `matching_mode` 1; nil unless the operator has said so.
        package var keepsTwins: Bool?
        /// The number of records that one tick compares closely. A server with more phones counts as large.
        package var slice = 20_000

        package init(node: Int32) { self.node = node }
    }

    package let packets: RecordPackets
    let settings: Settings
    let run: Int32
    var ledger: Ledger
    var memory = HealerMemory()
    var peers: [Int32: Peer] = [:]
    var heard = HeardLogs()
    var queue = RepairQueue()
    var budget: RemovalBudget
    var syncs = SyncSchedule()
    var counts = CountLog()
    var probing = Probing()
    var heldTags: [String: HeldTag] = [:]
    /// The uptimes at which contested records are written again, the latest first.
    var repeatTimes: [Int64] = []
    /// The uptime until which links may lose changes although they look right, because late packets have arrived.
    var doubtsLinksUntil = Int64.min
    /// The addresses of record that the server has just removed, each with the time.
    private var removedAoRs: [(group: RecordVersion.Group, time: Int64)] = []
    /// The number of times that such a packet has removed a live contact from the other servers.
    private(set) var wrongRemovals: Int32 = 0
    /// The sharing tags whose calls the ledger has shared, as of the latest comparison.
    var sharedTags: Set<String> = []
    /// The latest time at which the server may have got a sync of contacts.
    private(set) var possibleSyncAt: Int64 = 0
    /// Whether the server has a SIP address in its cluster, as the servers of a federation do.
    private(set) var mayBeFederated = false
    /// Whether a contact of `mid_registrar` has been seen.
    var hasMidRegistrar = false
    var serverSyncs: [RecordVersion.Kind: ServerSync] = [:]
    /// The latest uptime at which one of them was incomplete.
    private(set) var syncingAt: Int64?
    /// The numbers of chunks of the failed syncs that the agent completes.
    var unfinishedSyncs: [RecordVersion.Kind: Int32] = [:]
    /// The number of chunks in each sync that the server has lately got, and when the last one ended.
    var donations: [RecordVersion.Kind: (chunks: [Int32], endedAt: Int64)] = [:]

    /// The milliseconds on the monotonic clock, and the Unix time, of the latest call.
    private(set) var uptime: Int64
    private(set) var unixSeconds: Int64
    private var wall = WallOffset()
    /// The common clock minus the uptime. It only grows.
    var offset: Int64
    /// The time at which this process began, until the common clock has been compared with that of each peer.
    var provisionalSince: Int64?
    /// The uptimes between which packets may have waited for this process.
    private var pause: Range<Int64> = 0..<0
    /// The Unix time at the start of that pause, and the uptime after which the next waiting packet was sent.
    private var backlog = (unixSeconds: Int64(0), sentAfter: Int64(0))
    /// The start of the latest series of pauses. A series ends after some seconds without one.
    private var firstPause = (uptime: Int64(0), unixSeconds: Int64(0))
    /// The end of the latest search for obsolete entries, and the hash of the group at which the running one goes on.
    private var sweptAt: Int64
    private var sweepsFrom: UInt32 = 0
    private var blockedSince: Int64?
    /// Whether the server may have ended a sync since the latest tick.
    private var hasSynced = false

    private(set) var isListening = false
    /// The uptime since which the member has missed no packet.
    private(set) var listeningSince: Int64 = 0
    private(set) var gaps: Int32 = 0
    /// The uptime of the server's restart, if the latest gap belongs to that. A server without records removes none.
    private(set) var restartedAt: Int64?
    /// The start of the own server's changes that the log may lack.
    var gap: (time: Int64, unixSeconds: Int64)?
    /// Whether the log of a peer has had a gap since the latest comparison.
    var hasGapOfPeer = false
    /// The uptime at which the latest gap in such a log ended.
    var gapsOfPeersEnd: Int64 = 0
    private(set) var announcement = Announcement()
    private(set) var isFull = false

    /// How long removals are remembered, in milliseconds. An agent that is blind for longer forgets all.
    package static let lifetime: Int64 = 3_600_000
    /// How long packets about a change may be on their way on working links, in milliseconds.
    static let recent: Int64 = 5000
    private static let entryLimit = 3_000_000

    /// - Parameter run: a random number other than 0.
    package init(_ settings: Settings, _ packets: RecordPackets, run: Int32, at now: Instant) {
        (self.settings, self.packets, self.run) = (settings, packets, run)
        (uptime, unixSeconds) = (now.nanoseconds / 1_000_000, now.unixSeconds)
        (offset, sweptAt, provisionalSince) = (-uptime, uptime, 0)
        ledger = Ledger(packets, ids: RecordIDs(seed: UInt64(truncatingIfNeeded: run)))
        budget = RemovalBudget(share: settings.removalShare)
    }

    /// The time on the common clock of the agents.
    var clock: Int64 { min(uptime + offset, LedgerEntry.numbers.upperBound - 1) }
    var isPaused: Bool { pause.contains(uptime) }
    private var wasPaused: Bool { !pause.isEmpty && uptime - pause.upperBound < Self.recent }

    /// The present time, or the start of recent pauses. A server gives up a suspended member, which notices that only afterwards.
    var heardUntil: (time: Int64, unixSeconds: Int64) {
        guard wasPaused else { return (clock, unixSeconds) }
        return (min(firstPause.uptime + offset, clock), min(firstPause.unixSeconds, unixSeconds))
    }

    /// Advances the clock. After more than a second without a call, the process counts as suspended.
    package mutating func advance(to now: Instant) {
        let time = max(now.nanoseconds / 1_000_000, uptime)
        if time - uptime > 1000 {
            if !wasPaused { firstPause = (uptime, unixSeconds) }
            if !isPaused { backlog = (unixSeconds, uptime) }
            pause = (isPaused ? pause.lowerBound : uptime)..<time + 1000
            syncs.discardReading()
        }
        (uptime, unixSeconds) = (time, now.unixSeconds)
        wall.note(unixSeconds, at: uptime)
    }

    // MARK: The own server

    /// Takes a packet that the server has sent to the agent's member.
    package mutating func log(_ packet: [UInt8], at now: Instant) {
        advance(to: now)
        if let update = packets.update(in: packet, by: settings.node) {
            // The server sends one at the end of each sync, which adds and drops records.
            syncs.request()
            hasSynced = memory.disturbedSince != nil && memory.knewAllPeers
            // Among many servers, the flood of a number 0 can take minutes (CL-93).
            return announcement.note(update, in: packet, packets, floods: !hasManyPeers)
        }
        if packets.hasCounts(packet, of: settings.node) { return counts.append(packet, at: uptime) }
        if noteAnnouncedTag(in: packet) { return }
        if let group = packets.group(removedBy: packet) { return removedAoRs.append((group, clock)) }
        let whole = packets.version(in: packet)
        let version =
            whole
            ?? packets.dialog(amendedBy: packet) { group in
                ledger.entries(in: group) { $0.state == .live && $0.origin == settings.node }.map(\.version)
            }
        guard let version, !isFull else { return }
        let (known, sent) = (ledger.outline(of: version.key), sendingTime(of: version))
        let slack = sent.upperBound - sent.lowerBound
        var entry = LedgerEntry(version, origin: settings.node, time: max(sent.lowerBound + offset, 0), slack: slack)
        if let known, known.origin == settings.node { entry.time = max(entry.time, known.time + 1) }
        entry.isFound = packet.count > LedgerEntry.packetLimit || whole == nil && known?.isFound == true
        if version.kind == .contact, !version.isRemoval { judgeTwins(of: &entry, after: known) }
        if withholds(version) { entry.state = .abandoned }
        take(entry, carries: false)
        if version.kind == .dialog, !version.isRemoval, known == nil, awaitsDialogs {
            queue.add(ids.id(of: version.key), .init(reason: .protected), at: uptime)
        }
    }

    /// Returns the uptimes between which the server has sent a packet.
    private mutating func sendingTime(of version: RecordVersion) -> ClosedRange<Int64> {
        guard isPaused else { return uptime...uptime }
        let whole = backlog.sentAfter...uptime
        let sent = wall.uptimes(of: version.modified, within: whole, since: (pause.lowerBound, backlog.unixSeconds))
        backlog.sentAfter = sent.lowerBound
        return sent
    }

    /// Merges a change, and queues the records that the servers' own packets may not set right (HE-13).
    mutating func take(_ entry: LedgerEntry, carries: Bool) {
        guard settings.kinds.contains(entry.version.kind) else { return }
        if entry.version.kind == .contact, !entry.isFound { memory.hearsContacts = true }
        if entry.version.isOfMidRegistrar { hasMidRegistrar = true }
        let before = ledger.entries(in: entry.key.group)
        let changed = ledger.merge(entry, into: before.first { $0.key == entry.key })
        guard !changed.isEmpty else { return }
        if carries, entry.version.kind == .contact, entry.state == .live, before.isEmpty { budget.credit() }
        let isConflict = before.contains { other in
            // The server may still have an ended dialog with this id, and take the packet for that one.
            guard entry.version.kind == .contact else { return other.key != entry.key }
            let isClose = !other.isFound && abs(other.time - entry.time) < 2 * LedgerEntry.tolerance
            return isClose && other.origin != entry.origin && !entry.isFound
                && (other.key.name == entry.key.name || other.state == .removed || entry.state == .removed)
        }
        // Servers with a higher CSeq ignore this removal.
        let isIgnored =
            entry.version.kind == .contact && entry.state == .removed
            && before.contains {
                $0.key == entry.key && $0.state == .live && $0.version.sequence > entry.version.sequence
            }
        for id in changed {
            // A repair may have overtaken this change.
            let wasWritten = ledger.outline(of: id)?.writtenAt.map { uptime - $0 < Self.recent } ?? false
            if carries || wasWritten || isIgnored {
                queue.add(id, .init(reason: carries ? .carried : .conflict), at: uptime)
            }
        }
        guard isConflict, !entry.isFound, clock - entry.latestTime < Self.recent else { return }
        for other in ledger.entries(in: entry.key.group)
        where other.state == .live || clock - other.latestTime < Self.recent {
            queue.add(ids.id(of: other.key), .init(reason: .conflict), at: uptime)
        }
        // A server cannot create a dialog again while the ended one lingers.
        if entry.version.kind == .dialog { syncs.noteDoubt() }
    }

    /// Notes that the agent's member may have missed packets.
    package mutating func noteGap() {
        guard isListening else { return }
        gap = gap ?? (max(heardUntil.time - Self.recent, 0), heardUntil.unixSeconds - Self.recent / 1000)
        restartedAt = restartedAt.flatMap { uptime - $0 < 30_000 ? $0 : nil }
        if restartedAt != nil { memory.isRestoring = true }
        (isListening, gaps) = (false, gaps &+ 1)
        announcement.forget()
        syncs.discardReading()
        syncs.request()
    }

    /// Notes whether the server may belong to a federation. Otherwise its member gets all changes of contacts (UL-23).
    package mutating func note(mayBeFederated: Bool) {
        self.mayBeFederated = mayBeFederated
        if !mayBeFederated { memory.hearsContacts = true }
    }

    /// Notes that something else has shown a difference between the servers.
    package mutating func noteDifference() { syncs.request() }

    /// Takes the present state, several times a second.
    /// - Parameters:
    ///   - links: the links to all other nodes that can change records.
    ///   - serverStart: a text that changes with each start of the server; nil while the member may miss packets.
    package mutating func tick(links: [Int32: ServerLink], serverStart: String?, at now: Instant) {
        advance(to: now)
        if let serverStart, !isFull { listen(to: serverStart) } else { noteGap() }
        if mayGetSync || gap != nil { possibleSyncAt = clock }
        if serverSyncs.values.contains(where: { $0 != .complete }) { syncingAt = uptime }
        for id in peers.keys.filter({ links[$0] == nil }) { peers[id] = nil }
        for (id, link) in links { note(link, to: id) }
        updateHeardLogs()
        if exchange(&hasSynced, with: false) { queueDialogsAtRisk() }
        repeatIfDue()
        checkRemovedAoRs()
        releaseFailures()
        compareIfReady()
        syncs.noteWaiting(at: uptime)
        sweep()
    }

    private mutating func listen(to serverStart: String) {
        if !isListening { (isListening, listeningSince) = (true, uptime) }
        guard let former = exchange(&memory.serverStart, with: serverStart), former != serverStart else { return }
        (memory.isRestoring, restartedAt) = (true, uptime)
        syncs.discardReading()
        syncs.noteDoubt()
        queueAll()
    }

    /// Notices when the server has removed an address of record with a contact that it lacked (UL-47).
    private mutating func checkRemovedAoRs() {
        // The removals of its contacts may follow the packet.
        let due = removedAoRs.prefix { clock - $0.time >= 300 }
        removedAoRs.removeFirst(due.count)
        let hasHit = due.contains { group, time in
            !ledger.entries(in: group) {
                $0.state == .live && $0.time <= time && !$0.version.hasExpired(at: unixSeconds)
            }.isEmpty
        }
        guard hasHit else { return }
        wrongRemovals &+= 1
        noteDisturbance()
    }

    mutating func queueAll() {
        queue = RepairQueue()
        for id in ledger.records(where: { $0.state == .live }) { queue.add(id, .init(reason: .restored), at: uptime) }
    }

    mutating func noteDisturbance() {
        // The state of a link shows a few seconds late.
        memory.disturbedSince = memory.disturbedSince ?? max(clock - 4000, 0)
        syncs.noteDoubt()
    }

    /// Forgets old removals and expired records, and all records if the logs have been incomplete for too long (HE-18).
    private mutating func sweep() {
        let isBlocked = !isListening || peers.values.contains { $0.unheardSince != nil }
        blockedSince = isBlocked ? blockedSince ?? uptime : nil
        if ledger.count > Self.entryLimit || ledger.hasOverflowed { isFull = true }
        if isFull && ledger.count > 0 || uptime - (blockedSince ?? uptime) > Self.lifetime {
            forgetAll()
            blockedSince = nil
        }
        guard uptime - sweptAt > 60_000 else { return }
        let rest = ledger.removeAll(from: sweepsFrom, among: 300) { [clock, unixSeconds] in
            clock - $0.latestTime > Self.lifetime
                && ($0.state != .live || $0.version.kind == .gateway || $0.version.hasExpired(at: unixSeconds))
        }
        (sweepsFrom, sweptAt) = (rest ?? 0, rest == nil ? uptime : sweptAt)
    }

    mutating func forgetAll() {
        ledger.removeAll()
        syncs.restartComparison()
        (gap, memory.hasReadServer, unfinishedSyncs) = (nil, false, [:])
        for id in peers.keys {
            peers[id]?.page = nil
            peers[id]?.readUntil = nil
        }
    }
}
