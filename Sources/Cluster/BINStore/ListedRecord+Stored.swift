package import BINFormats
import BINMessages
import BINWire

extension ListedRecord {
    /// The fields of a stored JSON object that listings show and filters can search.
    private static let known: [(name: StaticString, kind: FieldNode.Kind, meaning: Meaning)] = [
        ("aor", .text, .plain), ("contact", .text, .uri), ("contactId", .value64, .contactID),
        ("callid", .text, .plain), ("cseq", .integer, .plain), ("expires", .integer, .unixTime),
        ("userAgent", .text, .plain), ("sock", .text, .plain), ("fromUri", .text, .uri), ("toUri", .text, .uri),
        ("state", .integer, .dialogState), ("startTs", .integer, .unixTime), ("timeout", .integer, .unixTime),
        ("id", .value64, .contactID),
    ]

    /// The fields that are stored as a text only if they cannot be read as a list or an object.
    private static let structured: [(name: StaticString, meaning: Meaning)] = [
        ("kv", .keyValues), ("vars", .typedVariables), ("profiles", .typedProfiles),
    ]

    /// Parses the JSON object that a mirror stored. Returns nil if `text` is not a JSON object with members.
    package init?(json text: String) {
        guard let object = try? JSONParser.parse(Array(text.utf8)), case .object(let members) = object, !members.isEmpty
        else { return nil }
        self.init()
        // Another program may have written the object with spaces and line breaks.
        json = Array(object.text.utf8)
        for (name, kind, meaning) in ListedRecord.known {
            if kind == .text, let text = object[name.description]?.string {
                append(name, text, meaning)
            } else if kind != .text, let value = object[name.description]?.bits64 {
                append(name, value, meaning)
            }
        }
        for (name, meaning) in ListedRecord.structured {
            if let text = object[name.description]?.bytes { append(name, String(wire: text), meaning) }
        }
    }

    #if SQLite
        init(_ dialog: StoredDialog) {
            self.init()
            append("callid", dialog.callID)
            append("fromTag", dialog.fromTag)
            append("toTag", dialog.toTag)
            append("fromUri", dialog.fromURI, .uri)
            append("toUri", dialog.toURI, .uri)
            append("hId", Int64(Int32(truncatingIfNeeded: dialog.id)))
            append("startTs", Int64(dialog.startTime), .unixTime)
            append("state", Int64(dialog.state), .dialogState)
            append("vars", dialog.variables, .typedVariables)
            append("profiles", dialog.profiles, .typedProfiles)
            append("timeout", Int64(dialog.timeout), .unixTime)
            append("id", Int64(bitPattern: dialog.id), .contactID)
        }
    #endif
}
