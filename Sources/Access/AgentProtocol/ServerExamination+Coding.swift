import BINFormats
import BINMessages
import ManagementProtocol
import ServerFacts

// The examination of a server within a report (AG-21).

extension ServerExamination {
    /// The largest number of names that are read in each object or list.
    private static let limit = 256
    /// The number of bytes up to which the rows of a list are sent one by one.
    private static let listSize = 2000

    var json: JSONValue {
        let lists = lists.mapValues { reading -> JSONValue in
            let isLong = reading.rows.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count + 8 } > Self.listSize
            let sent = isLong ? reading.folded : reading
            return [
                "rows": .sorted(sent.rows.mapValues { .string($0) }), "folded": .bool(sent.isFolded),
                "local": .bool(sent.mayBeLocal), "obstacle": sent.obstacle.map { .string($0) } ?? .null,
            ]
        }
        return [
            "number": .of(number), "memory": memory.map { [.of($0.total), .of($0.free)] } ?? .null,
            "age": age.map { .of($0) } ?? .null, "syncs": .sorted(syncReports.mapValues { .string($0) }),
            "absent": .texts(absentModules.sorted()), "lists": .sorted(lists),
            "settings": settings.map { Self.json($0.withoutSecrets) } ?? .null,
            "settingsObstacle": .string(settingsObstacle),
            "trunks": .sorted(unregisteredTrunks.mapValues { .string($0) }),
        ]
    }

    init(_ object: JSONValue) {
        self.init()
        let sizes = object["memory"]?.array ?? []
        number = object["number"]?.int32 ?? 0
        age = object["age"]?.int32
        memory = Memory(total: sizes.first?.integer, free: sizes.last?.integer)
        syncReports = Self.members(object["syncs"]).compactMapValues(\.string)
        unregisteredTrunks = Self.members(object["trunks"]).compactMapValues(\.string)
        absentModules = Set(Self.texts(object["absent"]))
        lists = Self.members(object["lists"]).mapValues { item in
            var reading = ListReading(obstacle: item["obstacle"]?.string)
            reading.rows = Self.members(item["rows"]).compactMapValues(\.string)
            reading.isFolded = item["folded"] == .bool(true)
            reading.mayBeLocal = item["local"] == .bool(true)
            return reading
        }
        if let item = object["settings"], case .object = item { settings = Self.settings(item) }
        settingsObstacle = object.text(of: "settingsObstacle")
    }

    private static func json(_ settings: ServerSettings) -> JSONValue {
        [
            "file": .string(settings.file), "values": .sorted(settings.values.mapValues(JSONValue.texts)),
            "unknown": .texts(settings.unknown.sorted()), "gaps": .texts(settings.gaps),
            "newer": .bool(settings.isNewer),
            "release": settings.release.map { .string("\($0)") } ?? .null,
        ]
    }

    private static func settings(_ object: JSONValue) -> ServerSettings {
        var settings = ServerSettings(file: object.text(of: "file"))
        for (key, values) in members(object["values"]).sorted(by: { $0.key < $1.key }) {
            for value in texts(values) { settings.add(value, to: key) }
        }
        for key in texts(object["unknown"]) { settings.add(nil, to: key) }
        for gap in texts(object["gaps"]) { settings.addGap(gap) }
        settings.isNewer = object["newer"] == .bool(true)
        settings.release = Release(object.text(of: "release"))
        return settings.withoutSecrets
    }

    private static func members(_ value: JSONValue?) -> [String: JSONValue] {
        guard case .object(let members)? = value else { return [:] }
        return Dictionary(members.prefix(limit).map { ($0, $1) }) { first, _ in first }
    }

    private static func texts(_ value: JSONValue?) -> [String] {
        (value?.array ?? []).prefix(limit).compactMap(\.string)
    }
}

extension JSONValue {
    fileprivate static func sorted(_ members: [String: JSONValue]) -> JSONValue {
        .object(members.sorted { $0.key < $1.key }.map { ($0, $1) })
    }

    fileprivate static func texts(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }
}
