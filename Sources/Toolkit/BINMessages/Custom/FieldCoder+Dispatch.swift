// Code that is not specialised looks up each generic type that it mentions, such as `Value?`, which costs more than coding a field.
// `Codable` calls such code, so these functions throw instead of returning nil. They are inlinable for all other callers.

/// Ends the reading of a value that has none: after an error, for a field that is newer than the packet, and while listing.
@usableFromInline @frozen
struct CodingStopped: Error {
    @inlinable init() {}
}

extension FieldCoder {
    /// Declares an optional value of any type that a field can have.
    @inlinable
    public mutating func field<Wrapped>(_ name: StaticString, _ value: inout Wrapped?) { value.code(name, &self) }

    /// Declares a list of any type that a field can have, including other lists.
    @inlinable @_disfavoredOverload
    public mutating func field<Element>(_ name: StaticString, _ values: inout [Element]) { values.code(name, &self) }

    /// Declares a dictionary of any types that a field can have. Equal dictionaries give the same bytes.
    @inlinable
    public mutating func field<Key, Value>(_ name: StaticString, _ values: inout [Key: Value]) {
        values.code(name, &self)
    }

    /// Declares an enum, which is sent as its raw value. The decoder refuses a raw value that has no case.
    @inlinable @_disfavoredOverload
    public mutating func field<Value: RawRepresentable>(_ name: StaticString, _ value: inout Value) {
        if isWriting { return put(name, representedBy: value.rawValue) }
        do { value = try take(name, raw: Value.self) } catch {}
    }

    /// Declares a value of your own type, which is sent as its ``FieldConvertible/FieldValue``.
    @inlinable
    public mutating func field<Value: FieldConvertible>(_ name: StaticString, _ value: inout Value) {
        if isWriting { return put(name, converted: value) }
        do { value = try take(name, converted: Value.self) } catch {}
    }

    /// Declares a `Decimal`, a `Duration`, a `URL`, a `Set`, or a `Codable` struct or enum.
    ///
    /// For any other type, the first use of the message throws a ``SchemaError`` with the name of the field.
    @inlinable @_disfavoredOverload
    public mutating func field<Value>(_ name: StaticString, _ value: inout Value) {
        if isWriting { return put(name, value) }
        do { value = try take(name, Value.self) } catch {}
    }

    // MARK: Writing

    @inlinable @inline(__always)
    mutating func put<Value>(_ name: StaticString, _ value: Value) {
        guard isWriting else { return }
        if Value.self == String.self { return write(string: _identityCast(value, to: String.self), as: name) }
        if Value.self == Int.self { return put(name, builtIn: _identityCast(value, to: Int.self)) }
        if Value.self == Int32.self { return put(name, builtIn: _identityCast(value, to: Int32.self)) }
        if Value.self == Double.self { return put(name, builtIn: _identityCast(value, to: Double.self)) }
        put(name, routed: value)
    }

    @inlinable @inline(__always)
    mutating func put(_ name: StaticString, builtIn value: some BuiltInValue) {
        var value = value
        value.code(name, &self)
    }

    @usableFromInline
    mutating func put<Value>(_ name: StaticString, routed value: Value) {
        func builtIn<Same: BuiltInValue>(_: Same.Type) { put(name, builtIn: _identityCast(value, to: Same.self)) }
        func structure<Same: CustomFields>(_: Same.Type) {
            nest(name, canGrow: Same.canGrow) { _identityCast(value, to: Same.self).putFields(&$0) }
        }
        func converted<Same: FieldConvertible>(_: Same.Type) {
            put(name, converted: _identityCast(value, to: Same.self))
        }
        func raw<Same: RawRepresentable>(_: Same.Type) {
            put(name, representedBy: _identityCast(value, to: Same.self).rawValue)
        }
        func codable<Same: Codable>(_: Same.Type) { put(name, codable: _identityCast(value, to: Same.self)) }
        switch TypeFacts.of(Value.self).route {
        case .builtIn(let type): builtIn(type)
        case .structure(let type): structure(type)
        case .converted(let type): converted(type)
        case .raw(let type): raw(type)
        case .codable(let type): codable(type)
        case .unsupported: refuse(name, type: Value.self)
        }
    }

    @inlinable
    mutating func put(_ name: StaticString, converted value: some FieldConvertible) {
        do { put(name, representedBy: try value.fieldValue()) } catch { refuse(name, conversion: error) }
    }

    /// Writes the value that stands for another one. That counts as a level, because a type may stand for a list of itself.
    @inlinable
    mutating func put(_ name: StaticString, representedBy value: some Any) {
        guard descend() else { return }
        put(name, value)
        ascend()
    }

    // MARK: Reading and listing

    @inlinable @inline(__always)
    mutating func take<Value>(_ name: StaticString, _: Value.Type) throws(CodingStopped) -> Value {
        if Value.self == String.self { return _identityCast(try take(name, builtIn: String.self), to: Value.self) }
        if Value.self == Int.self { return _identityCast(try take(name, builtIn: Int.self), to: Value.self) }
        if Value.self == Int32.self { return _identityCast(try take(name, builtIn: Int32.self), to: Value.self) }
        if Value.self == Double.self { return _identityCast(try take(name, builtIn: Double.self), to: Value.self) }
        return try take(name, routed: Value.self)
    }

    @inlinable @inline(__always)
    mutating func take<Value: BuiltInValue>(_ name: StaticString, builtIn _: Value.Type) throws(CodingStopped) -> Value
    {
        var value = Value.blank
        value.code(name, &self)
        guard isReading else { throw CodingStopped() }
        return value
    }

    @usableFromInline
    mutating func take<Value>(_ name: StaticString, routed _: Value.Type) throws(CodingStopped) -> Value {
        func builtIn<Same: BuiltInValue>(_: Same.Type) throws(CodingStopped) -> Value {
            _identityCast(try take(name, builtIn: Same.self), to: Value.self)
        }
        func structure<Same: CustomFields>(_: Same.Type) throws(CodingStopped) -> Value {
            let value = try nest(name, canGrow: Same.canGrow) { coder throws(CodingStopped) in
                try Same.takeFields(&coder)
            }
            return _identityCast(value, to: Value.self)
        }
        func converted<Same: FieldConvertible>(_: Same.Type) throws(CodingStopped) -> Value {
            _identityCast(try take(name, converted: Same.self), to: Value.self)
        }
        func raw<Same: RawRepresentable>(_: Same.Type) throws(CodingStopped) -> Value {
            _identityCast(try take(name, raw: Same.self), to: Value.self)
        }
        func codable<Same: Codable>(_: Same.Type) throws(CodingStopped) -> Value {
            _identityCast(try take(name, codable: Same.self), to: Value.self)
        }
        switch TypeFacts.of(Value.self).route {
        case .builtIn(let type): return try builtIn(type)
        case .structure(let type): return try structure(type)
        case .converted(let type): return try converted(type)
        case .raw(let type): return try raw(type)
        case .codable(let type): return try codable(type)
        case .unsupported:
            refuse(name, type: Value.self)
            throw CodingStopped()
        }
    }

    @inlinable
    mutating func take<Value: RawRepresentable>(_ name: StaticString, raw _: Value.Type) throws(CodingStopped) -> Value
    {
        defer { if isListing { declareCases(of: Value.self) } }
        let start = position
        let raw = try take(name, representedBy: Value.RawValue.self)
        if let value = Value(rawValue: raw) { return value }
        refuse(name, at: start, "\(Value.self) has no case with the raw value \(raw)")
        throw CodingStopped()
    }

    @inlinable
    mutating func take<Value: FieldConvertible>(_ name: StaticString, converted _: Value.Type) throws(CodingStopped)
        -> Value
    {
        let sent = try take(name, representedBy: Value.FieldValue.self)
        do { return try Value(fieldValue: sent) } catch {
            refuse(name, conversion: error)
            throw CodingStopped()
        }
    }

    @inlinable
    mutating func take<Value>(_ name: StaticString, representedBy _: Value.Type) throws(CodingStopped) -> Value {
        guard descend() else { throw CodingStopped() }
        defer { ascend() }
        return try take(name, Value.self)
    }

    /// Lists a field of a type, without a value.
    @usableFromInline
    mutating func list<Value>(_ name: StaticString, _: Value.Type) { _ = try? take(name, Value.self) }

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
