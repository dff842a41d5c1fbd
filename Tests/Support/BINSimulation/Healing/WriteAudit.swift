import BINHealing
import BINMessages

/// A write that breaks a rule of healing (Spec/extensions/healing.md).
package struct Breach: Equatable, Sendable {
    package enum Rule: CaseIterable, Sendable {
        case takesAway, endOnActiveServer, travels, displaces, contradictsPresent
    }

    package let rule: Rule
    package let text: String
}

/// Checks the effect of each write against the model servers. It shares no code with the guard, and asks no agent.
struct WriteAudit {
    private enum Record: Hashable {
        case contact(AddressOfRecord, uri: String, callID: String)
        case call(String, passage: Int, tag: String?)
        case gateway(String)
        case key(String)

        var aor: AddressOfRecord? { if case .contact(let aor, _, _) = self { aor } else { nil } }
        var tag: String? { if case .call(_, _, let tag) = self { tag } else { nil } }
        var isGateway: Bool { if case .gateway = self { true } else { false } }
        var isKey: Bool { if case .key = self { true } else { false } }
        var isContactOrKey: Bool { aor != nil || isKey }
        var isContactOrCall: Bool { !isGateway && !isKey }
    }

    /// The CSeq of each contact and call, the flags of each gateway, and the value of each key.
    private typealias Holdings = [Record: Set<String>]

    private struct Moment {
        let site: ModelSite
        let servers: [ModelServer]
        let isSynced: [Bool]
    }

    private(set) var breaches: [Breach] = []
    private var moments: [Moment] = []
    /// The highest CSeq with which each server has ever had each contact.
    private var highest: [Int: [Record: Int]] = [:]
    /// For each server, its latest holdings, and the peers from which a disabled link has hidden the latest change of each record.
    private var latest: [Int: Holdings] = [:]
    private var hidden: [Int: [Record: [Int]]] = [:]

    /// The age up to which a state counts as present. A peer answers from a snapshot, and the answer takes time.
    private static let present: Int64 = 5000
    /// The time after which an agent must know of a tag, a disabled link, or a peer in reach.
    private static let notice: Int64 = 1000

    /// Remembers the servers. Call this after each change.
    /// - Parameter isRepair: whether an agent has made the change.
    mutating func note(_ cluster: ModelCluster, _ site: ModelSite, isRepair: Bool = false) {
        moments.removeFirst(moments.prefix { site.now - $0.site.now > Self.present }.count)
        moments.append(Moment(site: site, servers: cluster.servers, isSynced: cluster.isSynced))
        for host in site.hosts {
            let held = Self.holdings(of: cluster.servers[host], at: host, site)
            let former = latest.updateValue(held, forKey: host) ?? [:]
            guard held != former else { continue }
            // Only the agent of a server can see that the server has disabled a link.
            let behind = site.hosts.filter { peer in
                views.allSatisfy { $0.site.disablesInSight(host, peer) || $0.site.disablesInSight(peer, host) }
            }
            for record in Set(held.keys).union(former.keys) where held[record] != former[record] {
                hidden[host, default: [:]][record] = site.keepsLog(of: host) && !isRepair ? behind : []
                let cseqs = (held[record] ?? []).compactMap { Int($0) } + [highest[host]?[record] ?? 0]
                highest[host, default: [:]][record] = cseqs.max()
            }
        }
    }

    /// Checks a batch of repairs that a server is about to get.
    mutating func check(_ repairs: [Repair], at host: Int, _ cluster: ModelCluster, _ site: ModelSite) {
        guard !repairs.isEmpty else { return }
        var server = cluster.servers[host]
        var states = [Self.holdings(of: server, at: host, site)]
        for repair in repairs {
            for packet in repair.packets { server.apply(packet) }
            states.append(Self.holdings(of: server, at: host, site))
        }
        let outcome = states[repairs.count]
        for (repair, (before, after)) in zip(repairs, zip(states, states.dropFirst())) {
            if case .order = repair.justification { continue }
            var changes: [(record: Record, state: String?)] = before.keys.filter {
                after[$0] == nil && outcome[$0] == nil
            }
            .map { ($0, nil) }
            for (record, states) in after { changes += states.subtracting(before[record] ?? []).map { (record, $0) } }
            breaches += changes.flatMap { record, state in
                let write = "agent \(host + 1) sets \(Self.name(of: record)) to \(state ?? "nothing") at \(site.now)"
                return rules(brokenBy: repair, setting: record, to: state, at: host, from: states[0], to: outcome)
                    .map { Breach(rule: $0, text: "\(write) against the rule \($0)") }
            }.sorted { $0.text < $1.text }
        }
    }

    private func rules(
        brokenBy repair: Repair, setting record: Record, to state: String?, at host: Int, from before: Holdings,
        to outcome: Holdings
    ) -> [Breach.Rule] {
        let isReplaced = state == nil && outcome.keys.contains { Self.replaces($0, record) }
        let switchesOff = record.isGateway && state == "\(ModelCluster.switchedOff)"
        if isReplaced { return [] }
        var broken: [Breach.Rule] = mayNotTravel(record, state, repair, at: host) ? [.travels] : []
        guard state == nil || switchesOff else {
            if contradicts(record, state, repair, at: host) { broken.append(.contradictsPresent) }
            if displaces(record, repair, at: host, from: before, to: outcome) { broken.append(.displaces) }
            return broken
        }
        if views.contains(where: \.site.isActive), record.isContactOrKey {
            return broken + (isConfirmedEnd(of: record, before[record], repair) ? [] : [.endOnActiveServer])
        }
        return broken + (isTakenFromBackup(record, state, at: host) ? [] : [.takesAway])
    }

    /// The moments that an agent can take for the present one, because it sees tags and links late.
    private var views: [Moment] {
        moments.filter { (moments.last?.site.now ?? 0) - $0.site.now <= Self.notice + ModelSite.step }
    }

    // MARK: Taking away

    /// A server that no agent can hear may have taken a tag unseen.
    private func isTakenFromBackup(_ record: Record, _ state: String?, at host: Int) -> Bool {
        views.contains { view in
            let serving = view.site.servingHosts(tag: record.tag, view.servers)
            let heard = serving.filter { view.site.hears(host, $0) }
            return !serving.contains(host) && !heard.isEmpty && heard.allSatisfy { has($0, record, state) }
        }
    }

    private func isConfirmedEnd(of record: Record, _ states: Set<String>?, _ repair: Repair) -> Bool {
        guard let origin = repair.origin.map({ Int($0) - 1 }), has(origin, record, nil) else { return false }
        guard case .contact = record, let cseq = states?.compactMap({ Int($0) }).max() else { return true }
        // The origin need not have had a contact that a later registration of the phone has replaced there.
        let isReplaced = highest[origin]?.keys.contains { Self.replaces($0, record) } ?? false
        return isReplaced || highest[origin]?[record] ?? 0 >= cseq
    }

    /// Returns whether one contact is a later registration of the phone that has made another one.
    private static func replaces(_ new: Record, _ old: Record) -> Bool {
        guard case .contact(let aor, let uri, let later) = new, case .contact(aor, uri, let earlier) = old else {
            return false
        }
        let boots = (ModelUsers.boot(of: earlier), ModelUsers.boot(of: later))
        return boots.0.phone == boots.1.phone && boots.0.time < boots.1.time
    }

    // MARK: The present

    private func contradicts(_ record: Record, _ state: String?, _ repair: Repair, at host: Int) -> Bool {
        if repair.justification == .restore || repair.reason == .protected && has(host, record, state) { return false }
        var known: [[Int]: Bool] = [:]
        for view in views {
            let witnesses = Self.witnesses(of: record, repair, at: host, view)
            known[witnesses] = known[witnesses] ?? witnesses.contains { has($0, record, state) }
        }
        return !known.values.contains(true)
    }

    /// Returns the servers of which one must have the state.
    private static func witnesses(of record: Record, _ repair: Repair, at host: Int, _ view: Moment) -> [Int] {
        let peers = view.site.hosts.filter { peer in
            // A server has its gateways from its table, also while it waits for a sync of other records.
            let loadsRecord = if case .contact = record { view.site.hasSQL } else { record.isGateway }
            return peer != host && view.site.hears(host, peer) && (view.isSynced[peer] || loadsRecord)
        }
        // The agent of a serving server follows the origin.
        let serving = record.isContactOrCall ? view.site.servingHosts(tag: record.tag, view.servers) : []
        let owners = serving.contains(host) ? [] : peers.filter(serving.contains)
        guard owners.isEmpty else { return owners }
        guard let source = source(of: repair), source != host, repair.origin != Int32(host + 1) else {
            return peers
        }
        return peers.filter { $0 == source }
    }

    private static func source(of repair: Repair) -> Int? {
        if case .held(let node) = repair.justification { Int(node) - 1 } else { repair.origin.map { Int($0) - 1 } }
    }

    private func has(_ witness: Int, _ record: Record, _ state: String?) -> Bool {
        moments.reversed().contains { moment in
            guard moment.site.isRunning(witness) else { return false }
            let held = Self.holdings(of: moment.servers[witness], at: witness, moment.site)[record]
            guard let state, let held else { return state == nil && held == nil }
            guard case .call = record else { return held.contains(state) }
            return held.contains { Int($0) ?? 0 >= Int(state) ?? 0 }
        }
    }

    // MARK: Travelling

    private func mayNotTravel(_ record: Record, _ state: String?, _ repair: Repair, at host: Int) -> Bool {
        if case .gateway = record, state == "\(ModelCluster.failedProbe)" { return true }
        if let origin = repair.origin.map({ Int($0) - 1 }), record.isContactOrCall,
            hidden[origin]?[record]?.contains(host) == true, latest[origin]?[record] == state.map({ [$0] })
        {
            return true
        }
        return [repair.origin.map { Int($0) - 1 }, Self.source(of: repair)].compactMap(\.self).contains { peer in
            // Only the agent of a server can see that the server has disabled a link.
            peer != host
                && views.allSatisfy { view in
                    view.site.disables(host, peer) || view.site.disables(peer, host) && view.site.hears(host, peer)
                }
        }
    }

    // MARK: Room

    private func displaces(
        _ record: Record, _ repair: Repair, at host: Int, from before: Holdings, to outcome: Holdings
    )
        -> Bool
    {
        guard let aor = record.aor, repair.justification != .restore else { return false }
        func count(_ holdings: Holdings) -> Int { holdings.keys.count { $0.aor == aor } }
        let isLimited = views.allSatisfy { view in
            let serving = view.site.servingHosts(tag: nil, view.servers)
            return view.site.circumstances.contactLimit != nil && (serving.isEmpty || serving.contains(host))
        }
        // A packet of another server can have changed the AoR since the agent has read it.
        return isLimited && before[record] == nil
            && moments.allSatisfy { moment in
                let former = Self.holdings(of: moment.servers[host], at: host, moment.site)
                return former[record] == nil && count(former) > 0 && count(outcome) > count(before)
            }
    }

    // MARK: Records

    private static func holdings(of server: ModelServer, at host: Int, _ site: ModelSite) -> Holdings {
        var all = Holdings()
        for contact in server.contacts where !site.hasExpired(contact, at: host) {
            all[.contact(contact.aor, uri: contact.uri, callID: contact.callID), default: []].insert("\(contact.cseq)")
        }
        for call in server.dialogs {
            all[.call(call.callID, passage: call.passage, tag: call.tag), default: []].insert("\(call.cseq)")
        }
        for (name, flags) in server.gateways { all[.gateway(name)] = ["\(flags)"] }
        for (key, value) in server.cache { all[.key(key)] = [value] }
        return all
    }

    private static func name(of record: Record) -> String {
        switch record {
        case .contact(_, let uri, let callID): "contact \(uri) of \(callID)"
        case .call(let callID, let passage, _): "call \(callID)/\(passage)"
        case .gateway(let name): "gateway \(name)"
        case .key(let name): "key \(name)"
        }
    }
}
