import BINCapture
import BINMessages
import Phrases
import ServerFacts

extension DiagnosticRule {
    package static let differentData: Self = Self(
        "different-data", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkEffect],
        explanation: """
            A node lacks phones or calls that other nodes have, or keeps some that are gone elsewhere.

            Data can differ although every link is up and every capability synced, because nodes never repeat a lost change.

            `opensips-bin repair` shows what is safe to fix, and agents with `heal` prevent the difference. A sync is \
            no remedy: it removes no phones, and restores phones that have unregistered. Do not delete what only one \
            node has: it may be the only copy of a live phone or call. In a federation, sites normally have different \
            phones.
            """
    ) { cluster in
        let compared = cluster.live.differences.filter { $0.end == nil }.map { difference -> Finding in
            let noun = difference.capability == CapabilityName.dialogs ? "call" : "phone"
            let lacks = difference.missing.isEmpty ? nil : "lacks \(difference.missing.count.counted(noun))"
            let keeps =
                difference.surplus.isEmpty
                ? nil : "has \(difference.surplus.count.counted(noun)) that most others do not have"
            let routed = difference.routedOtherwise
            let routes = routed.isEmpty ? nil : "has a different route to \(routed.count.counted("phone"))"
            let routeEvidence = routed.isEmpty ? nil : "received, Path or methods differ: \(routed.listed(atMost: 3))"
            let evidence = [
                difference.missing.isEmpty ? nil : "missing: \(difference.missing.listed(atMost: 3))",
                difference.surplus.isEmpty ? nil : "only there: \(difference.surplus.listed(atMost: 3))",
                routeEvidence,
            ].compactMap { $0 }
            var result = finding(
                difference.node, difference.capability, at: difference.time,
                "\([lacks, keeps, routes].compactMap { $0 }.listed)", hasMissing: !difference.missing.isEmpty,
                evidence, in: cluster)
            if lacks != nil, !difference.opponents.isEmpty {
                let (name, verb) = (cluster.name(difference.node), difference.opponents.count > 1 ? "have" : "has")
                let more = [keeps, routes].compactMap(\.self)
                result.summary =
                    "\(cluster.names(difference.opponents).capitalizedFirst) \(verb) "
                    + "\(difference.missing.count.counted(noun)) that \(name) does not have."
                    + (more.isEmpty ? "" : " \(name.capitalizedFirst) \(more.listed).")
            }
            guard difference.isLasting, difference.capability == CapabilityName.contacts else { return result }
            // Whichever side is right, one of them may fail to reach a registered phone.
            (result.severity, result.outlastsCause) = (.critical, true)
            if lacks == nil, keeps == nil {
                result.effect = "A node with an outdated route cannot reach these phones until they register again."
                return result
            }
            if !difference.missing.isEmpty {
                result.effect += " If they have left instead, the other nodes missed that, and a sync brings them back."
            }
            if difference.missing.count + difference.surplus.count >= difference.count {
                result.effect += " In a federation, give the agents of each site their own sip-address."
            }
            return result
        }
        let isFederated =
            cluster.configurations.contains { $0.locationMode?.hasPrefix("federation") == true }
            && !cluster.live.hasAgents
        return (compared + differentCounts(in: cluster)).filter {
            !isFederated || $0.place.capability != CapabilityName.contacts
        }
    }

    /// Compares the numbers of contacts in the reports of management interfaces, unless the contacts were compared.
    private static func differentCounts(in cluster: ObservedCluster) -> [Finding] {
        guard !cluster.live.differences.contains(where: { $0.capability == CapabilityName.contacts }) else { return [] }
        let counts = cluster.live.servers.filter { $0.value.capabilities[CapabilityName.contacts] != nil }
            .compactMapValues(\.contacts)
        guard counts.count > 1, let most = counts.values.max() else { return [] }
        // Servers keep expired contacts for up to a minute.
        func isFewer(_ count: Int, than other: Int) -> Bool { other - count > max(2, other / 10) }
        // The management interface does not name the sites of a federation. Each has several equal nodes.
        let mayBeSites = counts.values.allSatisfy { count in
            counts.values.count { !isFewer($0, than: count) && !isFewer(count, than: $0) } > 1
        }
        return counts.filter { isFewer($0.value, than: most) }.sorted { $0.key < $1.key }.map { node, count in
            var finding = finding(
                node, CapabilityName.contacts, at: cluster.end, "has \(count.counted("phone")), another node \(most)",
                hasMissing: true, counts.sorted { $0.key < $1.key }.map { "node \($0) has \($1.counted("phone"))" },
                in: cluster)
            finding.effect += " In a federation, sites normally have different phones."
            finding.severity = mayBeSites ? .notice : .warning
            return finding
        }
    }

    private static func finding(
        _ node: Int32, _ capability: String, at time: CaptureTime, _ difference: String, hasMissing: Bool,
        _ evidence: [String], in cluster: ObservedCluster
    ) -> Finding {
        let isAboutCalls = capability == CapabilityName.dialogs
        // A sync of calls would delete those that only this node has. Any sync brings back what agents remove.
        let canSync = hasMissing && !(isAboutCalls && cluster.syncMayDeleteCalls(on: node)) && !cluster.isHealed
        // The copies of the agents spare the server a list.
        let usesAgents = !canSync && cluster.live.hasAgents
        let mending =
            cluster.isHealed
            ? "The agents heal what they can justify; 'opensips-bin agent repairs' on each host says what they leave. "
                + "'opensips-bin repair --right NODE' prints a plan for the rest. "
            : "'opensips-bin repair' prints what is safe to fix; see its help. Agents with 'heal: on' prevent such differences. "
        return Finding(
            .differentData, hasMissing && !isAboutCalls ? .critical : .warning,
            Finding.Place(node: node, capability: capability), since: nil,
            summary: "\(cluster.name(node).capitalizedFirst) \(difference).",
            effect: hasMissing
                ? "On \(cluster.name(node)), "
                    + (isAboutCalls
                        ? "these calls end if their own node fails. If they have ended instead, a sync brings them back."
                        : "these phones cannot be reached.")
                : "Either they have ended and \(cluster.name(node)) missed that, or the other nodes lack them.",
            evidence: evidence.map { Finding.Evidence(time, nil, $0) },
            remedy: mending
                + (canSync
                    ? "Otherwise, sync the data on \(cluster.name(node)):"
                    : "Delete nothing by hand: a record may be live, and have only one copy. "
                        + (isAboutCalls ? "Calls end or time out" : "Phones register again or expire")
                        + ", and that ends the difference. The command below shows them:"),
            commands: usesAgents ? [isAboutCalls ? "opensips-bin dialogs" : "opensips-bin diff"] : [],
            calls: usesAgents ? [] : [canSync ? .sync(capability) : isAboutCalls ? .listCalls : .listPhones])
    }
}
