import BINWire

extension ObservedCluster {
    /// The parts of the cluster about which the observations say too little, as phrases after "not checked".
    package func blindSpots(beside findings: [Finding]) -> [String] {
        let named = bystanders.union(findings.flatMap(\.place.nodes))
        let running = ids.filter { nodes[$0]?.isRunning(at: end) == true && !bystanders.contains($0) }
        guard live.isPassive else { return unrecordedLinks(among: running.filter { !named.contains($0) }) }
        var spots: [String] = []
        if live.servers.isEmpty { spots.append("the whole cluster, because no server answers") }
        let unasked = running.filter { live.servers[$0] == nil && live.silences[$0] == nil }
        if !unasked.isEmpty {
            spots.append("the data and sharing tags of \(names(unasked)); name each server with --mi")
        }
        let unlinked = live.missingLinks.keys.map { [$0.from, $0.to] }.filter(named.isDisjoint).joined()
        let unsynced = live.servers.filter { $0.value.capabilities.values.contains(false) }.keys
        let unsettled = Set(live.unreached.keys).union(unlinked).union(unsynced).subtracting(named)
        if !unsettled.isEmpty {
            spots.append(
                "whether a missing link or sync of \(names(unsettled)) lasts; that shows after 30 seconds")
        }
        return spots
    }

    private func unrecordedLinks(among running: [Int32]) -> [String] {
        links.sorted { $0.key < $1.key }.compactMap { _, links in
            let senders = Set(links.keys.map(\.from))
            let members = running.filter(senders.contains).prefix(128)
            let unseen = members.flatMap { from in members.filter { $0 > from }.map { NodePair(from, $0) } }
                .filter { links[$0] == nil && links[$0.reversed] == nil }
            guard !unseen.isEmpty else { return nil }
            let shown = unseen.prefix(6).map { "\($0.from)–\($0.to)" } + (unseen.count > 6 ? ["more"] : [])
            return "\(unseen.count == 1 ? "link" : "links") \(shown.listed), of which the capture has no packet"
        }
    }
}
