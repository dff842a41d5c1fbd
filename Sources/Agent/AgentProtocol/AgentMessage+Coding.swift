import BINFormats
import BINHealing
import BINReplica
import ManagementProtocol

// A message is the magic, one line of JSON, and the packets of an answer (AG-4). Agents of 1.0.0 need the members `inflates`,
// `routes` and `bits` in requests.

extension AgentMessage {
    private typealias Members = [(name: String, value: JSONValue)]

    private static let magic = Array("AGNT".utf8)
    private static let version: Int32 = 1

    /// Returns the bytes of the message. A report that is too long loses its last findings, and then its examination.
    package func encoded() throws(AgentFault) -> [UInt8] {
        let (type, members) = fields
        var head: Members = [
            ("version", .of(Self.version)), ("type", .string(type)), ("answer", .bool(content.isAnswer)),
            ("number", .of(number)), ("node", .of(node)),
        ]
        if let cluster { head.append(("inCluster", .of(cluster))) }
        if let run { head.append(("inRun", .of(run))) }
        if case .askReport = content { head.append(("inflates", .bool(true))) }
        var bytes = Self.magic + JSONValue.object(head + members).text.utf8 + [UInt8(ascii: "\n")]
        if case .found(let found) = content { bytes += found.packets }
        if case .changes(let page) = content { bytes += page.changes.flatMap(\.packet) }
        if case .askLedger(let request) = content { bytes += request.claims }
        if case .ledger(let page) = content { bytes += page.bytes }
        if case .snapshot(let part) = content { bytes += part }
        if case .askSite(_, _, _, let body, _) = content { bytes += body }
        if case .site(_, let body) = content { bytes += body }
        if case .report = content, bytes.count <= Self.sizeLimit { return DeflatedMessage.deflate(bytes) }
        guard bytes.count > Self.sizeLimit else { return bytes }
        guard case .report(var report) = content, !report.findings.isEmpty || report.examination != nil else {
            throw .tooLong
        }
        if report.findings.isEmpty { report.examination = nil }
        report.findings.removeLast((report.findings.count + 1) / 2)
        var shorter = self
        shorter.content = .report(report)
        return try shorter.encoded()
    }

    private var fields: (type: String, Members) {
        switch content {
        case .askReport(let known, let wait):
            ("ask-report", (known.map { [("known", .of($0))] } ?? []) + JSONValue.member("wait", milliseconds: wait))
        case .sameReport: ("same-report", [])
        case .sameLedger(let short): ("same-ledger", short.members)
        case .askReading: ("ask-reading", [])
        case .report(let report): ("report", report.members)
        case .compare(let kind, let questions):
            (
                "compare",
                [
                    ("kind", .string(kind.rawValue)), ("ranges", .array(questions.map(\.json))),
                    ("routes", .bool(kind == .contact)),
                ]
            )
        case .compared(let answers): ("compared", [("ranges", .array(answers.map(\.json)))])
        case .search(let search):
            (
                "search",
                [
                    ("kind", .string(search.kind.rawValue)), ("text", .string(search.text)),
                    ("user", .bool(search.isUser)), ("after", .of(hash: search.after)), ("limit", .of(search.limit)),
                    ("bits", .bool(true)),
                ]
            )
        case .found(let found):
            (
                "found",
                [
                    ("next", .of(hash: found.next)), ("complete", .bool(found.isComplete)),
                    ("bits", .bool(found.hasFlagBits)),
                ]
            )
        case .askChanges(let reader, let next, let wait):
            (
                "ask-changes",
                [("reader", .of(reader)), ("next", next.map { .of($0) } ?? .null)]
                    + JSONValue.member("wait", milliseconds: wait)
            )
        case .changes(let page): ("changes", page.members)
        case .askLedger(let request): ("ask-ledger", request.members)
        case .ledger(let page): ("ledger", page.members)
        case .askSnapshot(let request): ("ask-snapshot", request.members)
        case .snapshot: ("snapshot", [])
        case .askSite(let method, let target, let type, _, let wait):
            (
                "ask-site",
                [("method", .string(method)), ("target", .string(target)), ("content", .string(type))]
                    + JSONValue.member("wait", milliseconds: wait)
            )
        case .site(let status, _): ("site", [("status", .of(status))])
        case .refusal(let reason): ("refusal", [("reason", .string(reason))])
        case .unknown: ("", [])
        }
    }

    package init(decoding bytes: [UInt8]) throws(AgentFault) {
        guard bytes.count <= Self.sizeLimit else { throw .tooLong }
        let bytes = try DeflatedMessage.inflate(bytes)
        guard bytes.starts(with: Self.magic), let end = bytes.firstIndex(of: UInt8(ascii: "\n")),
            let object = try? JSONParser.parse(Array(bytes[Self.magic.count..<end])),
            let version = object["version"]?.int32, let number = object["number"]?.int32,
            let node = object["node"]?.int32
        else { throw .malformed }
        let known = version == Self.version ? try Self.content(of: object, bytes[end...].dropFirst()) : nil
        self.init(known ?? .unknown(isAnswer: object["answer"] == .bool(true)), number: number, node: node)
        cluster = object["inCluster"]?.int32
        run = object["inRun"]?.int32
    }

    /// Returns nil for an unknown type or kind of records.
    private static func content(of object: JSONValue, _ rest: ArraySlice<UInt8>) throws(AgentFault) -> Content? {
        let kind = ClusterRecord.Kind(rawValue: object.text(of: "kind")).flatMap { $0.subject == nil ? nil : $0 }
        let ranges = object["ranges"]?.array ?? []
        guard ranges.count <= DigestWalk.questionLimit else { throw .malformed }
        switch object.text(of: "type") {
        case "ask-report": return .askReport(known: object["known"]?.int32, wait: object.milliseconds(of: "wait"))
        case "same-report": return .sameReport
        case "same-ledger": return .sameLedger(try LedgerPage.Repetition(object))
        case "ask-reading": return .askReading
        case "report": return .report(HostReport(object))
        case "compare":
            let questions = try ranges.map(RecordDigest.Question.init)
            return kind.map { .compare($0, questions) }
        case "compared": return .compared(try ranges.map(RecordDigest.Answer.init))
        case "search":
            guard let limit = object["limit"]?.int32.map(Int.init), RecordSearch.limits.contains(limit) else {
                throw .malformed
            }
            guard let kind else { return nil }
            let search = RecordSearch(
                kind, text: object.text(of: "text"), isUser: object["user"] == .bool(true),
                after: object["after"]?.hash, limit: limit)
            return .search(search)
        case "found":
            var found = FoundRecords()
            found.packets = Array(rest)
            found.next = object["next"]?.hash
            found.isComplete = object["complete"] == .bool(true)
            found.hasFlagBits = object["bits"] == .bool(true)
            return .found(found)
        case "ask-changes":
            guard let reader = object["reader"]?.int32 else { throw .malformed }
            return .askChanges(reader: reader, next: object["next"]?.integer, wait: object.milliseconds(of: "wait"))
        case "changes": return .changes(try ChangePage(object, packets: rest))
        case "ask-ledger": return .askLedger(try LedgerRequest(object, bytes: rest))
        case "ledger": return .ledger(try LedgerPage(object, bytes: rest))
        case "ask-snapshot": return .askSnapshot(try SnapshotRequest(object))
        case "snapshot": return .snapshot(Array(rest))
        case "ask-site":
            return .askSite(
                method: object.text(of: "method"), target: object.text(of: "target"), type: object.text(of: "content"),
                body: Array(rest), wait: object.milliseconds(of: "wait"))
        case "site":
            guard let status = object["status"]?.int32, (100..<600).contains(status) else { throw .malformed }
            return .site(status: status, body: Array(rest))
        case "refusal": return .refusal(String(object.text(of: "reason").unicodeScalars.prefix(1000)))
        default: return nil
        }
    }
}

extension ChangePage {
    fileprivate var members: [(name: String, value: JSONValue)] {
        [
            ("run", .of(run)), ("first", .of(first)), ("now", .of(now)), ("more", .bool(hasMore)),
            ("changes", .array(changes.map { [.of($0.time), .of($0.packet.count)] })),
        ] + JSONValue.member("waited", milliseconds: waited)
    }

    fileprivate init(_ object: JSONValue, packets: ArraySlice<UInt8>) throws(AgentFault) {
        func number(_ value: JSONValue?) throws(AgentFault) -> Int64 {
            guard let number = value?.integer, Self.numbers.contains(number) else { throw .malformed }
            return number
        }
        guard let run = object["run"]?.int32, let items = object["changes"]?.array, items.count <= Self.changeLimit
        else { throw .malformed }
        self.init()
        self.run = run
        hasMore = object["more"] == .bool(true)
        first = try number(object["first"])
        now = try number(object["now"])
        waited = object.milliseconds(of: "waited")
        var rest = packets
        for item in items {
            guard let parts = item.array, parts.count == 2, case let length = Int(try number(parts[1])),
                length <= rest.count
            else { throw .malformed }
            changes.append(Change(time: try number(parts[0]), packet: Array(rest.prefix(length))))
            rest = rest.dropFirst(length)
        }
    }
}

extension RecordDigest.Question {
    fileprivate var json: JSONValue { [.of(hash: range.first), .of(range.depth), .of(hash: sum)] }

    fileprivate init(_ value: JSONValue) throws(AgentFault) {
        guard let parts = value.array, parts.count == 3, let first = parts[0].hash, let depth = parts[1].int32,
            (0...16).contains(depth), first << (4 * depth) == 0, let sum = parts[2].hash
        else { throw .malformed }
        self.init(range: RecordDigest.Range(first: first, depth: Int(depth)), sum: sum)
    }
}

extension RecordDigest.Entry {
    fileprivate var json: JSONValue {
        route == nil ? [.of(hash: hash), .string(name)] : [.of(hash: hash), .string(name), .of(hash: route)]
    }

    fileprivate init(_ value: JSONValue) throws(AgentFault) {
        let parts = value.array ?? []
        let route = parts.count == 3 ? parts[2].hash : nil
        guard parts.count == 2 || route != nil, let hash = parts[0].hash, let name = parts[1].string else {
            throw .malformed
        }
        self.init(hash: hash, name: name, route: route)
    }
}

extension RecordDigest.Answer {
    fileprivate var json: JSONValue {
        switch self {
        case .equal: .null
        case .parts(let sums): ["parts": .array(sums.map { .of(hash: $0) })]
        case .entries(let entries): ["records": .array(entries.map(\.json))]
        }
    }

    fileprivate init(_ value: JSONValue) throws(AgentFault) {
        if value == .null {
            self = .equal
        } else if let sums = value["parts"]?.array?.compactMap(\.hash), sums.count == 16 {
            self = .parts(sums)
        } else if let records = value["records"]?.array, records.count <= RecordDigest.entryLimit {
            self = .entries(try records.map(RecordDigest.Entry.init))
        } else {
            throw .malformed
        }
    }
}

extension JSONValue {
    /// Returns a hash as hexadecimal digits, because many readers of JSON round large numbers.
    static func of(hash: UInt64?) -> JSONValue { hash.map { .string(String($0, radix: 16)) } ?? .null }

    /// Returns a JSON member with a waiting time, or no member if the time is 0.
    static func member(_ name: String, milliseconds: Int32) -> [(name: String, value: JSONValue)] {
        milliseconds == 0 ? [] : [(name, .of(milliseconds))]
    }

    func milliseconds(of name: String) -> Int32 { min(max(self[name]?.int32 ?? 0, 0), AgentMessage.longestWait) }

    var hash: UInt64? { string.flatMap { UInt64($0, radix: 16) } }
}
