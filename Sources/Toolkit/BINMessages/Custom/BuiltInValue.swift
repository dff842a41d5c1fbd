/// A type of the standard library or of Foundation that has an encoding (Spec/extensions/messages.md).
@usableFromInline
protocol BuiltInValue {
    /// Whether the type of the elements has an encoding, too.
    static var hasEncoding: Bool { get }

    /// Writes `value`, or reads or lists a value if it is nil. Returns the value that was read; otherwise nil.
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self?
}

extension BuiltInValue {
    @inlinable
    static var hasEncoding: Bool { true }
}

// MARK: Numbers and texts

extension BuiltInValue where Self: FixedWidthInteger {
    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? 0) { $0.field(name, &$1) }
    }
}

extension Int: BuiltInValue {}
extension Int8: BuiltInValue {}
extension Int16: BuiltInValue {}
extension Int32: BuiltInValue {}
extension Int64: BuiltInValue {}
extension UInt: BuiltInValue {}
extension UInt8: BuiltInValue {}
extension UInt16: BuiltInValue {}
extension UInt32: BuiltInValue {}
extension UInt64: BuiltInValue {}

extension Bool: BuiltInValue {
    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? false) { $0.field(name, &$1) }
    }
}

extension Double: BuiltInValue {
    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? 0) { $0.field(name, &$1) }
    }
}

extension Float: BuiltInValue {
    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? 0) { $0.field(name, &$1) }
    }
}

extension String: BuiltInValue {
    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? "") { $0.field(name, &$1) }
    }
}

// MARK: Containers

extension Optional: BuiltInValue {
    @inlinable
    static var hasEncoding: Bool { FieldCoder.hasEncoding(Wrapped.self) }

    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        if case .some(let optional) = value {
            var isPresent = optional != nil
            coder.field(name, &isPresent)
            if isPresent { _ = coder.code(name, as: Wrapped.self, optional) }
            return .none
        }
        if coder.isListing {
            _ = coder.code(name, as: Wrapped.self, .none)
            coder.declareContainer(name, .optional)
            return .none
        }
        var isPresent = false
        coder.field(name, &isPresent)
        let wrapped: Wrapped? = isPresent ? coder.code(name, as: Wrapped.self, .none) : .none
        return coder.isReading ? .some(wrapped) : .none
    }
}

extension Array: BuiltInValue {
    @inlinable
    static var hasEncoding: Bool { FieldCoder.hasEncoding(Element.self) }

    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        if Element.self == UInt8.self {
            let bytes = coder.code(_identityCast(value ?? [], to: [UInt8].self)) { $0.field(name, &$1) }
            return _identityCast(bytes, to: Self?.self)
        }
        guard let count = coder.beginList(name, count: value?.count ?? 0) else {
            for element in value ?? [] { _ = coder.code(name, as: Element.self, .some(element)) }
            return nil
        }
        var elements = Self()
        elements.reserveCapacity(count)
        while elements.count < count, let element = coder.code(name, as: Element.self, .none) {
            elements.append(element)
        }
        if coder.isListing { coder.declareContainer(name, .list) }
        return coder.isReading ? elements : nil
    }
}

extension Dictionary: BuiltInValue {
    @inlinable
    static var hasEncoding: Bool { FieldCoder.hasEncoding(Key.self) && FieldCoder.hasEncoding(Value.self) }

    @inlinable
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        guard let count = coder.beginList(name, count: value?.count ?? 0) else {
            value?.write(name, &coder)
            return nil
        }
        var entries = Self(minimumCapacity: count)
        for _ in 0..<count {
            let start = coder.position
            let (key, value) = (coder.code(name, as: Key.self, .none), coder.code(name, as: Value.self, .none))
            guard let key, let value else { break }
            if entries.updateValue(value, forKey: key) != nil {
                coder.refuse(name, at: start, "the dictionary has a key twice")
            }
        }
        if coder.isListing { coder.declareContainer(name, .dictionary) }
        return coder.isReading ? entries : nil
    }

    @inlinable
    func write(_ name: StaticString, _ coder: inout FieldCoder) {
        var places: [Range<Int>] = []
        if count > 1 { places.reserveCapacity(count) }
        for (key, value) in self {
            let start = coder.position
            _ = coder.code(name, as: Key.self, .some(key))
            _ = coder.code(name, as: Value.self, .some(value))
            if count > 1 { places.append(start..<coder.position) }
        }
        coder.sortWritten(&places)
    }
}
