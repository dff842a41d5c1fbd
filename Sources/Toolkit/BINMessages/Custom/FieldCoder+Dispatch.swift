// Enums and structs of users need no further conformance inside arrays, optionals and dictionaries. The encoding of an
// element is therefore found by casts of its type. The functions are inlinable, so that the compiler can resolve the casts.

extension FieldCoder {
    /// Declares an optional value of any type that a field can have.
    @inlinable
    public mutating func field<Wrapped>(_ name: StaticString, _ value: inout Wrapped?) { container(name, &value) }

    /// Declares a list of any type that a field can have, including other lists.
    @inlinable @_disfavoredOverload
    public mutating func field<Element>(_ name: StaticString, _ values: inout [Element]) { container(name, &values) }

    /// Declares a dictionary of any types that a field can have. Equal dictionaries give the same bytes.
    @inlinable
    public mutating func field<Key, Value>(_ name: StaticString, _ values: inout [Key: Value]) {
        container(name, &values)
    }

    /// Declares an enum, which is sent as its raw value. The decoder refuses a raw value that has no case.
    @inlinable @_disfavoredOverload
    public mutating func field<Value: RawRepresentable>(_ name: StaticString, _ value: inout Value) {
        if let new = code(name, raw: isWriting ? .some(value) : .none) { value = new }
    }

    /// Declares a value of your own type, which is sent as its ``FieldConvertible/FieldValue``.
    @inlinable
    public mutating func field<Value: FieldConvertible>(_ name: StaticString, _ value: inout Value) {
        if let new = code(name, converted: isWriting ? .some(value) : .none) { value = new }
    }

    @inlinable
    mutating func container<Value: BuiltInValue>(_ name: StaticString, _ value: inout Value) {
        // An empty container would hide the mistake until it has an element.
        guard Value.hasEncoding else { return refuse(name, type: Value.self) }
        if let new = Value.code(name, isWriting ? .some(value) : .none, &self) { value = new }
    }

    @inlinable
    static func hasEncoding<Value>(_: Value.Type) -> Bool {
        if let type = Value.self as? any BuiltInValue.Type { return type.hasEncoding }
        return Value.self is any CustomFields.Type || Value.self is any FieldConvertible.Type
            || Value.self is any RawRepresentable.Type
    }

    /// Writes `value`, or reads or lists a value if it is nil. Returns the value that was read; otherwise nil.
    @inlinable
    mutating func code<Value>(_ name: StaticString, as _: Value.Type, _ value: Value?) -> Value? {
        func builtIn<Same: BuiltInValue>(_: Same.Type) -> Value? {
            _identityCast(Same.code(name, _identityCast(value, to: Same?.self), &self), to: Value?.self)
        }
        func structure<Same: CustomFields>(_: Same.Type) -> Value? {
            let new = code(_identityCast(value, to: Same?.self) ?? Same()) { $0.field(name, &$1) }
            return _identityCast(new, to: Value?.self)
        }
        func converted<Same: FieldConvertible>(_: Same.Type) -> Value? {
            _identityCast(code(name, converted: _identityCast(value, to: Same?.self)), to: Value?.self)
        }
        func raw<Same: RawRepresentable>(_: Same.Type) -> Value? {
            _identityCast(code(name, raw: _identityCast(value, to: Same?.self)), to: Value?.self)
        }
        if let type = Value.self as? any BuiltInValue.Type { return builtIn(type) }
        if let type = Value.self as? any CustomFields.Type { return structure(type) }
        if let type = Value.self as? any FieldConvertible.Type { return converted(type) }
        if let type = Value.self as? any RawRepresentable.Type { return raw(type) }
        refuse(name, type: Value.self)
        return .none
    }

    /// Passes a copy of `value` to a function that declares it. Returns the copy if it was read; otherwise nil.
    @inlinable @inline(__always)
    mutating func code<Value>(_ value: Value, with field: (inout FieldCoder, inout Value) -> Void) -> Value? {
        var value = value
        field(&self, &value)
        return isReading ? .some(value) : .none
    }

    @inlinable
    mutating func code<Value: RawRepresentable>(_ name: StaticString, raw value: Value?) -> Value? {
        let start = position
        guard let raw = represent(name, by: Value.RawValue.self, value.map { $0.rawValue }) else {
            if isListing { declareCases(of: Value.self) }
            return .none
        }
        if let value = Value(rawValue: raw) { return value }
        refuse(name, at: start, "\(Value.self) has no case with the raw value \(raw)")
        return .none
    }

    @inlinable
    mutating func code<Value: FieldConvertible>(_ name: StaticString, converted value: Value?) -> Value? {
        do {
            let sent = try value.map { try $0.fieldValue() }
            return try represent(name, by: Value.FieldValue.self, sent).map { try Value(fieldValue: $0) }
        } catch {
            refuse(name, conversion: error)
            return .none
        }
    }

    /// Codes the value that stands for another one. That counts as a level, because a type may stand for a list of itself.
    @inlinable
    mutating func represent<Value>(_ name: StaticString, by _: Value.Type, _ value: Value?) -> Value? {
        guard descend() else { return .none }
        defer { ascend() }
        guard Self.hasEncoding(Value.self) else {
            refuse(name, type: Value.self)
            return .none
        }
        return code(name, as: Value.self, value)
    }

    /// Adds the names of an enum's cases to its declaration, if it lists them and its raw values are integers.
    @usableFromInline
    mutating func declareCases<Value: RawRepresentable>(of _: Value.Type) {
        func all<Listed: CaseIterable>(_: Listed.Type) -> [Value] {
            Listed.allCases.prefix(SchemaLimits.cases).compactMap { $0 as? Value }
        }
        guard let type = Value.self as? any CaseIterable.Type, Value.RawValue.self is any FixedWidthInteger.Type else {
            return
        }
        var cases: [Int64: String] = [:]
        for value in all(type) where SchemaLimits.isName("\(value)") && !cases.values.contains("\(value)") {
            if let raw = value.rawValue as? any FixedWidthInteger { cases[Int64(truncatingIfNeeded: raw)] = "\(value)" }
        }
        refineDeclaration { $0.cases = cases }
    }
}
