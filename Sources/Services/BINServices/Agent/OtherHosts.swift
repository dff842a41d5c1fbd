import AgentProtocol
import BINAnalysis
import BINCapture
import BINGossip
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINNode
import BINQuestions
import BINReplica
import BINSources
import BINWire
import ManagementProtocol
import Scheduling

/// Keeps a ``HostTable`` up to date: asks the other agents for their reports, and compares the records with theirs.
final class OtherHosts: Sendable {
    let table: SharedValue<HostTable>
    private let own: OwnHost
    private let link = SharedValue<AgentLink?>(nil)
    private let start = TimePoint.now

    /// - Parameter absence: why no other agent is known until ``jobs(over:port:)`` is called.
    init(beside own: OwnHost, absence: String) {
        (self.own, table) = (own, SharedValue(HostTable(absence: absence)))
        for doctor in own.doctors { doctor.note(lasting: []) }
    }

    var uptime: Duration { .now - start }
    private var doctor: ClusterDoctor { own.console.doctor }

    /// Returns the work with other agents, apart from the gossip itself.
    /// - Parameter port: the port at which the agents of the listed nodes are expected.
    func jobs(over link: AgentLink, port: Int) -> [Job] {
        self.link.act { $0 = link }
        table.act { $0.absence = "no agent with this key is found at port \(port) there" }
        return [
            Job { [own] in await link.serve(own.answer) },
            Job {
                while true {
                    try await self.askForReports(over: link, port: port)
                    try await Task.wait(for: .seconds(2))
                }
            },
            Job {
                while true {
                    let duration = try await self.compare(over: link)
                    try await Task.wait(for: min(max(.seconds(3), duration * 4), .seconds(30)))
                }
            },
        ]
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
        var (further, reached) = (Set<Int32>(), observed.reachedFromHere)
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
        own.note(picture.findings, reached: reached)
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
                "the links and tags of node \(own.node), because \(OwnHost.busyReason)")
        }
        if uptime < .seconds(LocalLinks.silenceLimit + 5) {
            picture.blindSpots.append("silent nodes, because the agent has just started")
        }
    }

    /// Returns the answer of another agent, or a refusal that says why it is missing.
    @Sendable func pass(_ request: AgentMessage.Content, to node: Int32) async -> AgentMessage.Content {
        let known = table.act { $0 }
        guard let link = link.act({ $0 }), let peer = known.peers.first(where: { $0.node == node }) else {
            return .refusal(known.hosts[node]?.failure ?? known.absence)
        }
        do { return try await link.ask(peer, request, within: .seconds(4)) } catch { return .refusal("\(error)") }
    }

    /// Like ``pass(_:to:)``, but an agent is also asked while it has no report.
    func ask(_ request: AgentMessage.Content, of node: Int32, within timeout: Duration) async -> AgentMessage.Content {
        let (url, absence) = table.act { ($0.hosts[node]?.url, $0.absence) }
        guard let link = link.act({ $0 }), let url else { return .refusal(absence) }
        do { return try await link.ask(AgentLink.Peer(node: node, url: url), request, within: timeout) } catch {
            return .refusal("\(error)")
        }
    }

    // MARK: Reports

    private func askForReports(over link: AgentLink, port: Int) async throws {
        let listed = own.listedPeers
        for (id, peer) in listed ?? [:] {
            if let url = peer.url { await link.gossip.suggest(id, at: BINEndpoint(host: url.host, port: port)) }
        }
        let members = await link.agents(besides: own.node)
        _ = try await members.concurrentMap { member in
            guard let url = member.url else { return }
            await self.ask(AgentLink.Peer(node: member.node, url: url), hasLeft: member.status == .left, over: link)
        }
        for id in table.act({ [uptime] in $0.expire(at: uptime) }) { for doctor in own.doctors { doctor.forget(id) } }
        own.logs.note(stopped: Set(table.act { $0.hosts }.filter { $1.isKnown && $1.report.isStopped }.keys))
        if let listed { table.act { $0.keep(Set(listed.keys)) } }
    }

    private func ask(_ peer: AgentLink.Peer, hasLeft: Bool, over link: AgentLink) async {
        guard !hasLeft else { return table.act { $0.noteFailure("its agent was stopped", of: peer) } }
        do {
            guard case .report(let report) = try await link.ask(peer, .askReport, within: .seconds(2)) else {
                throw AgentFault.malformed
            }
            table.act { [uptime] table in
                table.note(report, of: peer, at: uptime)
                // Until the first comparison, the records count as not checked.
                for kind in LiveCopies.kinds where own.report.shares(kind, with: report) {
                    table.compare(kind, with: peer.node) { _ in }
                }
            }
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
            for doctor in own.doctors { doctor.note(report.examination, reached: report.reached, of: peer.node) }
        } catch {
            table.act { $0.noteFailure("\(error)", of: peer) }
        }
    }

    // MARK: Comparisons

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
        let (known, report) = (table.act { $0 }, own.report)
        let lasting =
            known.differences(of: .contact, from: (own.node, report.contacts ?? 0), at: .now)
            + known.differences(of: .dialog, from: (own.node, report.dialogs ?? 0), at: .now)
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
            guard host.isKnown else { throw AgentLink.Failure(description: host.failure) }
            let peer = AgentLink.Peer(node: id, url: host.url)
            let ownReading = own.report.readingAge.map { uptime - $0 }
            let otherReading = host.report.readingAge.flatMap { age in host.heard.map { $0 - age } }
            let routes = kind == .contact && host.report.comparesRoutes
            var walk = DigestWalk(try await own.digest(of: kind).covering(routes: routes))
            duration = uptime - start
            while case let questions = walk.questions, !questions.isEmpty {
                guard
                    case .compared(let answers) = try await link.ask(
                        peer, .compare(kind, questions, routes: routes), within: .seconds(5))
                else { throw AgentFault.malformed }
                try walk.take(answers, comparing: await own.digest(of: kind).covering(routes: routes))
                duration = uptime - start
            }
            let readAt = [ownReading, otherReading].compactMap(\.self).min()
            table.act { [uptime] in $0.compare(kind, with: id) { $0.note(walk.differences, readAt: readAt, at: uptime) }
            }
            guard let since = table.act({ $0.hosts[id]?.comparisons[kind]?.unconfirmedSince }) else { return duration }
            if ownReading ?? since < since { own.console.requestCheck() }
            if otherReading ?? since < since { _ = try? await link.ask(peer, .askReading, within: .seconds(2)) }
        } catch {
            table.act { [uptime] in $0.compare(kind, with: id) { $0.noteFailure("\(error)", at: uptime) } }
        }
        return duration
    }
}
