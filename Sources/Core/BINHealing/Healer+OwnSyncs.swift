package import BINMessages

/// The state of a sync that a server has requested from another one.
package enum ServerSync: Hashable, Sendable {
    case complete
    /// The server waits for a donor.
    case waiting
    /// The server may be getting the sync, and then keeps all changes until that ends.
    case receiving
    /// The server has given up, and does not try again.
    case timedOut(chunks: Int32)

    /// - Parameter report: the latest line of `sr_list_reports` for a capability that is not synced.
    package init(report: String?) {
        let words = report?.split { !$0.isLetter && !$0.isNumber } ?? []
        if words.starts(with: ["Sync", "timed", "out"]), let count = words.lazy.compactMap({ Int32($0) }).first {
            self = .timedOut(chunks: count)
        } else {
            self = words.starts(with: ["Sync", "request", "postponed"]) ? .waiting : .receiving
        }
    }
}

// The server's own syncs, which can drop calls, and can fail for good (HE-23, HE-24).

extension Healer {
    /// Takes the state of the server's own sync of contacts or dialogs.
    package mutating func note(_ sync: ServerSync, of kind: RecordVersion.Kind) {
        guard serverSyncs.updateValue(sync, forKey: kind) != sync else { return }
        unfinishedSyncs[kind] = nil
        switch sync {
        case .waiting where kind == .dialog:
            for id in ledger.records(where: isYoungOwnCall) { queue.add(id, .init(reason: .protected), at: uptime) }
        case .timedOut(let chunks) where memory.hasReadServer && (kind == .dialog || memory.hearsContacts):
            unfinishedSyncs[kind] = chunks
            for id in ledger.records(where: { $0.state == .live && $0.version.kind == kind }) {
                queue.add(id, .init(reason: .restored), at: uptime)
            }
        default: break
        }
    }

    private func isYoungOwnCall(_ entry: LedgerEntry) -> Bool {
        entry.version.kind == .dialog && entry.state == .live && entry.origin == settings.node && !entry.isFound
            && clock - entry.latestTime < Self.recent
    }

    /// Whether the end of a sync would drop the calls that begin at the server now.
    package var awaitsDialogs: Bool { serverSyncs[.dialog] ?? .complete != .complete }

    /// Returns the ends of the failed syncs. The server must have got all records.
    mutating func completeSyncs() -> [Repair] {
        exchange(&unfinishedSyncs, with: [:]).sorted { $0.key.rawValue < $1.key.rawValue }.map(completion)
    }

    private func completion(of kind: RecordVersion.Kind, chunks: Int32) -> Repair {
        let capability = kind == .contact ? CapabilityName.contacts : CapabilityName.dialogs
        var subject = Repair.Subject(.sync)
        subject.name = capability
        var repair = Repair(.complete, subject, .restored, origin: nil)
        repair.packets = packets.packet(endingSyncOf: capability, chunks: chunks).map { [$0] } ?? []
        return repair
    }

    /// Takes a packet from the traffic of the server that may be a SYNC_END.
    package mutating func noteEndOfSync(_ packet: [UInt8], at now: Instant) {
        advance(to: now)
        guard let (kind, donor, chunks) = packets.endOfSync(in: packet, for: settings.node), peers[donor] != nil else {
            return
        }
        let earlier = donations[kind].flatMap { uptime - $0.endedAt < 1000 ? $0.chunks : nil } ?? []
        donations[kind] = (earlier.suffix(100) + [chunks], uptime)
    }

    /// Returns the ends of the syncs that the server has got several times at once (HE-28).
    mutating func completeDoubledSyncs() -> [Repair] {
        let due = donations.filter { uptime - $0.value.endedAt >= 1000 }.sorted { $0.key.rawValue < $1.key.rawValue }
        return due.compactMap { kind, donation in
            donations[kind] = nil
            guard donation.chunks.count > 1, serverSyncs[kind] == .receiving, !isStopped, !hasMidRegistrar else {
                return nil
            }
            return completion(of: kind, chunks: Int32(clamping: donation.chunks.reduce(0) { $0 + Int64($1) }))
        }
    }

    /// Queues the dialogs that a server's own sync gets wrong: young ones, and those with the id of another (DL-35, DL-41).
    mutating func queueDialogsAtRisk() {
        for id in ledger.records(where: { $0.version.kind == .dialog }) {
            let group = ledger.outlines(in: id.group)
            guard let entry = group.first(where: { $0.id == id })?.outline,
                !entry.isFound && clock - entry.latestTime < Self.recent || entry.state == .live && group.count > 1
            else { continue }
            queue.add(id, .init(reason: .conflict), at: uptime)
        }
    }
}
