import BINCapture
import Phrases

/// Reduces the findings of several hosts to one per cause. Each host sees another side of a fault, and so names other rules.
package struct RootCauses: Sendable {
    let servers: Set<Int32>
    /// The servers that are known to run, because their management interface answers.
    private let running: Set<Int32>
    /// Returns what a broken link does.
    private var effect: @Sendable (NodePair?) -> String = { _ in ObservedCluster.linkEffect }

    package init(in cluster: ObservedCluster) {
        self.init(servers: Set(cluster.ids).subtracting(cluster.guests), running: Set(cluster.live.servers.keys))
        effect = { cluster.effect(ofBroken: $0) }
    }

    init(servers: Set<Int32>, running: Set<Int32>) {
        self.servers = servers
        self.running = running
    }

    /// Returns the findings that remain, the most harmful first.
    package func reduce(_ findings: [Finding]) -> [Finding] {
        let clusters = Dictionary(grouping: findings) { $0.place.cluster ?? 0 }.sorted { $0.key < $1.key }
        return clusters.flatMap {
            joiningHosts(withoutLinkEffects(joiningLinks(withoutConsequences(joiningHangs($1)))))
        }
        .sorted { $0.severity > $1.severity }
    }

    private func isLinkSymptom(_ finding: Finding) -> Bool {
        finding.has(.linkSymptom) && !finding.place.nodes.isEmpty
            && (!finding.isOf(.nodeDown) || !finding.place.nodes.isDisjoint(with: running))
    }

    /// Leaves one finding for a server that is silent both to its agent and on its links.
    private func joiningHangs(_ findings: [Finding]) -> [Finding] {
        let silent = findings.filter { $0.isOf(.silentServer) }
        func isStall(_ finding: Finding, of server: Finding) -> Bool {
            [.stalledLink, .muteNode].contains(where: finding.isOf)
                && server.place.node.map(finding.place.nodes.contains) == true
        }
        return silent.map { server in Self.join([server] + findings.filter { isStall($0, of: server) }) }
            + findings.filter { other in !other.isOf(.silentServer) && !silent.contains { isStall(other, of: $0) } }
    }

    private func withoutConsequences(_ findings: [Finding]) -> [Finding] {
        let known = findings.map { finding -> Finding in
            // A host that is cut off takes its peers for dead.
            guard finding.isOf(.nodeDown), isLinkSymptom(finding), let node = finding.place.node else { return finding }
            var finding = finding
            let witness = finding.evidence.compactMap(\.link).first { $0.to == node }
            finding.rule = DiagnosticRule.missingLink.name
            finding.summary =
                "Node \(node) runs, but \(witness.map { "node \($0.from) does" } ?? "its peers do") not reach it."
            finding.effect = effect(witness)
            finding.remedy = "Check the firewall and the route to its BIN socket."
            finding.commands = []
            if let witness { finding.place.link = witness }
            return finding
        }
        var kept: [(rule: DiagnosticRule, finding: Finding)] = []
        for rule in DiagnosticRule.all {
            for finding in known where finding.isOf(rule) {
                let isExplained = kept.contains { cause in
                    // Symptoms on different links are joined in the next step.
                    guard !(isLinkSymptom(cause.finding) && isLinkSymptom(finding)), !finding.isOf(.differentData),
                        cause.finding.severity >= finding.severity
                    else { return false }
                    return cause.rule.explains(finding, by: cause.finding)
                }
                if !isExplained { kept.append((rule, finding)) }
            }
        }
        // A later version of the agent may have further rules.
        return kept.map(\.finding) + known.filter { $0.knownRule == nil }
    }

    /// Returns the links of a symptom, each with the lower id first.
    private func links(of finding: Finding) -> Set<NodePair> {
        let pairs =
            finding.place.link.map { [$0] }
            ?? finding.place.nodes.flatMap { node in servers.map { NodePair(node, $0) } }
        return Set(pairs.filter { $0.from != $0.to }.map { min($0, $0.reversed) })
    }

    /// Leaves one finding for a partition, and otherwise one for each link.
    private func joiningLinks(_ findings: [Finding]) -> [Finding] {
        let symptoms = findings.filter(isLinkSymptom)
        guard symptoms.count > 1 else { return findings }
        let failed = Set(symptoms.flatMap(links))
        var joined: [Finding] = []
        if failed.count > 1, let side = smallestSide(without: failed) {
            joined = [partition(of: side, symptoms)]
        } else {
            for group in Dictionary(grouping: symptoms, by: { links(of: $0).min() }).values {
                joined.append(Self.join(group))
            }
            joined.sort { links(of: $0).min() ?? NodePair(0, 0) < links(of: $1).min() ?? NodePair(0, 0) }
        }
        return joined + findings.filter { !isLinkSymptom($0) }
    }

    /// Returns the smallest group of servers that reach no other server; nil if all reach each other, also through others.
    private func smallestSide(without failed: Set<NodePair>) -> Set<Int32>? {
        var sides: [Set<Int32>] = []
        for node in servers.sorted() {
            func reaches(_ side: Set<Int32>) -> Bool { side.contains { !failed.contains(NodePair($0, node)) } }
            sides = sides.filter { !reaches($0) } + [Set(sides.filter(reaches).joined()).union([node])]
        }
        return sides.count > 1 ? sides.min { ($0.count, $0.min() ?? 0) < ($1.count, $1.min() ?? 0) } : nil
    }

    private func partition(of side: Set<Int32>, _ symptoms: [Finding]) -> Finding {
        func names(_ nodes: Set<Int32>) -> String {
            "node\(nodes.count > 1 ? "s" : "") \(nodes.sorted().map(String.init).listed(atMost: 8))"
        }
        let others = servers.subtracting(side)
        var finding = Self.join(symptoms)
        finding.rule = DiagnosticRule.missingLink.name
        finding.severity = .critical
        finding.place.node = side.count == 1 ? side.first : nil
        finding.place.link = side.count == 1 ? nil : NodePair(side.min() ?? 0, others.min() ?? 0)
        finding.summary =
            "\(names(side).capitalizedFirst) \(side.count == 1 ? "is" : "are") cut off from \(names(others))."
        finding.effect = ObservedCluster.linkEffect
        return finding
    }

    /// Returns the first of some findings, with the evidence of all.
    private static func join(_ findings: [Finding]) -> Finding {
        var first = findings[0]
        first.severity = findings.map(\.severity).max() ?? first.severity
        first.since = findings.compactMap(\.since).min()
        for evidence in findings.flatMap(\.evidence)
        where !first.evidence.contains(evidence) && first.evidence.count < 8 {
            first.evidence.append(evidence)
        }
        return first
    }

    /// Leaves one finding where several agents say the same about themselves.
    private func joiningHosts(_ findings: [Finding]) -> [Finding] {
        func statement(_ finding: Finding) -> String {
            finding.place.node.map { finding.summary.replacing("node \($0)", with: "") } ?? finding.summary
        }
        var groups: [[Finding]] = []
        // Each agent has the findings in another order, but all must name the same one.
        let shared = findings.filter { $0.has(.ofEachAgent) }
        var ordered = shared.sorted { $0.place.node ?? 0 < $1.place.node ?? 0 }[...]
        let findings = findings.map { $0.has(.ofEachAgent) ? ordered.popFirst() ?? $0 : $0 }
        for finding in findings.sorted(by: { $0.severity > $1.severity }) {
            let index = groups.firstIndex {
                finding.has(.ofEachAgent) && statement($0[0]) == statement(finding)
            }
            if let index { groups[index].append(finding) } else { groups.append([finding]) }
        }
        return groups.map { group in
            guard group.count > 1 else { return group[0] }
            var finding = Self.join(group)
            let others = group.dropFirst().compactMap(\.place.node).sorted().map(String.init)
            if !others.isEmpty {
                finding.summary += " The same holds for node\(others.count > 1 ? "s" : "") \(others.listed(atMost: 8))."
            }
            return finding
        }
    }

    /// Turns the effects of a failed link into evidence of that failure.
    private func withoutLinkEffects(_ findings: [Finding]) -> [Finding] {
        func isEffect(_ finding: Finding) -> Bool {
            // An agent names the peer whose log it lacks, and itself if it sees no majority.
            finding.has(.linkEffect) || finding.isOf(.healingStopped) && finding.place.link != nil
                || finding.isOf(.tagActiveNowhere) && finding.place.node != nil
        }
        var kept = findings.filter { !isEffect($0) }
        for effect in findings.filter(isEffect) {
            let index = kept.firstIndex { cause in
                let isOfLinks = isLinkSymptom(cause) || [.nodeDown, .disabledNode].contains(where: cause.isOf)
                // A node that is cut off misses the agents of all others.
                let isCutOff = effect.isOf(.silentAgent) && isLinkSymptom(cause) && cause.place.link == nil
                return isOfLinks && cause.severity == .critical
                    && (isCutOff || effect.place.nodes.isEmpty
                        || !effect.place.nodes.isDisjoint(with: cause.place.nodes))
            }
            guard let index else {
                kept.append(effect)
                continue
            }
            let time = effect.evidence.last?.time ?? kept[index].evidence.last?.time ?? .now
            kept[index].evidence.append(Finding.Evidence(time, nil, "as a result: \(effect.summary)"))
        }
        return kept
    }
}
