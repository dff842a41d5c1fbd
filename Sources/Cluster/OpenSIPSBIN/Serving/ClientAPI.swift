import BINFormats
import BINManagement
import BINMember
import BINReplica
package import BINSources
package import BINWeb
import NIOHTTP1
import Scheduling

/// The API with which an agent serves programs (Spec/extensions/programs.md).
package final class ClientAPI: Sendable {
    let host: any ProgramHost
    let access: LocalAccess
    /// Returns whether programs may publish at present.
    let publishes: @Sendable () -> Bool
    let hub: ChangeHub
    let board = SignalBoard()
    let publishers = SharedValue<[Publisher]>([])
    let counts = SharedValue(ProgramCounts())
    let claims = SharedValue(LeaseClaims())
    /// Gives all servers the changes of contacts in the same order.
    let turns = Turns()
    /// Rings with each request that may set a count or claim a lease.
    private let writes = Alarm()
    private let start = TimePoint.now

    /// How long a request waits for a copy. The library then asks the next agent.
    static let patience = Duration.milliseconds(2500)

    /// - Parameters:
    ///   - follower: observes the source, and is kept up to date by the caller.
    ///   - history: the memory for the latest changes of each kind, in bytes; nil for the default.
    package init(
        in host: any ProgramHost, _ follower: LiveFollower, of source: any ClusterSource,
        publishes: @autoclosure @escaping @Sendable () -> Bool, history: Int? = nil
    ) {
        self.host = host
        self.publishes = publishes
        access = LocalAccess(follower: follower, source: source, timeout: Self.patience)
        let peers: @Sendable (ClusterRecord.Kind) -> [Int32: PeerReach] = { kind in
            let disturbed = host.disturbedPeers
            let reaches = host.peers(sharing: kind).map { id, isDown -> (Int32, PeerReach) in
                (id, isDown ? .down : disturbed.contains(id) ? .disturbed : .direct)
            }
            return Dictionary(reaches) { $1 }
        }
        hub = ChangeHub(of: follower, limit: history ?? 64 << 20, peers: host.node == nil ? nil : peers)
    }

    package func leases() async -> [LeaseHolder] { await host.leases() }

    var uptime: Duration { .now - start }

    /// Does the work between requests, until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await self.hub.run() }
            tasks.addTask { await PeerChanges(of: self).run() }
            let peers = PeerSignals(of: self)
            tasks.addTask { await peers.run() }
            tasks.addTask {
                await self.board.run(
                    members: { self.host.members }, obstacle: peers.update, snapshot: self.host.snapshot)
            }
            // Servers forget counts that are not repeated, and this agent forgets such claims.
            while (try? await writes.wait()) != nil {
                while (try? await Task.wait(for: .milliseconds(500))) != nil {
                    await repeatCounts()
                    for name in claims.act({ $0.expire(at: uptime) }) { _ = await host.lease(name, isWanted: false) }
                    if publishers.act({ $0.isEmpty }), claims.act({ $0.isEmpty }) { break }
                }
            }
        }
    }

    // MARK: Requests

    /// Answers a program.
    package func respond(_ request: HTTPRequest) async -> HTTPResponse { await respond(request, isPassedOn: false) }

    /// Answers another agent, which passes on the request of a program. Returns nil for a stream, which cannot be passed on.
    /// - Parameter wait: how long the answer may wait for news.
    package func respond(toPeer request: HTTPRequest, wait: Duration) async -> HTTPResponse? {
        guard request.path != ProgramRoute.changes, request.path != ProgramRoute.signals else { return nil }
        return await respond(request, isPassedOn: true, wait: wait)
    }

    private func respond(_ request: HTTPRequest, isPassedOn: Bool, wait: Duration = .zero) async -> HTTPResponse {
        defer { if request.method == .PUT { writes.ring() } }
        do throws(ClusterError) {
            switch (request.method, request.path) {
            case (.GET, ProgramRoute.cluster): return try await status(request, isPassedOn)
            case (.GET, ProgramRoute.changes): return try changes(request)
            case (.GET, ProgramRoute.records): return try await records(request)
            case (.GET, ProgramRoute.signals): return try signals(request)
            case (.GET, ProgramRoute.signalLog) where isPassedOn: return try await signalLog(request, wait: wait)
            case (.GET, ProgramRoute.changeLog) where isPassedOn: return try await changeLog(request, wait: wait)
            case (.GET, ProgramRoute.leaseList): return await leaseList(isPassedOn)
            // Browsers do not let pages of other sites send PUT and DELETE requests.
            case (.PUT, ProgramRoute.published), (.DELETE, ProgramRoute.published):
                let unreached = try await publish(request, isPassedOn)
                return confirmation(unreached, [("domains", usesDomains.map(JSONValue.bool) ?? .null)])
            case (.PUT, ProgramRoute.counts): return confirmation(try await count(request, isPassedOn))
            case (.PUT, ProgramRoute.messages): try await sendMessage(request, isPassedOn)
            case (.PUT, let path) where path.hasPrefix(ProgramRoute.leases),
                (.DELETE, let path) where path.hasPrefix(ProgramRoute.leases):
                return try await lease(String(path.dropFirst(ProgramRoute.leases.count)), request)
            default:
                let reads = [
                    ProgramRoute.cluster, ProgramRoute.changes, ProgramRoute.records, ProgramRoute.signals,
                    ProgramRoute.leaseList,
                ]
                let puts = [ProgramRoute.counts, ProgramRoute.messages]
                let methods =
                    reads.contains(request.path) ? "GET" : puts.contains(request.path) ? "PUT" : "PUT and DELETE"
                throw ClusterError(.invalidSetting, "this path takes \(methods)")
            }
            return .json(#"{"ok":true}"#)
        } catch {
            return Self.response(to: error)
        }
    }

    /// - Parameter unreached: the servers that are down, or cut off from this agent.
    private func confirmation(_ unreached: [Int32], _ further: JSONMembers = []) -> HTTPResponse {
        let members: JSONMembers = [
            ("ok", .bool(true)), ("node", host.node.map { .of($0) } ?? .null), ("majority", .bool(host.hasMajority)),
            ("unreached", .array(unreached.map { .of($0) })),
        ]
        return .json(JSONValue.object(members + further).text)
    }

    package static func response(to error: ClusterError) -> HTTPResponse {
        var response = HTTPResponse.json(
            (error.kind == .ended ? ClusterError(.unavailable, "it stops") : error).json.text)
        response.status =
            switch error.kind {
            case .invalidSetting: .badRequest
            case .refused: .unprocessableEntity
            case .notConfirmed: .badGateway
            case .unavailable, .stale, .ended: .serviceUnavailable
            }
        return response
    }

    /// Only the agent that has a lease knows the program that holds it.
    private func leaseList(_ isPassedOn: Bool) async -> HTTPResponse {
        let leases = await host.leases()
        let others = isPassedOn || host.node == nil ? [] : Set(leases.compactMap(\.node)).filter { $0 != host.node }
        let answers = try? await Array(others).concurrentMap {
            await self.briefly(AgentRequest(.GET, ProgramRoute.leaseList), $0)?.json?["leases"]?.array ?? []
        }
        let list = leases.map { lease -> JSONValue in
            let fence: JSONValue = lease.fence.map { .string("\($0)") } ?? .null
            let told = answers?.joined().first { $0["name"]?.string == lease.name && $0["fence"] == fence }
            let program = lease.fence.flatMap { fence in claims.act { $0.program(holding: lease.name, fence: fence) } }
            return [
                "name": .string(lease.name), "holder": lease.node.map { .of($0) } ?? .null, "fence": fence,
                "program": program.map { .string($0) } ?? told?["program"] ?? .null,
                "majority": .bool(lease.hasMajority),
            ]
        }
        return .json(JSONValue.object([("leases", .array(list))]).text)
    }

    private func lease(_ name: String, _ request: HTTPRequest) async throws(ClusterError) -> HTTPResponse {
        let program = try request.program
        guard request.method == .PUT else {
            if claims.act({ $0.release(name, by: program) }) { _ = await host.lease(name, isWanted: false) }
            return .json(#"{"ok":true}"#)
        }
        var grant: (fence: UInt64, time: Duration)?
        if claims.act({ $0.claim(name, by: program, at: uptime) }) {
            switch await host.lease(name, isWanted: true) {
            case .impossible(let error):
                claims.act { _ = $0.release(name, by: program) }
                throw error
            case .elsewhere: break
            case .owned(let fence, let remaining, let delay):
                if claims.act({ $0.grants(name, to: program, fence: fence, after: delay, at: uptime) }) {
                    grant = (fence, min(remaining, LeaseClaims.longestGrant))
                }
            }
        }
        let holder = await host.leases().first { $0.name == name }
        let answer: JSONValue = [
            "holder": holder?.node.map { .of($0) } ?? .null, "majority": .bool(holder?.hasMajority ?? host.hasMajority),
            "held": .bool(grant != nil), "fence": grant.map { .string("\($0.fence)") } ?? .null,
            "milliseconds": .of((grant?.time.wholeNanoseconds ?? 0) / 1_000_000),
        ]
        return .json(answer.text)
    }
}

extension HTTPRequest {
    /// The name by which a program tells its counts and leases from those of others.
    var program: String {
        get throws(ClusterError) {
            guard let name = value("program"), (1...64).contains(name.utf8.count) else {
                throw ClusterError(.invalidSetting, "the parameter 'program' needs a name that no other program has")
            }
            return name
        }
    }

    /// Returns the values of a parameter that may be repeated, or separated by commas.
    func list(_ name: String) -> [String] {
        query.filter { $0.name == name }.flatMap { $0.value.split(separator: ",").map(String.init) }
    }

    /// Returns the AoRs or Call-IDs of a parameter; nil without it. People type the + of a number as it is, which a query
    /// takes for a space.
    func names(_ name: String) -> [String]? {
        let values = query.filter { $0.name == name }.map(\.value)
        return values.isEmpty ? nil : value("form") == "frames" ? values : values.map { $0.replacing(" ", with: "+") }
    }

    func isSet(_ name: String) -> Bool { value(name).map { !["0", "false", "no"].contains($0) } ?? false }

    /// Throws an error for a parameter that the path does not take. It is probably misspelt.
    func allow(_ known: String...) throws(ClusterError) {
        _ = try Settings(.object(query.map { ($0.name, .null) }), known: known)
    }
}
