/// The rules for contacts. A server finds a contact by its URI, with or without its Call-ID, or by URI parameters (UL-32).
struct ContactPolicy: RecordPolicy {
    var contradiction: Restraint { .mayHaveEnded }

    /// Returns whether a change of the own server replaces the twins of its contact: the other contacts of that phone (HE-8).
    /// - Parameter known: the entry of the contact before the change.
    static func replacesTwins(_ entry: LedgerEntry, after known: LedgerEntry?, _ evidence: Evidence) -> Bool {
        let mayBeOnServer = evidence.traits.keepsTwins == nil ? known != nil : known?.state == .live
        let isRefresh = entry.version.matching == .updated && mayBeOnServer
        return entry.state == .live && !isRefresh && entry.version.replacesTwins(keepsTwins: evidence.traits.keepsTwins)
    }

    func writes(for entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence)
        -> [Proposal.Part]?
    {
        let packets = evidence.packets
        let match: RecordPackets.Match = usesParameters(entry, cause, ledger, packets) ? .asSent : .names
        let midRegistrar = evidence.registrar.midRegistrar
        func removal(of gone: LedgerEntry, isLast: Bool? = nil) -> Proposal.Part {
            let sequence = gone.highestSequence
            guard let midRegistrar else {
                let packet = packets.packet(removingContact: gone.version, upTo: sequence, by: match)
                return Proposal.Part(source: gone.version, packets: [packet ?? []])
            }
            let isLast =
                isLast ?? !ledger.siblings(of: gone.key).contains {
                    $0.state != .removed && !$0.version.hasExpired(at: evidence.clock.unixSeconds)
                }
            let packet = midRegistrar.packet(ending: gone.version, upTo: sequence, isLast: isLast, by: match, packets)
            return Proposal.Part(source: gone.version, packets: [packet ?? []])
        }
        func store(_ live: LedgerEntry, replaces: Bool = false) -> Proposal.Part {
            let flags = evidence.flagOrder ?? []
            let packet = packets.packet(storingContact: live.version, by: match, flags: flags, replaces: replaces)
            return Proposal.Part(source: live.version, packets: [packet ?? []])
        }
        guard entry.state == .live else {
            return successors(of: entry, cause, ledger, evidence).map { store($0) } + [removal(of: entry)]
        }
        // The end of a contact of `mid_registrar` could overtake a following insert. So one write changes one copy.
        let replaces = cause.removesFirst && midRegistrar != nil
        if replaces, cause.isDoubled { return [removal(of: entry, isLast: false)] }
        let former = cause.removesFirst && !replaces ? [removal(of: entry)] : []
        // A later packet of a server would change only one of two twins.
        let twins = match == .names ? displaced(by: entry, cause, ledger, evidence).map { removal(of: $0) } : []
        return former + [store(entry, replaces: replaces)] + twins
    }

    /// Returns the later registration that has replaced a contact, because the write of both takes nothing away.
    ///
    /// The delete alone needs the word of its origin, to which a late packet can have brought the contact back.
    private func successors(of entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence)
        -> [LedgerEntry]
    {
        let needsSuccessor =
            !entry.version.isRemoval && !entry.isOrdered && (cause.isShown || entry.origin == evidence.node)
        return (needsSuccessor ? ledger.twins(of: entry.version) : []).filter {
            $0.state == .live && $0.overruledAt >= entry.time
                && $0.version.surelyReplacesTwins(keepsTwins: evidence.traits.keepsTwins)
                && !$0.version.hasExpired(at: evidence.clock.unixSeconds)
        }
    }

    /// Returns the other contacts of the phone that the server may have, and that must not stay beside a stored entry.
    private func displaced(by entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence)
        -> [LedgerEntry]
    {
        let isUnlogged = entry.isFound || entry.slack > 0 || entry.time < evidence.gaps.latest
        let mayReplace = isUnlogged && evidence.traits.keepsTwins == false
        guard !entry.isOrdered, entry.overruledAt > 0 || mayReplace else { return [] }
        return ledger.twins(of: entry.version).filter { twin in
            let mayBeKept = !twin.isAbsent && (twin.state != .removed || twin.isMissing)
            let mayHaveComeLate = cause.reason == .repeated && twin.state == .removed && !twin.version.isRemoval
            return (mayBeKept || mayHaveComeLate) && !twin.version.hasExpired(at: evidence.clock.unixSeconds)
        }
    }

    /// A server can have a push contact under an earlier URI (UL-36), and without a snapshot only its parameters find it.
    /// But those also match each contact that lacks them.
    private func usesParameters(
        _ entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ packets: RecordPackets
    ) -> Bool {
        guard entry.version.matching == .parameters, !cause.isShown, entry.state == .live || entry.version.isRemoval
        else { return false }
        return ledger.siblings(of: entry.key).allSatisfy {
            $0.state == .removed || packets.parameters(of: entry.version, relateTo: $0.version) == .different
        }
    }

    func objection(to entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence)
        -> Restraint?
    {
        guard evidence.registrar.sendsContacts else { return evidence.traits.isFederated ? .unlogged : .awaitsLog }
        let twins = ledger.twins(of: entry.version)
        guard entry.state == .live else {
            // A replaced contact still reaches its phone, so it stays until the write of its replacement removes it.
            let awaitsReplacement = !entry.version.isRemoval && twins.contains { $0.state == .live && $0.isAbsent }
            return awaitsReplacement && evidence.settings.writes ? .awaitsReplacement : nil
        }
        // Without the `matching_mode`, a twin may be another phone or a former contact of this one.
        let mayBeDoubled =
            evidence.traits.keepsTwins == nil && entry.version.matching != .keeps && entry.isAbsent
            && twins.contains { $0.state != .removed && !$0.isAbsent }
        // No log tells the order of the displaced contacts, so their own times must.
        let isUnclear = displaced(by: entry, cause, ledger, evidence).contains { twin in
            // A phone that has refreshed the twin since then still uses it, whatever the clocks of the servers say.
            let isRefreshed = !entry.isFound && !twin.isFound && twin.time > entry.latestTime
            return twin.state != .removed && (isRefreshed || twin.version.modified >= entry.version.modified)
        }
        return isUnclear || mayBeDoubled ? .ambiguous : nil
    }

    func canEndUnseen(_: LedgerEntry, _: Evidence) -> Bool { true }

    func isRestorable(_ entry: LedgerEntry, _ evidence: Evidence) -> Bool {
        switch evidence.settings.restore ?? evidence.traits.registrar.defaultRestore {
        case .none: false
        case .contacts: evidence.traits.loadsContacts == false && !evidence.packets.needsConnection(entry.version)
        case .all: true
        }
    }

    func takesAway(_ entry: LedgerEntry, _ ledger: Ledger) -> Bool {
        entry.state == .removed && !ledger.twins(of: entry.version).contains { $0.state == .live }
    }

    func collides(_ change: LedgerEntry, with other: LedgerEntry) -> Bool {
        guard other.origin != change.origin, !other.isFound, abs(other.time - change.time) < 2 * LedgerEntry.tolerance
        else { return false }
        if other.state == .removed || change.state == .removed { return true }
        // Servers order the registrations of one Call-ID by their CSeqs.
        return other.key.name == change.key.name
            && (other.key != change.key || other.version.sequence == change.version.sequence)
    }
}
