import BINFormats
import BINMember
import BINReplica
import BINTransport
import Logging
import NIOCore
import NIOHTTP1
import Scheduling

/// One stream of changes. It goes on with the best agent whenever its own fails, or stays stale.
struct AgentStream: Sendable {
    private let kinds: [ClusterRecord.Kind]
    private let client: AgentClient
    private let copy: SharedValue<StreamCopy>
    private let deliver: @Sendable (ChangeList) async throws -> Void

    init(
        of kinds: [ClusterRecord.Kind], after cursor: ChangeCursor?, from client: AgentClient,
        _ deliver: @escaping @Sendable (ChangeList) async throws -> Void
    ) {
        (self.kinds, self.client, self.deliver) = (kinds, client, deliver)
        copy = SharedValue(StreamCopy(after: cursor))
    }

    /// Delivers changes until the task is cancelled. Throws an error if an agent refuses the program.
    func run() async throws {
        var last: Int?
        while true {
            let agent = await bestAgent(isFirst: last == nil)
            // The other agent may get a change a moment later than this stream has.
            if let last { try await Task.wait(for: .milliseconds(last == agent ? 200 : 500)) }
            last = agent
            var reason = "the agent has ended the stream"
            let tasks: [@Sendable () async throws -> Void] = [
                { try await read(from: agent) }, { try await waitForBetterAgent(than: agent) },
            ]
            do {
                try await race(tasks)
            } catch let error as ClusterError where error.concernsOneAgent {
                reason = error.description
            }
            let list = copy.act { [reason] copy in
                var list = ChangeList()
                copy.noteLoss(
                    ClusterGap(reason), at: ReplicaTime(milliseconds: NodeClock.unixMilliseconds), into: &list)
                return list
            }
            guard !list.isEmpty else { continue }
            client.logger?.warning("the stream of changes is interrupted", metadata: ["reason": "\(reason)"])
            try await deliver(list)
        }
    }

    private func read(from agent: Int) async throws {
        let (cursor, needsCopy) = copy.act { copy in
            copy.connect()
            return (copy.cursor, copy.needsCopy)
        }
        let request = AgentRequest(
            .GET, ProgramRoute.changes,
            ["kinds": kinds.list, "after": cursor?.description, "form": "frames", "copy": needsCopy ? "1" : nil])
        let rest = SharedValue<[UInt8]>([])
        try await client.read(request, from: agent) { bytes in
            let (list, isWhole) = rest.act { rest in
                rest.append(contentsOf: bytes.readableBytesView)
                return copy.act { copy in
                    var list = ChangeList()
                    list.reserve(rest.count / 200)
                    let isWhole = ChangeFrame.take(from: &rest) { copy.take($0, into: &list) }
                    return (list, isWhole)
                }
            }
            if !list.isEmpty { try await deliver(list) }
            guard isWhole else { throw ClusterError.unreadable }
        }
    }

    /// Returns the agent that will lose the least.
    /// - Parameter isFirst: whether the stream begins. A stale agent may then still have what the program has missed.
    private func bestAgent(isFirst: Bool) async -> Int {
        guard client.calls.count > 1 else { return 0 }
        let cursor = copy.act { $0.cursor }
        func merit(_ view: AgentClient.View) -> Int {
            let isOwn = cursor?.run == view.run
            guard view.status.isCurrent else { return isOwn && isFirst ? 2 : 0 }
            let lacksCalls = kinds.contains(.dialog) && cursor.map { view.since ?? $0.time > $0.time } == true
            return isOwn ? 4 : lacksCalls ? 1 : 3
        }
        return await client.survey(of: kinds).max { merit($0) < merit($1) }?.agent ?? client.order[0]
    }

    /// Returns when this agent is stale, and another one is current. Asking also keeps the journals of the others going.
    private func waitForBetterAgent(than agent: Int) async throws {
        // Only another agent has the calls that begin and end during a gap.
        let patience = Duration.seconds(kinds.contains(.dialog) ? 0 : 5)
        var (currentAt, askedAt) = (TimePoint.now + .seconds(1), TimePoint.now)
        while true {
            try await Task.wait(for: .milliseconds(300))
            if copy.act({ !$0.isStale }) { currentAt = max(currentAt, .now) }
            let isDue = .now - currentAt > patience + .milliseconds(100)
            guard client.calls.count > 1, isDue || .now - askedAt > .seconds(5) else { continue }
            askedAt = .now
            let current = await client.survey(of: kinds).filter(\.status.isCurrent).map(\.agent)
            if isDue, !current.isEmpty, !current.contains(agent) { return }
        }
    }
}

extension AgentClient {
    /// The state of one agent.
    struct View: Sendable {
        let agent: Int
        let status: ClusterStatus
        /// The journal, and the time since which it has the calls.
        let run: UInt64?
        let since: ReplicaTime?
    }

    /// Returns the agents that answer within a second, the preferred one first. They begin to follow the kinds.
    func survey(of kinds: [ClusterRecord.Kind]) async -> [View] {
        var request = AgentRequest(.GET, ProgramRoute.cluster, ["kinds": kinds.list])
        request.patience = .seconds(1)
        let order = order
        let views: [View] = await withTaskGroup(of: View?.self) { [request] group in
            for agent in order {
                group.addTask {
                    guard let answer = try? await self.ask(request, of: agent),
                        let object = try? JSONParser.parse(answer.body), let status = ClusterStatus(json: object)
                    else { return nil }
                    let start = object["earliest"]?.string.flatMap(ChangeCursor.init)
                    return View(agent: agent, status: status, run: start?.run, since: start?.time)
                }
            }
            return await group.reduce(into: []) { $0 += $1.map { [$0] } ?? [] }
        }
        return order.compactMap { agent in views.first { $0.agent == agent } }
    }
}
