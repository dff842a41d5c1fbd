import BINCluster
import BINFormats
import BINManagement
import BINMember
import BINReplica
import BINSources
import BINTransport
import BINWeb
import NIOCore
import NIOHTTP1
import Scheduling

extension ClientAPI {
    private static let lines = "application/x-ndjson"

    private func kinds(in request: HTTPRequest, _ name: String) throws(ClusterError) -> [ClusterRecord.Kind] {
        let kinds = try request.list(name).map { word throws(ClusterError) in
            guard let kind = ClusterRecord.Kind(rawValue: word) else {
                throw ClusterError(.invalidSetting, "the kinds of records are contact, dialog, profile and pipe")
            }
            return kind
        }
        return ClusterRecord.Kind.allCases.filter(kinds.contains)
    }

    func status(_ request: HTTPRequest, _ isPassedOn: Bool) async throws(ClusterError) -> HTTPResponse {
        try request.allow("kinds", "epochs")
        let kinds = try kinds(in: request, "kinds")
        hub.follow(kinds)
        let status = ClusterStatus(
            servers: isPassedOn ? [] : await host.servers(), gap: access.follower.gap(using: kinds))
        var members = status.members + [("earliest", .string("\(hub.earliest)"))]
        members += [("node", host.node.map { .of($0) } ?? .null), ("majority", .bool(host.hasMajority))]
        if let buckets = access.follower.act({ $0.dialogBuckets }) { members.append(("dialogBuckets", .of(buckets))) }
        if request.isSet("epochs") { members.append(("epochs", .array(await epochs(ofPeers: !isPassedOn)))) }
        return .json(JSONValue.object(members).text)
    }

    private func epochs(ofPeers: Bool) async -> [JSONValue] {
        let own = ((try? host.member(sharing: .contact))?.epochs ?? []).map { JSONValue.of($0) }
        let peers = ofPeers ? host.peers(sharing: .contact).filter { !$0.isDown }.map(\.id) : []
        let answers = try? await peers.concurrentMap { node in
            await self.briefly(AgentRequest(.GET, ProgramRoute.cluster, ["epochs": "1"]), node)?.json?["epochs"]?.array
                ?? []
        }
        return own + (answers ?? []).joined()
    }

    /// Returns the answer of a peer's agent; nil if it has none within a second.
    /// - Parameter wait: the further milliseconds for which the answer may wait for news.
    func briefly(_ request: AgentRequest, _ node: Int32, wait: Int32 = 0) async -> [UInt8]? {
        try? await within(.milliseconds(1000 + wait)) { try await self.host.pass(request, to: node, wait: wait) }
    }

    // MARK: Records

    func records(_ request: HTTPRequest) async throws(ClusterError) -> HTTPResponse {
        try request.allow("kind", "aor", "table", "name", "value", "form")
        guard case let kinds = try kinds(in: request, "kind"), kinds.count == 1, let kind = kinds.first else {
            throw ClusterError(.invalidSetting, "the parameter 'kind' needs one of contact, dialog, profile and pipe")
        }
        guard request.value("name") == nil || kind.subject == nil, request.value("aor") == nil || kind == .contact
        else {
            throw ClusterError(.invalidSetting, "'aor' selects contacts, and 'name' a profile or a pipe")
        }
        if let name = request.value("name") {
            return .json("{\"count\":\(try await access.count(of: kind, named: name, value: request.value("value")))}")
        }
        let isBinary = request.value("form") == "frames"
        @Sendable func bytes(of records: [ClusterRecord]) -> [UInt8] {
            isBinary
                ? ChangeFrame.bytes(of: records)
                : records.flatMap { (JSONValue.object(ClusterChange.added($0).members).text + "\n").utf8 }
        }
        let type = isBinary ? ProgramRoute.frames : Self.lines
        if let aor = request.names("aor")?.first {
            let contacts = try await access.contacts(of: aor, table: request.value("table") ?? "location")
            return HTTPResponse(status: .ok, type: type, body: .bytes(bytes(of: contacts.map(ClusterRecord.contact))))
        }
        let replica = try await access.follower.answer(kind, within: Self.patience) { $0.replica }
        let body = HTTPResponse.Body.stream { write in
            for records in replica.batches(of: kind) where !records.isEmpty {
                try await write(ByteBuffer(bytes: bytes(of: records)))
            }
        }
        return HTTPResponse(status: .ok, type: type, body: body)
    }

    // MARK: Streams

    func changes(_ request: HTTPRequest) throws(ClusterError) -> HTTPResponse {
        try request.allow("kinds", "after", "aor", "callid", "form", "copy")
        let text = request.value("after").flatMap { $0.isEmpty ? nil : $0 }
        let cursor = try text.map { text throws(ClusterError) in try ChangeCursor(checking: text) }
        let isBinary = request.value("form") == "frames"
        let reader = JournalReader(
            of: try kinds(in: request, "kinds").orAll, after: cursor, wantsCopy: isBinary && request.isSet("copy"))
        let selection = ChangeSelection().only(aors: request.names("aor"), callIDs: request.names("callid"))
        let body = HTTPResponse.Body.stream { [hub] write in
            var (bytes, refiner, toldAt) = ([UInt8](), DetailRefiner(), TimePoint.now)
            try await hub.read(reader) { list in
                for index in list.indices where selection.admits(list.changes[index]) {
                    if isBinary {
                        ChangeFrame.append(list.changes[index], list.details[index], to: &bytes)
                    } else {
                        bytes += (refiner.refine(list.changes[index], list.details[index]).json.text + "\n").utf8
                    }
                    guard bytes.count >= 64 << 10 else { continue }
                    try await write(ByteBuffer(bytes: bytes))
                    bytes.removeAll(keepingCapacity: true)
                }
                // A sign of life also reveals a closed connection.
                if bytes.isEmpty, list.isEmpty || .now - toldAt > .seconds(1) {
                    bytes = isBinary ? ChangeFrame.beat : [10]
                }
                guard !bytes.isEmpty else { return }
                try await write(ByteBuffer(bytes: bytes))
                bytes.removeAll(keepingCapacity: true)
                toldAt = .now
            }
        }
        return HTTPResponse(status: .ok, type: isBinary ? ProgramRoute.frames : Self.lines, body: body)
    }

    /// Returns the next changes that began at the own server (PG-19).
    func changeLog(_ request: HTTPRequest, wait: Duration) async throws(ClusterError) -> HTTPResponse {
        guard let kind = try kinds(in: request, "kind").first, kind.subject != nil, let node = host.node else {
            throw ClusterError(.invalidSetting, "agents exchange only the changes of contacts and dialogs")
        }
        func number(_ name: String) -> UInt64 { request.value(name).flatMap { UInt64($0) } ?? 0 }
        var wanted = JournalPage.Request()
        (wanted.run, wanted.next, wanted.age) = (number("run"), number("next"), number("age"))
        wanted.skips = request.isSet("skip")
        let page = await hub.page(for: wanted, of: kind, node: node, wait: wait)
        return HTTPResponse(status: .ok, type: "application/octet-stream", body: .bytes(page.bytes))
    }

    func signals(_ request: HTTPRequest) throws(ClusterError) -> HTTPResponse {
        try request.allow("kinds", "form")
        let kinds = try ClusterSignal.Kind.checked(request.list("kinds").map(ClusterSignal.Kind.init))
        _ = try host.member(sharing: nil)
        let body = HTTPResponse.Body.stream { [board] write in
            var filter = request.value("form") == "whole" ? nil : SignalFilter()
            let feed = board.subscribe(to: kinds)
            while let batch = try await feed.next() {
                let lines = (filter?.take(batch) ?? batch).map(\.json.text)
                for start in stride(from: 0, to: max(lines.count, 1), by: 256) {
                    try await write(ByteBuffer(string: lines[start...].prefix(256).joined(separator: "\n") + "\n"))
                }
            }
        }
        return HTTPResponse(status: .ok, type: Self.lines, body: body)
    }

    // MARK: The signals of other servers

    /// Returns the next signals of the own server as soon as there are some, or after `wait` (PG-15).
    func signalLog(_ request: HTTPRequest, wait: Duration) async throws(ClusterError) -> HTTPResponse {
        let numbers = ["run", "next"].compactMap { request.value($0).flatMap { Int64($0) } }
        let place = numbers.count == 2 ? SignalLog.Place(run: numbers[0], next: numbers[1]) : nil
        let news = Alarm()
        board.logReaders.add(news)
        board.observe(host.members)
        if wait > .zero, board.log.act({ $0.end }) == place { try? await news.wait(until: .now + wait) }
        // A server that does not answer its agent sends no signals.
        let isDown = !host.members.isEmpty && !host.members.flatMap(\.roster.peers).contains(where: \.isNeighbour)
        if !isDown, let obstacle = SignalBoard.obstacle(to: host.members) { throw ClusterError(.unavailable, obstacle) }
        return .json(board.log.act { $0.page(after: place) }.text)
    }
}

extension [UInt8] {
    var json: JSONValue? { try? JSONParser.parse(self) }
}
