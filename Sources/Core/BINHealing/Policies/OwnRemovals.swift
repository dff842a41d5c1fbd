/// Keeps the removals of a server that was cut off from the other agents, if silence can explain them (HE-37).
///
/// Such a removal enters the log as an abandoned entry. It becomes a real removal if later evidence shows that it counts.
struct OwnRemovals: Sendable {
    /// For each sharing tag, the calls whose end is withheld, and the time of the first one.
    private var calls: [String: (since: ClusterTime, ids: [RecordID])] = [:]
    /// The addresses of record that the server has just removed, each with the time.
    private var removedAoRs: [(group: RecordVersion.Group, time: ClusterTime)] = []
    /// The number of times that such a packet has removed a live contact from the other servers (UL-47).
    private(set) var mistakes: Int32 = 0

    private static let callLimit = 1_000_000

    /// Returns the entry that stands for a removal by a server that was cut off.
    static func doubted(_ removal: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> LedgerEntry? {
        let known = ledger[removal.key]
        guard evidence.follows(.timeoutsAreOpinions),
            known?.isTimeout == true || removal.version.kind.policy.canTimeOut(known, evidence)
        else { return removal }
        let stored = known.flatMap {
            $0.version.isRemoval || $0.version.packet.count > LedgerEntry.packetLimit ? nil : $0
        }
        guard let version = stored?.version ?? evidence.packets.placeholder(for: removal.version) else { return nil }
        var entry = LedgerEntry(version, origin: removal.origin, time: removal.latestTime)
        entry.highestSequence = max(entry.highestSequence, removal.highestSequence)
        entry.state = .abandoned
        // A removal with an uncertain time must not count later, because a registration may have followed it.
        entry.isTimeout = removal.slack == 0
        return entry
    }

    /// Returns the entry to log for a removal by the own server.
    mutating func entry(for removal: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> LedgerEntry? {
        var since = removal.time - Periods.probingRound
        // A registration shows that the phone was in reach.
        if removal.version.kind == .contact, let known = ledger.outline(of: removal.key), !known.isFound,
            known.state == .live
        {
            since = max(since, known.time - Periods.transit)
        }
        guard evidence.wasCutOff(since: since) || evidence.traits.hasAddresses == false else { return removal }
        let entry = Self.doubted(removal, ledger, evidence)
        if let entry, entry.isTimeout, let tag = evidence.packets.call(entry.version)?.tag,
            evidence.tags.active[tag] != nil, calls[tag]?.ids.count ?? 0 < Self.callLimit
        {
            calls[tag, default: (entry.time, [])].ids.append(ledger.ids.id(of: entry.key))
        }
        return entry
    }

    mutating func noteRemoval(of group: RecordVersion.Group, at now: ClusterTime) { removedAoRs.append((group, now)) }

    /// Whether a tick has something to decide soon.
    var isWaiting: Bool { !removedAoRs.isEmpty || !calls.isEmpty }

    /// Logs the withheld removals that count by now.
    mutating func tick(_ ledger: inout Ledger, _ evidence: Evidence, _ agenda: inout Agenda) {
        var ended: [LedgerEntry] = []
        // The removals of its contacts may follow the packet. A timeout never removes an address of record.
        let due = removedAoRs.prefix { evidence.now - $0.time >= 300 }
        removedAoRs.removeFirst(due.count)
        for (group, time) in due {
            for entry in ledger.entries(in: group, where: { $0.state != .removed }) {
                if entry.isTimeout, entry.origin == evidence.node, abs(entry.time - time) < 300 { ended.append(entry) }
                if entry.state == .live, entry.time <= time, !entry.version.hasExpired(at: evidence.clock.unixSeconds) {
                    mistakes &+= 1
                }
            }
        }
        for tag in calls.keys.sorted() {
            guard let (since, ids) = calls[tag], let decides = decides(about: tag, since: since, evidence) else {
                continue
            }
            calls[tag] = nil
            if decides { ended += ids.compactMap { ledger[$0] }.filter(\.isTimeout) }
        }
        for entry in ended {
            var removal = LedgerEntry(entry.version, origin: evidence.node, time: entry.time + 1).ended(.noTimeout)
            if entry.version.kind == .contact, !evidence.keepsTwins { TwinRules.endTwins(with: &removal) }
            RepairTriggers.merge(removal, &ledger, evidence, &agenda)
        }
    }

    /// Returns whether the own server has been the latest owner of a tag all along; nil while that is open.
    private func decides(about tag: String, since: ClusterTime, _ evidence: Evidence) -> Bool? {
        guard let held = evidence.tags.active[tag], case let takenAt = evidence.clock.time(of: held.since),
            takenAt <= since
        else { return false }
        for peer in evidence.peers.all.values {
            // The list of a server's tags is some seconds old.
            guard evidence.isCurrent(peer), let page = peer.page,
                evidence.clock.uptime - peer.currentPeriod.lowerBound > Periods.staleLog
            else { return nil }
            // A gap can hide a takeover, but the calls of the tag are served where its address is.
            let isBackup = evidence.traits.hasAddresses == true && page.testimony?.hasAddresses == false
            guard evidence.gaps.latest <= since || isBackup && !page.owns(tag) else { return false }
            if let tenure = page.testimony?.tenures[tag], tenure.lowerBound >= takenAt,
                tenure.upperBound > since - Periods.probingRound
            {
                return false
            }
        }
        return true
    }
}
