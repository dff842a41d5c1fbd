import AgentProtocol
import BINAnalysis
import BINFormats
import BINManagement
import BINMember
import BINServices
import BINWeb
import NIOHTTP1

/// A question about the history of all agents, and their joined answers (AG-28).
struct ClusterHistory: Sendable {
    /// The period, in seconds since 1970.
    private let since: Int64
    private let until: Int64
    /// The largest number of entries. The latest ones count.
    private let limit: Int
    /// The number of entries that the asking agent has already.
    private let offset: Int

    /// Agents pass on their own entries at the path at which they serve those of all.
    static var path: String { AgentRoute.getHistory.path }
    private static let pageBytes = AgentMessage.sizeLimit - 5000

    init(since: Int64, limit: Int) {
        self.since = since
        self.limit = limit
        until = .max
        offset = 0
    }

    init(_ request: HTTPRequest) throws(ConsoleProblem) {
        func number(_ name: String, in range: ClosedRange<Int64>, or fallback: Int64) throws(ConsoleProblem) -> Int64 {
            guard let text = request.value(name) else { return fallback }
            guard let value = Int64(text), range.contains(value) else {
                throw ConsoleProblem(
                    .badRequest, "'\(name)' is a whole number from \(range.lowerBound) to \(range.upperBound)")
            }
            return value
        }
        let most = Int64(History.limit.entries)
        since = try number("since", in: 0 ... .max, or: Chronicle.now - 86_400)
        until = try number("until", in: 0 ... .max, or: .max)
        limit = Int(try number("limit", in: 1...most, or: most))
        offset = Int(try number("offset", in: 0...most, or: 0))
    }

    /// Returns the entries in the period, the latest first.
    private func matches(in chronicle: Chronicle) -> [HistoryEntry] {
        Array(
            chronicle.entries.reversed().filter { ($0.isOpen || $0.to >= since) && $0.from <= until }.prefix(limit + 1))
    }

    /// Answers the request of another agent.
    static func page(of chronicle: Chronicle, for target: String) -> AgentMessage.Content {
        guard let request = HTTPRequest(.GET, target: target, body: []), let query = try? ClusterHistory(request) else {
            return .refusal("\(AgentFault.malformed)")
        }
        var body: [UInt8] = []
        for entry in query.matches(in: chronicle).dropFirst(query.offset) {
            let line = Array((entry.json.text + "\n").utf8)
            guard body.count + line.count <= pageBytes else { return .site(status: 206, body: body) }
            body += line
        }
        return .site(status: 200, body: body)
    }

    private func entries(of node: Int32, _ others: PeerAgents) async -> Result<[HistoryEntry], ServerFailure> {
        var entries: [HistoryEntry] = []
        while true {
            let target = "\(Self.path)?since=\(since)&until=\(until)&limit=\(limit)&offset=\(entries.count)"
            switch await others.pass(.askSite(method: "GET", target: target, type: "", body: [], wait: 0), to: node) {
            case .failure(let failure): return .failure(ServerFailure("\(failure)"))
            case .success(.site(let status, let body)) where status == 200 || status == 206:
                let page = body.split(separator: UInt8(ascii: "\n")).compactMap {
                    (try? JSONParser.parse(Array($0))).flatMap(HistoryEntry.init)
                }
                entries += page
                if status == 200 || page.isEmpty || entries.count >= limit { return .success(entries) }
            case .success: return .failure(ServerFailure("its agent has an earlier version"))
            }
        }
    }

    /// Returns the entries of all agents in reach, the oldest first, and what is missing as phrases after "not checked".
    func ask(_ agent: Agent) async throws -> (entries: [HistoryEntry], omissions: [String]) {
        func marked(_ entries: [HistoryEntry], by node: Int32?) -> [HistoryEntry] {
            entries.map { entry in
                var entry = entry
                entry.seenBy = node.map { [$0] } ?? []
                return entry
            }
        }
        var all = marked(matches(in: agent.operations.chronicle), by: agent.operations.planner.node)
        var omissions = ["the history of the other hosts, because \(agent.absence)"]
        if case .running(let own, let others) = agent.state.act({ $0 }) {
            let peers = AgentConsole(agent).picture(at: nil).nodes.map(\.id).filter { $0 != own.node }
            omissions = []
            for (node, result) in try await peers.concurrentMap({ ($0, await entries(of: $0, others)) }) {
                switch result {
                case .success(let entries): all += marked(entries, by: node)
                case .failure(let failure): omissions.append("the history of node \(node), because \(failure)")
                }
            }
        }
        let joined = all.joined
        if joined.count > limit { omissions.append("earlier entries, because only the latest \(limit) are listed") }
        return (Array(joined.suffix(limit)), omissions)
    }

    static func respond(to request: HTTPRequest, _ agent: Agent) async -> HTTPResponse {
        do {
            let (entries, omissions) = try await ClusterHistory(request).ask(agent)
            let answer: JSONValue = [
                "entries": .array(entries.map(\.json)), "notChecked": .array(omissions.map { .string($0) }),
            ]
            return .json(answer.text)
        } catch let problem as ConsoleProblem {
            return .text(problem.status, problem.reason)
        } catch {
            return .text(.serviceUnavailable, "the agent stops")
        }
    }
}
