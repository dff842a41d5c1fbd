import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINManagement
import BINMember
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINTransport
import BINWeb
import BINWire
import LibC
import ManagementProtocol
import NIOHTTP1
import NIOPosix
import OpenSIPSBIN
import Scheduling
import ServerFacts

/// What an agent knows at first hand, and its answers to the other agents.
final class LocalServer: SourceObserver {
    let node: Int32
    let console: LiveConsole
    let replica: ServerReplica
    let logs: LogFeed
    let rows: RowComparer
    let syncRequests = SyncRequests()
    let witness: JoinWitness
    let nodeTable = NodeTableKeeper()
    let healing: Healers?
    private let chronicle: Chronicle
    /// The observers of the server's other clusters. The console shows only their findings.
    let otherDoctors: [ClusterDoctor]
    /// Answers the requests of programs that other agents pass on.
    let clientAPI = SharedValue<ClientAPI?>(nil)
    private let latest = SharedValue<(server: Server, time: TimePoint)?>(nil)
    private let guests = SharedValue<Set<Int32>>([])
    private let leftovers = SharedValue(LeftoverWatch())
    private let known: SharedValue<HostReport>
    /// The report as the other agents get it. It is replaced once a second, if it has changed.
    private let published = Published(PublishedReport())
    private let callDigest = SharedValue<
        (digest: RecordDigest, time: TimePoint, readAt: TimePoint)?
    >(nil)

    /// Learn when another agent has found a difference from this one.
    let differences = Subscribers()

    private struct PublishedReport: Equatable {
        var report = HostReport()
        var readAt: TimePoint?
        var serial = Int32.random(in: 0 ... .max)
    }

    /// How long a digest of the calls serves all agents that ask. What changes meanwhile is a difference that does not last.
    private static let digestLifetime = Duration.seconds(2)

    /// The number of calls whose digest takes too little time for another thread.
    private static let fewCalls = 50

    /// The name of this machine.
    static let name: String = {
        var name = [CChar](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        return String(validating: name.prefix { $0 != 0 }, as: UTF8.self) ?? ""
    }()

    init(
        _ node: Int32, site: String, _ console: LiveConsole, _ replica: ServerReplica, _ logs: LogFeed,
        _ rows: RowComparer,
        healing: Healers?, _ chronicle: Chronicle
    ) {
        let source = console.doctor.source
        otherDoctors = source.clusters.filter { $0 != console.doctor.id }.map {
            ClusterDoctor(of: $0, in: source, release: nil, readsData: false)
        }
        var report = HostReport()
        report.host = Self.name
        report.site = site
        known = SharedValue(report)
        self.node = node
        self.console = console
        self.replica = replica
        witness = JoinWitness(replica)
        self.logs = logs
        self.rows = rows
        self.healing = healing
        self.chronicle = chronicle
    }

    var interests: Interests { healing == nil ? .health : [.health, .traffic] }

    var doctors: [ClusterDoctor] { [console.doctor] + otherDoctors }

    var server: Server? { latest.act { $0?.server } }

    /// The address of the server's BIN socket; nil if it is unknown, or if there are several.
    var binAddress: IPAddress? {
        let sockets = known.act { $0.examination?.settings?.listening }?.filter(\.isBIN) ?? []
        return sockets.count == 1 ? IPAddress(sockets[0].host) : nil
    }

    private static let busySeconds = 15

    /// Whether a list has blocked the management interface for so long that the server's latest answer is outdated.
    var isBusy: Bool {
        report.listing != nil && latest.act { $0.map { .now - $0.time > .seconds(Self.busySeconds) } ?? false }
    }

    static let busyReason = "its management interface has given no answer for \(busySeconds) s, as during a long list"

    /// Whether changes arrive faster than this agent can process them.
    var isBehind: Bool { replica.isBehind || healing?.isBehind == true }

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
        for service in healing?.all ?? [] { service.thread.receive(.syncEnd(bytes.array), isRoutine: false) }
    }

    func note(_ event: SourceEvent) {
        if case .server(let server, _) = event {
            latest.act { $0 = (server, .now) }
            for row in logs.members.rows.values { ignoreGuest(row.node) }
        }
        known.act { report in
            switch event {
            case .server(let server, _):
                report.release = server.release
                report.listing = server.clusters[console.doctor.id]
                report.isStopped = false
                report.otherListings = server.clusters.filter { $0.key != console.doctor.id }
                report.failure =
                    report.listing == nil ? Server.absence(from: console.doctor.id, in: server.clusters.keys) : ""
            case .examined(_, let examination): report.examination = examination
            case .silent(let interface, let error):
                report.examination = nil
                report.isStopped = error.isDown
                report.listing = nil
                report.otherListings = [:]
                report.failure = "\(interface.client): \(error)"
            default: break
            }
        }
    }

    /// Notes the findings that this agent has made itself. Passing on those of others would keep them alive for ever.
    /// - Parameters:
    ///   - reached: the peers to which the packets of the server get through.
    ///   - addresses: whether the host has the addresses of the server's sockets.
    func note(_ findings: [Finding], reached: Set<Int32>, addresses: [IPAddress: AddressState]?) {
        // Each agent derives advice itself. It lasts for good, and its times would make each report a new one.
        let objects = findings.filter { !$0.has(.advice) }.map(\.json)
        let records = replica.latest.nodes.first
        let now = CaptureTime.now.secondsSinceEpoch
        let contacts = replica.gap(in: .contact) == nil ? records?.contacts.registeredCount(at: now) : nil
        let dialogs = replica.gap(in: .dialog) == nil ? records?.dialogs.count : nil
        known.act { report in
            report.findings = objects
            report.contacts = contacts
            report.dialogs = dialogs
            report.reached = reached
            report.addresses = addresses
        }
        publish()
    }

    /// Puts the leftovers of the server into the report. They stay as they are while the copy is stale.
    func noteLeftovers() async throws {
        guard let refused = try await healing?.refusedRemovals, !refused.isEmpty || !leftovers.act({ $0.isEmpty }),
            LiveCopies.kinds.allSatisfy({
                report.listing?.capabilities[$0.capability] == nil || doubt(about: $0) == nil
            }),
            let records = replica.latest.nodes.first
        else { return }
        let found = leftovers.act { $0.update(refused: refused, in: records) }
        known.act { $0.leftovers = found }
    }

    private func publish() {
        let report = known.act { $0 }
        let readAt = logs.isUsed ? replica.readAt : nil
        published.update { former in
            guard former.report != report || former.readAt != readAt else { return }
            former = PublishedReport(report: report, readAt: readAt, serial: former.serial &+ 1)
        }
    }

    var report: HostReport {
        var report = known.act { $0 }
        report.readingAge = logs.isUsed ? .now - replica.readAt : nil
        return report
    }

    /// Answers a request for the report (AG-8).
    /// - Parameter known: the serial number of the report that the caller has.
    private func report(after known: Int32?, wait: Duration) async throws -> AgentMessage.Content {
        let deadline = TimePoint.now + wait
        let news = Alarm()
        published.subscribers.add(news)
        publish()
        while published.value.serial == known, .now < deadline { try await news.wait(until: deadline) }
        guard !isBusy else { return .refusal(Self.busyReason) }
        let latest = published.value
        guard latest.serial != known else { return .sameReport }
        var report = latest.report
        report.serial = latest.serial
        report.readingAge = latest.readAt.map { .now - $0 }
        return .report(report)
    }

    /// Returns why the copy of a kind is not known to be right; nil if it is current.
    func doubt(about kind: ClusterRecord.Kind) -> ComparisonObstacle? {
        replica.gap(in: kind).map { .staleReplica(node: node, $0) }
    }

    /// Returns the digest of the server's records. Throws an error unless the copy is current.
    /// Do not keep it while you wait.
    func digest(of kind: ClusterRecord.Kind) async throws -> RecordDigest {
        let readAt = replica.readAt
        if let reason = doubt(about: kind) {
            if kind != .contact { callDigest.act { $0 = nil } }
            throw reason
        }
        // The records are fetched after the check, because a snapshot may end between the two.
        guard let records = replica.latest.nodes.first else { return RecordDigest([]) }
        guard kind != .contact, records.dialogs.count > Self.fewCalls else { return records.digest(of: kind) }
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
            var found = try replica.latest.page(search, of: server?.release)
            found.isComplete = found.isComplete && isCurrent
            return found
        }
    }

    @Sendable func answer(_ request: AgentMessage.Content) async -> AgentMessage.Content {
        do {
            switch request {
            case .askReport(let known, _): return try await report(after: known, wait: request.wait)
            case .askReading:
                if logs.isUsed { replica.requestCheck() }
                return .report(report)
            case .compare(let kind, let questions):
                let answers = try await digest(of: kind).answers(to: questions)
                if answers.contains(where: { $0 != .equal }) { differences.ring() }
                return .compared(answers)
            case .search(let question): return .found(try await search(question))
            case .askChanges(let reader, let next, _):
                return try await logs.changes(for: reader, from: next, wait: request.wait)
            case .askLedger(let request):
                return try await healing?.page(for: request) ?? .refusal("its agent does not heal")
            case .askSnapshot(let request):
                return try await healing?.answer(request)
                    ?? .refusal("its agent does not heal")
            case .askSite(_, let target, _, _, _) where target.hasPrefix(ClusterHistory.path):
                return ClusterHistory.page(of: chronicle, for: target)
            case .askSite(_, let target, _, _, _) where target.hasPrefix(HostStories.path):
                guard let question = HTTPRequest(.GET, target: target, body: []) else { throw AgentFault.malformed }
                return .site(status: 200, body: Array(try await HostStories(question).story(on: self).text.utf8))
            case .askSite(_, let target, _, let body, _) where target.hasPrefix(RowComparer.path):
                return rows.answer(body, at: target)
            case .askSite(_, let target, _, _, _) where target.hasPrefix(JoinSurvey.path):
                guard let cluster = HTTPRequest(.GET, target: target, body: [])?.value("cluster").flatMap({ Int32($0) })
                else { throw AgentFault.malformed }
                return .site(status: 200, body: Array(await witness.facts(of: self, in: cluster).json.text.utf8))
            case .askSite(let method, let target, _, _, _) where target.hasPrefix(AgentRoute.listNodeTables.path):
                let step = target.split(separator: "/").last.flatMap { NodeTableKeeper.Step(rawValue: String($0)) }
                if method == "POST", let step { try await nodeTable.take(step, on: self) }
                return .site(status: 200, body: Array(try await nodeTable.state(of: self).json.text.utf8))
            case .askSite(let method, let target, let type, let body, _):
                guard let api = clientAPI.act({ $0 }) else { return .refusal("its agent has just started") }
                guard var passed = HTTPRequest(HTTPMethod(rawValue: method), target: target, body: body) else {
                    throw AgentFault.malformed
                }
                passed.headers["content-type"] = type
                guard let response = await api.respond(toPeer: passed, wait: request.wait),
                    case .bytes(let bytes) = response.body
                else { throw AgentFault.malformed }
                return .site(status: Int32(response.status.code), body: bytes)
            default: return .refusal("the agent of node \(node) has an earlier version")
            }
        } catch {
            return .refusal("\(error)")
        }
    }
}
