import AgentProtocol
package import BINFormats
import BINManagement
import BINMessages
package import BINReplica
package import BINSources
package import BINWeb
import ManagementProtocol
import NIOHTTP1
import Scheduling

/// The agents of a cluster, asked through one of them (AG-15). They answer from their copies, so the servers do no work.
///
/// This source answers questions about the present. Its changes come as values, through ``call``.
package struct AgentSource: ClusterSource {
    package let call: HTTPCall
    /// The node whose agent is asked.
    package let node: Int32
    package let clusters: [Int32]
    private var reports: [Int32: HostReport] = [:]
    /// Why the other nodes have no report, as phrases after "because".
    private var absences: [Int32: String] = [:]
    package var failures: [String] = []

    /// Asks each agent for its report. Returns nil if no server answers its agent.
    /// - Parameter view: the member of that name in the agent's answer to `/v1/nodes`.
    package init?(_ call: HTTPCall, view: JSONValue) async throws {
        guard let node = view["node"]?.int32, let cluster = view["cluster"]?.int32 else { return nil }
        self.call = call
        self.node = node
        clusters = [cluster]
        let others = (view["others"]?.array ?? []).prefix(Int(ClustererLimits.nodes)).compactMap { $0["node"]?.int32 }
        let answers = try await ([node] + others).concurrentMap { [self] in ($0, await ask($0, .askReport())) }
        for (id, answer) in answers {
            switch answer {
            case .report(let report) where report.listing != nil: reports[id] = report
            case .report(let report): absences[id] = "its server does not answer: \(report.failure)"
            default: absences[id] = answer.refusal
            }
        }
        if reports.isEmpty { return nil }
    }

    private func ask(_ id: Int32, _ content: AgentMessage.Content) async -> AgentMessage.Content {
        do {
            let request = try AgentMessage(content, number: 1, node: id).encoded()
            let answer = try await call.ask(.POST, AgentMessage.path, body: request, type: "application/octet-stream")
            return try AgentMessage(decoding: answer.body).content
        } catch {
            return .refusal("the agent at http://\(call.server) has failed: \(error)")
        }
    }

    /// Returns the nodes whose records of a kind are unknown, as phrases after "not checked".
    package func omissions(of kind: ClusterRecord.Kind) -> [String] {
        let stale = reports.filter { $1.replicates(kind) && $1.count(of: kind) == nil }
        let reasons = absences.merging(stale.mapValues { _ in "its agent has no current copy" }) { $1 }
        return reasons.sorted { $0.key < $1.key }.map { "the \(kind)s of node \($0), because \($1)" }
    }

    // MARK: Nodes

    package var isSecondHand: Bool { true }
    package var servers: [Int32] { reports.keys.sorted() }

    package func add(_ observer: any SourceObserver) {
        for (id, report) in reports.sorted(by: { $0.key < $1.key }) {
            guard let listing = report.listing else { continue }
            observer.note(.reported(listing, report.release, of: id, cluster: clusters[0]))
        }
        if !absences.isEmpty { observer.note(.noTraffic(.notPassedOn, cluster: nil)) }
    }

    @Sendable package func run() async throws { while true { try await Task.wait(for: .seconds(3600)) } }

    package func reach(unless down: (@Sendable () -> Set<Int32>)?) -> Bool { true }

    // MARK: Records

    /// Returns the nodes that share a kind of records, and whose agents have a current copy.
    package func namedNodes(for kind: ClusterRecord.Kind) -> [SourceNode] {
        servers.compactMap { id in
            guard let report = reports[id], report.replicates(kind),
                kind.subject != nil, report.count(of: kind) != nil
            else { return nil }
            var node = SourceNode(id)
            // A copy begins with a list. Fields that lists omit are unknown until the record changes.
            node.site = report.site
            node.release = report.release
            node.isListed = true
            return node
        }
    }

    package func donors(of kind: ClusterRecord.Kind) -> [SourceNode] { [] }

    package func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) throws {
        throw ServerFailure("an agent gives no sync")
    }

    package func read(_ question: RecordQuestion, on node: SourceNode, _ body: (Snapshot) -> Bool) async throws {
        var search = RecordSearch(question.kind, text: "", limit: RecordSearch.limits.upperBound)
        switch question.part {
        case .user(let user): (search.text, search.isUser) = (user.spellings[0], true)
        case .names(let names) where names.count == 1: search.text = names.joined()
        default: break
        }
        func failure(_ reason: String) -> ServerFailure {
            ServerFailure("cannot read the \(question.kind)s of \(node.phrase), because \(reason)")
        }
        repeat {
            let answer = await ask(node.id ?? 0, .search(search))
            try Task.checkCancellation()
            guard case .found(let found) = answer, let replica = found.replica(of: node.id ?? 0),
                found.next.map({ next in search.after.map { next > $0 } ?? true }) ?? true
            else { throw failure(answer.refusal) }
            guard found.isComplete else { throw failure("its agent has no current copy") }
            let contacts = replica.contacts.registered(at: 0).compactMap(replica.contacts.copy)
            let dialogs = replica.dialogs.handles.compactMap(replica.dialogs.dialog)
            let records = contacts.map(ClusterRecord.contact) + dialogs.map(ClusterRecord.dialog)
            guard records.allSatisfy({ body(.record($0)) }) else { return }
            search.after = found.next
        } while search.after != nil
    }
}

extension HostReport {
    fileprivate func replicates(_ kind: ClusterRecord.Kind) -> Bool {
        ([listing].compactMap(\.self) + otherListings.values).contains { $0.capabilities[kind.capability] != nil }
    }
}

extension AgentMessage.Content {
    /// Why this is not the wanted answer, as a phrase after "because".
    fileprivate var refusal: String {
        if case .refusal(let reason) = self { reason } else { "\(AgentFault.malformed)" }
    }
}
