import AgentProtocol
import BINFormats
import BINManagement
import BINMember
import BINQuestions
import BINServices
import BINSources
import BINWeb
import ManagementProtocol
import NIOHTTP1

/// The routes by which commands and programs learn whether they may join, and by which `agent add-node` works.
struct JoiningSite: Sendable {
    let own: LocalServer
    let others: PeerAgents

    func survey(_ request: HTTPRequest) async -> HTTPResponse {
        guard let cluster = Int32(request.value("cluster") ?? "\(own.console.doctor.id)") else {
            return .text(.badRequest, "'cluster' is the id of a cluster")
        }
        guard let survey = await JoinJudge(own: own, others: others).survey(of: cluster) else {
            return .text(.conflict, "the server does not list cluster \(cluster) at present")
        }
        return .json(survey.json.text)
    }

    /// Lists the own host, and those of the servers that it reaches or whose agents answer.
    func list() async -> HTTPResponse {
        let table = others.table.act { $0 }
        let peers = (own.listedPeers ?? [:]).filter { id, peer in
            let isRow = own.server?.clusters.values.contains { $0.loopbackRow?.node == id } == true
            return !isRow
                && (peer.isReachable || table.hosts[id]?.report.listing != nil && table.absence(of: id) == nil)
        }
        do {
            let hosts = try await ([own.node] + peers.keys.sorted()).concurrentMap { try await ask($0) }
            return .json(JSONValue.object([("hosts", .array(hosts)), ("equal", .bool(areEqual(table)))]).text)
        } catch {
            return .text(.conflict, "\(error)")
        }
    }

    func notePrepared() -> HTTPResponse {
        own.nodeTable.notePrepared()
        return .text(.ok, "ok")
    }

    func take(_ step: NodeTableKeeper.Step, _ request: HTTPRequest) async -> HTTPResponse {
        guard let node = request.value("node").flatMap({ Int32($0) }) else {
            return .text(.badRequest, "'node' is the id of a server")
        }
        do { return .json(try await ask(node, after: step).text) } catch { return .text(.conflict, "\(error)") }
    }

    /// Whether the comparisons with all hosts are proved, and have found no lasting difference.
    private func areEqual(_ table: HostTable) -> Bool {
        LiveCopies.kinds.allSatisfy { kind in
            let compared = table.compared(kind)
            return table.hosts.allSatisfy { id, host in
                guard own.report.shares(kind, with: host.report) else { return true }
                return own.doubt(about: kind) == nil && compared.contains(id)
                    && host.comparisons[kind]?.lasting.isEmpty == true
            }
        }
    }

    /// Returns the state of a host. Its agent first takes the step.
    private func ask(_ node: Int32, after step: NodeTableKeeper.Step? = nil) async throws -> JSONValue {
        guard node != own.node else {
            if let step { try await own.nodeTable.take(step, on: own) }
            return try await own.nodeTable.state(of: own).json
        }
        let target = step?.path ?? AgentRoute.listNodeTables.path
        let patience = Duration.seconds(step == .endSync ? 150 : 25)
        switch await others.ask(step == nil ? .GET : .POST, target, of: node, within: patience) {
        case .success(let state): return state
        case .failure(let failure): throw ServerFailure("node \(node) cannot be asked, because \(failure)")
        }
    }
}
