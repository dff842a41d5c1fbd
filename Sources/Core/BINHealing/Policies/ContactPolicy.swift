import BINMessages
import BINWire

/// The rules for contacts. A server finds a contact by its URI, with or without its Call-ID, or by URI parameters (UL-32).
struct ContactPolicy: RecordPolicy {
    var contradiction: Restraint { .mayHaveEnded }

    func writes(for entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence) -> [Write]? {
        let packets = evidence.packets
        let match: RecordPackets.Match = usesParameters(entry, cause, ledger, packets) ? .asSent : .names
        let midRegistrar = evidence.registrar.midRegistrar
        func removal(of gone: LedgerEntry, isLast: Bool? = nil) -> Write? {
            let sequence = gone.highestSequence
            let packet: [UInt8]?
            if let midRegistrar {
                let isLast =
                    isLast ?? !ledger.siblings(of: gone.key).contains {
                        $0.state != .removed && !$0.version.hasExpired(at: evidence.clock.unixSeconds)
                    }
                packet = midRegistrar.packet(ending: gone.version, upTo: sequence, isLast: isLast, by: match, packets)
            } else {
                packet = packets.packet(removingContact: gone.version, upTo: sequence, by: match)
            }
            let successor = successor(of: gone, beside: entry, ledger, evidence)
            return packet.map {
                Write(
                    record: gone.version, removes: true, packets: [$0], successor: successor,
                    bringsSuccessor: successor != nil && entry.state == .live)
            }
        }
        var all: [Write?] = []
        // The end of a contact of `mid_registrar` could overtake a following insert. So one write changes one copy.
        let replaces = cause.removesFirst && midRegistrar != nil
        if replaces, cause.isDoubled, entry.state == .live {
            return removal(of: entry, isLast: false).map { [$0] }
        }
        if entry.state == .removed || cause.removesFirst && !replaces {
            all.append(removal(of: entry))
        }
        if entry.state == .live {
            let flags = evidence.flagOrder ?? []
            guard
                let packet = packets.packet(storingContact: entry.version, by: match, flags: flags, replaces: replaces)
            else { return nil }
            all.append(Write(record: entry.version, removes: false, packets: [packet]))
        }
        // A later packet of a server would change only one of two twins.
        for twin in match == .names ? displaced(by: entry, ledger, evidence) : [] {
            all.append(removal(of: twin))
        }
        return all.compactMap(\.self)
    }

    /// Returns the later registration of the same phone that the server has after a removal, or gets with it.
    /// - Parameter written: the entry whose write has that removal.
    private func successor(of gone: LedgerEntry, beside written: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence)
        -> RecordVersion?
    {
        if written.state == .live, written.key == gone.key { return written.version }
        let stored =
            written.state == .live
            ? [written] : ledger.twins(of: gone.version).filter { $0.state == .live && !$0.isAbsent }
        // Two phones can have one URI. They are the same phone only if the registration has replaced the other contact.
        let earliest = gone.state == .removed ? max(gone.time, 1) : 1
        return stored.first { later in
            // Without the server's `matching_mode`, that is only a guess, unless the packet names a mode.
            let isKnown =
                evidence.traits.keepsTwins == false || ![.inserted, .updated].contains(later.version.matching)
            return isKnown && later.overruledAt >= earliest && !later.version.hasExpired(at: evidence.clock.unixSeconds)
        }?.version
    }

    /// Returns the other contacts of the phone that the server may have, and that must not stay beside a stored entry.
    private func displaced(by entry: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> [LedgerEntry] {
        let isUnlogged = entry.isFound || entry.slack > 0 || entry.time < evidence.gaps.latest
        guard entry.state == .live, !entry.isOrdered, entry.overruledAt > 0 || isUnlogged && !evidence.keepsTwins
        else { return [] }
        return ledger.twins(of: entry.version).filter {
            !$0.isAbsent && ($0.state != .removed || $0.isMissing)
                && !$0.version.hasExpired(at: evidence.clock.unixSeconds)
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
        // A snapshot must first show which of them the server keeps without any repair.
        if entry.isOnTrial || twins.contains(where: \.isOnTrial) { return .awaitsSnapshot }
        let others = twins.filter { $0.state != .removed && !$0.version.hasExpired(at: evidence.clock.unixSeconds) }
        guard entry.state == .live else {
            // An outdated contact may still reach the phone.
            let isLast = !entry.version.isRemoval && !others.isEmpty && others.allSatisfy(\.isAbsent)
            return isLast && evidence.settings.writes ? .awaitsReplacement : nil
        }
        if twins.contains(where: { $0.version.isRemoval && $0.overruledAt > entry.time }) { return .mayHaveEnded }
        // No log tells the order of these. Only their own times do, and only if the server is known to keep no twins.
        let replaces = evidence.traits.keepsTwins == false || entry.overruledAt > 0
        let isUnclear = displaced(by: entry, ledger, evidence).contains { twin in
            // A phone that has refreshed the twin since then still uses it, whatever the clocks of the servers say.
            let isRefreshed = !entry.isFound && !twin.isFound && twin.time > entry.latestTime
            return twin.state != .removed
                && (!replaces || isRefreshed || twin.version.modified >= entry.version.modified)
        }
        return isUnclear ? .ambiguous : nil
    }

    func canTimeOut(_ entry: LedgerEntry?, _ evidence: Evidence) -> Bool {
        guard evidence.traits.pingedContacts != .none else { return false }
        guard let version = entry?.version, !version.isRemoval,
            let record = evidence.packets.contact(in: version.packet)?.record
        else { return true }
        // Before 3.6, flags travel as bits, whose names only the server knows.
        if record.branchFlags != 0 { return true }
        let flags = version.packet[record.branchFlagNames.range].split(separator: UInt8(ascii: " "))
        guard case .flagged(let name) = evidence.traits.pingedContacts else { return !flags.isEmpty }
        return flags.contains { $0.elementsEqual(name.utf8) }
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
