/// The result of the `fields` function that a `Codable` type gets by default.
public struct CodableFields: Sendable {}

extension CustomFields where Self: Codable {
    /// Creates a value whose fields are empty or zero.
    public init() {
        guard let blank = CodablePlan.of(Self.self).blank as? Self else {
            preconditionFailure("\(Self.self) needs an init() of its own, because init(from:) refuses empty values")
        }
        self = blank
    }

    /// Declares the properties in the order in which `Codable` visits them, which is that of the source code.
    @discardableResult
    public mutating func fields(_ coder: inout FieldCoder) -> CodableFields {
        if coder.isWriting {
            coder.putFields(of: self, by: .of(Self.self), in: "encode(to:)")
        } else {
            do { self = try coder.takeFields(ofCodable: Self.self) } catch {}
        }
        return CodableFields()
    }
}

extension FieldCoder {
    /// Reads or lists the fields of a type whose `fields` function is the default one.
    @usableFromInline
    mutating func takeFields<Value: CustomFields>(ofCodable _: Value.Type) throws(CodingStopped) -> Value {
        guard let plan = CodablePlan.of(structure: Value.self) else { throw CodingStopped() }
        func open<Same: Codable>(_: Same.Type) throws(CodingStopped) -> Value {
            _identityCast(try takeFields(of: Same.self, by: plan, in: "init(from:)"), to: Value.self)
        }
        return try open(plan.type)
    }

    /// Writes a `Codable` value as one field.
    mutating func put<Value: Codable>(_ name: StaticString, codable value: Value) {
        nest(name, canGrow: false) { $0.putFields(of: value, by: .of(Value.self), in: name) }
    }

    /// Reads or lists a `Codable` value as one field.
    mutating func take<Value: Codable>(_ name: StaticString, codable _: Value.Type) throws(CodingStopped) -> Value {
        let plan = CodablePlan.of(Value.self)
        if let mistake = plan.mistake {
            refuse("in '\(name)', \(mistake)")
            throw CodingStopped()
        }
        guard isListing, plan.isSingleField else {
            return try nest(name, canGrow: false) { coder throws(CodingStopped) in
                try coder.takeFields(of: Value.self, by: plan, in: name)
            }
        }
        // The only field gets the name, without a group around it.
        if descend() {
            list(plan, as: name)
            ascend()
        }
        throw CodingStopped()
    }

    fileprivate mutating func putFields(of value: some Encodable, by plan: CodablePlan, in name: StaticString) {
        if let mistake = plan.mistake {
            refuse(mistake)
        } else {
            CodableWriter.write(value, by: plan, in: name, with: &self)
        }
    }

    private mutating func takeFields<Value: Decodable>(of _: Value.Type, by plan: CodablePlan, in name: StaticString)
        throws(CodingStopped) -> Value
    {
        if let mistake = plan.mistake { refuse(mistake) }
        if isListing { list(plan, as: nil) }
        guard isReading else { throw CodingStopped() }
        return try CodableReader.read(Value.self, by: plan, in: name, with: &self)
    }

    private mutating func list(_ plan: CodablePlan, as name: StaticString?) {
        guard plan.isEnum else { return list(plan.cases[0].slots, as: name) }
        declare("\(name ?? CodablePlan.caseField)", .text)
        for variant in plan.cases where !variant.slots.isEmpty && isListing {
            let first = declarations.count
            list(variant.slots, as: nil)
            let fields = removeDeclarations(from: first)
            declare("\(CodablePlan.caseField)", .textCondition(.equals(variant.name), fields))
        }
    }

    private mutating func list(_ slots: [CodablePlan.Slot], as name: StaticString?) {
        func open<Value>(_: Value.Type, _ name: StaticString, isOptional: Bool) {
            if isOptional { list(name, .optional, of: Value.self) } else { list(name, Value.self) }
        }
        for slot in slots { open(slot.type, name ?? slot.name, isOptional: slot.isOptional) }
    }
}
