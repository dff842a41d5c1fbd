// Twins are contacts that differ only in their Call-ID. Packets do not tell whether a server keeps them (HE-8).

extension Healer {
    /// A contact that the server has inserted, and the twins that it probably had at that time.
    struct TwinTrial: Sendable {
        let key: RecordVersion.Key
        let twins: [LedgerEntry]
        let uptime: Int64
    }

    /// Returns whether a contact of the own server replaces its twins.
    mutating func replacesTwins(_ version: RecordVersion, _ known: LedgerEntry?) -> Bool {
        let twins = ledger.siblings(of: version.key).filter {
            $0.key.name == version.key.name && $0.state == .live && !$0.version.hasExpired(at: unixSeconds)
        }
        let hasAllChanges = isListening && gap == nil && !missesOthers && unheardPeer == nil
        switch version.matching {
        case .inserted:
            // Only an undisturbed server has what the ledger says.
            let isCalm = hasAllChanges && !memory.isRestoring && memory.disturbedSince == nil
            let rested = twins.filter { $0.isFound || clock - $0.latestTime > 3 * LedgerEntry.tolerance }
            guard isCalm, !rested.isEmpty, !memory.keepsTwins, twinTrials.count < 1000 else { break }
            twinTrials.append(TwinTrial(key: version.key, twins: rested, uptime: uptime))
            syncs.request()
        case .updated:
            // A refresh says nothing about the other contacts.
            if known?.state == .live { return false }
            // A server that keeps twins updates only a contact that it had.
            if hasAllChanges, known == nil, !twins.isEmpty { memory.keepsTwins = false }
        case .replaces: return true
        case .keeps, .unknown: return false
        }
        return !memory.keepsTwins
    }

    /// Takes back the removal of twins if a sync shows them beside the new contact.
    /// - Parameter start: the uptime at which the sync began.
    mutating func judgeTwinTrials(since start: Int64, isPresent: (RecordVersion.Key) -> Bool) {
        // After a fault, a server's own sync or a repair can have added them.
        let isCalm = memory.disturbedSince == nil
        for trial in twinTrials where isPresent(trial.key) && (isCalm && trial.uptime < start || memory.keepsTwins) {
            for var twin in trial.twins where isPresent(twin.key) {
                guard let removal = ledger[twin.key], removal.state == .removed, !removal.version.isRemoval else {
                    continue
                }
                (twin.origin, twin.time, twin.slack, twin.isFound) = (settings.node, removal.time + 1, 0, false)
                ledger.put(twin)
                memory.keepsTwins = true
            }
        }
        twinTrials.removeAll { $0.uptime < start }
    }
}
