import AgentProtocol
import BINAnalysis
import BINCapture
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINTransport
import BINWeb
import BINWire
import LibC
import ManagementProtocol
import NIOPosix
import OpenSIPSBIN
import Scheduling

/// What an agent knows at first hand, and its answers to the other agents.
final class OwnHost: SourceObserver {
    private typealias Kind = ClusterRecord.Kind

    let node: Int32
    let console: LiveConsole
    let logs: LogFeed
    let healing: HealingService?
    /// The observers of the server's other clusters. The console shows only their findings.
    let otherDoctors: [ClusterDoctor]
    /// Answers the requests of programs that other agents pass on.
    let desk = SharedValue<ProgramDesk?>(nil)
    private let latest = SharedValue<(server: Server, time: TimePoint)?>(nil)
    private let guests = SharedValue<Set<Int32>>([])
    private let known: SharedValue<HostReport>
    private let callDigest = SharedValue<
        (digest: RecordDigest, time: TimePoint, readAt: TimePoint)?
    >(nil)

    /// How long a digest of the calls serves all agents that ask. What changes meanwhile is a difference that does not last.
    private static let digestLifetime = Duration.seconds(2)

    /// The name of this machine.
    static let name: String = {
        var name = [CChar](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        return String(validating: name.prefix { $0 != 0 }, as: UTF8.self) ?? ""
    }()

    init(_ node: Int32, site: String, _ console: LiveConsole, _ logs: LogFeed, healing: HealingService? = nil) {
        let source = console.doctor.source
        otherDoctors = source.clusters.filter { $0 != console.doctor.id }.map {
            ClusterDoctor(of: $0, in: source, release: nil)
        }
        (self.logs, self.healing) = (logs, healing)
        var report = HostReport()
        (report.host, report.site) = (Self.name, site)
        report.comparesRoutes = true
        (self.node, self.console, known) = (node, console, SharedValue(report))
    }

    var interests: Interests { healing == nil ? .health : [.health, .traffic] }

    var doctors: [ClusterDoctor] { [console.doctor] + otherDoctors }

    var server: Server? { latest.act { $0?.server } }

    private static let busySeconds = 15

    /// Whether a list has blocked the management interface for so long that the server's latest answer is outdated.
    var isBusy: Bool {
        report.listing != nil && latest.act { $0.map { .now - $0.time > .seconds(Self.busySeconds) } ?? false }
    }

    static let busyReason = "its management interface has given no answer for \(busySeconds) s, as during a long list"

    /// Whether changes arrive faster than this agent can process them.
    var isBehind: Bool { console.doctor.copies.isBehind || healing?.thread.isBehind == true }

    /// The nodes that the server lists in any cluster, without known guests; nil while it is silent.
    var listedPeers: [Int32: ClusterListing.Peer]? {
        let (report, guests) = (report, guests.act { $0 })
        return report.listing.map {
            report.otherListings.values.reduce($0.peers) { $0.merging($1.peers) { first, _ in first } }
        }?
        .filter { !guests.contains($0.key) }
    }

    /// The rows, and the members that the settings name.
    var knownGuests: Set<Int32> { guests.act { $0 } }

    /// Notes that a node is a member of this toolkit.
    func ignoreGuest(_ node: Int32) {
        if guests.act({ $0.insert(node).inserted }) { for doctor in doctors { doctor.ignoreGuest(node) } }
    }

    func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        // SYNC_END has one of these types in all releases, and is short.
        guard header.type == 11 || header.type == 12, header.length < 100 else { return }
        healing?.thread.receive(.syncEnd(bytes.array))
    }

    func note(_ event: SourceEvent) {
        if case .server(let server, _) = event {
            latest.act { $0 = (server, .now) }
            for row in logs.members.rows.values { ignoreGuest(row.node) }
        }
        known.act { report in
            switch event {
            case .server(let server, _):
                (report.release, report.listing) = (server.release, server.clusters[console.doctor.id])
                report.isStopped = false
                report.otherListings = server.clusters.filter { $0.key != console.doctor.id }
                report.failure =
                    report.listing == nil ? Server.absence(from: console.doctor.id, in: server.clusters.keys) : ""
            case .examined(_, let examination): report.examination = examination
            case .silent(let interface, let error):
                (report.examination, report.isStopped) = (nil, error.isDown)
                (report.listing, report.otherListings, report.failure) = (nil, [:], "\(interface.client): \(error)")
            default: break
            }
        }
    }

    /// Notes the findings that this agent has made itself. Passing on those of others would keep them alive for ever.
    /// - Parameter reached: the peers to which the packets of the server get through.
    func note(_ findings: [Finding], reached: Set<Int32>) {
        let (objects, records, now) = (findings.map(\.json), records, CaptureTime.now.secondsSinceEpoch)
        let contacts = doubt(about: .contact) == nil ? records?.contacts.registeredCount(at: now) : nil
        let dialogs = doubt(about: .dialog) == nil ? records?.dialogs.count : nil
        known.act { ($0.findings, $0.contacts, $0.dialogs, $0.reached) = (objects, contacts, dialogs, reached) }
    }

    var report: HostReport {
        var report = known.act { $0 }
        report.readingAge = logs.isUsed ? .now - console.readAt : nil
        return report
    }

    private var records: ClusterData.Node? { console.latest.nodes.first { $0.id == node } }

    /// Returns why the copy of a kind is not known to be right, as a phrase after "because"; nil if it is current.
    func doubt(about kind: ClusterRecord.Kind) -> String? {
        doubt(about: kind, in: records)
    }

    private func doubt(about kind: Kind, in records: @autoclosure () -> ClusterData.Node?) -> String? {
        let reason = console.doctor.copies.staleness(of: kind) ?? (records() == nil ? "it has not been read" : nil)
        return reason.map { "the copy of node \(node) may be stale: \($0)" }
    }

    /// Returns the digest of the server's records. Throws an error unless the copy is current.
    /// Do not keep it while you wait.
    func digest(of kind: ClusterRecord.Kind) async throws -> RecordDigest {
        let readAt = console.readAt
        // The records are fetched after the check, because a reading may end between the two.
        var records: ClusterData.Node?
        func fetch() -> ClusterData.Node? {
            records = self.records
            return records
        }
        if let reason = doubt(about: kind, in: fetch()) {
            if kind != .contact { callDigest.act { $0 = nil } }
            throw AgentLink.Failure(description: reason)
        }
        guard let records else { return RecordDigest([]) }
        guard kind != .contact else { return records.digest(of: kind) }
        if let last = callDigest.act({ $0 }), .now - last.time < Self.digestLifetime, last.readAt == readAt {
            return last.digest
        }
        let time = TimePoint.now
        let digest = try await NIOThreadPool.singleton.offload { records.digest(of: kind) }
        callDigest.act { $0 = (digest, time, readAt) }
        return digest
    }

    func search(_ search: RecordSearch) async throws -> FoundRecords {
        // A search that waits holds no copy, and finds the latest records.
        try await NIOThreadPool.searches.offload { [self] in
            let isCurrent = doubt(about: search.kind) == nil
            var found = try console.latest.only([node]).page(search, of: server?.release)
            found.isComplete = found.isComplete && isCurrent
            return found
        }
    }

    @Sendable func answer(_ request: AgentMessage.Content) async -> AgentMessage.Content {
        do {
            switch request {
            case .askReport where isBusy: return .refusal(Self.busyReason)
            case .askReport: return .report(report)
            case .askReading:
                if logs.isUsed { console.requestCheck() }
                return .report(report)
            case .compare(let kind, let questions, let routes):
                return .compared(try await digest(of: kind).covering(routes: routes).answers(to: questions))
            case .search(let question): return .found(try await search(question))
            case .askChanges(let reader, let next): return logs.changes(for: reader, from: next)
            case .askLedger(let request):
                return try await healing?.page(for: request) ?? .refusal("its agent does not heal")
            case .askSnapshot(let request):
                return try await healing?.operatorRepair.act { $0 }?.answer(request)
                    ?? .refusal("its agent does not heal")
            case .askSite(let method, let target, let type, let body):
                return await desk.act { $0 }?.answer(method: method, target: target, type: type, body: body)
                    ?? .refusal("its agent has just started")
            default: return .refusal("the agent of node \(node) has an earlier version")
            }
        } catch {
            return .refusal("\(error)")
        }
    }
}
