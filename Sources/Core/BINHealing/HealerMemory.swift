import BINMessages

/// The values of a ``Healer`` that outlive its process, apart from the entries.
package struct HealerMemory: Hashable, Sendable {
    /// The common clock and the Unix time up to which the saved log is complete.
    package var clock: Int64 = 0
    package var unixSeconds: Int64 = 0
    /// The latest time on the common clock.
    package var latestClock: Int64 = 0
    package var serverStart: String?
    /// The time from which packets of the servers may have been lost or late; nil once a sync has shown no difference.
    package var disturbedSince: Int64?
    /// The time from which the clock may be behind, because no peer has shown the common one; nil after one has.
    package var aloneSince: Int64?
    /// Whether the server has restarted, and has not been read since.
    package var isRestoring = false
    package var isStopped = false
    /// Whether any log has had a change of a contact.
    package var hearsContacts = false
    package var knewAllPeers = false
    /// Whether the ledger has all records of the server, because a sync has been compared with it.
    package var hasReadServer = false
    /// Whether the server keeps contacts that differ only in their Call-ID (`matching_mode` 1).
    package var keepsTwins = false

    package init() {}

    /// The values by their names in the file.
    package var values: [String: String] {
        var values = Self.numbers.mapValues { "\(self[keyPath: $0])" }
        for (name, flag) in Self.flags { values[name] = "\(self[keyPath: flag])" }
        (values["server-start"], values["disturbed-since"]) = (serverStart, disturbedSince.map { "\($0)" })
        values["alone-since"] = aloneSince.map { "\($0)" }
        return values
    }

    /// Returns nil if a value is missing or cannot be read.
    package init?(_ values: [String: String]) {
        for (name, number) in Self.numbers {
            guard let value = values[name].flatMap({ Int64($0) }) else { return nil }
            self[keyPath: number] = value
        }
        for (name, flag) in Self.flags {
            guard let value = values[name].flatMap({ Bool($0) }) else { return nil }
            self[keyPath: flag] = value
        }
        (serverStart, disturbedSince) = (values["server-start"], values["disturbed-since"].flatMap { Int64($0) })
        aloneSince = values["alone-since"].flatMap { Int64($0) }
    }

    private static var numbers: [String: WritableKeyPath<Self, Int64>] {
        ["clock": \.clock, "unix-time": \.unixSeconds, "latest-clock": \.latestClock]
    }

    private static var flags: [String: WritableKeyPath<Self, Bool>] {
        [
            "restoring": \.isRestoring, "stopped": \.isStopped, "hears-contacts": \.hearsContacts,
            "knew-all-peers": \.knewAllPeers, "keeps-twins": \.keepsTwins, "read-server": \.hasReadServer,
        ]
    }

    /// Returns whether the values are worth saving. The passing of a few seconds alone is not.
    package func isAhead(of saved: HealerMemory) -> Bool {
        var same = self
        (same.clock, same.unixSeconds, same.latestClock) = (saved.clock, saved.unixSeconds, saved.latestClock)
        return same != saved || latestClock - saved.latestClock > 10_000
    }
}

extension Healer {
    /// Lets the next batches replace the whole file, because that has missed one.
    package mutating func markAllUnsaved() { ledger.saving = LedgerSaving() }

    /// Returns the changes since the latest call.
    package mutating func takeUnsaved() -> (memory: HealerMemory, batch: LedgerBatch) {
        var saved = memory
        (saved.clock, saved.unixSeconds) = gap ?? heardUntil
        saved.latestClock = clock
        saved.aloneSince = peers.values.contains { $0.page != nil } ? nil : provisionalSince
        let batch = ledger.takeUnsaved()
        if ledger.saving.isPartial { saved.hasReadServer = false }
        return (saved, batch)
    }

    /// Continues the log of an earlier process. Call this first. Returns false, and takes nothing, if the log is damaged.
    /// - Parameter downtime: the milliseconds since it was saved, on a clock that is never set; nil after a boot.
    package mutating func restore(_ saved: HealerMemory, batches: some Sequence<LedgerBatch>, downtime: Int64? = nil)
        -> Bool
    {
        let times = [downtime ?? 0, saved.clock, saved.latestClock, saved.unixSeconds, saved.disturbedSince ?? 0]
        guard (times + [saved.aloneSince ?? 0]).allSatisfy(LedgerEntry.numbers.contains) else { return false }
        var (restored, count) = (Ledger(packets, ids: ids), 0)
        for batch in batches {
            guard let forgotten = LedgerEntry.list(in: batch.forgotten, packets),
                let entries = LedgerEntry.list(in: batch.entries, packets)
            else { return false }
            for entry in forgotten { restored.remove(ids.id(of: entry.key)) }
            for entry in entries { restored.put(entry) }
            if entries.contains(where: \.version.isOfMidRegistrar) { hasMidRegistrar = true }
            count += forgotten.count + entries.count
        }
        restored.saving = LedgerSaving(after: count)
        (ledger, memory, gap) = (restored, saved, (saved.clock, saved.unixSeconds - 1))
        let start = saved.latestClock + (downtime ?? 0) + 1
        (offset, provisionalSince) = (start - uptime, downtime == nil ? start : saved.aloneSince ?? start)
        // The removals of that time may be forgotten. The wall clock decides no conflict here.
        if downtime.map({ _ in start - saved.clock }) ?? (unixSeconds - saved.unixSeconds) * 1000 > Self.lifetime {
            forgetAll()
        }
        if memory.isRestoring { queueAll() }
        return true
    }
}
