import BINWire

extension FieldCoder {
    /// Declares a list of integers. Each list is sent as its count, followed by its elements.
    @inlinable
    public mutating func field<Number: FixedWidthInteger>(_ name: StaticString, _ values: inout [Number]) {
        if !codeNumbers(name, &values) { list(name, &values, empty: 0) { $0.field(name, &$1) } }
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ values: inout [Bool]) {
        list(name, &values, empty: false) { $0.field(name, &$1) }
    }

    public mutating func field(_ name: StaticString, _ values: inout [String]) {
        guard isWriting else { return list(name, &values, empty: "") { $0.field(name, &$1) } }
        // Copying each string would count its references.
        let strings = values
        _ = beginList(name, count: strings.count)
        for index in strings.indices where isWriting { write(string: strings[index], as: name) }
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ values: inout [[UInt8]]) {
        list(name, &values, empty: []) { $0.field(name, &$1) }
    }

    @inlinable
    public mutating func field<Element: CustomFields>(_ name: StaticString, _ values: inout [Element]) {
        guard Element.Declaration.self != CodableFields.self else { return values.code(name, &self) }
        list(name, &values, empty: Element()) { $0.field(name, &$1) }
    }

    @inlinable
    mutating func list<Element>(
        _ name: StaticString, _ values: inout [Element], empty: Element,
        _ code: (inout FieldCoder, inout Element) -> Void
    ) {
        if let count = beginList(name, count: values.count) {
            values =
                count == 0
                ? []
                : Array(capacity: count) { elements in
                    for _ in 0..<count {
                        var element = empty
                        code(&self, &element)
                        elements.append(element)
                    }
                }
        } else {
            for var value in values where isWriting { code(&self, &value) }
        }
        if isListing { endList(name) }
    }

    /// Codes the count of a list. Returns the number of new elements; nil if the list keeps its elements.
    @usableFromInline
    mutating func beginList(_ name: StaticString, count: Int) -> Int? {
        guard work != .listing else { return 1 }
        let start = unread.lowerBound
        var count = Int32(clamping: count)
        field(name, &count)
        guard work == .reading else { return nil }
        if count >= 0, count <= unread.count / 2 { return Int(count) }
        fail(WireError(.countOutOfRange, at: start), in: name)
        return nil
    }

    /// Replaces the declaration of one element by that of its list.
    @usableFromInline
    mutating func endList(_ name: StaticString) {
        guard work == .listing else { return }
        // The lists of plain fields have an older declaration, which cannot express a growing struct.
        if declarations.last?.form == .growing { return declareContainer(name, .list) }
        guard let element = declarations.popLast() else { return }
        declare("\(name)Count", .count(limit: SchemaLimits.elements))
        switch element.shape {
        case .integer: declare(element.name, .integers, element.meaning)
        case .text: declare(element.name, .texts, element.meaning)
        case .group(let fields): declare(element.name, .records(counted: true, fields))
        default: declare(element.name, .records(counted: true, [element]))
        }
    }

    /// Replaces the declarations of an element, or of a key and a value, by that of their container.
    mutating func declareContainer(_ name: StaticString, _ form: FieldForm) {
        let parts = Array(declarations.suffix(form == .dictionary ? 2 : 1))
        declarations.removeLast(parts.count)
        declare(FieldDeclaration(container: "\(name)", form, of: parts))
    }

    /// Sorts the entries that were written last by their bytes. `places` has their positions, without gaps.
    @usableFromInline
    mutating func sortWritten(_ places: inout [WrittenPart]) {
        guard work == .writing, places.count > 1 else { return }
        do throws(WireError) { try writer.sort(&places) } catch { overflow(in: nil) }
    }
}
