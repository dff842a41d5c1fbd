import AgentProtocol
import BINAnalysis
import BINCapture
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWeb
import BINWire
import LibC
import ManagementProtocol
import NIOPosix

/// What an agent knows at first hand, and its answers to the other agents.
final class OwnHost: SourceObserver {
    private typealias Kind = ClusterRecord.Kind

    let node: Int32
    let console: LiveConsole
    /// The clusters of the server that the agent does not watch.
    let otherClusters: [Int32]
    private let known: SharedValue<HostReport>
    private let digests = SharedValue<[Kind: (digest: RecordDigest, time: ContinuousClock.Instant)]>([:])

    /// How long a digest serves all agents that ask. What changes meanwhile is a difference that does not last.
    private static let digestLifetime = Duration.seconds(2)

    /// The name of this machine.
    static let name: String = {
        var name = [CChar](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        return String(validating: name.prefix { $0 != 0 }, as: UTF8.self) ?? ""
    }()

    init(_ node: Int32, site: String, _ console: LiveConsole) {
        otherClusters = Array(console.doctor.source.clusters.dropFirst())
        var report = HostReport()
        (report.host, report.site) = (Self.name, site)
        (self.node, self.console, known) = (node, console, SharedValue(report))
    }

    var interests: Interests { .health }

    func note(_ event: SourceEvent) {
        known.act { report in
            switch event {
            case .server(let server, _):
                (report.release, report.listing) = (server.release, server.clusters[console.doctor.id])
                report.failure =
                    report.listing == nil ? Server.absence(from: console.doctor.id, in: server.clusters.keys) : ""
            case .silent(let interface, let error):
                (report.listing, report.failure) = (nil, "\(interface.client): \(error)")
            default: break
            }
        }
    }

    /// Notes the findings that this agent has made itself. Passing on those of others would keep them alive for ever.
    func note(_ findings: [Finding]) {
        let (objects, records, now) = (findings.map(\.json), records, CaptureTime.now.secondsSinceEpoch)
        let contacts = doubt(about: .contact) == nil ? records?.contacts.registeredCount(at: now) : nil
        let dialogs = doubt(about: .dialog) == nil ? records?.dialogs.count : nil
        known.act { ($0.findings, $0.contacts, $0.dialogs) = (objects, contacts, dialogs) }
    }

    var report: HostReport { known.act { $0 } }

    private var records: ClusterData.Node? { console.latest.nodes.first { $0.id == node } }

    /// Returns why the copy of a kind is not known to be right, as a phrase after "because"; nil if it is current.
    func doubt(about kind: ClusterRecord.Kind) -> String? {
        let reason = console.doctor.copies.staleness(of: kind) ?? (records == nil ? "it has not been read" : nil)
        return reason.map { "the copy of node \(node) may be stale: \($0)" }
    }

    /// Returns the digest of the server's records. Throws an error unless the copy is current.
    func digest(of kind: ClusterRecord.Kind) async throws -> RecordDigest {
        let records = records
        if let reason = doubt(about: kind) {
            digests.act { $0[kind] = nil }
            throw AgentLink.Failure(description: reason)
        }
        if let (digest, time) = digests.act({ $0[kind] }), .now - time < Self.digestLifetime { return digest }
        let time = ContinuousClock.now
        let digest = try await NIOThreadPool.singleton.runIfActive { RecordDigest(records?.entries(of: kind) ?? []) }
        digests.act { $0[kind] = (digest, time) }
        return digest
    }

    func search(_ search: RecordSearch) async throws -> FoundRecords {
        let (data, isCurrent) = (console.latest.only([node]), doubt(about: search.kind) == nil)
        var found = try await NIOThreadPool.singleton.runIfActive { try data.page(search) }
        found.isComplete = found.isComplete && isCurrent
        return found
    }

    @Sendable func answer(_ request: AgentMessage.Content) async -> AgentMessage.Content {
        do {
            switch request {
            case .askReport: return .report(report)
            case .compare(let kind, let questions): return .compared(try await digest(of: kind).answers(to: questions))
            case .search(let question): return .found(try await search(question))
            default: return .refusal("the agent of node \(node) has an earlier version")
            }
        } catch {
            return .refusal("\(error)")
        }
    }
}
