import BINCluster
import BINFormats
import BINManagement
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import BINWeb
import NIOHTTP1

// Each agent writes to its own server. The one that a program asks passes the request on to the others (PG-12).

extension ClientAPI {
    private typealias Work = @Sendable () async throws -> Void

    /// The time after its start within which an agent usually reads its server.
    private static let firstReading = Duration.seconds(20)

    var usesDomains: Bool? { access.follower.act { $0.aorForms?.usesDomains } }

    private func requirePermission() throws(ClusterError) {
        guard !publishes() else { return }
        let agent = host.node.map { "the agent of node \($0)" } ?? "the agent"
        throw ClusterError(
            .refused, "\(agent) lets no program publish; its configuration file needs 'programs: {publish: true}'")
    }

    /// Returns the way to the own server. It waits briefly for the first state, but also works without one.
    private func publisher(for kind: ClusterRecord.Kind) async throws(ClusterError) -> Publisher {
        let member = try host.member(sharing: kind)
        let publisher = publishers.act { publishers in
            if let known = publishers.first(where: { $0.source === member }) { return known }
            let running = host.members
            publishers = publishers.filter { old in running.contains { $0 === old.source } }
            publishers.append(Publisher(over: member, access.follower, Cluster.Options(timeout: Self.patience)))
            return publishers[publishers.count - 1]
        }
        try? await publisher.learnState(of: kind)
        publisher.known.act { _ = $0.insert(kind) }
        return publisher
    }

    /// Returns the failure of writing to the own server, which gets three seconds.
    private func failure(of work: @escaping Work, through member: MemberSource) async -> ClusterError? {
        let own = host.node ?? 0
        guard host.node == nil || member.roster.peers.contains(where: \.isNeighbour) else { return .down(own) }
        let late = ClusterError(.notConfirmed, "node \(own) did not confirm the change in time", nodes: [own])
        do { try await host.node == nil ? work() : within(.seconds(3), orThrow: late, work) } catch {
            return error as? ClusterError ?? .ended
        }
        return nil
    }

    /// Returns the failure of each peer; nil for one that has confirmed all requests.
    private func failures(passing requests: [AgentRequest], to peers: [(id: Int32, isDown: Bool)]) async
        -> [ClusterError?]
    {
        let failures: [ClusterError?]? = try? await peers.concurrentMap { peer in
            guard !peer.isDown else { return .down(peer.id) }
            do throws(ClusterError) {
                for request in requests { _ = try await self.host.pass(request, to: peer.id, wait: 0) }
                return nil
            } catch {
                return error
            }
        }
        return failures ?? [.ended]
    }

    /// Throws one error for the failures of all servers.
    /// - Parameter skipsDown: whether a server that is down may miss the change, as long as another gets it.
    /// - Returns: the servers that have missed it.
    @discardableResult
    private func judge(_ outcomes: [ClusterError?], skipsDown: Bool) throws(ClusterError) -> [Int32] {
        let unreached = outcomes.flatMap { $0?.nodes ?? [] }
        let isPartial = outcomes.contains(nil)
        let failures = outcomes.compactMap(\.self).filter { !($0.isDown && skipsDown && isPartial) }
        guard let first = failures.first else { return unreached }
        if outcomes.count == 1 || !isPartial && first.kind == .refused { throw first }
        throw ClusterError(
            .notConfirmed, failures.map(\.description).joined(separator: "; "), nodes: unreached)
    }

    // MARK: Contacts

    /// Returns the servers that were skipped.
    func publish(_ request: HTTPRequest, _ isPassedOn: Bool) async throws(ClusterError) -> [Int32] {
        try requirePermission()
        try request.allow("tables", "check", "skips-down", "domains", "origin")
        let intent: Publisher.Intent = request.method == .DELETE ? .remove : .publish
        var contacts = try ProgramBody(of: request).contacts(isRemoval: intent == .remove)
        let publisher = try await publisher(for: .contact)
        let tables = request.value("tables") == nil ? ["location"] : request.list("tables")
        if intent == .publish, !isPassedOn {
            contacts = try forAllServers(contacts, of: request)
            await publisher.learnReleases(for: contacts)
            try publisher.check(contacts, tables: tables)
        }
        guard !request.isSet("check") else { return [] }
        let (peers, pieces) = isPassedOn ? ([], []) : (host.peers(sharing: .contact), try contacts.pieces())
        if !isPassedOn { await turns.take() }
        defer { if !isPassedOn { turns.pass() } }
        let running = (publisher.source.epochs.isEmpty ? [] : [host.node]) + peers.filter { !$0.isDown }.map(\.id)
        let origin = isPassedOn ? request.value("origin").flatMap { Int32($0) } : running.first ?? nil
        let requests = pieces.map { piece in
            var passed = AgentRequest(
                request.method, request.path, ["tables": tables.joined(separator: ","), "origin": "\(origin ?? 0)"])
            (passed.body, passed.type) = (piece, ProgramRoute.frames)
            return passed
        }
        let terms = Publisher.Terms(
            tables: tables, skipsDown: request.isSet("skips-down"),
            keeper: host.keeper(for: publisher.source, isOrigin: origin == host.node))
        let work: Work = { [contacts] in try await publisher.send(contacts, as: intent, terms) }
        async let own = failure(of: work, through: publisher.source)
        let others = await failures(passing: requests, to: peers)
        return try judge([await own] + others, skipsDown: terms.skipsDown)
    }

    /// Returns the contacts with the names and ends that all servers get.
    private func forAllServers(_ contacts: [Contact], of request: HTTPRequest) throws(ClusterError) -> [Contact] {
        let usesDomains = usesDomains ?? request.value("domains").map { _ in request.isSet("domains") }
        if usesDomains == nil, uptime < Self.firstReading,
            contacts.contains(where: { PhoneAddress($0.aor.name) != nil }),
            !access.follower.act({ $0.hasRead(.contact) })
        {
            throw ClusterError(.stale, "it has just started, and does not know yet how the servers name phones")
        }
        return contacts.flatMap { $0.fixed(at: Publisher.now).spellings(usesDomains: usesDomains) }
    }

    // MARK: Counts

    /// Returns the servers that were skipped.
    func count(_ request: HTTPRequest, _ isPassedOn: Bool) async throws(ClusterError) -> [Int32] {
        try requirePermission()
        try request.allow("program")
        let (program, all) = (try request.program, try ProgramBody(of: request).counts())
        guard request.body.count <= ProgramRoute.pieceLimit else {
            throw ClusterError(.refused, "agents take at most \(ProgramRoute.pieceLimit) bytes of counts at a time")
        }
        var unreached: Set<Int32> = []
        for (kind, given) in Dictionary(grouping: all, by: \.kind) {
            let publisher = try await publisher(for: kind)
            let own = await failure(
                of: { try await self.set(given, of: program, through: publisher) }, through: publisher.source)
            if let own, own.kind == .refused || own.kind == .stale { throw own }
            var passed = AgentRequest(.PUT, request.path, ["program": program])
            passed.body = Array(JSONValue.array(given.map(\.json)).text.utf8)
            let others = isPassedOn ? [] : await failures(passing: [passed], to: host.peers(sharing: kind))
            unreached.formUnion(try judge([own] + others, skipsDown: true))
        }
        return unreached.sorted()
    }

    private func set(_ given: [OwnCount], of program: String, through publisher: Publisher) async throws {
        var refusal: (any Error)?
        var admitted: [OwnCount] = []
        for count in given {
            guard let sum = counts.act({ $0.set(count, of: program, at: uptime) }) else {
                throw ClusterError(.refused, "the programs have too many counts; set unused ones to 0")
            }
            guard publisher.counts.act({ $0[sum.key] }) != sum else { continue }
            do {
                try await publisher.admit(sum)
                admitted.append(sum)
            } catch {
                guard error.kind == .refused else { throw error }
                counts.act { _ = $0.set(count.with(count: 0), of: program, at: uptime) }
                refusal = error
            }
        }
        try await publisher.send(admitted)
        if let refusal { throw refusal }
    }

    /// Takes back the counts of programs that have fallen silent, and repeats the others.
    func repeatCounts() async {
        let lowered = counts.act { $0.expire(at: uptime) }
        for publisher in publishers.act({ $0 }) {
            publisher.counts.act { counts in for sum in lowered where counts[sum.key] != nil { _ = counts.set(sum) } }
            await publisher.sendRound(on: publisher.node)
        }
    }

    // MARK: Messages

    func sendMessage(_ request: HTTPRequest, _ isPassedOn: Bool) async throws(ClusterError) {
        try requirePermission()
        try request.allow("node", "tag", "reply")
        guard let node = request.value("node").flatMap({ Int32($0) }),
            !request.isSet("reply") || request.value("tag") != nil
        else { throw ClusterError(.invalidSetting, "a message needs the parameter 'node', and a reply also 'tag'") }
        let tag = request.value("tag") ?? AgentClient.newName()
        guard isPassedOn || node == host.node ?? node else {
            guard let peer = host.peers(sharing: nil).first(where: { $0.id == node }) else {
                throw ClusterError(.refused, "the cluster has no server \(node)", nodes: [node])
            }
            var passed = AgentRequest(
                .PUT, request.path, ["node": "\(node)", "tag": tag, "reply": request.value("reply")])
            // A longer one is refused all the same.
            passed.body = Array(request.body.prefix(ProgramRoute.pieceLimit))
            try judge(await failures(passing: [passed], to: [peer]), skipsDown: false)
            return
        }
        let message = ClusterSignal.Message(
            node: node, text: String(binBytes: request.body), tag: tag, isRequest: !request.isSet("reply"))
        try await message.send(through: try host.member(sharing: nil), within: .seconds(host.node == nil ? 30 : 2))
    }
}

extension ClusterError {
    fileprivate static func down(_ node: Int32) -> ClusterError {
        var error = ClusterError(.notConfirmed, "node \(node) is down", nodes: [node])
        error.isDown = true
        return error
    }
}

extension Contact {
    /// Returns the contact with the end that its lifetime gives it now.
    fileprivate func fixed(at now: UInt64) -> Contact {
        var contact = self
        contact.renew(at: now)
        contact.lifetime = 0
        return contact
    }
}
