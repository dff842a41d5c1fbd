/// Tells the findings that planned work on some servers explains from those that need an alarm all the same.
package struct Maintenance: Sendable {
    private let drained: Set<Int32>
    private let causes: RootCauses

    package init(of drained: Set<Int32>, _ causes: RootCauses) {
        self.drained = drained
        self.causes = causes
    }

    /// Returns the drained node that explains a finding; nil if none does.
    private func subject(of finding: Finding) -> Int32? {
        // A host that starts or stops may take its running peers for dead.
        let finding = finding.isOf(.nodeDown) ? causes.reduce([finding]).first ?? finding : finding
        let isOfPeers = finding.knownRule?.drain == .explainsPeers
        let named = isOfPeers ? finding.place.nodes : finding.place.node.map { [$0] } ?? []
        if let node = named.intersection(drained).min() { return node }
        let isWithoutPeer = causes.servers.subtracting(drained).count < 2
        guard isWithoutPeer, isOfPeers, !finding.isOf(.healingStopped) else { return nil }
        return drained.intersection(causes.servers).min()
    }

    /// Returns one finding per cause. A fault of the service itself, such as a tag without an owner, is never planned.
    package func divide(_ findings: [Finding]) -> (faults: [Finding], planned: [(node: Int32, finding: Finding)]) {
        guard !drained.isEmpty else { return (causes.reduce(findings), []) }
        func mayBePlanned(_ finding: Finding) -> Bool {
            // If a tag really has no owner, the other agents say so themselves.
            if finding.isOf(.tagActiveNowhere) { return finding.place.node.map(drained.contains) == true }
            return !finding.isFromFile && finding.knownRule?.drain ?? .explainsNothing != .explainsNothing
        }
        let candidates = findings.filter(mayBePlanned)
        // Joining the findings of several hosts must not hide a host that is in service behind a drained one.
        let (named, others) = (
            candidates.filter { subject(of: $0) != nil }, candidates.filter { subject(of: $0) == nil }
        )
        let placeless = others.filter { $0.place.nodes.isEmpty }
        var faults = findings.filter { !mayBePlanned($0) } + others.filter { !$0.place.nodes.isEmpty }
        var planned: [(node: Int32, finding: Finding)] = []
        for finding in causes.reduce(named + placeless) {
            if finding.place.nodes.isEmpty, subject(of: finding) == nil {
                faults.append(finding)
            } else if let node = subject(of: finding) ?? drained.min() {
                planned.append((node, finding))
            }
        }
        return (causes.reduce(faults), planned)
    }
}
