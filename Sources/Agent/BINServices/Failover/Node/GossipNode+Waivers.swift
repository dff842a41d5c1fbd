import BINFailover
import BINGossip
package import BINNode
import Scheduling

extension GossipNode {
    /// Returns the only other server that can have the tags of a server; nil unless they are a pair.
    func partner(of server: Int32) -> Int32? {
        func rivals(of node: Int32) -> Set<Int32> {
            Set(tagFlags.filter { $0.preferred.contains(node) }.flatMap(\.preferred)).subtracting([node])
        }
        let others = rivals(of: server)
        return others.count == 1 ? others.first.flatMap { rivals(of: $0) == [server] ? $0 : nil } : nil
    }

    private func waivers(of node: Int32) -> Waivers? { value(Waivers.key, of: node).flatMap { Waivers(value: $0) } }

    func situation(beside partner: Int32) -> Waivers.Situation {
        let drains = drains
        var situation = Waivers.Situation()
        situation.partner = waivers(of: partner)
        situation.isPartnerAlive = member.isAlive(partner)
        situation.drain = drains[configuration.member.node]
        situation.partnersDrain = drains[partner]
        situation.isOwner = tagFlags.contains { owns($0.name) != nil }
        situation.needsWaiver = situation.isOwner && !hasRegainedMajority
        return situation
    }

    /// Returns whether the other nodes have the same plan. The outdated plan of a retired node does not count.
    func hasOnePlan(apartFrom node: Int32) -> Bool {
        let voters = Set(tagFlags.flatMap(\.electors))
        let others = members.filter { $0.node != node && ($0.status != .left || voters.contains($0.node)) }
        return Set(others.compactMap { $0.value(FailoverSite.planKey) }).count < 2
    }

    /// Waits briefly until a waiver follows the beginning or the end of a drain. Either host may be off next.
    package func awaitWaiver(of server: Int32, isDrained: Bool) async throws {
        let deadline = TimePoint.now + configuration.member.timing.lease * 2
        while let partner = partner(of: server), isHeard(server), isHeard(partner), .now < deadline {
            guard let given = waivers(of: server)?.given, let held = waivers(of: partner)?.held else { return }
            guard isDrained ? !held.isOpen && drains[partner]?.drains != true : given.isOpen else { return }
            try await Task.wait(for: .milliseconds(20))
        }
    }
}
