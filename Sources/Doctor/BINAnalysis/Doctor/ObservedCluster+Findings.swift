import BINCapture
import BINMessages
import BINWire

extension ObservedCluster {
    /// Returns the findings, the most harmful first. Leaves out the consequences of other findings.
    public func findings(by rules: [DiagnosticRule] = DiagnosticRule.all) -> [Finding] {
        var found: [(rule: DiagnosticRule, finding: Finding)] = []
        let (guests, reviewed) = (guests, SettingsReview(self).findings)
        for rule in rules {
            let all = merged(observedFindings(of: rule) + reviewed.filter { $0.rule == rule.name })
            for var finding in all where finding.place.nodes.isDisjoint(with: guests) {
                guard finding.outlastsCause || !found.contains(where: { $0.rule.explains(finding, by: $0.finding) })
                else { continue }
                complete(&finding, of: rule, after: found.map(\.finding))
                found.append((rule, finding))
            }
        }
        // A log tells of the past, so it neither explains nor follows from anything.
        let logged = logs.flatMap { $0.findings(at: end, crashes: knownCrashes(in: $0)) }.filter { finding in
            rules.contains { $0.name == finding.rule }
        }
        // Keeps the order of the rules among findings of the same severity.
        return Finding.Severity.allCases.reversed().flatMap { severity in
            (found.map(\.finding) + logged).filter { $0.severity == severity }
        }
    }

    /// Returns the findings of a rule, as far as the capture can prove them.
    private func observedFindings(of rule: DiagnosticRule) -> [Finding] {
        let findings = rule.findings(self).filter { !isOver($0) }
        guard rule.needsAnswers, !findings.isEmpty else { return findings }
        let partlySeen = isCaptured ? partlySeen : []
        return findings.filter { sharedIDs.isEmpty && coverage.showsAnswers(at: $0.place) }.map { finding in
            var finding = finding
            if !partlySeen.isDisjoint(with: finding.place.nodes) {
                finding.addToRemedy(
                    "The capture lacks some links of this node, so the cause is uncertain. Record on that node, too.")
            }
            return finding
        }
    }

    /// The seconds for which a past event counts in a live cluster. Probes and pings repeat theirs well within that.
    private static let memory = 100.0

    private func isOver(_ finding: Finding) -> Bool {
        guard !isCaptured, finding.has(.ofPast) else { return false }
        return finding.evidence.filter(\.isTimed).map(\.time).max().map { end.seconds(since: $0) > Self.memory } == true
    }

    /// Joins the findings of one rule that have the same place. The most harmful one gets the evidence of all.
    private func merged(_ findings: [Finding]) -> [Finding] {
        var result: [Finding] = []
        for finding in findings {
            guard finding.has(.hasSeveralSources), finding.place != Finding.Place(),
                let index = result.firstIndex(where: { $0.place == finding.place })
            else {
                result.append(finding)
                continue
            }
            let evidence = result[index].evidence + finding.evidence.filter { !result[index].evidence.contains($0) }
            if finding.severity > result[index].severity { result[index] = finding }
            result[index].evidence = evidence
        }
        return result
    }

    /// Adds the costs to a remedy, and takes out a sync that cannot work.
    private func complete(_ finding: inout Finding, of rule: DiagnosticRule, after earlier: [Finding]) {
        if rule.needsRestart { finding.addToRemedy(restartLoss(of: finding.place.node)) }
        adviseOnTLS(&finding)
        finding.evidence.sort { $0.time < $1.time }
        // Agents cannot read a server that still waits for its own sync.
        if isHealed, !finding.isOf(.notSynced), !finding.isOf(.noSeed),
            finding.dropSyncs(because: "the agents heal the servers, if one runs on each host and is ready.")
        {
            finding.commands.append("opensips-bin status")
        }
        let obstacle = earlier.first { [place = finding.place] cause in
            cause.has(.blocksSyncs) && cause.severity > .notice
                && cause.place.capability ?? place.capability == place.capability
                && (cause.place.nodes.isEmpty || !cause.place.nodes.isDisjoint(with: place.nodes))
        }
        if let obstacle { finding.dropSyncs(because: "it cannot work until \(obstacle.rule) is fixed.") }
        finding.spellCalls(for: releases(at: finding.place))
    }

    /// Puts TLS first in the remedy of a failed link that uses it, unless TCP itself is seen to fail.
    private func adviseOnTLS(_ finding: inout Finding) {
        let nodes = finding.place.nodes
        guard finding.has(.linkSymptom) || [.droppedConnection, .stuckLink].contains(where: finding.isOf),
            nodes.contains(where: { live.url(of: $0)?.transport == .bins }),
            nodes.allSatisfy({ live.silences[$0] == nil }),
            !connections.contains(where: {
                nodes.contains($0.key.to) && ($0.value.refused != nil || $0.value.lost != nil)
            })
        else { return }
        finding.remedy =
            "The link uses TLS, which fails if a certificate has expired, or if the other node does not trust it. The "
            + "logs of both nodes show that: give them to 'opensips-bin doctor'. If they show nothing: \(finding.remedy)"
    }

    /// Returns the releases of the servers at a place, or of all servers if packets tell nothing about those.
    private func releases(at place: Finding.Place) -> ReleaseSet {
        func known(_ ids: some Sequence<Int32>) -> ReleaseSet {
            ids.compactMap { nodes[$0]?.releases }.filter { $0 != .all }.reduce(ReleaseSet()) { $0.union($1) }
        }
        let own = known(place.node.map { [$0] } ?? place.nodes)
        return own.isEmpty ? known(Set(ids).subtracting(guests)) : own
    }
}

extension DiagnosticRule {
    /// Returns whether a finding only follows from a finding of this rule.
    func explains(_ finding: Finding, by cause: Finding) -> Bool {
        // Each fault in a file must be mended, and one that may be harmless hides nothing that was observed.
        guard !finding.isFromFile, !cause.isFromFile || cause.severity >= finding.severity,
            finding.place.tag == nil || cause.place.tag ?? finding.place.tag == finding.place.tag
        else { return false }
        let (nodes, others) = (finding.place.nodes, cause.place.nodes)
        // A cause without a node concerns one capability on all nodes.
        let isEverywhere = others.isEmpty && finding.place.capability == cause.place.capability
        let isAnyCause =
            !finding.namesCause && cause.severity > .notice && cause.rule != finding.rule
            && cause.place.capability == nil
        return (isAnyCause || consequences().contains(where: finding.isOf))
            && (nodes.isEmpty || isEverywhere || !nodes.isDisjoint(with: others))
    }
}
