import BINFormats
import BINHealing
import ManagementProtocol

// The member `testimony` of the message `ledger` (HE-35).

extension Testimony {
    var json: JSONValue {
        let checks = checks.sorted { $0.key.rawValue < $1.key.rawValue }.map { kind, check -> JSONValue in
            let lacks = check.lacks.sorted { $0.key < $1.key }.map { JSONValue.array([.of($0), Self.json($1)]) }
            return .array([.of(Int(kind.rawValue)), .of(check.time), .of(check.needed), .array(lacks)])
        }
        let tenures = tenures.sorted { $0.key < $1.key }.map { JSONValue.array([.string($0), Self.json($1)]) }
        return [
            "gap": .of(gaps.latest), "blind": .of(gaps.blind), "checks": .array(checks), "tenures": .array(tenures),
            "addresses": hasAddresses.map { .bool($0) } ?? .null, "age": .of(serverAge),
            "outage": outage.map(Self.json) ?? .null, "writes": .bool(writes), "answers": .bool(answers),
            "corrected": .of(correctedAt), "obeys": .bool(obeys), "disabled": .array(disabled.map(Self.json)),
            "unlogged": .array(unlogged.map { Int($0.rawValue) }.sorted().map { .of($0) }),
        ]
    }

    init(_ object: JSONValue) throws(AgentFault) {
        self.init()
        gaps = LogGaps(latest: try Self.time(object["gap"]), blind: try Self.time(object["blind"]))
        serverAge = try Self.time(object["age"])
        writes = object["writes"] != .bool(false)
        obeys = object["obeys"] == .bool(true)
        answers = object["answers"] == .bool(true)
        if let value = object["disabled"] {
            for row in try Self.rows(value, width: 2, limit: Self.disabledLimit) {
                disabled.append(try Self.period(.array(row)))
            }
        }
        if let value = object["corrected"] { correctedAt = try Self.time(value) }
        if let kinds = object["unlogged"]?.array {
            unlogged = Set(
                kinds.compactMap { $0.integer.flatMap(UInt8.init(exactly:)).flatMap(RecordVersion.Kind.init) })
        }
        if case .bool(let value)? = object["addresses"] { hasAddresses = value }
        if let value = object["outage"], value != .null { outage = try Self.period(value) }
        for row in try Self.rows(object["tenures"], width: 2, limit: LedgerPage.tagLimit) {
            tenures[row[0].string ?? ""] = try Self.period(row[1])
        }
        for row in try Self.rows(object["checks"], width: 4, limit: 32) {
            // A later version may heal further kinds.
            guard let kind = row[0].integer.flatMap(UInt8.init(exactly:)).flatMap(RecordVersion.Kind.init) else {
                continue
            }
            var check = SnapshotCheck()
            check.time = try Self.time(row[1])
            check.needed = try Self.time(row[2])
            for lack in try Self.rows(row[3], width: 2, limit: SnapshotCheck.originLimit) {
                check.lacks[lack[0].int32 ?? 0] = try Self.period(lack[1])
            }
            checks[kind] = check
        }
    }

    private static func json(_ period: ClosedRange<ClusterTime>) -> JSONValue {
        .array([.of(period.lowerBound), .of(period.upperBound)])
    }

    private static func time(_ value: JSONValue?) throws(AgentFault) -> ClusterTime {
        guard let time = value?.integer, LedgerPage.numbers.contains(time) else { throw .malformed }
        return time
    }

    private static func period(_ value: JSONValue) throws(AgentFault) -> ClosedRange<ClusterTime> {
        let start = try time(value.array?.first)
        return start...max(start, try time(value.array?.last))
    }

    private static func rows(_ value: JSONValue?, width: Int, limit: Int) throws(AgentFault) -> [[JSONValue]] {
        guard let rows = value?.array?.map({ $0.array ?? [] }), rows.count <= limit,
            rows.allSatisfy({ $0.count >= width })
        else { throw .malformed }
        return rows
    }
}
