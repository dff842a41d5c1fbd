// The states of gateways, which follow the node that probes (HE-21, HE-22).

extension Healer {
    /// The facts that decide whether the other servers follow this server's states of gateways.
    struct Probing: Sendable {
        /// The active sharing tags; nil until the server has listed them.
        var tags: Set<String>?
        /// The uptime at which the server last took a tag.
        var tookTagAt: Int64?
        /// The failures that the server saw while no other agent was in reach, or just before or after that.
        var withheld: Set<RecordVersion.Key> = []
        /// The uptimes at which the server saw its present failures.
        var failedAt: [RecordVersion.Key: Int64] = [:]
        /// The gateways that worked in the latest sync.
        var working: Set<RecordVersion.Key> = []
        /// The uptime since which another agent is in reach.
        var inReachSince: Int64?
        var hasGateways = false
        /// The uptimes at which to read a server that has lost a tag.
        var checks: [Int64] = []
    }

    /// The time in which a server probes each gateway, with the default of 30 seconds.
    private static let probingRound: Int64 = 40_000

    /// Takes the sharing tags that are active on the server. One of them may decide which node probes.
    package mutating func note(tags: Set<String>) {
        if probing.checks.first.map({ $0 <= uptime }) == true {
            probing.checks.removeFirst()
            syncs.request()
        }
        if probing.tags != tags { hold(tags, isFirst: probing.tags == nil) }
        guard let former = exchange(&probing.tags, with: tags), former != tags else { return }
        if !tags.isSubset(of: former) {
            probing.tookTagAt = uptime
            syncs.request()
        }
        guard !former.isSubset(of: tags) else { return }
        // The server's last probes can still time out, and it sends no packet about them.
        if probing.hasGateways { probing.checks = [uptime + Self.recent, uptime + Self.probingRound] }
        probing.withheld = []
        for id in ledger.records(where: { isOwnObservation($0) && $0.state == .live }) { change(id, to: .abandoned) }
    }

    private func isOwnObservation(_ entry: LedgerEntry) -> Bool {
        entry.origin == settings.node && entry.version.gatewayState.map { $0 != .off } == true
    }

    private mutating func change(_ id: RecordID, to state: LedgerEntry.State) {
        guard var entry = ledger[id] else { return }
        (entry.state, entry.time) = (state, entry.time + 1)
        ledger.put(entry)
    }

    /// Returns whether to keep a change of a gateway from the others. A host without a network sees all gateways fail.
    mutating func withholds(_ version: RecordVersion) -> Bool {
        guard version.kind == .gateway else { return false }
        probing.withheld.remove(version.key)
        probing.failedAt[version.key] = version.gatewayState == .failed ? uptime : nil
        // A probe from the time without a network can time out just after its return.
        let wasAlone = probing.inReachSince.map { uptime - $0 < Self.recent } ?? true
        guard version.gatewayState == .failed, wasAlone else { return false }
        return probing.withheld.insert(version.key).inserted
    }

    /// Withholds the latest failures. A probe can fail before the agent notices that it reaches no other.
    private mutating func withholdRecentFailures() {
        for (key, time) in exchange(&probing.failedAt, with: [:])
        where uptime - time < Self.recent && ledger[key].map({ isOwnObservation($0) && $0.state == .live }) == true {
            probing.withheld.insert(key)
            change(ids.id(of: key), to: .abandoned)
        }
    }

    /// Passes a withheld failure on once the server has probed again, or if calls have another way.
    mutating func releaseFailures() {
        let isInReach = peers.values.contains(where: isCurrent)
        if !isInReach, probing.inReachSince != nil { withholdRecentFailures() }
        probing.inReachSince = isInReach ? probing.inReachSince ?? uptime : nil
        guard let since = probing.inReachSince, !probing.withheld.isEmpty else { return }
        let isHarmless = probing.withheld.count == 1 && !probing.working.isSubset(of: probing.withheld)
        guard isHarmless || uptime - since > Self.probingRound else { return }
        for key in exchange(&probing.withheld, with: []) where ledger[key].map(isOwnObservation) == true {
            change(ids.id(of: key), to: .live)
        }
    }

    /// Returns the gateways whose state differs from their latest change.
    mutating func compare(gateways: [RecordVersion], before horizon: Int64, isLearning: Bool) -> [Difference] {
        probing.hasGateways = !gateways.isEmpty
        probing.working = Set(gateways.lazy.filter { $0.gatewayState == .working }.map(\.key))
        let probesNow = probing.tookTagAt.map { uptime - $0 < Self.lifetime } ?? false
        var differences: [Difference] = []
        for gateway in gateways {
            let id = ids.id(of: gateway.key)
            guard let known = ledger[id] else { continue }
            if known.state != .live {
                guard probesNow, known.origin != settings.node else { continue }
                ledger.put(LedgerEntry(gateway, origin: settings.node, time: max(clock, known.time + 1)))
            } else if gateway.sequence == known.version.sequence {
                ledger.mark(id) { $0.isMissing = false }
            } else if known.latestTime >= horizon {
                syncs.request()
            } else if isLearning, !known.isMissing {
                // A change that no log has may be the later one.
                change(id, to: .abandoned)
            } else {
                differences.append((id, .init(reason: .outdated)))
            }
        }
        return differences
    }
}
