package import BINFormats
package import BINHealing

extension Repair {
    /// Returns the members of the JSON object.
    /// - Parameter restraint: the reason why the repair is not made.
    package func members(on node: Int32, isWritten: Bool, restraint: Restraint? = nil) -> [(
        name: String, value: JSONValue
    )] {
        let (name, witness) = justification.parts
        let head: [(name: String, value: JSONValue)] = [
            ("node", .of(node)), ("action", .string(action.rawValue)), ("reason", .string(reason.rawValue)),
            ("origin", origin.map { .of($0) } ?? .null), ("written", .bool(isWritten)),
        ]
        let verdict: [(name: String, value: JSONValue)] =
            restraint.map { [("restraint", .string($0.rawValue)), ("explanation", .string($0.phrase))] }
            ?? [("justification", .string(name)), ("witness", witness.map { .of($0) } ?? .null)]
        return head + subject.members + verdict
    }
}

extension Repair.Subject {
    package var members: [(name: String, value: JSONValue)] {
        [("kind", kind.rawValue), ("aor", aor), ("contact", contact), ("callid", callID), ("name", name)]
            .map { name, text in (name, text.map { .string($0) } ?? .null) }
    }
}
