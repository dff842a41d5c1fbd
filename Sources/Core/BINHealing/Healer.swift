package import BINMessages
package import BINReplica

/// Decides how to make one server equal to the logs of all agents (Spec/extensions/healing.md). It does no I/O and reads no clock.
///
/// ```
/// own server ── log ──────► ledger ◄── take ── pages of the other agents
///     │                     │    │
///     └─ sync ─► compare ◄──┘    └─ the link of a change is broken ─┐
///                  │                                                 ▼
///                  ├─ after a gap: learn what was missed           queue ─► repairs ─► own server
///                  └─ otherwise: differences ────────────────────────▲
/// ```
///
/// A sync is due after each sign of trouble. So an undisturbed server gets no packet.
package struct Healer: Sendable {
    package struct Settings: Sendable {
        package var node: Int32
        /// The kinds of records that the server shares.
        package var kinds: [ClusterRecord.Kind] = [.contact, .dialog]
        /// The share of the contacts that repairs may remove, in percent.
        package var removalShare = 20
        /// Whether repairs reach the server. Otherwise they are only reported.
        package var writes = true

        package init(node: Int32) { self.node = node }
    }

    /// What is known of another node.
    struct Peer: Sendable {
        var link = ServerLink(.none)
        /// Its latest page, without the entries.
        var page: LedgerPage?
        /// The uptime up to which its log has been read.
        var readUntil: Int64?
        var failure = "its agent has not answered yet"
        /// The uptime since which its changes may reach the server, but not the log.
        var unheardSince: Int64?
        /// Whether that has lasted, and no page has told since what its agent has missed.
        var wasUnheard = false
    }

    package let packets: RecordPackets
    let settings: Settings
    let run: Int32
    var ledger = Ledger()
    var memory = HealerMemory()
    var peers: [Int32: Peer] = [:]
    var queue = RepairQueue()
    var budget: RemovalBudget
    var syncs = SyncSchedule()

    /// The milliseconds on the monotonic clock, and the Unix time, of the latest call.
    private(set) var uptime: Int64
    private(set) var unixSeconds: Int64
    /// The common clock minus the uptime. It only grows.
    var offset: Int64
    /// The time at which this process began, until the common clock has been compared with that of each peer.
    var provisionalSince: Int64?
    /// The uptimes between which packets may have waited for this process.
    private var pause: Range<Int64> = 0..<0
    private var sweptAt: Int64
    private var blockedSince: Int64?
    /// Whether the server may have ended a sync since the latest tick.
    private var hasSynced = false

    private(set) var isListening = false
    private(set) var gaps: Int32 = 0
    /// The uptime of the server's restart, if the latest gap belongs to that. A server without records removes none.
    private(set) var restartedAt: Int64?
    /// The start of the own server's changes that the log may lack.
    var gap: (time: Int64, unixSeconds: Int64)?
    /// Whether the log of a peer may lack changes.
    var missesOthers = false
    /// The first and the latest CAP_UPDATE of a restarted server.
    private(set) var announcements: [[UInt8]] = []
    private(set) var announcement: Int32 = 0
    private(set) var isFull = false

    /// How long removals are remembered, in milliseconds. An agent that is blind for longer forgets all.
    package static let lifetime: Int64 = 3_600_000
    private static let entryLimit = 3_000_000

    /// - Parameter run: a random number other than 0.
    package init(_ settings: Settings, _ packets: RecordPackets, run: Int32, at now: Instant) {
        (self.settings, self.packets, self.run) = (settings, packets, run)
        (uptime, unixSeconds) = (now.nanoseconds / 1_000_000, now.unixSeconds)
        (offset, sweptAt, provisionalSince) = (-uptime, uptime, 0)
        budget = RemovalBudget(share: settings.removalShare)
    }

    /// The time on the common clock of the agents.
    var clock: Int64 { min(uptime + offset, LedgerEntry.numbers.upperBound - 1) }
    var isPaused: Bool { pause.contains(uptime) }

    mutating func advance(to now: Instant) {
        let time = max(now.nanoseconds / 1_000_000, uptime)
        if time - uptime > 1000 {
            pause = (isPaused ? pause.lowerBound : uptime)..<time + 1000
            syncs.discardReading()
        }
        (uptime, unixSeconds) = (time, now.unixSeconds)
    }

    // MARK: The own server

    /// Takes a packet that the server has sent to the agent's member.
    package mutating func log(_ packet: [UInt8], at now: Instant) {
        advance(to: now)
        if let number = packets.number(ofAnnouncement: packet, by: settings.node) {
            // The server sends one at the end of each sync, which adds and drops records.
            syncs.request()
            hasSynced = memory.disturbedSince != nil && memory.knewAllPeers
            guard packet.count < 4000, number == 0 || !announcements.isEmpty else { return }
            announcements = number == 0 ? [packet] : [announcements[0], packet]
            return announcement &+= 1
        }
        let whole = packets.version(in: packet)
        let version =
            whole
            ?? packets.dialog(amendedBy: packet) { group in
                ledger.groups[group]?.filter { $0.state == .live && $0.origin == settings.node }.map(\.version) ?? []
            }
        guard let version, !isFull else { return }
        let (known, slack) = (ledger[version.key], isPaused ? uptime - pause.lowerBound : 0)
        var entry = LedgerEntry(version, origin: settings.node, time: max(clock - slack, 0), slack: slack)
        if let known, known.origin == settings.node { entry.time = max(entry.time, known.time + 1) }
        entry.isFound = packet.count > LedgerEntry.packetLimit || whole == nil && known?.isFound == true
        if version.kind == .contact, !version.isRemoval, replacesTwins(version, known) {
            entry.replacedTwinsAt = entry.time
        }
        take(entry, carries: false)
    }

    /// Finds out from the server's packets whether a new Call-ID replaces a contact (HE-8).
    private mutating func replacesTwins(_ version: RecordVersion, _ known: LedgerEntry?) -> Bool {
        let twins = ledger.siblings(of: version.key).filter {
            $0.key.name == version.key.name && $0.state == .live && !$0.version.hasExpired(at: unixSeconds)
        }
        // Only an undisturbed server has what the ledger says.
        let isCalm = isListening && gap == nil && !missesOthers && !memory.isRestoring && memory.disturbedSince == nil
        switch version.matching {
        case .inserted:
            let hasRested = twins.contains { $0.isFound || clock - $0.latestTime > 3 * LedgerEntry.tolerance }
            if isCalm, hasRested { memory.keepsTwins = true }
        case .updated:
            // A refresh says nothing about the other contacts.
            if known?.state == .live { return false }
            if isCalm, !twins.isEmpty { memory.keepsTwins = false }
        case .replaces: return true
        case .keeps, .unknown: return false
        }
        return !memory.keepsTwins
    }

    /// Merges a change, and queues the records that the servers' own packets may not set right (HE-13).
    mutating func take(_ entry: LedgerEntry, carries: Bool) {
        guard settings.kinds.contains(entry.version.kind) else { return }
        if entry.version.kind == .contact, !entry.isFound { memory.hearsContacts = true }
        let before = ledger.groups[entry.key.group] ?? []
        let changed = ledger.merge(entry)
        let isConflict = before.contains { other in
            let isClose = !other.isFound && abs(other.time - entry.time) < 2 * LedgerEntry.tolerance
            guard entry.version.kind == .contact else {
                return other.key != entry.key && (isClose || other.state == .live)
            }
            return isClose && other.origin != entry.origin && !entry.isFound
                && (other.key.name == entry.key.name || other.state == .removed || entry.state == .removed)
        }
        for key in changed {
            // A repair may have overtaken this change.
            let wasWritten = ledger[key]?.writtenAt.map { uptime - $0 < 5000 } ?? false
            if carries || wasWritten { queue.add(key, .init(reason: carries ? .carried : .conflict), at: uptime) }
        }
        guard isConflict, !changed.isEmpty, !entry.isFound, clock - entry.latestTime < 5000 else { return }
        for other in ledger.groups[entry.key.group] ?? [] where other.state == .live || clock - other.latestTime < 5000
        {
            queue.add(other.key, .init(reason: .conflict), at: uptime)
        }
        // A server cannot create a dialog again while the ended one lingers.
        if entry.version.kind == .dialog { syncs.request(twice: true) }
    }

    /// Notes that the agent's member may have missed packets.
    package mutating func noteGap() {
        guard isListening else { return }
        gap = gap ?? (max(clock - 5000, 0), unixSeconds - 5)
        restartedAt = restartedAt.flatMap { uptime - $0 < 30_000 ? $0 : nil }
        if restartedAt != nil { memory.isRestoring = true }
        (isListening, gaps, announcements) = (false, gaps &+ 1, [])
        syncs.discardReading()
        syncs.request()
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
        peers = peers.filter { links[$0.key] != nil }
        for (id, link) in links {
            var peer = peers[id] ?? Peer()
            if exchange(&peer.link, with: link) != link { noteDisturbance() }
            if link.delivers, !isCurrent(peer) {
                let since = peer.unheardSince ?? uptime
                peer.unheardSince = since
                if uptime - since > 8000 { peer.wasUnheard = true }
            } else if peer.unheardSince.take() != nil, !isCurrent(peer), peer.wasUnheard {
                noteGapOfPeer()
            }
            peers[id] = peer
        }
        if exchange(&hasSynced, with: false) { queueDialogsAtRisk() }
        compareIfReady()
        sweep()
    }

    private mutating func listen(to serverStart: String) {
        isListening = true
        guard let former = exchange(&memory.serverStart, with: serverStart), former != serverStart else { return }
        (memory.isRestoring, restartedAt) = (true, uptime)
        syncs.discardReading()
        syncs.request(twice: true)
        queueAll()
    }

    mutating func queueAll() {
        queue = RepairQueue()
        for key in ledger.keys(where: { $0.state == .live }) { queue.add(key, .init(reason: .restored), at: uptime) }
    }

    /// Queues the dialogs that a server's own sync gets wrong: young ones, and those with the id of another (DL-35, DL-41).
    private mutating func queueDialogsAtRisk() {
        let keys = ledger.keys {
            $0.version.kind == .dialog
                && (!$0.isFound && clock - $0.latestTime < 5000
                    || $0.state == .live && !ledger.siblings(of: $0.key).isEmpty)
        }
        for key in keys { queue.add(key, .init(reason: .conflict), at: uptime) }
    }

    mutating func noteDisturbance() {
        // The state of a link shows a few seconds late.
        memory.disturbedSince = memory.disturbedSince ?? max(clock - 4000, 0)
        syncs.request(twice: true)
    }

    mutating func noteGapOfPeer() {
        missesOthers = true
        syncs.discardReading()
        syncs.request()
    }

    /// Forgets old removals and expired records, and all records if the logs have been incomplete for too long (HE-18).
    private mutating func sweep() {
        let isBlocked = !isListening || peers.values.contains { $0.unheardSince != nil }
        blockedSince = isBlocked ? blockedSince ?? uptime : nil
        if ledger.count > Self.entryLimit { isFull = true }
        if isFull && ledger.count > 0 || uptime - (blockedSince ?? uptime) > Self.lifetime {
            ledger.removeAll { _ in true }
            (blockedSince, gap) = (nil, nil)
        }
        guard uptime - sweptAt > 60_000 else { return }
        sweptAt = uptime
        ledger.removeAll { [clock, unixSeconds] in
            clock - $0.latestTime > Self.lifetime && ($0.state != .live || $0.version.hasExpired(at: unixSeconds))
        }
    }
}
