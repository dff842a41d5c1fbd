import BINFormats
import BINHealing
import BINMessages
import ManagementProtocol

// The messages `ask-ledger`, `ledger` (HE-9) and `same-ledger` (HE-43).

extension LedgerRequest {
    var members: [(name: String, value: JSONValue)] {
        var members: [(name: String, value: JSONValue)] = [
            ("reader", .of(reader)), ("now", .of(now)), ("run", .of(run)), ("next", .of(next)),
            ("announcement", .of(announcement)), ("nextCount", .of(nextCount)),
        ]
        if !heard.isEmpty { members.append(("heard", .array(heard.sorted().map { .of($0) }))) }
        if let cluster { members.append(("cluster", .of(cluster))) }
        if let known { members.append(("known", .of(known))) }
        return members + JSONValue.member("wait", milliseconds: wait)
    }

    init(_ object: JSONValue, bytes: ArraySlice<UInt8>) throws(AgentFault) {
        guard let reader = object["reader"]?.int32, let run = object["run"]?.int32, let next = object["next"]?.integer,
            let now = object["now"]?.integer, LedgerPage.numbers.contains(now)
        else { throw .malformed }
        self.init(reader: reader)
        self.now = now
        nextCount = object["nextCount"]?.integer ?? 0
        self.run = run
        self.next = next
        announcement = object["announcement"]?.int32 ?? 0
        heard = Set((object["heard"]?.array ?? []).prefix(Int(ClustererLimits.nodes)).compactMap(\.int32))
        wait = object.milliseconds(of: "wait")
        cluster = object["cluster"]?.int32
        known = object["known"]?.integer
        claims = Array(bytes)
    }
}

extension LedgerPage.Repetition {
    var members: [(name: String, value: JSONValue)] {
        [("now", .of(now)), ("nextCount", .of(nextCount))] + JSONValue.member("waited", milliseconds: waited)
    }

    init(_ object: JSONValue) throws(AgentFault) {
        guard let now = object["now"]?.integer, let nextCount = object["nextCount"]?.integer else { throw .malformed }
        self.init(now: now, nextCount: nextCount, waited: object.milliseconds(of: "waited"))
    }
}

extension LedgerPage {
    /// The members that all readers take for false, 0 or empty if they are absent.
    private static let optional: Set = [
        "more", "announcement", "holds", "drains", "nextCount", "stopped", "taken",
        "waited", "disabled", "true", "false",
    ]

    var members: [(name: String, value: JSONValue)] {
        let empty: [JSONValue] = [.bool(false), .of(0), .array([])]
        return allMembers.filter { !Self.optional.contains($0.name) || !empty.contains($0.value) }
    }

    private var allMembers: [(name: String, value: JSONValue)] {
        [
            ("release", .string("\(release)")), ("run", .of(run)), ("next", .of(next)), ("more", .bool(hasMore)),
            ("now", .of(now)), ("listening", .bool(isListening)), ("gaps", .of(gaps)),
            ("path", .string(link.path.rawValue)), ("breaks", .of(link.breaks)), ("announcement", .of(announcement)),
            ("announcements", .array(announcements.map { .of($0.count) })),
            ("holds", .bool(link.holdsPackets)), ("drains", .of(link.drains)), ("nextCount", .of(nextCount)),
            ("counts", .array(counts.map { .of($0.count) })),
            ("stopped", .bool(isStopped)), ("listenedFor", .of(listenedFor)),
            ("taken", .array(takenTags.sorted { $0.key < $1.key }.map { .array([.string($0), .of($1)]) })),
            ("testimony", testimony.json), ("waited", .of(waited)), ("disabled", .bool(link.isDisabled)),
            ("true", numbers(answered: true)), ("false", numbers(answered: false)),
        ]
    }

    private func numbers(answered isTrue: Bool) -> JSONValue {
        .array(answers.filter { $1 == isTrue }.keys.sorted().map { .of($0) })
    }

    var bytes: [UInt8] { (announcements + counts).joined() + entries }

    init(_ object: JSONValue, bytes: ArraySlice<UInt8>) throws(AgentFault) {
        guard let release = Release(object.text(of: "release")), let run = object["run"]?.int32,
            let next = object["next"]?.integer, let now = object["now"]?.integer,
            [next, now].allSatisfy(Self.numbers.contains), let gaps = object["gaps"]?.int32,
            let path = ServerLink.Path(rawValue: object.text(of: "path")), let breaks = object["breaks"]?.int32
        else { throw .malformed }
        self.init(release: release)
        self.run = run
        self.next = next
        self.now = now
        self.gaps = gaps
        hasMore = object["more"] == .bool(true)
        isListening = object["listening"] == .bool(true)
        link = ServerLink(path, breaks: breaks)
        announcement = object["announcement"]?.int32 ?? 0
        isStopped = object["stopped"] == .bool(true)
        link.holdsPackets = object["holds"] == .bool(true)
        link.drains = object["drains"]?.int32 ?? 0
        link.isDisabled = object["disabled"] == .bool(true)
        for isTrue in [true, false] {
            for number in (object["\(isTrue)"]?.array ?? []).prefix(Self.answerLimit).compactMap(\.int32) {
                answers[number] = isTrue
            }
        }
        waited = object.milliseconds(of: "waited")
        nextCount = object["nextCount"]?.integer ?? 0
        listenedFor = object["listenedFor"]?.integer.flatMap { Self.numbers.contains($0) ? $0 : nil } ?? 0
        for pair in (object["taken"]?.array ?? []).prefix(Self.tagLimit).compactMap(\.array) where pair.count == 2 {
            guard let tag = pair[0].string, let time = pair[1].integer, Self.numbers.contains(time) else { continue }
            takenTags[tag] = time
        }
        if let value = object["testimony"], value != .null { testimony = try Testimony(value) }
        var rest = bytes
        announcements = try Self.packets(object["announcements"], atMost: 2, from: &rest)
        counts = try Self.packets(object["counts"], atMost: Self.countLimit, from: &rest)
        entries = Array(rest)
    }

    private static func packets(_ lengths: JSONValue?, atMost limit: Int, from rest: inout ArraySlice<UInt8>)
        throws(AgentFault) -> [[UInt8]]
    {
        guard let lengths = lengths?.array, lengths.count <= limit else { throw .malformed }
        var packets: [[UInt8]] = []
        for length in lengths {
            guard let length = length.int32.map(Int.init), (0...rest.count).contains(length) else { throw .malformed }
            packets.append(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return packets
    }
}
