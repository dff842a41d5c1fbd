import BINFormats
import BINMessages
import ManagementProtocol
import ServerFacts

// The settings within the examination of a server (AG-21).

extension ServerSettings {
    var json: JSONValue {
        [
            "file": .string(file), "values": .sorted(values.mapValues(JSONValue.texts)),
            "unknown": .texts(unknown.sorted()), "gaps": .texts(gaps), "newer": .bool(isNewer),
            "hidden": .texts(hidden.sorted()), "release": release.map { .string("\($0)") } ?? .null,
        ]
    }

    init(json object: JSONValue) {
        var settings = ServerSettings(file: object.text(of: "file"))
        for (key, values) in object.members(of: "values").sorted(by: { $0.key < $1.key }) {
            for value in values.boundedTexts { settings.add(value, to: key) }
        }
        for key in object.texts(of: "unknown") { settings.add(nil, to: key) }
        for gap in object.texts(of: "gaps") { settings.addGap(gap, hiding: []) }
        settings.hide(Set(object.texts(of: "hidden")))
        settings.isNewer = object["newer"] == .bool(true)
        settings.release = Release(object.text(of: "release"))
        self = settings.withoutSecrets
    }
}
