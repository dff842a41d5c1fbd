import BINFormats
import BINMember
import BINMessages
import BINReplica
import NIOHTTP1

/// The cluster behind its agents. They forget what a program has sent, so this side repeats held contacts and counts.
final class AgentAccess: ClusterAccess {
    let client: AgentClient
    let spreader: WriteSpreader
    let options: Cluster.Options
    let name = AgentClient.newName()
    private let used = SharedValue<Set<ClusterRecord.Kind>>([])
    let held = SharedValue(HeldContacts())
    let counts = SharedValue<[[String]: OwnCount]>([:])
    /// Whether the servers name phones with their domain, as an agent has told. One that has just started does not know.
    let usesDomains = SharedValue<Bool?>(nil)
    let lastWarning = SharedValue<String?>(nil)
    /// These keep the changes of contacts, and those of counts, in their order.
    let turns = (contacts: Turns(), counts: Turns())

    /// How long an agent may take to write. It may wait for its copy, and then for the other agents.
    static let writingTime = Duration.seconds(15)

    init(_ client: AgentClient, _ options: Cluster.Options) {
        (self.client, self.options) = (client, options)
        spreader = WriteSpreader(client)
    }

    func reader(of kinds: [ClusterRecord.Kind], after cursor: ChangeCursor?, isDetailed: Bool) -> any BatchReader {
        used.act { $0.formUnion(kinds) }
        let feed: Feed<ChangeQueue.Batch> = client.feed { [client] inlet in
            try await AgentStream(of: kinds, after: cursor, from: client) { list in
                inlet.put(.changes(list.changes, details: isDetailed ? list.details : []))
                try await inlet.makeRoom()
            }.run()
        }
        return feed
    }

    // MARK: Questions

    func records(of kind: ClusterRecord.Kind) async throws(ClusterError) -> [ClusterRecord] {
        try await records(
            of: kind, AgentRequest(.GET, ProgramRoute.records, ["kind": kind.rawValue, "form": "frames"]))
    }

    func contacts(of aor: String, table: String) async throws(ClusterError) -> [Contact] {
        let request = AgentRequest(
            .GET, ProgramRoute.records, ["kind": "contact", "aor": aor, "table": table, "form": "frames"])
        return try await records(of: .contact, request).compactMap(\.contact)
    }

    private func records(of kind: ClusterRecord.Kind, _ request: AgentRequest) async throws(ClusterError)
        -> [ClusterRecord]
    {
        used.act { _ = $0.insert(kind) }
        guard let records = ChangeFrame.records(in: try await client.ask(request).body) else { throw .unreadable }
        return records
    }

    func count(of kind: ClusterRecord.Kind, named name: String, value: String?) async throws(ClusterError) -> Int {
        used.act { _ = $0.insert(kind) }
        let request = AgentRequest(.GET, ProgramRoute.records, ["kind": kind.rawValue, "name": name, "value": value])
        guard let count = try await object(request)["count"]?.integer else { throw .unreadable }
        return Int(count)
    }

    func status(of kinds: [ClusterRecord.Kind]) async throws(ClusterError) -> ClusterStatus {
        let meant = kinds.isEmpty ? Array(used.act { $0 }) : kinds
        let request = AgentRequest(.GET, ProgramRoute.cluster, ["kinds": meant.list])
        guard let status = ClusterStatus(json: try await object(request)) else { throw .unreadable }
        guard !status.isCurrent else { return status }
        // Questions and streams would go on to an agent whose copy is current.
        return await client.survey(of: meant).first(where: \.status.isCurrent)?.status ?? status
    }

    func object(_ request: AgentRequest) async throws(ClusterError) -> JSONValue {
        let answer = try await client.ask(request)
        guard let object = try? JSONParser.parse(answer.body) else { throw .unreadable }
        return object
    }
}

extension ClusterError {
    static let unreadable = ClusterError(.unavailable, "the answer of an agent cannot be read")
}

extension [ClusterRecord.Kind] {
    /// The kinds as a parameter of a request; nil for none.
    var list: String? { isEmpty ? nil : map(\.rawValue).joined(separator: ",") }
}

extension ClusterRecord {
    var contact: Contact? { if case .contact(let contact) = self { contact } else { nil } }
}
