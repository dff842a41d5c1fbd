import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINTransport
import BINWire
import Logging
import ManagementProtocol
import NIOCore
import NIOHTTP1

/// The cluster behind its agents. They forget what a program has sent, so this side repeats held contacts and counts.
final class AgentAccess: ClusterAccess {
    let client: AgentClient
    private let options: Cluster.Options
    private let name = AgentClient.newName()
    private let used = SharedValue<Set<ClusterRecord.Kind>>([])
    private let held = SharedValue(HeldContacts())
    private let counts = SharedValue<[[String]: OwnCount]>([:])
    /// Whether the servers name phones with their domain, as an agent has told. One that has just started does not know.
    private let usesDomains = SharedValue<Bool?>(nil)
    private let lastWarning = SharedValue<String?>(nil)
    /// These keep the changes of contacts, and those of counts, in their order.
    private let turns = (contacts: Turns(), counts: Turns())

    /// How long an agent may take to write. It may wait for its copy, and then for the other agents.
    private static let writingTime = Duration.seconds(15)

    init(_ client: AgentClient, _ options: Cluster.Options) { (self.client, self.options) = (client, options) }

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

    private func object(_ request: AgentRequest) async throws(ClusterError) -> JSONValue {
        let answer = try await client.ask(request)
        guard let object = try? JSONParser.parse(answer.body) else { throw .unreadable }
        return object
    }

    // MARK: Contacts

    func send(_ contacts: [Contact], as intent: Outlet.Intent) async throws(ClusterError) {
        await turns.contacts.take()
        defer { turns.contacts.pass() }
        try await sendInTurn(contacts, as: intent)
    }

    func check(_ contacts: [Contact]) async throws(ClusterError) {
        for piece in try contacts.pieces() { try await write(piece, as: .publish, onlyChecking: true) }
    }

    private func sendInTurn(_ contacts: [Contact], as intent: Outlet.Intent) async throws(ClusterError) {
        if intent == .remove { held.act { $0.remove(contacts) } }
        let pieces = try contacts.pieces()
        if pieces.count > 1, intent != .remove { try await check(contacts) }
        var failure: ClusterError?
        for piece in pieces {
            do { try await write(piece, as: intent) } catch {
                guard error.kind == .notConfirmed else { throw error }
                failure = error
            }
        }
        if intent != .remove { held.act { $0.note(contacts, holds: intent == .hold, at: Outlet.now) } }
        guard let failure else { return }
        if intent != .remove { held.act { $0.repeatSoon(contacts, at: Outlet.now) } }
        throw failure
    }

    private func write(_ frames: [UInt8], as intent: Outlet.Intent, onlyChecking: Bool = false)
        async throws(ClusterError)
    {
        var request = AgentRequest(
            intent == .remove ? .DELETE : .PUT, ProgramRoute.published,
            [
                "tables": options.tables.joined(separator: ","), "check": onlyChecking ? "1" : nil,
                "skips-down": options.skipsDownServers || intent == .hold ? "1" : nil,
                "domains": usesDomains.act { $0 }.map { $0 ? "1" : "0" },
            ])
        (request.body, request.type, request.patience) = (frames, ProgramRoute.frames, Self.writingTime)
        if case .bool(let form)? = try await object(request)["domains"] { usesDomains.act { $0 = form } }
    }

    /// Renews the held contacts until the task is cancelled.
    func renewContacts() async {
        var epochs: Set<Int32> = []
        while (try? await Task.sleep(for: .milliseconds(500))) != nil {
            guard held.act({ !$0.isEmpty }) else { continue }
            let answer = try? await object(AgentRequest(.GET, ProgramRoute.cluster, ["epochs": "1"]))
            epochs = answer?["epochs"]?.array.map { Set($0.compactMap(\.int32)) } ?? epochs
            await turns.contacts.take()
            defer { turns.contacts.pass() }
            await renew(held.act { [epochs] in $0.due(linked: epochs, at: Outlet.now) })
        }
    }

    private func renew(_ contacts: [Contact]) async {
        guard !contacts.isEmpty else { return }
        do { try await sendInTurn(contacts, as: .hold) } catch {
            // One that is refused now, as after a REGISTER with its Call-ID, must not hold up the others.
            guard error.kind != .refused || contacts.count == 1 else {
                await renew(Array(contacts[..<(contacts.count / 2)]))
                return await renew(Array(contacts[(contacts.count / 2)...]))
            }
            if lastWarning.act({ exchange(&$0, with: error.description) }) != error.description {
                client.logger?.warning("cannot renew held contacts", metadata: ["reason": "\(error)"])
            }
            held.act { $0.repeatSoon(contacts, at: Outlet.now) }
        }
    }

    func releaseContacts() async {
        let contacts = held.act { $0.all }
        guard !contacts.isEmpty else { return }
        let tasks: [@Sendable () async throws -> Void] = [
            { try await self.send(contacts, as: .remove) }, { try await Task.sleep(for: .seconds(2)) },
        ]
        try? await race(tasks)
    }

    // MARK: Counts

    func set(_ count: OwnCount) async throws(ClusterError) {
        await turns.counts.take()
        defer { turns.counts.pass() }
        let former = counts.act { $0.updateValue(count, forKey: count.key) }
        defer { if count.isZero { counts.act { $0[count.key] = nil } } }
        do { try await write([count]) } catch {
            if error.kind != .notConfirmed { counts.act { $0[count.key] = former } }
            throw error
        }
    }

    private func write(_ counts: [OwnCount]) async throws(ClusterError) {
        var request = AgentRequest(.PUT, ProgramRoute.counts, ["program": name])
        (request.body, request.patience) = (Array(JSONValue.array(counts.map(\.json)).text.utf8), Self.writingTime)
        _ = try await client.ask(request)
    }

    /// Repeats the counts until the task is cancelled.
    func repeatCounts() async {
        while (try? await Task.sleep(for: .seconds(2))) != nil {
            var (pieces, size) = ([[[String]]](), Int.max)
            for (key, count) in counts.act({ $0 }) {
                // JSON can take six bytes for one.
                if size > ProgramRoute.pieceLimit - 6 * count.size { (pieces, size) = (pieces + [[]], 0) }
                pieces[pieces.count - 1].append(key)
                size += 6 * count.size
            }
            for keys in pieces {
                await turns.counts.take()
                defer { turns.counts.pass() }
                try? await write(counts.act { all in keys.compactMap { all[$0] } })
            }
        }
    }

    // MARK: Signals

    func signals(of kinds: Set<ClusterSignal.Kind>) -> Feed<[ClusterSignal]> {
        let names = kinds.map(\.rawValue).joined(separator: ",")
        let request = AgentRequest(.GET, ProgramRoute.signals, ["kinds": names, "form": "whole"])
        return client.feed { [client] inlet in
            while true {
                for agent in client.order {
                    var reason = "the agent has ended the stream"
                    do throws(ClusterError) {
                        try await Self.readSignals(request, from: agent, of: client, into: inlet)
                    } catch {
                        guard error.concernsOneAgent else { throw error }
                        reason = error.description
                    }
                    inlet.put([.stale(reason)])
                    try await inlet.makeRoom()
                    try await Task.sleep(for: .milliseconds(200))
                }
            }
        }
    }

    private static func readSignals(
        _ request: AgentRequest, from agent: Int, of client: AgentClient, into inlet: Feed<[ClusterSignal]>.Inlet
    ) async throws(ClusterError) {
        let (rest, gap) = (
            SharedValue<[UInt8]>([]), SharedValue<(reason: String, since: ContinuousClock.Instant)?>(nil)
        )
        try await client.read(request, from: agent) { bytes in
            var lines = (rest.act { $0 } + bytes.readableBytesView).split(
                separator: 10, omittingEmptySubsequences: false)
            let last = Array(lines.removeLast())
            guard last.count < 1 << 20 else { throw ClusterError.unreadable }
            rest.act { $0 = last }
            let signals = lines.compactMap { try? JSONParser.parse(Array($0)) }.compactMap(ClusterSignal.init(json:))
            if let mark = signals.last(where: { $0.kind == .stale || $0.kind == .current }) {
                gap.act { gap in gap = mark.reason.map { ($0, gap?.since ?? .now) } }
            }
            if !signals.isEmpty { inlet.put(signals) }
            try await inlet.makeRoom()
            // Another agent may have a server that runs.
            if client.calls.count > 1, let gap = gap.act({ $0 }), .now - gap.since > .seconds(10) {
                throw ClusterError(.stale, gap.reason)
            }
        }
    }

    func send(_ message: ClusterSignal.Message) async throws(ClusterError) {
        var request = AgentRequest(
            .PUT, ProgramRoute.messages,
            ["node": "\(message.node)", "tag": message.tag, "reply": message.isRequest ? nil : "1"])
        (request.body, request.type, request.patience) = (message.text.binBytes, "text/plain", Self.writingTime)
        _ = try await client.ask(request)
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

extension [Contact] {
    /// Returns the contacts as frames, in pieces that each fit into one request.
    func pieces() throws(ClusterError) -> [[UInt8]] {
        var pieces: [[UInt8]] = []
        for contact in self {
            let frame = ChangeFrame.bytes(of: [.contact(contact)])
            guard frame.count <= ProgramRoute.pieceLimit else {
                throw Outlet.refusal(contact, "agents take at most \(ProgramRoute.pieceLimit) bytes for one")
            }
            guard !contact.branchFlags.names.contains(where: { $0.isEmpty || $0.contains(" ") }) else {
                throw Outlet.refusal(contact, "the name of a branch flag is empty, or has a space")
            }
            if pieces.last?.count ?? .max > ProgramRoute.pieceLimit - frame.count { pieces.append([]) }
            pieces[pieces.count - 1] += frame
        }
        return pieces
    }
}
