/// A type of the standard library or of Foundation that has an encoding (Spec/extensions/messages.md).
@usableFromInline
protocol BuiltInValue {
    /// Whether a program's own ``FieldConvertible`` for this type decides the encoding.
    static var yieldsToConversion: Bool { get }

    /// An empty value.
    static var blank: Self { get }

    /// Writes, reads or lists the value.
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder)
}

extension BuiltInValue {
    @inlinable static var yieldsToConversion: Bool { false }
}

// MARK: Numbers and texts

extension BuiltInValue where Self: FixedWidthInteger {
    @inlinable static var blank: Self { 0 }

    @inlinable mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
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
    @inlinable static var blank: Self { false }

    @inlinable mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension Double: BuiltInValue {
    @inlinable static var blank: Self { 0 }

    @inlinable mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension Float: BuiltInValue {
    @inlinable static var blank: Self { 0 }

    @inlinable mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension String: BuiltInValue {
    @inlinable static var blank: Self { "" }

    @inlinable mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension Duration: BuiltInValue {
    @inlinable static var yieldsToConversion: Bool { true }
    @inlinable static var blank: Self { .zero }

    @usableFromInline
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        coder.code(name, &self, .duration, text: { ExactNumber($0).withText($1) }) { ExactNumber($0)?.duration }
    }
}

// MARK: Containers

extension Optional: BuiltInValue {
    @inlinable static var blank: Self { .none }

    @inlinable
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        guard !coder.isListing else { return coder.list(name, .optional, of: Wrapped.self) }
        var isPresent = if case .some = self { true } else { false }
        coder.field(name, &isPresent)
        if coder.isWriting, case .some(let value) = self { coder.put(name, value) }
        guard coder.isReading else { return }
        do { self = isPresent ? .some(try coder.take(name, Wrapped.self)) : .none } catch {}
    }
}

extension Array: BuiltInValue {
    @inlinable static var blank: Self { [] }

    @inlinable
    @specialized(where Element == String)
    @specialized(where Element == Int)
    @specialized(where Element == Double)
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        if Element.self == UInt8.self {
            var bytes = _identityCast(self, to: [UInt8].self)
            coder.field(name, &bytes)
            self = _identityCast(bytes, to: Self.self)
            return
        }
        guard !coder.isListing else { return coder.list(name, .list, of: Element.self) }
        guard !coder.codeNumbers(name, &self) else { return }
        guard let count = coder.beginList(name, count: count) else {
            for index in 0..<count where coder.isWriting { coder.put(name, self[index]) }
            return
        }
        guard count > 0 else { return self = [] }
        self = Array(capacity: count) { elements in
            do { for _ in 0..<count { elements.append(try coder.take(name, Element.self)) } } catch {}
        }
    }
}

extension Dictionary: BuiltInValue {
    @inlinable static var blank: Self { [:] }

    @inlinable
    @specialized(where Key == String, Value == String)
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        guard !coder.isListing else {
            coder.list(name, Key.self)
            return coder.list(name, .dictionary, of: Value.self)
        }
        guard let count = coder.beginList(name, count: count) else {
            return coder.writeSorted(self) { coder, entry in
                coder.put(name, entry.key)
                coder.put(name, entry.value)
            }
        }
        self = Self(minimumCapacity: count)
        do {
            for _ in 0..<count {
                let start = coder.position
                let key = try coder.take(name, Key.self)
                let isRepeated = updateValue(try coder.take(name, Value.self), forKey: key) != nil
                if isRepeated { coder.refuse(name, at: start, "the dictionary has a key twice") }
            }
        } catch {}
    }
}

extension Set: BuiltInValue {
    @inlinable static var yieldsToConversion: Bool { true }
    @inlinable static var blank: Self { [] }

    @usableFromInline
    @specialized(where Element == String)
    @specialized(where Element == Int)
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        guard !coder.isListing else { return coder.list(name, .list, of: Element.self) }
        guard let count = coder.beginList(name, count: count) else {
            return coder.writeSorted(self) { $0.put(name, $1) }
        }
        self = Self(minimumCapacity: count)
        do {
            for _ in 0..<count {
                let start = coder.position
                let isNew = insert(try coder.take(name, Element.self)).inserted
                if !isNew { coder.refuse(name, at: start, "the set has an element twice") }
            }
        } catch {}
    }
}

extension FieldCoder {
    /// Lists an element or a value, and then the container around it.
    @usableFromInline
    mutating func list<Part>(_ name: StaticString, _ container: FieldForm, of _: Part.Type) {
        list(name, Part.self)
        if isListing { declareContainer(name, container) }
    }

    /// Writes the elements in the order of their bytes, so that equal collections give equal packets (UM-4).
    @inlinable
    mutating func writeSorted<Elements: Collection>(
        _ elements: Elements, _ write: (inout FieldCoder, Elements.Element) -> Void
    ) {
        let isSorted = elements.count < 2
        var places: [WrittenPart] = []
        if !isSorted { places.reserveCapacity(elements.count) }
        for element in elements where isWriting {
            let start = position
            write(&self, element)
            if !isSorted { places.append(WrittenPart(from: start, to: position)) }
        }
        sortWritten(&places)
    }
}
