import BINReplica

/// Follows the gateways of the own server, and tells missed packets from changes without a packet (HE-21, HE-22).
struct GatewayWatch: Sendable {
    private struct Seen {
        var state: Gateway.State
        /// Whether the gateway is switched off, and no packet explains that.
        var isDrained = false
        /// The latest time at which an operator can have set this state without a packet.
        var operatedUntil: ClusterTime = 0
    }

    private var seen: [RecordID: Seen] = [:]
    /// The times at which to read a server that has lost a tag.
    private var checks: [Uptime] = []

    /// Takes a change of the own server.
    mutating func judge(_ entry: inout LedgerEntry, as id: RecordID) {
        guard let state = entry.version.gatewayState else { return }
        if seen[id]?.state == .off, state != .off { entry.overruledAt = entry.time }
        seen[id] = Seen(state: state)
    }

    mutating func noteWrite(of state: Gateway.State, to id: RecordID) { seen[id] = Seen(state: state) }

    /// Notes that gateways can have changed back and forth while the agent did not look.
    mutating func forgetStates() { seen = [:] }

    /// Notes that another server may probe from now on. The last probes of this one can still fail, and it sends no packet about them.
    mutating func noteLostTag(at uptime: Uptime) {
        if !seen.isEmpty { checks = [uptime + Periods.transit, uptime + Periods.probingRound] }
    }

    /// Asks for the snapshots that are due after the loss of a tag.
    mutating func tick(_ evidence: Evidence, _ snapshots: inout SnapshotSchedule) {
        guard checks.first.map({ $0 <= evidence.clock.uptime }) == true else { return }
        checks.removeFirst()
        snapshots.request([.gateway], for: .takeover, at: evidence.now)
    }

    /// Returns the gateways whose state differs from their entry. An entry that an operator has overruled is abandoned.
    mutating func compare(
        _ gateways: [RecordVersion], before horizon: ClusterTime, _ ledger: inout Ledger, _ evidence: Evidence,
        _ snapshots: inout SnapshotSchedule
    ) -> [Reconciler.Difference] {
        var earlier = exchange(&seen, with: [:])
        var differences: [Reconciler.Difference] = []
        for gateway in gateways {
            let id = ledger.ids.id(of: gateway.key)
            guard let state = gateway.gatewayState, seen[id] == nil else { continue }
            let former = earlier.removeValue(forKey: id)
            let entry = ledger[id]
            if let entry, case let changedAt = max(entry.latestTime, entry.writtenAt ?? 0), changedAt >= horizon {
                seen[id] = former
                snapshots.requestSettled([.gateway], for: .takeover, after: changedAt)
                continue
            }
            let isLogged = entry?.version.gatewayState == state
            // An operator who switches a gateway on overrules an earlier one who has switched it off.
            let isLifted = former.map { $0.operatedUntil < entry?.overruledAt ?? 0 } == true
            let isDrained =
                state == .off && !isLogged && (former?.state != .off || former?.isDrained == true && !isLifted)
            var operatedUntil = isLogged && entry?.isMissing == true && entry?.state == .live ? 0 : horizon
            if let former, former.state == state { operatedUntil = min(operatedUntil, former.operatedUntil) }
            seen[id] = Seen(state: state, isDrained: isDrained, operatedUntil: operatedUntil)
            guard let entry else { continue }
            if entry.version.gatewayState == .failed {
                // The new owner of a tag probes now, so its result replaces that of the former owner.
                let probesNow = evidence.clock.uptime - evidence.tags.tookTagAt < Periods.retention
                guard probesNow, entry.origin != evidence.node, state == .working else { continue }
                ledger.put(LedgerEntry(gateway, origin: evidence.node, time: max(evidence.now, entry.time + 1)))
                snapshots.requestSettled([.gateway], for: .takeover, after: evidence.now)
            } else if isLogged {
                ledger.mark(id) { $0.noteSeen() }
            } else if entry.state != .live || !isDrained && hasMissed(entry, state, former, evidence) {
                differences.append((id, .init(.gateway, .outdated)))
            } else if entry.isMissing, former?.state == state, !isDrained, evidence.isFresh(entry) {
                // The broken link may not show yet.
                snapshots.requestSettled([.gateway], for: .takeover, after: evidence.now)
            } else {
                ledger.abandon(entry)
                differences.append((id, .init(.gateway, .outdated)))
            }
        }
        for id in earlier.keys.sorted() { if let entry = ledger[id], entry.state == .live { ledger.abandon(entry) } }
        return differences
    }

    /// Returns whether a lost packet explains that a gateway has another state than its entry.
    private func hasMissed(_ entry: LedgerEntry, _ state: Gateway.State, _ former: Seen?, _ evidence: Evidence)
        -> Bool
    {
        guard let origin = evidence.peers[entry.origin], !evidence.hasRestarted(since: entry) else { return false }
        // The probes of a server that has lost its tag fail without a packet.
        if state == .failed, former != nil, entry.version.gatewayState == .working { return true }
        let brokenUntil = origin.latestBreak.map { evidence.clock.time(of: $0.upperBound) } ?? 0
        let wasBroken = max(brokenUntil, evidence.disturbance?.upperBound ?? 0) >= entry.time - Periods.transit
        guard let former, former.state == state, former.operatedUntil <= entry.time else { return false }
        return entry.isMissing && entry.attempts == 0 && (wasBroken || entry.isOvertaken)
    }
}
