import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINGossip
import BINManagement
import BINMember
import BINNode
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINTransport
import BINWire
import ManagementProtocol
import NIOHTTP1
import Scheduling
import ServiceLifecycle

/// Keeps a ``HostTable`` up to date: asks the other agents for their reports, and compares the records with theirs.
final class PeerAgents: Sendable {
    let table: SharedValue<HostTable>
    /// The thread of the reports, the comparisons and the findings.
    let thread = EventThread.start()
    private let own: LocalServer
    private let link = SharedValue<AgentLink?>(nil)
    /// The members of the gossip whose reports are followed.
    private let members = Published<Set<AgentLink.Peer>>([])
    /// Rings when a comparison may have another result than the latest one.
    private let comparisonNeeds = Alarm()
    private let start = TimePoint.now

    /// - Parameter absence: why no other agent is known until ``jobs(over:port:)`` is called.
    init(beside own: LocalServer, absence: PeerFailure) {
        self.own = own
        table = SharedValue(HostTable(absence: absence))
        own.differences.add(comparisonNeeds)
        for doctor in own.doctors { doctor.note(lasting: []) }
    }

    var uptime: Duration { .now - start }
    /// Whether a silent node would not have a finding yet.
    var hasJustStarted: Bool { uptime < .seconds(LocalLinks.silenceLimit + 5) }
    private var doctor: ClusterDoctor { own.console.doctor }

    /// Returns the work with other agents, apart from the gossip itself.
    /// - Parameter port: the port at which the agents of the listed nodes are expected.
    func jobs(over link: AgentLink, port: Int) -> [any Service] {
        self.link.act { $0 = link }
        table.act { $0.absence = .notFound(port: port) }
        var threads: [AgentLink.Lane: any Runtime] = [.reports: thread, .comparisons: thread]
        threads[.ledgers] = own.healing?.main.thread.runtime
        let reports = [
            Job { await forEachTask(in: self.members) { await self.followReports(of: $0, over: link) } },
            Job { try await self.watchMembers(over: link, port: port) },
            Job { try await self.keepComparing(over: link) },
        ]
        return [Job { [own, threads] in await link.serve(on: threads, own.answer) }] + thread.hosting(reports)
    }

    /// Notes that the gossip has never run because of a failure, and not for want of an address.
    func noteFailedGossip() {
        table.act { if $0.absence == .ownAddressUnknown { $0.absence = .refused("this agent cannot talk to others") } }
    }

    /// Returns the answers of all agents in reach to a search.
    func search(_ search: RecordSearch) async throws -> [(node: Int32, found: FoundRecords)] {
        guard let link = link.act({ $0 }) else { return [] }
        return try await table.act { $0.peers }.concurrentMap { peer in
            guard case .found(let found)? = try? await link.ask(peer, .search(search), within: .seconds(3)) else {
                return (peer.node, FoundRecords())
            }
            return (peer.node, found)
        }
    }

    /// Adds the findings in the other clusters and those of the other agents, and what no agent has checked.
    /// - Parameter observed: the cluster that the picture shows.
    func complete(_ picture: inout ClusterPicture, of observed: ObservedCluster) {
        var further: Set<Int32> = []
        var reached = observed.reachedFromHere
        picture.blindSpots += own.replica.blindSpots
        for doctor in own.otherDoctors {
            let cluster = doctor.cluster
            var findings = cluster.findings()
            picture.blindSpots += doctor.blindSpots(of: cluster, beside: findings).map {
                "in cluster \(doctor.id), \($0)"
            }
            for index in findings.indices { findings[index].place.cluster = doctor.id }
            var verdict = cluster.verdict(beside: findings)
            for index in verdict.entries.indices { verdict.entries[index].place.cluster = doctor.id }
            picture.verdict.entries += verdict.entries
            picture.findings += findings.filter { [known = picture.findings] finding in
                !known.contains(where: finding.isOfSameServer)
            }
            further.formUnion(cluster.servers)
            reached.formUnion(cluster.reachedFromHere)
        }
        picture.findings = table.act { [found = picture.findings, uptime] in $0.settle(found, at: uptime) }
        own.note(picture.findings, reached: reached, addresses: observed.addressesOfHere)
        let known = table.act { $0 }
        known.complete(&picture, seenFrom: own.node, further: further, doubt: own.doubt)
        // The findings of the other agents count in the ledger, too.
        picture.verdict.entries.removeAll { $0.place.cluster == nil }
        picture.verdict.entries.insert(
            contentsOf: observed.verdict(beside: picture.findings.filter { $0.place.cluster == nil }).entries,
            at: 0)
        for kind in LiveCopies.kinds {
            let peers = own.doubt(about: kind) == nil ? known.compared(kind) : []
            for doctor in own.doctors { doctor.note(compared: peers.isEmpty ? [] : peers.union([own.node]), kind) }
        }
        if own.isBehind {
            picture.blindSpots.insert(
                "the latest changes, because the agent is behind: they arrive faster than it can process them", at: 0)
        }
        if own.isBusy {
            picture.blindSpots.append(
                "the links and tags of node \(own.node), because \(LocalServer.busyReason)")
        }
        if hasJustStarted {
            picture.blindSpots.append("silent nodes, because the agent has just started")
        }
    }

    /// Returns the answer of another agent whose report counts.
    @Sendable func pass(_ request: AgentMessage.Content, to node: Int32) async -> Result<
        AgentMessage.Content, PeerFailure
    > {
        if let absence = table.act({ $0.absence(of: node) }) { return .failure(absence) }
        return await ask(request, of: node, within: .seconds(4))
    }

    /// Like ``pass(_:to:)``, but an agent is also asked while it has no report.
    func ask(_ request: AgentMessage.Content, of node: Int32, within timeout: Duration) async -> Result<
        AgentMessage.Content, PeerFailure
    > {
        let (url, absence) = table.act { ($0.hosts[node]?.url, $0.absence) }
        guard let link = link.act({ $0 }), let url else { return .failure(absence) }
        do { return .success(try await link.ask(AgentLink.Peer(node: node, url: url), request, within: timeout)) } catch
        {
            return .failure(error)
        }
    }

    /// Returns the JSON with which another agent answers a request for one of its paths.
    func ask(_ method: HTTPMethod, _ target: String, of node: Int32, within timeout: Duration) async -> Result<
        JSONValue, PeerFailure
    > {
        // A request that may wait holds up no other one.
        let request = AgentMessage.Content.askSite(method: method.rawValue, target: target, type: "", body: [], wait: 1)
        return await ask(request, of: node, within: timeout).flatMap { answer in
            guard case .site(200, let body) = answer, let object = try? JSONParser.parse(body) else {
                return .failure(.refused("its agent has an earlier version"))
            }
            return .success(object)
        }
    }

    // MARK: Reports

    /// Finds the other agents, and forgets the reports that have ceased to count.
    private func watchMembers(over link: AgentLink, port: Int) async throws {
        while true {
            let listed = own.listedPeers
            let urls = (listed ?? [:]).compactMapValues { $0.url.map { BINEndpoint(host: $0.host, port: port) } }
            var running: Set<AgentLink.Peer> = []
            for member in await link.agents(besides: own.node, suggesting: urls) {
                guard let peer = member.url.map({ AgentLink.Peer(node: member.node, url: $0) }) else { continue }
                if member.status == .left {
                    table.act { $0.noteFailure(.stopped, of: peer) }
                } else {
                    running.insert(peer)
                }
            }
            members.update { $0 = running }
            for id in table.act({ [uptime] in $0.expire(at: uptime) }) {
                for doctor in own.doctors { doctor.forget(id) }
            }
            noteStoppedServers()
            if let listed { table.act { $0.keep(Set(listed.keys)) } }
            // A new member of the gossip shows within moments of a suggestion.
            let isIncomplete = uptime < .seconds(10) && running.count < urls.count
            try await Task.wait(for: isIncomplete ? Polling.tick : Polling.report)
        }
    }

    private func noteStoppedServers() {
        own.logs.note(stopped: Set(table.act { $0.hosts }.filter { $1.isKnown && $1.report.isStopped }.keys))
    }

    /// Asks an agent for each new report, until the task is cancelled (AG-8).
    private func followReports(of peer: AgentLink.Peer, over link: AgentLink) async {
        var latest: HostReport?
        await followPeer(pausing: { Polling.report }) {
            let request = AgentMessage.Content.askReport(
                known: latest?.serial, wait: latest?.serial == nil ? 0 : AgentMessage.longestWait)
            do throws(PeerFailure) {
                switch (try await link.ask(peer, request, within: .seconds(2)), latest) {
                case (.report(let report), _):
                    latest = report
                    note(report, of: peer, isNew: true)
                case (.sameReport, let report?): note(report, of: peer, isNew: false)
                default: throw .fault(.malformed)
                }
            } catch {
                latest = nil
                if !Task.isCancelled { table.act { $0.noteFailure(error, of: peer) } }
            }
            return false
        }
    }

    private func note(_ report: HostReport, of peer: AgentLink.Peer, isNew: Bool) {
        let ownReport = own.report
        let isSettled = table.act { [uptime] table in
            let former = table.hosts[peer.node]
            table.note(isNew || former == nil ? report : nil, of: peer, at: uptime)
            // Until the first comparison, the records count as not checked.
            for kind in LiveCopies.kinds where ownReport.shares(kind, with: report) {
                table.compare(kind, with: peer.node) { _ in }
            }
            return former?.isKnown == true && table.areAllEqual
        }
        if !isSettled { comparisonNeeds.ring() }
        noteStoppedServers()
        if let listing = report.listing {
            doctor.note(listing, release: report.release, of: peer.node)
        } else {
            doctor.noteSilence(of: peer.node, reason: report.failure)
        }
        for doctor in own.otherDoctors {
            guard let listing = report.otherListings[doctor.id] else {
                doctor.forget(peer.node)
                continue
            }
            doctor.note(listing, release: report.release, of: peer.node)
        }
        for doctor in own.doctors {
            doctor.note(report.examination, reached: report.reached, of: peer.node)
            doctor.note(addresses: report.addresses, of: peer.node)
        }
    }

    // MARK: Comparisons

    /// Compares often while records change or differ, and rarely otherwise. A peer whose records change compares them itself.
    private func keepComparing(over link: AgentLink) async throws {
        while true {
            let version = own.replica.version
            let start = TimePoint.now
            let duration = try await compare(over: link)
            try await Task.wait(for: min(max(Polling.comparison.busy, duration * 4), .seconds(30)))
            while table.act({ $0.areAllEqual }), own.replica.version == version, .now - start < Polling.comparison.idle
            {
                let deadline = TimePoint.now + Polling.comparison.busy
                try await comparisonNeeds.wait(until: deadline)
                if .now < deadline { break }
            }
        }
    }

    /// Compares all records with all hosts, and returns how long that took. Waiting for a silent agent does not count.
    private func compare(over link: AgentLink) async throws -> Duration {
        var duration = Duration.zero
        for kind in LiveCopies.kinds {
            let durations: [Duration] = try await Array(table.act { $0.hosts }).concurrentMap { id, host in
                guard self.own.report.shares(kind, with: host.report) else {
                    self.table.act { $0.endComparison(of: kind, with: id) }
                    return .zero
                }
                return await self.compare(kind, with: id, host, over: link)
            }
            duration += durations.max() ?? .zero
        }
        try await own.noteLeftovers()
        let known = table.act { $0 }
        let report = own.report
        let lasting = LiveCopies.kinds.flatMap { kind in
            let count = kind == .contact ? report.contacts : report.dialogs
            return known.differences(of: kind, from: (own.node, count ?? 0), keeping: report.leftovers[kind], at: .now)
        }
        doctor.note(lasting: lasting)
        try await own.healing?.note(differs: !lasting.isEmpty)
        return duration
    }

    private func compare(_ kind: ClusterRecord.Kind, with id: Int32, _ host: HostTable.Host, over link: AgentLink) async
        -> Duration
    {
        let start = uptime
        var duration = Duration.zero
        do {
            guard host.isKnown else { throw host.failure }
            let peer = AgentLink.Peer(node: id, url: host.url)
            let ownReading = own.report.readingAge.map { uptime - $0 }
            let otherReading = host.readAt
            var walk = DigestWalk(try await own.digest(of: kind))
            duration = uptime - start
            while case let questions = walk.questions, !questions.isEmpty {
                guard
                    case .compared(let answers) = try await link.ask(
                        peer, .compare(kind, questions), within: .seconds(5))
                else { throw AgentFault.malformed }
                try walk.take(answers, comparing: await own.digest(of: kind))
                duration = uptime - start
            }
            let readAt = [ownReading, otherReading].compactMap(\.self).min()
            table.act { [uptime] in $0.compare(kind, with: id) { $0.note(walk.differences, readAt: readAt, at: uptime) }
            }
            guard let since = table.act({ $0.hosts[id]?.comparisons[kind]?.unconfirmedSince }) else { return duration }
            if ownReading ?? since < since { own.replica.requestCheck() }
            if otherReading ?? since < since { _ = try? await link.ask(peer, .askReading, within: .seconds(2)) }
        } catch {
            table.act { [uptime] in $0.compare(kind, with: id) { $0.noteFailure(ComparisonObstacle(error), at: uptime) }
            }
        }
        return duration
    }
}
