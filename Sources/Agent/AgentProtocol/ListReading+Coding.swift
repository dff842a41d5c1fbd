import BINFormats
import ManagementProtocol

// A list within the examination of a server (AG-21).

extension ListReading {
    /// The number of bytes up to which the rows of a list are sent one by one.
    private static let sizeLimit = 2000

    var json: JSONValue {
        let isLong = rows.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count + 8 } > Self.sizeLimit
        let sent = isLong ? folded : self
        return [
            "rows": .sorted(sent.rows.mapValues { .string($0) }), "folded": .bool(sent.isFolded),
            "local": .bool(sent.mayBeLocal), "obstacle": sent.obstacle.map { .string($0) } ?? .null,
            "unshared": .bool(isUnshared), "verdict": verdict?.json ?? .null,
        ]
    }

    init(json object: JSONValue) {
        self.init(obstacle: object["obstacle"]?.string)
        rows = object.members(of: "rows").compactMapValues(\.string)
        isFolded = object["folded"] == .bool(true)
        mayBeLocal = object["local"] == .bool(true)
        isUnshared = object["unshared"] == .bool(true)
        if let item = object["verdict"], case .object = item { verdict = RowVerdict(json: item) }
    }
}

extension RowVerdict {
    fileprivate var json: JSONValue {
        let peers = peers.map { node, outcome -> (String, JSONValue) in
            switch outcome {
            case .equal: ("\(node)", ["equal": .bool(true)])
            case .open(let reason): ("\(node)", ["obstacle": .string(reason)])
            case .different(let rows, let count):
                ("\(node)", ["rows": .array(rows.map { .texts([$0.name, $0.own, $0.other]) }), "count": .of(count)])
            }
        }
        return [
            "peers": .sorted(Dictionary(uniqueKeysWithValues: peers)),
            "obstacle": obstacle.map { .string($0) } ?? .null,
        ]
    }

    fileprivate init(json object: JSONValue) {
        self.init()
        obstacle = object["obstacle"]?.string
        for (name, item) in object.members(of: "peers") {
            guard let node = Int32(name) else { continue }
            let rows = (item["rows"]?.array ?? []).prefix(Self.exampleLimit).map(\.boundedTexts).filter {
                $0.count == 3
            }
            if !rows.isEmpty {
                let count = max(Int(item["count"]?.int32 ?? 0), rows.count)
                peers[node] = .different(rows.map { Row(name: $0[0], own: $0[1], other: $0[2]) }, count: count)
            } else {
                peers[node] = item["equal"] == .bool(true) ? .equal : .open(item.text(of: "obstacle"))
            }
        }
    }
}
