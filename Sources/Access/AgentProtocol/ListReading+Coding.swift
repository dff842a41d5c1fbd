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
        ]
    }

    init(json object: JSONValue) {
        self.init(obstacle: object["obstacle"]?.string)
        rows = object.members(of: "rows").compactMapValues(\.string)
        isFolded = object["folded"] == .bool(true)
        mayBeLocal = object["local"] == .bool(true)
    }
}
