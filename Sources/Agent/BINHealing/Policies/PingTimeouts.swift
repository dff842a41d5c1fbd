import BINMessages
import BINWire

/// Keeps the removal of a contact from the other agents if failed pings can explain it (HE-37).
///
/// A server that is cut off gives up the phones that it pings, and it can confirm that end. So the guard alone would
/// let the other active servers lose these phones.
enum PingTimeouts {
    /// Returns the entry to log for a removal by the own server: that removal, or an abandoned entry.
    static func entry(for removal: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> LedgerEntry {
        let known = ledger[removal.key].flatMap { $0.version.isRemoval ? nil : $0 }
        let wasDeaf =
            evidence.wasCutOff(since: removal.time - Periods.probingRound) || evidence.traits.hasAddresses == false
        guard removal.version.kind == .contact, wasDeaf, isPinged(known?.version, evidence),
            let packet = evidence.packets.packet(storingContact: removal.version, by: .asSent),
            let placeholder = evidence.packets.version(in: packet)
        else { return removal }
        // Readers refuse a log in which another state than a removal has the packet of one.
        var entry = LedgerEntry(placeholder, origin: removal.origin, time: removal.latestTime)
        entry.state = .abandoned
        entry.isTimeout = true
        return entry
    }

    /// Returns whether the server may remove a contact that answers no pings.
    /// - Parameter version: nil for an unknown contact.
    static func isPinged(_ version: RecordVersion?, _ evidence: Evidence) -> Bool {
        let pinged = evidence.traits.pingedContacts
        guard let version, let record = evidence.packets.contact(in: version.packet)?.record else {
            return pinged != .none
        }
        // Before 3.6, flags travel as bits, whose names only the server knows.
        let hasBits = record.branchFlags != 0
        let names = version.packet[record.branchFlagNames.range].split(separator: UInt8(ascii: " "))
        return switch pinged {
        case .none: false
        case .flagged(let name): hasBits || names.contains { $0.elementsEqual(name.utf8) }
        case .anyFlagged: hasBits || !names.isEmpty
        }
    }
}
