// Twins are contacts that differ only in their Call-ID. Packets do not tell whether a server keeps them (HE-8).

extension Healer {
    /// Notes whether a contact of the own server replaces its twins, or whether a sync must show that.
    mutating func judgeTwins(of entry: inout LedgerEntry, after known: LedgerEntry?) {
        let hasTwins = !liveTwins(of: entry.key).isEmpty
        switch entry.version.matching {
        case .inserted:
            guard hasTwins, !keepsTwins, !mayGetSync else { break }
            entry.isOnTrial = true
            return syncs.request()
        case .updated:
            // A refresh says nothing about the other contacts.
            if known?.state == .live { return }
            // A server that keeps twins updates only a contact that it had.
            let hasAllChanges = isListening && gap == nil && !missesOthers && unheardPeer == nil
            if hasAllChanges, known == nil, hasTwins { memory.keepsTwins = false }
        case .replaces: return entry.replacedTwinsAt = entry.time
        case .keeps, .unknown: return
        }
        if !keepsTwins { entry.replacedTwinsAt = entry.time }
    }

    private var keepsTwins: Bool { settings.keepsTwins ?? memory.keepsTwins }

    /// Whether the server may be getting a sync of contacts, which adds twins in each matching mode.
    var mayGetSync: Bool { !isListening || memory.isRestoring || serverSyncs[.contact] ?? .complete != .complete }

    private func liveTwins(of key: RecordVersion.Key) -> [LedgerEntry] {
        ledger.siblings(of: key).filter {
            $0.key.name == key.name && $0.state == .live && !$0.version.hasExpired(at: unixSeconds)
        }
    }

    /// Returns whether a sync must first show which contacts with this URI the server has without any repair.
    func awaitsTrial(_ entry: LedgerEntry) -> Bool {
        ledger.entries(in: entry.key.group, where: \.isOnTrial).contains { $0.key.name == entry.key.name }
    }

    /// Lets each inserted contact replace its twins, unless a sync shows that the server has kept one.
    /// - Parameter start: the time at which the sync began.
    mutating func judgeTwinTrials(before start: Int64, isPresent: (RecordVersion.Key) -> Bool) {
        let open = ledger.records(where: \.isOnTrial).compactMap { ledger[$0] }
        if open.contains(where: { $0.latestTime >= start }) { syncs.request() }
        let due = open.filter { $0.latestTime < start }
        for entry in due where isPresent(entry.key) && entry.time > possibleSyncAt {
            let isKept = liveTwins(of: entry.key).contains { twin in
                // A repair that was on its way can have added the twin.
                isPresent(twin.key) && twin.time < entry.time
                    && twin.writtenAt.map { $0 + offset < entry.time - LedgerEntry.tolerance } != false
            }
            if isKept { memory.keepsTwins = true }
        }
        for var entry in due {
            ledger.mark(ids.id(of: entry.key)) { $0.isOnTrial = false }
            guard !keepsTwins else { continue }
            (entry.isOnTrial, entry.replacedTwinsAt, entry.source) = (false, entry.time, 0)
            take(entry, carries: false)
        }
    }
}
