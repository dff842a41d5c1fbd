import AgentProtocol
import BINAnalysis
import BINCluster
import BINManagement
import BINMember
import BINReplica
import BINServices
import BINSources
import BINTransport
import ManagementProtocol
import NIOPosix
import Scheduling

/// Tells the facts about an agent's own server from which a `JoinVerdict` follows (AG-31).
final class JoinWitness: Sendable {
    private let replica: ServerReplica
    /// The latest look at the calls, and the time until which it serves all who ask.
    private let latest = SharedValue<(calls: JoinFacts.Calls, until: TimePoint)?>(nil)
    private let turns = Turns()

    init(_ replica: ServerReplica) { self.replica = replica }

    /// - Parameter readsCalls: whether to look at the calls even if the server cannot sync.
    func facts(of own: LocalServer, in cluster: Int32, readsCalls: Bool = false) async -> JoinFacts {
        let report = own.report
        guard let server = own.server, report.listing != nil, !own.isBusy, let listing = server.clusters[cluster] else {
            return JoinFacts(of: own.node, calls: .unknown("it does not answer its agent"))
        }
        var facts = JoinFacts(of: own.node, listing, release: server.release, report.examination?.settings)
        if facts.maySync || readsCalls { facts.calls = await calls(of: server) }
        return facts
    }

    private func calls(of server: Server) async -> JoinFacts.Calls {
        await turns.take()
        defer { turns.pass() }
        if let latest = latest.act({ $0 }), .now < latest.until { return latest.calls }
        let begin = TimePoint.now
        var calls = await callsOfReplica()
        if calls != .tagged {
            // The copy can keep a call whose end it has missed. The list ends at the first call without a tag.
            let listed = await JoinFacts.Calls(listedBy: server, in: ServerGroup())
            if listed == .tagged || calls != .untagged { calls = listed }
        }
        // An old answer may keep a node down, but must not let one come up.
        let cost = TimePoint.now - begin
        let lifetime = max(.milliseconds(250), calls == .tagged ? min(cost, .seconds(2)) : cost * 19)
        latest.act { [calls] in $0 = (calls, .now + lifetime) }
        return calls
    }

    private func callsOfReplica() async -> JoinFacts.Calls {
        let stale = JoinFacts.Calls.unknown("the agent has no current copy")
        guard replica.gap(in: .dialog) == nil, let dialogs = replica.latest.nodes.first?.dialogs else { return stale }
        return (try? await NIOThreadPool.searches.offload { JoinFacts.Calls(in: dialogs) }) ?? stale
    }
}
