import BINFormats
import ManagementProtocol
import ServerFacts

// The examination of a server within a report (AG-21).

extension ServerExamination {
    var json: JSONValue {
        [
            "number": .of(number), "memory": memory.map { [.of($0.total), .of($0.free)] } ?? .null,
            "age": age.map { .of($0) } ?? .null, "syncs": .sorted(syncReports.mapValues { .string($0) }),
            "absent": .texts(absentModules.sorted()), "lists": .sorted(lists.mapValues(\.json)),
            "settings": settings?.withoutSecrets.json ?? .null,
            "settingsObstacle": .string(settingsObstacle),
            "trunks": .sorted(unregisteredTrunks.mapValues { .string($0) }),
            "held": holdings.map { [.of($0.contacts), .of($0.dialogs)] } ?? .null, "sockets": .texts(sockets.sorted()),
            "load": load.map { [.of($0.messages), .of($0.waitingBytes), .texts($0.saturated.sorted())] } ?? .null,
            "waiting": .sorted((load?.waiting ?? [:]).mapValues { .of($0) }),
            "working": .texts((load?.working ?? []).sorted()),
            "pings": pingsPhones.map { .bool($0) } ?? .null,
            "localBinds": localBindsOnly.map { .array($0.sorted().map { .of($0) }) } ?? .null,
        ]
    }

    init(_ object: JSONValue) {
        self.init()
        let sizes = object["memory"]?.array ?? []
        number = object["number"]?.int32 ?? 0
        age = object["age"]?.int32
        memory = Memory(total: sizes.first?.integer, free: sizes.last?.integer)
        syncReports = object.members(of: "syncs").compactMapValues(\.string)
        unregisteredTrunks = object.members(of: "trunks").compactMapValues(\.string)
        sockets = Set(object.texts(of: "sockets"))
        if let counts = object["held"]?.array?.compactMap(\.int32), counts.count == 2 {
            holdings = Holdings(contacts: counts[0], dialogs: counts[1])
        }
        if let parts = object["load"]?.array, parts.count >= 3, let messages = parts[0].integer {
            load = WorkerLoad(
                saturated: Set(parts[2].boundedTexts), waitingBytes: parts[1].integer ?? 0,
                waiting: object.members(of: "waiting").compactMapValues(\.integer), messages: messages)
            load?.working = Set(object.texts(of: "working"))
        }
        if case .bool(let pings)? = object["pings"] { pingsPhones = pings }
        localBindsOnly = object["localBinds"]?.array.map { Set($0.prefix(2).compactMap(\.int32)) }
        absentModules = Set(object.texts(of: "absent"))
        lists = object.members(of: "lists").mapValues(ListReading.init(json:))
        if let item = object["settings"], case .object = item { settings = ServerSettings(json: item) }
        settingsObstacle = object.text(of: "settingsObstacle")
    }
}
