/// Finds the fields of a `Codable` type, by giving empty values to its `init(from:)`.
final class CodableSurvey: FieldSupply {
    private var asked: [(key: String, type: any Decodable.Type, isOptional: Bool)] = []
    /// The key that was last tested for nil.
    private var optionalKey: String?
    private let caseIndex: Int
    private let outer: [ObjectIdentifier]
    /// The cases, if the type is an enum.
    private(set) var caseNames: [String] = []
    /// The decoded value; nil if the type has refused the empty fields. The writer notices if some are then missing.
    private(set) var result: Any?
    private(set) var mistake: String?

    /// - Parameter caseIndex: the case to decode, if the type is an enum.
    init<Value: Codable>(_: Value.Type, caseIndex: Int, inside outer: [ObjectIdentifier]) {
        self.caseIndex = caseIndex
        self.outer = outer + [ObjectIdentifier(Value.self)]
        result = try? Value(from: self)
    }

    func slots(inCase caseName: String) -> [CodablePlan.Slot] {
        asked.map { key, type, isOptional in
            // Swift numbers associated values without labels. A single one is named after its case.
            let name = key.isEmpty ? "value" : key == "_0" && asked.count == 1 ? caseName : key
            return CodablePlan.Slot(key: key, name: StaticString(interning: name), type: type, isOptional: isOptional)
        }
    }

    func isAbsent(_ key: String) -> Bool {
        optionalKey = key
        return false
    }

    func take<Value: Decodable>(_: Value.Type, _ key: String) throws -> Value {
        guard asked.count < SchemaLimits.fields else { throw refuse("it has more than \(SchemaLimits.fields) fields") }
        asked.append((key, Value.self, optionalKey.take() == key))
        if let blank = blank(of: Value.self, inside: outer) { return blank }
        if let cause = TypeFacts.of(Value.self).plan?.mistake { throw refuse("in '\(key)', \(cause)") }
        throw refuse("'\(key)' has the type \(Value.self), which contains itself or refuses empty values")
    }

    func caseKey<Key: CodingKey>(_: Key.Type) -> Key? {
        let keys = Array(PlainEnum<Key>())
        if keys.isEmpty { _ = refuse("its init(from:) takes keys that are known only at run time") }
        caseNames = keys.map(\.stringValue)
        return keys.dropFirst(caseIndex).first
    }

    func refuse(_ cause: String) -> any Error {
        mistake = mistake ?? cause
        return CodingStopped()
    }

    /// Returns any value of a type; nil if none can be made.
    private func blank<Value>(of _: Value.Type, inside outer: [ObjectIdentifier]) -> Value? {
        guard !outer.contains(ObjectIdentifier(Value.self)) else { return nil }
        let inner = outer + [ObjectIdentifier(Value.self)]
        func converted<Same: FieldConvertible>(_: Same.Type) -> Any? {
            blank(of: Same.FieldValue.self, inside: inner).flatMap { try? Same(fieldValue: $0) }
        }
        func raw<Same: RawRepresentable>(_: Same.Type) -> Any? {
            PlainEnum<Same>().first ?? blank(of: Same.RawValue.self, inside: inner).flatMap(Same.init(rawValue:))
        }
        func structure<Same: CustomFields>(_: Same.Type) -> Any? {
            Same.Declaration.self == CodableFields.self ? nil : Same()
        }
        let own: Any? =
            switch TypeFacts.of(Value.self).route {
            case .builtIn(let type): type.blank
            case .structure(let type): structure(type)
            case .converted(let type): converted(type)
            case .raw(let type): raw(type)
            case .codable, .unsupported: nil
            }
        guard let found = own ?? CodablePlan.of(structure: Value.self, inside: outer)?.blank else { return nil }
        return found as? Value
    }
}
