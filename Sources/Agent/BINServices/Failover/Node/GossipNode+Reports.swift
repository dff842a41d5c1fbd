package import BINFailover
import BINGossip
package import BINMessages
import BINNode

extension GossipNode {
    /// Returns the state of the tags on the server of a node; nil if the node is not alive, or reports none.
    package func tagReport(of node: Int32) -> TagReport? {
        isAlive(node) ? value(TagReport.key, of: node).map(TagReport.init) : nil
    }

    package func wasRequested(_ tag: WireName) -> Bool { member.wasRequested(tag) }

    /// - Parameter isAlone: whether the operator has ordered this node to do without the others.
    func peerViews(isAlone: Bool) -> [(WireName, PeerView)] {
        let others = Set(tagFlags.flatMap(\.preferred)).subtracting([configuration.member.node]).filter(isAlive)
        let reports = Dictionary(uniqueKeysWithValues: others.compactMap { id in tagReport(of: id).map { (id, $0) } })
        let ready = Array(TagKeeper.Readiness.ready.word.utf8)
        return tagFlags.map { flag in
            let servers = flag.preferred.filter { $0 != configuration.member.node }
            let readiness = servers.filter {
                others.contains($0) && value(GossipKey.unavailable(flag.name), of: $0) == nil
                    && reports[$0]?[flag.name]?.isSound != false
            }.compactMap { value(FailoverNode.serverKey, of: $0) }
            var view = PeerView()
            view.lacksSyncedAlternative = !readiness.contains(ready)
            view.hasDonor = others.contains { value(FailoverNode.serverKey, of: $0) == ready }
            view.hasAlternative =
                !view.lacksSyncedAlternative || readiness.contains(Array(TagKeeper.Readiness.unsynced([]).word.utf8))
            view.isIdle = servers.allSatisfy { reports[$0]?[flag.name]?.state ?? (isAlone ? .backup : nil) == .backup }
            view.hasOwner = servers.contains { member.owner(of: flag.name)?.node == $0 }
            view.isUnreached = servers.contains { reports[$0]?[flag.name]?.marks.contains(.unreached) == true }
            view.lacksSockets = servers.allSatisfy { server in
                let latest = reports[server] ?? value(TagReport.key, of: server).map(TagReport.init)
                return latest?[flag.name]?.marks.contains(.socketless) == true
            }
            view.wasRequested = member.wasRequested(flag.name)
            view.lacksMajority = !isAlone && lacksMajority(for: flag)
            return (flag.name, view)
        }
    }

    func voters(heardFor tag: WireName) -> Set<Int32> {
        Set((tagFlags.first { $0.name == tag }?.electors ?? []).filter(isHeard))
    }

    func setAlone(_ lone: LoneOwnership?) {
        for flag in tagFlags where flag.preferred.contains(configuration.member.node) {
            act { member, now in member.setAlone(lone, for: flag.name, at: now) }
        }
    }

    func setPatience(_ patience: Duration, for tag: WireName) {
        act { member, now in member.setPatience(patience, for: tag, at: now) }
    }

    /// Whether a majority decides again about each tag that this node can have.
    var hasRegainedMajority: Bool {
        tagFlags.filter { $0.preferred.contains(configuration.member.node) }
            .allSatisfy { !lacksMajority(for: $0) && member.isDecided($0.name, at: clock.now) }
    }

    var tagFlags: [FlagConfiguration] { configuration.member.flags.filter { !$0.isOfPrograms } }

    private func lacksMajority(for flag: FlagConfiguration) -> Bool {
        flag.policy == .quorum && flag.electors.count(where: isHeard) < flag.majority
    }

    func isHeard(_ node: Int32) -> Bool { node == configuration.member.node || isAlive(node) }

    private func isAlive(_ node: Int32) -> Bool { member.isAlive(node) }
}
