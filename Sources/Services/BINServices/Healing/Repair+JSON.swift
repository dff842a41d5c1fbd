package import BINFormats
package import BINHealing

extension Repair {
    /// Returns the members of the JSON object.
    package func members(on node: Int32, isWritten: Bool) -> [(name: String, value: JSONValue)] {
        [
            ("node", .of(node)), ("action", .string(action.rawValue)), ("reason", .string(reason.rawValue)),
            ("origin", origin.map { .of($0) } ?? .null), ("written", .bool(isWritten)),
        ] + subject.members
    }
}

extension Repair.Subject {
    package var members: [(name: String, value: JSONValue)] {
        [("kind", kind.rawValue), ("aor", aor), ("contact", contact), ("callid", callID), ("name", name)]
            .map { name, text in (name, text.map { .string($0) } ?? .null) }
    }
}
