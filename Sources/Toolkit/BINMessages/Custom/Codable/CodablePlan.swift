/// The fields of a `Codable` type, in the order in which its `init(from:)` asks for them (UM-16, UM-17).
///
/// It never changes, so threads can share it. The compiler cannot check that for the types and the blank value.
final class CodablePlan: @unchecked Sendable {
    struct Slot {
        /// The text of the coding key; empty for a single value.
        let key: String
        let name: StaticString
        let type: any Decodable.Type
        let isOptional: Bool
    }

    /// A case of an enum. A struct has one, without a name.
    struct Case {
        let name: String
        let slots: [Slot]
    }

    /// The field with the name of an enum's case.
    static let caseField: StaticString = "case"

    let type: any Codable.Type
    let cases: [Case]
    let isEnum: Bool
    /// Whether the type is a wrapper of one value, or an enum without associated values.
    let isSingleField: Bool
    /// A value with empty fields; nil if the type refuses those.
    let blank: Any?
    /// The reason why the type cannot be sent.
    let mistake: String?

    /// - Parameter outer: the types whose plans wait for this one.
    static func of<Value: Codable>(_: Value.Type, inside outer: [ObjectIdentifier] = []) -> CodablePlan {
        let facts = TypeFacts.of(Value.self)
        return facts.plan ?? facts.store(CodablePlan(Value.self, inside: outer))
    }

    /// Returns nil for a type that is not `Codable`.
    static func of<Value>(structure _: Value.Type, inside outer: [ObjectIdentifier] = []) -> CodablePlan? {
        TypeFacts.of(Value.self).plan ?? (Value.self as? any Codable.Type).map { of($0, inside: outer) }
    }

    private init<Value: Codable>(_: Value.Type, inside outer: [ObjectIdentifier]) {
        let first = CodableSurvey(Value.self, caseIndex: 0, inside: outer)
        let others = first.caseNames.indices.dropFirst().map { CodableSurvey(Value.self, caseIndex: $0, inside: outer) }
        let surveys = [first] + others
        type = Value.self
        isEnum = !first.caseNames.isEmpty
        cases = zip(isEnum ? first.caseNames : [""], surveys).map { Case(name: $0, slots: $1.slots(inCase: $0)) }
        isSingleField = isEnum ? cases.allSatisfy(\.slots.isEmpty) : cases[0].slots.map(\.key) == [""]
        blank = surveys.lazy.compactMap(\.result).first
        mistake = surveys.lazy.compactMap(\.mistake).first.map { "\(Value.self) cannot be sent: \($0)" }
    }
}
