import BINMessages

/// The state of a sync that a server has requested from another one.
package enum ServerSync: Hashable, Sendable {
    case complete
    /// The server waits for a donor.
    case waiting
    /// The server may be getting the sync, and then keeps all changes until that ends.
    case receiving
    /// The server has given up, and does not try again.
    case timedOut(chunks: Int32)

    /// The server is a seed that has found no donor in time, and so counts as synced without any data.
    case skipped

    /// - Parameter report: the latest line of `sr_list_reports` for a capability that is synced.
    package init(syncedWith report: String?) {
        self = report?.hasSuffix("fallback to synced state") == true ? .skipped : .complete
    }

    /// - Parameter report: the latest line of `sr_list_reports` for a capability that is not synced.
    package init(report: String?) {
        let words = report?.split { !$0.isLetter && !$0.isNumber } ?? []
        if words.starts(with: ["Sync", "timed", "out"]), let count = words.lazy.compactMap({ Int32($0) }).first {
            self = .timedOut(chunks: count)
        } else {
            // The second form, which names no donor, is that of the releases up to 3.4.8 and 3.5.1.
            let waits = words.starts(with: ["Sync", "request", "postponed"]) || words == ["Sync", "requested"]
            self = waits ? .waiting : .receiving
        }
    }
}

/// The server's own syncs, which can fail for good (HE-23, HE-28).
struct ServerSyncs: Sendable {
    typealias Kind = RecordVersion.Kind

    /// Each state with its start, and with the number of repairs that the server has got since then.
    private var states: [Kind: (sync: ServerSync, since: Uptime, repairs: Int)] = [:]
    /// The numbers of chunks of the failed syncs that the agent completes.
    var unfinished: [Kind: Int32] = [:]
    /// The kinds whose sync the server has skipped. Their state is complete.
    private(set) var skipped: Set<Kind> = []
    /// For each kind, the time since which the server may be waiting for a sync that it discards.
    private var strandedSince: [Kind: Uptime] = [:]
    /// The number of chunks in each sync that the server has lately got, and when the last one ended.
    private var donations: [Kind: (chunks: [Int32], endedAt: Uptime)] = [:]

    subscript(kind: Kind) -> ServerSync { states[kind]?.sync ?? .complete }

    /// Returns the time at which the present state began.
    func since(_ kind: Kind) -> Uptime { states[kind]?.since ?? .distantPast }

    /// Returns `sync`, or a timeout if the server has waited ten seconds for a sync that it may have discarded.
    ///
    /// A server reports no timeout for a sync that it discards whole, as 3.3 does with a sync from 3.2.
    /// - Parameter readable: for each linked peer, whether the server reads its syncs.
    mutating func actual(_ sync: ServerSync, of kind: Kind, readable: [Bool], at uptime: Uptime) -> ServerSync {
        let isStranded =
            readable.contains(false) && (sync == .waiting || sync == .receiving && !readable.contains(true))
        strandedSince[kind] = isStranded ? strandedSince[kind] ?? uptime : nil
        return strandedSince[kind].map { uptime - $0 >= 10_000 } == true ? .timedOut(chunks: 0) : sync
    }

    /// Returns whether the state has changed.
    mutating func note(_ sync: ServerSync, of kind: Kind, at uptime: Uptime) -> Bool {
        if sync == .skipped { skipped.insert(kind) } else { skipped.remove(kind) }
        let sync = sync == .skipped ? .complete : sync
        guard self[kind] != sync else { return false }
        states[kind] = (sync, uptime, 0)
        unfinished[kind] = nil
        return true
    }

    mutating func noteRepair(of kind: Kind) { states[kind]?.repairs += 1 }

    /// Returns whether the server can take another repair. It hangs for good if it has kept about 2,000 during a sync (CL-92).
    func hasRoom(for kind: Kind) -> Bool { self[kind] != .receiving || states[kind]?.repairs ?? 0 < 500 }

    mutating func noteEnd(of kind: Kind, chunks: Int32, at uptime: Uptime) {
        let earlier = donations[kind].flatMap { uptime - $0.endedAt < 1000 ? $0.chunks : nil } ?? []
        donations[kind] = (earlier.suffix(100) + [chunks], uptime)
    }

    /// Returns the number of chunks that ends a sync which the server has got several times at once.
    mutating func takeDoubled(_ kind: Kind, at uptime: Uptime) -> Int32? {
        guard let (chunks, end) = donations[kind], uptime - end >= 1000 else { return nil }
        donations[kind] = nil
        return chunks.count > 1 && self[kind] == .receiving ? Int32(clamping: chunks.reduce(0) { $0 + Int64($1) }) : nil
    }
}

extension RecordPackets {
    func repair(completing kind: RecordVersion.Kind, chunks: Int32) -> Repair {
        let capability = kind == .contact ? CapabilityName.contacts : CapabilityName.dialogs
        var subject = Repair.Subject(.sync)
        subject.name = capability
        var repair = Repair(.complete, subject, .restored, origin: nil)
        repair.write = write(.endOfSync, [packet(endingSyncOf: capability, chunks: chunks)])
        return repair
    }
}
