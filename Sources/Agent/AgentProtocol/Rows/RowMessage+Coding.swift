import BINFormats
import ManagementProtocol

// The requests and answers about rows, as JSON (AG-21). They come from a peer, so each count and range is checked.

extension RowRequest {
    package var bytes: [UInt8] {
        let object: JSONValue =
            switch self {
            case .probe: ["ask": "probe"]
            case .sums(let bits, let age): ["ask": "sums", "bits": .of(bits), "age": .of(age)]
            case .page(let serial, let groups, let bits, let from):
                [
                    "ask": "page", "serial": .of(serial), "groups": .numbers(groups), "bits": .of(bits),
                    "from": .of(from),
                ]
            case .history(let ids, let age): ["ask": "history", "ids": .numbers(ids), "age": .of(age)]
            }
        return Array(object.text.utf8)
    }

    package init?(bytes: [UInt8]) {
        guard let object = try? JSONParser.parse(bytes) else { return nil }
        let bits = Int(object["bits"]?.int32 ?? 0)
        guard (0...RowSnapshot.bitLimit).contains(bits) else { return nil }
        switch object.text(of: "ask") {
        case "probe": self = .probe
        case "sums": self = .sums(bits: bits, age: object.count(of: "age"))
        case "page":
            let groups = Set(object.numbers(of: "groups").map(Int.init(clamping:))).sorted()
            guard groups.count <= Self.limits.groups else { return nil }
            self = .page(
                serial: object["serial"]?.int32 ?? 0, groups: groups, bits: bits, from: object["from"]?.integer ?? 0)
        case "history":
            guard case let ids = object.numbers(of: "ids"), ids.count <= Self.limits.ids else { return nil }
            self = .history(ids, age: object.count(of: "age"))
        default: return nil
        }
    }
}

extension RowAnswer {
    package var bytes: [UInt8] {
        let object: JSONValue =
            switch self {
            case .pending: ["answer": "pending"]
            case .obstacle(let reason): ["answer": "obstacle", "reason": .string(reason)]
            case .sums(let sums, let serial, let age, let cost):
                ["answer": "sums", "sums": .numbers(sums), "serial": .of(serial), "age": .of(age), "cost": .of(cost)]
            case .page(let page): ["answer": "page", "rows": .array(page.rows.map { Self.json($0, in: page) })]
            case .history(let rows): ["answer": "history", "rows": .array(rows.map(Self.json))]
            }
        return Array(object.text.utf8)
    }

    private static func json(_ row: SharedRow, in page: RowSnapshot) -> JSONValue {
        let numbers = [row.value, row.lifetime, row.isNumber ? 1 : 0] + (page.overwritten[row.id] ?? [])
        return .numbers([row.id] + numbers.map(Int64.init))
    }

    private static func json(_ history: RowHistory) -> JSONValue {
        [
            "change": .of(history.change.rawValue), "expired": history.hasExpired.map { .bool($0) } ?? .null,
            "name": history.name.map { .string($0) } ?? .null,
        ]
    }

    package init?(bytes: [UInt8]) {
        guard let object = try? JSONParser.parse(bytes) else { return nil }
        let items = object["rows"]?.array ?? []
        switch object.text(of: "answer") {
        case "pending": self = .pending
        case "obstacle": self = .obstacle(String(object.text(of: "reason").unicodeScalars.prefix(300)))
        case "sums":
            self = .sums(
                object.numbers(of: "sums"), serial: object["serial"]?.int32 ?? 0, age: object.count(of: "age"),
                cost: object.count(of: "cost"))
        case "page":
            guard items.count <= RowSnapshot.pageSize, let page = Self.page(items) else { return nil }
            self = .page(page)
        case "history": self = .history(items.map(Self.history))
        default: return nil
        }
    }

    private static func page(_ items: [JSONValue]) -> RowSnapshot? {
        var rows: [SharedRow] = []
        var overwritten: [Int64: [Int32]] = [:]
        for item in items {
            let numbers = (item.array ?? []).dropFirst().compactMap(\.int32)
            guard let id = item.array?.first?.integer, id > rows.last?.id ?? -1, numbers.count >= 3 else { return nil }
            rows.append(SharedRow(id: id, value: numbers[0], lifetime: numbers[1], isNumber: numbers[2] == 1))
            if numbers.count > 3 { overwritten[id] = Array(numbers[3...].prefix(RowJournal.overwrittenLimit)) }
        }
        var page = RowSnapshot(rows)
        page.overwritten = overwritten
        return page
    }

    private static func history(_ item: JSONValue) -> RowHistory {
        var history = RowHistory()
        history.change = RowHistory.Change(rawValue: Int(item.count(of: "change"))) ?? .none
        if case .bool(let hasExpired)? = item["expired"] { history.hasExpired = hasExpired }
        history.name = item["name"]?.string.map { String($0.unicodeScalars.prefix(RowHistory.nameLength)) }
        return history
    }
}

extension JSONValue {
    fileprivate static func numbers(_ numbers: [some BinaryInteger]) -> JSONValue { .array(numbers.map { .of($0) }) }

    fileprivate func numbers(of name: String) -> [Int64] { (self[name]?.array ?? []).compactMap(\.integer) }

    fileprivate func count(of name: String) -> Int32 { max(self[name]?.int32 ?? 0, 0) }
}
