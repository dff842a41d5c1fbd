package import BINMessages
import BINWire

/// Heals one server from the logs of all agents (Spec/extensions/healing.md). It does no I/O and reads no clock.
///
/// ```
/// own server ── packets ──► Ledger ◄── pages of the other agents ──► Evidence
///     │                      │  └──► RepairTriggers ──┐                 │
///     │                      ▼                        ▼                 ▼
///     └──── snapshots ──► Reconciler ───────────► RepairQueue ───► WriteGate ──► WriteGuard ──► own server
/// ```
///
/// A snapshot is due after each sign of trouble. So an undisturbed server gets no packet.
package struct Healer: Sendable {
    package typealias Kind = RecordVersion.Kind

    package struct Settings: Equatable, Sendable {
        package var node: Int32
        /// The kinds of records that the server shares, and that the agent heals.
        package var kinds = Kind.repairable
        /// The other kinds that the server shares.
        package var unlogged: Set<Kind> = []
        /// The branch flags of the server in the order of their bits; nil to ask the server if that is needed.
        package var flags: [String]?
        /// The share of the records of one kind that repairs may remove, in percent.
        package var removalShare = 20
        /// The setting `restore`; nil if the registrar of the server decides.
        package var restore: RestoreScope?
        /// Whether repairs reach the server. Otherwise they are only reported, unless an operator has ordered them.
        package var writes = true
        /// The number of records that one call looks at closely. A server with more phones counts as large.
        package var slice = 20_000

        package init(node: Int32) { self.node = node }

        package func isWritten(_ repair: Repair) -> Bool { writes || repair.isOrdered }
    }

    private(set) var ledger: Ledger
    private(set) var evidence: Evidence
    private var agenda = Agenda()
    private var reconciler: Reconciler?
    private var triggers = RepairTriggers()
    private var writer = RepairWriter()
    private var watches = SilentChanges()
    private var aorValues = AoRValues()
    private var contests = TagContests()
    private var pages: PageWriter
    private var upkeep: LedgerUpkeep

    /// - Parameter run: a random number other than 0.
    package init(_ settings: Settings, _ packets: RecordPackets, run: Int32, at now: Instant) {
        evidence = Evidence(settings: settings, packets: packets, clock: ClusterClock(at: now))
        ledger = Ledger(packets, ids: RecordIDs(seed: UInt64(truncatingIfNeeded: run)))
        pages = PageWriter(run: run)
        upkeep = LedgerUpkeep(at: Uptime(now))
    }

    package var packets: RecordPackets { evidence.packets }
    /// Makes the ids for ``ServerRecords``.
    package var ids: RecordIDs { ledger.ids }
    /// The nodes whose logs are needed.
    package var sources: [Int32] { evidence.peers.all.keys.sorted() }
    /// The nodes whose logs cannot be read at present.
    package var unreadSources: [Int32] { sources.filter { evidence.peers[$0]?.isRead(at: uptime) != true } }
    /// A node whose server is known to run.
    package var runningNode: Int32? { evidence.own.isListening ? evidence.node : evidence.firstPage { _, _ in true } }
    /// A node whose agent would not write an order.
    package var reportingPeer: Int32? { evidence.firstPage { !$1.testimony.writes && !$1.testimony.obeys } }
    /// Whether the agents of all other nodes have given their logs at some time.
    package var knowsAllPeers: Bool { evidence.peers.knewAll }
    /// Whether the connection of a peer can deliver old packets at any moment.
    package var expectsLatePackets: Bool { evidence.firstPage { $1.link.holdsPackets } != nil }
    /// The nodes whose next pages are awaited. Late packets undo repairs, and a write waits for the answer of its witness.
    package var awaitedSources: Set<Int32> {
        expectsLatePackets ? Set(sources) : agenda.inquiry.witnesses(askedSince: evidence.now - LedgerEntry.tolerance)
    }
    /// Whether the end of a sync would drop the calls that begin at the server now.
    package var awaitsDialogs: Bool { evidence.syncs[.dialog] != .complete }
    /// Whether all snapshots are compared, and no repair is queued.
    package var isSettled: Bool { obstacle == nil && agenda.isSettled(kinds) }

    /// Whether a write or a snapshot may become due. Each needs recent pages, so the peers must then answer at once (HE-9).
    package var needsRecentPages: Bool {
        guard isSettled, reconciler == nil, !agenda.queue.hasTransientHold, evidence.syncs.unfinished.isEmpty else {
            return true
        }
        // The pages of a peer with a broken link have the counts of its server (HE-20).
        return evidence.firstPage { [evidence] node, page in
            evidence.peers[node]?.hasBrokenLink(at: evidence.clock.uptime) == true || page.link.holdsPackets
                || evidence.tags.active.keys.contains(where: page.owns)
        } != nil
    }

    /// The longest time until the next calls of ``tick(links:serverStart:at:)`` and ``repairs(limit:at:)``.
    package var longestPause: Duration {
        if awaitsDialogs || expectsLatePackets { return .milliseconds(25) }
        let hasWork = needsRecentPages || triggers.hasTimers
        return hasWork || !agenda.queue.urgent.isEmpty ? .milliseconds(100) : .seconds(1)
    }

    package var status: HealingStatus {
        HealingStatus(ledger, evidence, agenda, isFull: upkeep.isFull, stopped: writer.stopped.first)
    }

    private var obstacle: HealingStatus.Obstacle? { .init(evidence, isFull: upkeep.isFull) }
    private var kinds: [Kind] { evidence.settings.kinds }
    private var uptime: Uptime { evidence.clock.uptime }
    private var isLarge: Bool { ledger.liveCount(of: .contact) > evidence.settings.slice }

    /// Advances the clock. After more than a second without a call, the process counts as suspended.
    package mutating func advance(to now: Instant) {
        guard evidence.clock.advance(to: now) else { return }
        reconciler = nil
        watches.forget()
        agenda.holdings.forget()
        agenda.snapshots.request([.gateway, .cache], for: .logGap, at: evidence.now)
    }

    // MARK: The own server

    /// Takes a packet that the server has sent to the agent's member.
    package mutating func log(_ packet: [UInt8], at now: Instant) {
        advance(to: now)
        if let version = packets.version(in: packet) {
            log(aorValues.complete(version, packets), isWhole: true)
        } else if packets.hasCounts(packet, of: evidence.node) {
            pages.counts.append(packet, at: uptime.milliseconds)
        } else if let update = packets.update(in: packet, by: evidence.node) {
            // The server sends one at the end of each sync, which adds and drops records.
            noteDifference(for: .serverSync)
            if evidence.disturbance != nil, knowsAllPeers { triggers.noteEndOfSync() }
            // Among many servers, the flood of a number 0 can take minutes (CL-93).
            pages.announcement.note(update, in: packet, evidence.packets, floods: !evidence.peers.areMany)
        } else if let tag = packets.tag(announcedBy: packet) {
            evidence.tags.noteAnnouncement(of: tag, at: uptime)
        } else if let version = packets.dialog(amendedBy: packet, among: { ownDialogs(in: $0) }) {
            log(version, isWhole: false)
        } else {
            aorValues.note(packet, packets)
        }
    }

    private func ownDialogs(in group: RecordVersion.Group) -> [RecordVersion] {
        ledger.entries(in: group) { $0.state == .live && $0.origin == evidence.node }.map(\.version)
    }

    /// Returns false for a packet that has waited for a suspended agent, and for the delete of a contact with a twin.
    /// An update can have given that twin the same Call-ID, and the server then deletes only one of the two.
    private func showsPresentState(_ version: RecordVersion) -> Bool {
        if evidence.clock.isPaused { return false }
        return !version.isRemoval || version.kind != .contact || ledger.twins(of: version).isEmpty
    }

    private mutating func log(_ version: RecordVersion, isWhole: Bool) {
        guard accepts(version) else { return }
        let id = ids.id(of: version.key)
        agenda.holdings.noteChange(of: id, to: showsPresentState(version) ? version : nil, at: uptime)
        let known = ledger.outline(of: id)
        let sent = evidence.clock.sendingTime(of: version)
        var entry = LedgerEntry(version, origin: evidence.node, time: sent.lowerBound)
        if let known, known.origin == evidence.node { entry.time = max(entry.time, known.time + 1) }
        entry.slack = sent.count > 1 ? max(sent.upperBound - entry.time, 1) : 0
        entry.isFound = version.packet.count > LedgerEntry.packetLimit || !isWhole && known?.isFound == true
        if version.isRemoval { entry = PingTimeouts.entry(for: entry, ledger, evidence) }
        switch version.kind {
        case .contact: entry.overruledAt = ContactPolicy.replacesTwins(entry, after: known, evidence) ? entry.time : 0
        case .gateway: watches.gateways.judge(&entry, as: id)
        case .cache: watches.cache.note(entry, ledger, isDisturbed: evidence.disturbance != nil)
        // The sync may already have dropped a call whose packet has waited.
        case .dialog: if known == nil, awaitsDialogs, !evidence.clock.isPaused { agenda.queue.urgent.append(id) }
        }
        RepairTriggers.merge(entry, &ledger, evidence, &agenda)
    }

    /// Notes what a logged change shows about the registrar, and returns whether the ledger takes the change.
    private mutating func accepts(_ version: RecordVersion) -> Bool {
        guard !upkeep.isFull, kinds.contains(version.kind) else { return false }
        if version.kind == .contact { evidence.registrar.sendsContacts = true }
        if evidence.registrar.midRegistrar == nil { evidence.registrar.midRegistrar = MidRegistrar(version, packets) }
        return true
    }

    /// Notes that the agent's member may have missed packets.
    package mutating func noteGap() {
        guard evidence.own.isListening else { return }
        evidence.own.stopListening(evidence.clock)
        evidence.tags.noteGap(at: uptime)
        pages.announcement.forget()
        watches.forget()
        agenda.holdings.forget()
        reconciler = nil
    }

    /// Takes the server's answer about its start.
    /// - Parameter age: the seconds since then.
    package mutating func noteRunning(start: String, age: Int32) {
        if let gap = evidence.own.noteRunning(start: start, age: Int64(max(age, 0)) * 1000, evidence.clock) {
            evidence.gaps.merge(gap)
        }
    }

    /// Notes that the agent ends while its server works on.
    package mutating func noteExit() { evidence.gaps.merge(evidence.own.noteBlindGap(evidence.clock)) }

    package mutating func note(_ traits: ServerTraits) {
        evidence.traits = traits
        evidence.notePresent()
    }

    /// Notes whether the server may belong to a federation. Otherwise its member gets all changes of contacts (UL-23).
    package mutating func note(mayBeFederated: Bool) {
        evidence.registrar.mayBeFederated = mayBeFederated
        if !mayBeFederated { evidence.registrar.sendsContacts = true }
    }

    /// The question that makes the server name its branch flags; nil unless a repair waits for them.
    package var flagProbe: FlagProbe? {
        guard evidence.flagOrder == nil, evidence.settings.writes, evidence.syncs[.contact] != .receiving,
            let waiting = agenda.queue.heldForFlags.flatMap({ ledger[$0] })
        else { return nil }
        return FlagProbe(like: waiting.version, packets, at: evidence.clock.unixSeconds)
    }

    /// Takes the branch flags of the running server, in the order of their bits.
    package mutating func note(flags: [String]) { evidence.askedFlags = flags }

    /// Takes the sharing tags that are active on the server.
    /// - Parameter all: the tags that it knows.
    package mutating func note(tags: Set<String>, among all: Set<String>) {
        guard evidence.own.isListening else { return }
        evidence.tags.all = all
        let (hasGained, hasLost) = evidence.tags.note(tags, at: uptime)
        if hasGained || hasLost {
            agenda.snapshots.requestSettled([.dialog, .gateway], for: .takeover, after: evidence.now)
        }
        guard hasLost else { return }
        agenda.snapshots.request([.dialog], for: .lostTag, at: evidence.now)
        watches.gateways.noteLostTag(at: uptime)
    }

    /// Takes the state of the server's own sync of a kind (HE-23, HE-24).
    package mutating func note(_ sync: ServerSync, of kind: Kind) {
        let readable = evidence.peers.all.values.filter(\.link.delivers).compactMap(\.page).map {
            packets.readsSyncs(of: $0.release)
        }
        let sync = kind == .cache ? sync : evidence.syncs.actual(sync, of: kind, readable: readable, at: uptime)
        guard evidence.syncs.note(sync, of: kind, at: uptime) else { return }
        agenda.snapshots.request([kind], for: .serverSync, at: evidence.now)
        if sync == .waiting, kind == .dialog {
            agenda.queue.urgent += ledger.records { [evidence] in
                $0.version.kind == .dialog && $0.origin == evidence.node && evidence.isFresh($0)
            }
        } else if case .timedOut(let chunks) = sync, evidence.registrar.hasBeenRead {
            evidence.syncs.unfinished[kind] = chunks
            RepairTriggers.queueAll(of: kind, ledger, &agenda.queue, at: evidence.clock.uptime)
        }
    }

    /// Takes a packet from the traffic of the server that may be a SYNC_END.
    package mutating func noteEndOfSync(_ packet: [UInt8], at now: Instant) {
        advance(to: now)
        guard let end = packets.endOfSync(in: packet, for: evidence.node), evidence.peers[end.donor] != nil else {
            return
        }
        evidence.syncs.noteEnd(of: end.kind, chunks: end.chunks, at: uptime)
    }

    /// Notes that something else has shown a difference between the servers.
    package mutating func noteDifference(for reason: SyncReason = .difference) {
        agenda.snapshots.request(for: reason, at: evidence.now)
    }

    /// Takes the present state. Call this after each change, and within ``longestPause``.
    /// - Parameters:
    ///   - links: the links to all other nodes that can change records.
    ///   - serverStart: a text that changes with each start of the server; nil while the member may miss packets.
    package mutating func tick(links: [Int32: ServerLink], serverStart: String?, at now: Instant) {
        advance(to: now)
        if serverStart != evidence.own.serverStart || upkeep.isFull { noteGap() }
        if let serverStart, !upkeep.isFull { listen(to: serverStart) }
        if evidence.peers.note(links, evidence.clock) { noteDisturbance() }
        evidence.notePresent()
        evidence.peers.updateHeardLogs(own: evidence.node, isLarge: isLarge, at: uptime)
        triggers.tick(ledger, evidence, &agenda.queue)
        watches.gateways.tick(evidence, &agenda.snapshots)
        reconcile()
        agenda.holdings.sweep(at: uptime)
        if !upkeep.sweep(&ledger, evidence) { forgetAll() }
    }

    private mutating func listen(to start: String) {
        let keepsRecords = evidence.traits.loadsContacts != false
        // The new process may have another configuration.
        if start != evidence.own.serverStart {
            evidence.traits.loadsContacts = nil
            evidence.askedFlags = nil
        }
        guard let gap = evidence.own.listen(to: start, keepsRecords: keepsRecords, evidence.clock) else { return }
        evidence.gaps.merge(gap)
        agenda.queue = RepairQueue()
        triggers.noteRestart()
        for kind in evidence.syncs.unfinished.keys {
            RepairTriggers.queueAll(of: kind, ledger, &agenda.queue, at: evidence.clock.uptime)
        }
    }

    private mutating func noteDisturbance() {
        let now = evidence.now
        evidence.disturbance = min(evidence.disturbance?.lowerBound ?? now, max(now - Periods.transit, 0))...now
        agenda.holdings.expectQuestions(at: uptime)
        agenda.snapshots.request(for: .link, at: now)
        agenda.snapshots.requestSettled(for: .link, after: now)
    }

    private mutating func forgetAll() {
        ledger.removeAll()
        evidence.forgetSnapshots()
        evidence.peers.rewind()
        agenda.queue = RepairQueue()
        reconciler = nil
    }

    // MARK: Snapshots

    /// The snapshots that the healer needs.
    package var snapshotRequests: [SyncScheduler.Request] {
        // A log that falls silent needs a later snapshot, and so do the repairs after late packets.
        let expectsMore = evidence.peers.hasOverduePage(at: uptime) || triggers.isRepeating
        return agenda.snapshots.requests(
            among: kinds, readable: readableKinds, expectsMore: expectsMore, at: evidence.now)
            + claimedKinds.map { SyncScheduler.Request($0, .claim) }
    }

    /// The kinds that must be read for a guard. That waits for no comparison, which may itself wait for a guard.
    private var claimedKinds: [Kind] {
        guard evidence.own.isListening, !evidence.clock.isPaused else { return [] }
        return agenda.holdings.needed.filter { kinds.contains($0) && evidence.syncs[$0] == .complete }
    }

    private var readableKinds: [Kind] {
        guard reconciler == nil, evidence.own.isListening, !evidence.clock.isPaused, evidence.unheardPeer == nil,
            !agenda.queue.hasBulk || obstacle != nil
        else { return [] }
        return kinds.filter { evidence.syncs[$0] == .complete }
    }

    /// Returns the kinds of which the healer takes a snapshot now. If there are some, call ``endReading(_:at:)`` afterwards.
    /// - Parameter offered: the kinds that a ``SyncScheduler`` has planned.
    package mutating func beginReading(of offered: [Kind], at now: Instant) -> [Kind] {
        advance(to: now)
        let claimed = claimedKinds.filter(offered.contains)
        // A comparison lets the peers ask again, so a claim alone must cause none.
        let compared = readableKinds.filter {
            offered.contains($0) && (!claimed.contains($0) || agenda.snapshots.isDue($0, at: evidence.now))
        }
        let due = kinds.filter { compared.contains($0) || claimed.contains($0) }
        if !compared.isEmpty { reconciler = Reconciler(reading: compared, evidence.clock) }
        if !due.isEmpty { agenda.holdings.beginReading(of: due, at: uptime) }
        return due
    }

    /// - Parameter records: nil if the snapshot has failed.
    package mutating func endReading(_ records: ServerRecords?, at now: Instant) {
        advance(to: now)
        agenda.holdings.endReading(records, at: uptime)
        guard reconciler?.isReading == true else { return }
        if let records { reconciler?.take(records, at: evidence.clock.uptime) } else { reconciler = nil }
    }

    private mutating func reconcile() {
        if var running = reconciler.take(), !running.isOutdated(at: uptime) {
            if let result = running.advance(&ledger, &evidence, &watches, &agenda) {
                writer.accept(result, ledger, evidence, &agenda)
            } else {
                reconciler = running
            }
        }
        for kind in kinds {
            let needed = evidence.uncertainUntil(kind)
            let reason: SyncReason = evidence.checkedAt(kind) < evidence.gaps.latest ? .logGap : .link
            if evidence.checkedAt(kind) < needed { agenda.snapshots.requestSettled([kind], for: reason, after: needed) }
        }
        if evidence.disturbance != nil, isSettled, !evidence.peers.all.values.contains(where: \.mayGetLatePackets) {
            evidence.disturbance = nil
        }
    }

    // MARK: The other agents

    package func request(to node: Int32) -> LedgerRequest {
        var request = evidence.peers.request(to: node, from: evidence.node, isLarge: isLarge)
        request.cluster = packets.routing.cluster
        request.now = evidence.now
        request.wait = needsRecentPages ? 0 : LedgerRequest.longestWait
        request.claims = AskedClaim.bytes(of: agenda.inquiry.questions(to: node))
        return request
    }

    package mutating func page(for request: LedgerRequest, at now: Instant) -> LedgerPage {
        advance(to: now)
        // The reader must not get times that this agent corrects a moment later.
        if evidence.peers[request.reader] != nil { followClock(request.now) }
        var answers: [Int32: Bool] = [:]
        for asked in evidence.own.isListening ? AskedClaim.list(in: request.claims) : [] {
            answers[asked.number] = agenda.holdings.check(asked, as: ids.id(of: asked.claim.key), evidence.clock)
        }
        var page = pages.page(for: request, answers: answers, ledger, evidence)
        page.isStopped = !writer.stopped.isEmpty
        return page
    }

    /// Takes the answer to ``request(to:)``.
    /// - Returns: the announcements and counts of the peer, for the own server.
    package mutating func take(_ page: LedgerPage, of node: Int32, askedAt: Instant, at now: Instant) -> [ServerWrite] {
        advance(to: now)
        // A page that has waited is as recent as the answer to a later request.
        let askedAt = min(Uptime(askedAt) + Int64(page.waited), max(uptime, Uptime(askedAt)))
        guard let former = evidence.peers[node].map(\.page), !upkeep.isFull else { return [] }
        guard RecordPackets.canHeal(page.release), page.testimony.answers else {
            noteFailure(RecordPackets.canHeal(page.release) ? .earlierAgent : .otherRelease(page.release), of: node)
            return []
        }
        guard let entries = LedgerEntry.list(in: page.entries, packets), !entries.contains(where: \.isFound) else {
            noteFailure(.unreadable, of: node)
            return []
        }
        followClock(page.now)
        evidence.gaps.merge(evidence.peers.take(page, of: node, askedAt: askedAt, evidence.clock))
        for period in page.testimony.disabled { evidence.disabledLinks.add(period, for: node) }
        evidence.notePresent()
        if let former, former.link != page.link { noteDisturbance() }
        agenda.takeAnswers(in: page, of: node, at: askedAt)
        for entry in entries where accepts(entry.version) {
            triggers.take(entry, from: node, &ledger, &evidence, &watches.cache, &agenda)
        }
        if let former, former.run == page.run, former.link.drains != page.link.drains {
            triggers.noteLatePackets(ledger, evidence, &agenda.queue)
        }
        guard evidence.settings.writes, !evidence.disabledLinks.now.contains(node) else { return [] }
        // Counts that have waited would replace newer ones.
        let isFresh = uptime - askedAt < LedgerEntry.tolerance
        let announcements = page.announcements.filter { packets.update(in: $0, by: node) != nil }
        let counts = isFresh ? page.counts.map { packets.packet(passingCounts: $0, of: node) } : []
        return [packets.write(.capabilities, announcements), packets.write(.counts, counts)]
    }

    package mutating func noteFailure(_ reason: LogFailure, of node: Int32) {
        evidence.peers.noteFailure(reason, of: node)
    }

    private mutating func followClock(_ time: ClusterTime) {
        guard let step = evidence.followClock(time) else { return }
        reconciler = nil
        if step.length > Periods.retention, step.start > 0 {
            ledger.removeAll { $0.latestTime < step.start }
            evidence.forgetSnapshots()
        }
        LedgerUpkeep.correct(&ledger, by: step, own: evidence.node)
    }

    // MARK: Repairs

    /// Returns the next repairs. Call this as often as the server can take them, and has confirmed the earlier ones.
    package mutating func repairs(limit: Int, at now: Instant) -> [Repair] {
        advance(to: now)
        let present = Present(evidence)
        var written: [Repair] = []
        for id in exchange(&agenda.queue.urgent, with: [])
        where ledger.outline(of: id)?.state == .live && evidence.own.isListening {
            written += writer.repairs(id, .init(.dialog, .protected), present, &ledger, evidence, &agenda).map(\.repair)
        }
        for kind in kinds {
            guard let chunks = evidence.syncs.takeDoubled(kind, at: uptime) else { continue }
            written.append(packets.repair(completing: kind, chunks: chunks))
        }
        agenda.reviewQuestions(present, ids, evidence.clock)
        guard obstacle == nil, !evidence.clock.isPaused, !evidence.peers.areReadAgain(at: uptime),
            !evidence.peers.hasOverduePage(at: uptime)
        else { return written }
        written += contests.repairs(evidence).filter { !evidence.disabledLinks.now.contains($0.origin ?? 0) }
        // A server that counts as synced becomes a donor, so it must have got all records that it can get.
        for kind in kinds where evidence.syncs.unfinished[kind] != nil && agenda.queue.hasRestored(kind) {
            written.append(
                packets.repair(completing: kind, chunks: evidence.syncs.unfinished.removeValue(forKey: kind) ?? 0))
        }
        for _ in 0..<max(evidence.settings.slice, limit) {
            guard written.count < limit,
                let (id, item) = agenda.queue.next(takesBulk: !agenda.inquiry.isFull, at: uptime)
            else { break }
            let repairs = writer.repairs(id, item, present, &ledger, evidence, &agenda)
            written += repairs.map(\.repair)
            guard repairs.contains(where: { evidence.settings.isWritten($0.repair) }) else { continue }
            for (id, _) in repairs { agenda.holdings.noteChange(of: id, to: nil, at: uptime) }
            evidence.syncs.noteRepair(of: item.kind)
            if !item.reason.bringsNews { pages.correctedAt = evidence.now }
            if item.kind == .gateway, let state = ledger[id]?.version.gatewayState {
                watches.gateways.noteWrite(of: state, to: id)
            }
        }
        return written
    }

    /// Returns the writes that the gate holds back, each with the reason.
    package func leftAlone(limit: Int, where isWanted: (Repair.Subject, Restraint) -> Bool = { _, _ in true })
        -> [(repair: Repair, restraint: Restraint)]
    {
        var found: [(Repair, Restraint)] = []
        for (id, held) in agenda.queue.held where found.count < limit {
            guard let entry = ledger[id], !entry.version.hasExpired(at: evidence.clock.unixSeconds) else { continue }
            let isDisputed = entry.state == .abandoned && held.item.reason == .stale
            let repair = packets.repair(of: entry, isDisputed ? .disputed : held.item.reason)
            if isWanted(repair.subject, held.restraint) { found.append((repair, held.restraint)) }
        }
        return found
    }

    /// Returns the records that have ended at a server which served them, and that the guard leaves on the own one (AG-29).
    package func leftovers(limit: Int) -> [Repair.Subject] {
        let kept = agenda.queue.held.lazy.compactMap { [ledger, evidence] id, hold -> LedgerEntry? in
            let entry = ledger[id].flatMap { $0.state == .removed ? $0 : nil }
            let wasServed = hold.restraint == .serving && entry.map(evidence.wasServedByOrigin) == true
            return wasServed || hold.restraint == .laterRefresh || hold.restraint == .untagged ? entry : nil
        }
        return kept.prefix(limit).map { packets.subject(of: $0.version) }
    }

    // MARK: The operator

    /// Takes other settings for the same node and kinds. The log has no gap, so all that was only reported can be repaired.
    package mutating func adopt(_ settings: Settings) {
        guard settings != evidence.settings else { return }
        evidence.settings = settings
        noteDifference(for: .operator)
    }

    /// Lets the removals go on after they have stopped, without a limit for ten minutes.
    package mutating func resume(at now: Instant) {
        advance(to: now)
        agenda.snapshots.request(writer.stopped, for: .operator, at: evidence.now)
        writer.resume(at: uptime)
    }

    /// Keeps all agents from restoring the present records. Returns a node whose server still runs instead, if there is one.
    package mutating func forget(at now: Instant) -> Int32? {
        advance(to: now)
        if runningNode == nil { evidence.gaps.merge(LogGaps(blind: evidence.now + 1)) }
        return runningNode
    }

    /// Returns the choice of the servers that serve at present.
    /// - Parameter equalAt: the Unix time at which the servers were equal; nil if that is unknown.
    package func servingChoice(equalAt: Int64?) -> ServingChoice {
        ServingChoice(present: Present(evidence), format: packets, equalAt: equalAt)
    }

    /// Drops the records of a plan that have changed since its snapshots began. With `applies`, it logs the others for all agents.
    package mutating func review(_ plan: inout OperatorPlan, applies: Bool, at now: Instant) {
        advance(to: now)
        for entry in plan.entries(beside: ledger, evidence.clock) where applies {
            RepairTriggers.merge(entry, &ledger, evidence, &agenda)
        }
    }

    // MARK: The file

    /// Lets the next batches replace the whole file, because that has missed one.
    package mutating func markAllUnsaved() { ledger.saving = LedgerSaving() }

    /// Returns the changes since the latest call.
    package mutating func takeUnsaved() -> (memory: HealerMemory, batch: LedgerBatch) {
        let batch = ledger.takeUnsaved()
        return (HealerMemory(evidence, stopped: writer.stopped, isPartial: ledger.saving.isPartial), batch)
    }

    /// Continues the log of an earlier process. Call this first. Returns false, and takes nothing, if the log is damaged.
    /// - Parameter downtime: the milliseconds since it was saved, on a clock that is never set; nil after a boot.
    package mutating func restore(_ saved: HealerMemory, batches: some Sequence<LedgerBatch>, downtime: Int64? = nil)
        -> Bool
    {
        guard saved.isPlausible, LedgerEntry.numbers.contains(downtime ?? 0),
            let (restored, midRegistrar) = Ledger.read(batches, packets, ids: ids)
        else { return false }
        ledger = restored
        writer = RepairWriter(stopped: saved.stopped)
        saved.restore(&evidence, downtime: downtime)
        evidence.registrar.midRegistrar = midRegistrar
        // The removals of that time may be forgotten. The wall clock decides no conflict here.
        let away =
            downtime == nil ? (evidence.clock.unixSeconds - saved.unixSeconds) * 1000 : evidence.now - saved.clock
        if away > Periods.retention { forgetAll() }
        return true
    }
}
