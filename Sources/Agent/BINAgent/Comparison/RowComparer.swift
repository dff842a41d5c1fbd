import AgentProtocol
import BINManagement
import BINMember
import BINSources
import ManagementProtocol
import Scheduling
import ServerFacts

/// The part of an agent with a loopback node that compares B2BUA calls, cache keys and presence states on servers of any size.
///
/// It watches the server and its links, and lets one ``RowComparison`` for each kind of data do the work.
final class RowComparer: SourceObserver {
    private struct State {
        var server: Server?
        var examination: ServerExamination?
        var links = PeerLinks()
        var sockets: [Int32: PeerSockets] = [:]
        /// The members whose packets are observed.
        var observed: [MemberSource] = []
    }

    static let capabilities = [SharedData.b2bua, SharedData.cache, SharedData.presence]
    /// The path of the requests between agents, which the name of a capability follows.
    static let path = "/v1/rows/"

    private let members: LoopbackMembers
    private let comparisons: [RowComparison]
    private let state = SharedValue(State())

    init(_ logs: LogFeed) {
        members = logs.members
        comparisons = Self.capabilities.map { capability in
            RowComparison(of: capability) { request, node in
                let content = AgentMessage.Content.askSite(
                    method: "GET", target: Self.path + capability, type: "application/json", body: request.bytes,
                    wait: 0)
                switch await logs.ask(content, of: node) {
                case .success(.site(200, let body)):
                    return RowAnswer(bytes: body) ?? .obstacle("\(AgentFault.malformed)")
                case .success(.refusal(let reason)): return .obstacle(reason)
                case .success: return .obstacle("its agent has an earlier version")
                case .failure(let failure): return .obstacle("\(failure)")
                }
            }
        }
    }

    /// Answers another agent.
    func answer(_ body: [UInt8], at target: String) -> AgentMessage.Content {
        guard let comparison = comparisons.first(where: { Self.path + $0.capability == target }),
            let request = RowRequest(bytes: body)
        else { return .refusal("\(AgentFault.malformed)") }
        return .site(status: 200, body: comparison.answer(request).bytes)
    }

    // MARK: Observing

    var interests: Interests { [] }

    func note(_ event: SourceEvent) {
        switch event {
        case .other(let packet, let capability, _): comparisons.first { $0.capability == capability }?.note(packet)
        case .sockets(let sockets): noteLinks { $0.sockets = sockets }
        case .server(let server, _): noteLinks { $0.server = server }
        case .silent(_, let error) where error.isDown: state.act { $0.server = nil }
        default: break
        }
    }

    private func noteLinks(after change: (inout State) -> Void) {
        let rows = Set(members.rows.values.map(\.node))
        let changed = state.act { state in
            change(&state)
            let peers = (state.server?.clusters.values.flatMap(\.peers) ?? []).map { ($0.key, $0.value) }
            return state.links.note(peers.filter { !rows.contains($0.0) }, state.sockets)
        }
        guard !changed.isEmpty else { return }
        for comparison in comparisons { comparison.noteDisturbance(of: changed, "a link has just changed") }
    }

    /// Adds the results to an examination of the local server.
    func complete(_ examination: inout ServerExamination) {
        let (former, server) = state.act { [examination] in (exchange(&$0.examination, with: examination), $0.server) }
        for comparison in comparisons {
            let capability = comparison.capability
            guard let name = SharedData.named(capability)?.lists.first?.name,
                let cluster = server.flatMap({ Self.cluster(of: capability, on: $0) }), members.rows[cluster] != nil
            else { continue }
            if let former, former.syncReports[capability] != examination.syncReports[capability] {
                comparison.noteDisturbance(of: nil, "the server has just synced them")
            }
            examination.lists[name]?.verdict = comparison.verdict
            comparison.alarm.ring()
        }
    }

    private static func cluster(of capability: String, on server: Server) -> Int32? {
        server.clusters.filter { $0.value.capabilities[capability] != nil }.keys.min()
    }

    // MARK: Running

    /// Compares until the task is cancelled.
    /// - Parameter disputed: returns the capabilities whose lists have stayed different.
    func run(reading syncs: SyncRequests, disputed: @escaping @Sendable () -> Set<String>) async {
        await withDiscardingTaskGroup { tasks in
            for comparison in comparisons {
                tasks.addTask {
                    var isShared = false
                    repeat {
                        isShared = await self.step(comparison, syncs, disputed)
                    } while (try? await comparison.alarm.wait(until: isShared ? .now + Polling.rows : nil)) != nil
                }
            }
        }
        // The members keep their observers alive.
        state.act { $0.observed = [] }
    }

    /// Returns false if there is nothing to do until the next examination.
    private func step(_ comparison: RowComparison, _ syncs: SyncRequests, _ disputed: () -> Set<String>) async -> Bool {
        let capability = comparison.capability
        func suspend(_ reason: String, isFinal: Bool = false) -> Bool {
            comparison.suspend(because: reason)
            return !isFinal
        }
        guard case (let server?, let examination?) = state.act({ ($0.server, $0.examination) }) else {
            return suspend("its agent waits for the server", isFinal: true)
        }
        guard let cluster = Self.cluster(of: capability, on: server), let listing = server.clusters[cluster],
            capability != SharedData.presence || !examination.sharesPresenceOnDemand
        else { return suspend("the server does not share them", isFinal: true) }
        guard let row = members.rows[cluster] else { return suspend("its agent has no loopback node", isFinal: true) }
        guard let member = members.source(in: cluster), members.isLinked(in: cluster) else {
            return suspend(
                "its agent has no link to the server", isFinal: members.obstacle(in: cluster)?.isLasting == true)
        }
        observe(member)
        guard !listing.disabledCapabilities.contains(capability), listing.capabilities[capability] == true else {
            return suspend("the server has not synced them, or has disabled their replication")
        }
        await comparison.step(
            with: Set(listing.peers.filter { $0 != row.node && $1.isReachable }.keys),
            from: RowReader(capability: capability, server: server, examination: examination, syncs: syncs),
            isDisputed: capability == SharedData.cache && disputed().contains(capability))
        return true
    }

    private func observe(_ member: MemberSource) {
        let isNew = state.act { state in
            guard !state.observed.contains(where: { $0 === member }) else { return false }
            state.observed.append(member)
            return true
        }
        if isNew { member.add(self) }
    }
}
