package import BINFailover
import BINGossip
package import BINMessages

extension GossipNode {
    /// Returns the state of the tags on the server of a node; nil if the node is not alive, or reports none.
    package func tagReport(of node: Int32) -> TagReport? {
        isAlive(node) ? value(TagReport.key, of: node).map(TagReport.init) : nil
    }

    package func wasRequested(_ tag: WireName) -> Bool { member.wasRequested(tag) }

    func peerViews() -> [(WireName, PeerView)] {
        let flags = configuration.member.flags.filter { !$0.isOfPrograms }
        let others = Set(flags.flatMap(\.preferred)).subtracting([configuration.member.node]).filter(isAlive)
        let reports = Dictionary(uniqueKeysWithValues: others.compactMap { id in tagReport(of: id).map { (id, $0) } })
        return flags.map { flag in
            let servers = flag.preferred.filter { $0 != configuration.member.node }
            var view = PeerView()
            view.hasAlternative = servers.contains {
                others.contains($0)
                    && value(FailoverNode.serverKey, of: $0) == Array(TagKeeper.Readiness.ready.word.utf8)
                    && value(GossipKey.unavailable(flag.name), of: $0) == nil
                    && reports[$0]?[flag.name]?.isSound != false
            }
            view.isIdle = servers.allSatisfy { reports[$0]?[flag.name]?.state == .backup }
            view.wasRequested = member.wasRequested(flag.name)
            let voters = flag.electors.count { $0 == configuration.member.node || isAlive($0) }
            view.lacksMajority = flag.policy == .quorum && voters < flag.majority
            return (flag.name, view)
        }
    }

    private func isAlive(_ node: Int32) -> Bool { member.isAlive(node) }
}
