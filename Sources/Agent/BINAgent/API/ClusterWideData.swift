import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINMember
import BINReplica
import BINServices
import BINSources
import BINTransport
import ManagementProtocol
import NIOHTTP1
import NIOPosix
import OpenSIPSBIN

/// The latest records of all servers whose agents answer. Each agent searches its own.
struct ClusterWideData: ConsoleData {
    let own: LocalServer
    let others: PeerAgents
    let time = CaptureTime.now

    func counts() -> [JSONValue] {
        let reports = others.table.act { $0.hosts.filter(\.value.isKnown).mapValues(\.report) }
        return reports.merging([own.node: own.report]) { $1 }.sorted { $0.key < $1.key }.compactMap { id, report in
            guard let (contacts, dialogs) = report.holdings else { return nil }
            return ["node": .of(id), "contacts": .of(contacts), "dialogs": .of(dialogs), "complete": .bool(true)]
        }
    }

    func contacts(ofUser name: String) async throws -> [JSONValue] {
        try await page(RecordSearch(.contact, text: name, isUser: true, limit: RecordSearch.limits.upperBound)).records
    }

    func contacts(_ query: ConsoleQuery) async throws -> ConsolePage { try await page(.contact, query) }
    func dialogs(_ query: ConsoleQuery) async throws -> ConsolePage { try await page(.dialog, query) }

    // Each server sends its counters to all others.
    func profileCounters() -> [ProfileRecord] {
        counters(of: .profile)?.compactMap { if case .profile(let count) = $0 { count } else { nil } }
            ?? own.replica.latest.profiles
    }

    func pipeCounters() -> [PipeRecord] {
        counters(of: .pipe)?.compactMap { if case .pipe(let pipe) = $0 { pipe } else { nil } }
            ?? own.replica.latest.pipes
    }

    /// Returns the counters that programs get, which include their own counts; nil while none asks for them.
    private func counters(of kind: ClusterRecord.Kind) -> [ClusterRecord]? {
        own.replica.follower.act { $0.followed.contains(kind) && $0.hasRead(kind) ? $0.replica.records(of: kind) : nil }
    }

    private func page(_ kind: ClusterRecord.Kind, _ query: ConsoleQuery) async throws -> ConsolePage {
        let after = query.after.flatMap { UInt64($0) }
        guard after != nil || query.after?.isEmpty != false else {
            throw ConsoleProblem(.badRequest, "'after' must be the value of 'next' in an earlier answer")
        }
        return try await page(RecordSearch(kind, text: query.text, after: after, limit: query.limit))
    }

    private func page(_ search: RecordSearch) async throws -> ConsolePage {
        async let remote = others.search(search)
        let answers = try await [(own.node, own.search(search))] + remote
        return try await NIOThreadPool.searches.offload { merged(answers.sorted { $0.0 < $1.0 }, of: search.kind) }
    }

    /// Returns the records up to the position that all answers have reached, each with the nodes that have it.
    private func merged(_ answers: [(node: Int32, found: FoundRecords)], of kind: ClusterRecord.Kind) -> ConsolePage {
        var data = ClusterData(answers.compactMap(ClusterData.Node.init), at: time)
        data.partlySeen = Set(answers.filter { !$0.found.isComplete }.map(\.node))
        let end = answers.compactMap(\.found.next).min()
        let records: [(record: ClusterRecord, json: JSONValue)] =
            kind == .contact
            ? data.contacts(containing: "", after: nil, limit: .max).elements.map { (.contact($0.contact), $0.json) }
            : data.dialogs(containing: "", after: nil, limit: .max).elements.map { (.dialog($0.dialog), $0.json) }
        return ConsolePage(
            records: records.filter { $0.record.position <= end ?? .max }.map(\.json), next: end.map { "\($0)" })
    }
}

extension HostReport {
    /// The numbers of phones and calls. The agent's copy is in doubt during a partition, but the statistics of its server are not.
    var holdings: (contacts: Int, dialogs: Int)? {
        let held = examination?.holdings
        guard let contacts = contacts ?? held.map({ Int($0.contacts) }),
            let dialogs = dialogs ?? held.map({ Int($0.dialogs) })
        else { return nil }
        return (contacts, dialogs)
    }
}
