/// Decides what a change means for the twins of a contact: the other contacts of the same phone (HE-8).
///
/// Most packets leave that to the `matching_mode` of the server. If that is unknown, a snapshot shows whether it keeps both.
enum TwinRules {
    /// Notes whether a change of the own server replaces the twins of its contact, or puts the contact on trial.
    static func judge(
        _ entry: inout LedgerEntry, after known: LedgerEntry?, _ ledger: inout Ledger, _ evidence: inout Evidence
    ) {
        let matching = entry.version.matching
        // A refresh says nothing about the other contacts.
        if matching == .keeps || matching == .updated && entry.state == .live && known?.state == .live { return }
        let twins = liveTwins(of: entry, ledger, evidence)
        let isDefault = matching == .inserted || matching == .updated
        guard entry.state == .live else {
            if entry.state == .removed || entry.isTimeout, !isDefault || !evidence.keepsTwins,
                twins.allSatisfy({ $0.isAbsent && $0.latestTime < entry.time - LedgerEntry.tolerance })
            {
                // A withheld removal ends them once it counts (``OwnRemovals``).
                if entry.state == .removed { endTwins(with: &entry) }
                return
            }
            // The packet removes the first contact that matches, which can be another one on each server.
            for twin in twins where !isDefault || !evidence.keepsTwins || twin.key.name != entry.key.name {
                ledger.abandon(twin, at: entry.time)
            }
            return
        }
        if isDefault, !twins.isEmpty, evidence.traits.keepsTwins == nil, isUndisturbed(since: entry.time, evidence) {
            entry.isOnTrial = matching == .inserted && !evidence.keepsTwins
            // A server that keeps twins updates only a contact that it had.
            if matching == .updated, known == nil { evidence.registrar.keepsTwins = false }
        }
        if !isDefault || !evidence.keepsTwins && !entry.isOnTrial { entry.overruledAt = entry.time }
    }

    /// Lets a removal also end the earlier contacts of the phone that its server has missed.
    static func endTwins(with removal: inout LedgerEntry) {
        // A registration that follows at once at another server may seem to be the earlier change.
        removal.overruledAt = max(removal.time - LedgerEntry.tolerance, 0)
    }

    /// Lets each contact on trial replace its twins, unless a snapshot shows that the server has kept one.
    static func endTrials(
        by records: ServerRecords, before start: ClusterTime, _ ledger: inout Ledger, _ evidence: inout Evidence,
        _ agenda: inout Agenda
    ) {
        let open = ledger.unsettled { $0.isOnTrial && $0.version.kind == .contact }.compactMap { ledger[$0] }
        if open.contains(where: { $0.latestTime >= start }) {
            agenda.snapshots.request([.contact], for: .conflict, at: evidence.now)
        }
        let due = open.filter { $0.latestTime < start }
        for entry in due where records.has(entry.key) && isUndisturbed(since: entry.time, evidence) {
            let isKept = liveTwins(of: entry, ledger, evidence).contains { twin in
                // A repair that was on its way can have added the twin.
                records.has(twin.key) && twin.time < entry.time
                    && twin.writtenAt.map { $0 < entry.time - LedgerEntry.tolerance } != false
            }
            if isKept { evidence.registrar.keepsTwins = true }
        }
        for var entry in due {
            ledger.mark(ledger.ids.id(of: entry.key)) { $0.isOnTrial = false }
            guard !evidence.keepsTwins else { continue }
            entry.isOnTrial = false
            entry.overruledAt = entry.time
            entry.source = 0
            RepairTriggers.merge(entry, &ledger, evidence, &agenda)
        }
    }

    /// Returns whether the ledger had all contacts of the server, and no sync has added twins, as it does in each mode.
    private static func isUndisturbed(since time: ClusterTime, _ evidence: Evidence) -> Bool {
        evidence.own.isListening && evidence.syncs[.contact] == .complete && evidence.unheardPeer == nil
            && max(evidence.clock.time(of: evidence.syncs.since(.contact)), evidence.gaps.latest)
                <= min(time, evidence.checkedAt(.contact))
    }

    private static func liveTwins(of entry: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> [LedgerEntry] {
        ledger.twins(of: entry.version).filter {
            $0.state == .live && !$0.version.hasExpired(at: evidence.clock.unixSeconds)
        }
    }
}
