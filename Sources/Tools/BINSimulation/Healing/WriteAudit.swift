import BINHealing
import BINMessages

/// A write that breaks one of the guard's three rules (Spec/extensions/healing.md).
package struct Breach: Equatable, Sendable {
    /// The number of the rule, from 1 to 3.
    package let rule: Int
    package let text: String
}

/// Checks the effect of each write against the model servers. It shares no code with the guard, and asks no agent.
struct WriteAudit {
    private enum Record: Hashable {
        case contact(AddressOfRecord, uri: String, callID: String)
        case call(String, passage: Int, tag: String?)
        case gateway(String)
        case key(String)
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

    /// The age up to which a state counts as present. A peer answers from a snapshot, and the answer takes time.
    private static let present: Int64 = 5000
    /// The time after which an agent must know of a tag, a disabled link, or a peer in reach.
    private static let notice: Int64 = 1000

    /// Remembers the servers. Call this after each change.
    mutating func note(_ cluster: ModelCluster, _ site: ModelSite) {
        moments.removeFirst(moments.prefix { site.now - $0.site.now > Self.present }.count)
        moments.append(Moment(site: site, servers: cluster.servers, isSynced: cluster.isSynced))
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
                [
                    state == nil && robsOwner(host, of: record, leaving: outcome) ? 1 : nil,
                    contradicts(record, state, repair, at: host) ? 2 : nil,
                    isNoDecision(record, state, repair, at: host) ? 3 : nil,
                ].compactMap(\.self).map { rule in
                    let write =
                        "agent \(host + 1) sets \(Self.name(of: record)) to \(state ?? "nothing") at \(site.now)"
                    return Breach(rule: rule, text: "\(write) against rule \(rule)")
                }
            }.sorted { $0.text < $1.text }
        }
    }

    /// The moments that an agent can take for the present one, because it sees tags and links late.
    private var views: [Moment] {
        moments.filter { (moments.last?.site.now ?? 0) - $0.site.now <= Self.notice + ModelSite.step }
    }

    // MARK: Rule 1

    private func robsOwner(_ host: Int, of record: Record, leaving outcome: Holdings) -> Bool {
        views.allSatisfy { Self.owns(host, record, $0) } && !outcome.keys.contains { Self.replaces($0, record) }
    }

    private static func owns(_ host: Int, _ record: Record, _ moment: Moment) -> Bool {
        let tag: String? =
            switch record {
            case .contact: moment.site.onlyTag
            case .call(_, _, let tag): tag ?? moment.site.onlyTag
            case .gateway, .key: nil
            }
        return tag.map(moment.servers[host].tags.contains) == true
    }

    /// Returns whether one contact is a later registration of the phone that has made another one.
    private static func replaces(_ new: Record, _ old: Record) -> Bool {
        guard case .contact(let aor, let uri, let later) = new, case .contact(aor, uri, let earlier) = old else {
            return false
        }
        let boots = (ModelUsers.boot(of: earlier), ModelUsers.boot(of: later))
        return boots.0.phone == boots.1.phone && boots.0.time < boots.1.time
    }

    // MARK: Rule 2

    private func contradicts(_ record: Record, _ state: String?, _ repair: Repair, at host: Int) -> Bool {
        if repair.justification == .restore || repair.reason == .protected && has(host, record, state) { return false }
        var known: [[Int]: Bool] = [:]
        for view in views {
            let witnesses = Self.witnesses(of: record, repair, at: host, view)
            known[witnesses] = known[witnesses] ?? (witnesses.isEmpty || witnesses.contains { has($0, record, state) })
        }
        return !known.values.contains(true)
    }

    /// Returns the servers of which one must have the state; none if no witness can answer.
    private static func witnesses(of record: Record, _ repair: Repair, at host: Int, _ view: Moment) -> [Int] {
        let peers = view.site.hosts.filter { peer in
            let loadsRecord = if case .contact = record { view.site.hasSQL } else { false }
            return peer != host && view.site.hears(host, peer) && (view.isSynced[peer] || loadsRecord)
        }
        // The agent of an owner follows the origin.
        let owners = owns(host, record, view) ? [] : peers.filter { owns($0, record, view) }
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

    // MARK: Rule 3

    private func isNoDecision(_ record: Record, _ state: String?, _ repair: Repair, at host: Int) -> Bool {
        if case .gateway = record, state == "\(ModelCluster.failedProbe)" { return true }
        return [repair.origin.map { Int($0) - 1 }, Self.source(of: repair)].compactMap(\.self).contains { peer in
            // Only the agent of a server can see that the server has disabled a link.
            peer != host
                && views.allSatisfy { view in
                    view.site.disables(host, peer) || view.site.disables(peer, host) && view.site.hears(host, peer)
                }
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
