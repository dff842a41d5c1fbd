package import BINWire

/// Named values, such as those of a JSON object, from which a ``Composer`` builds a message.
package protocol FieldSource {
    func has(_ name: String) -> Bool
    /// Returns the name of a value for which no field has asked. A message is composed only in a layout without one.
    func name(besides fields: ArraySlice<StaticString>) -> String?
    /// Returns the value of an integer field, or nil if no integer has that name.
    func integer(_ name: String, _ meaning: Meaning) -> Int64?
    func bytes(_ name: String, _ meaning: Meaning) -> [UInt8]?
    func integers(_ name: String) -> [Int64]?
    func texts(_ name: String) -> [[UInt8]]?
    func records(_ name: String) -> [any FieldSource]?
    /// Returns the values of a group of fields, or nil if no group has that name.
    func group(_ name: String) -> (any FieldSource)?
}

/// A source that also has values for the forms of a schema. It returns them as their shapes have them, such as the bits
/// of a double.
package protocol FormSource: FieldSource {
    func integer(_ field: FieldLabel, cases: [Int64: String]) -> Int64?
    func bytes(_ field: FieldLabel) -> [UInt8]?
    func records(_ field: FieldLabel) -> [any FieldSource]?
}

/// Builds a message from named values, such as those in the JSON output of the tools. The texts are in `arena`.
package struct Composer: FieldVisitor {
    package private(set) var arena = TextArena(capacity: 256)
    /// The field that had no suitable value, if composing failed.
    package private(set) var failedField: String?
    /// If ``failedField`` begins a block of optional fields at the end of the message, the number of that block.
    private(set) var failedRemainder: Int?

    private var strayField: String?
    private var source: any FieldSource
    /// The sources around the present one, each with the number of names that were visited before that one began.
    private var outer: [(source: any FieldSource, visited: Int)] = []
    /// The names of the fields visited so far in the present source, and in those around it.
    private var visited: [StaticString] = []
    private let absentRemainders: Set<Int>
    private var remainders = 0
    private let cases: [UInt16: [Int64: String]]

    /// - Parameter absentRemainders: the numbers of the blocks of optional fields to leave out, from 0
    ///   (``FieldVisitor/beginRemainder(_:)``). The caller adds each ``failedRemainder`` and tries again.
    init(_ source: any FieldSource, absentRemainders: Set<Int> = [], cases: [UInt16: [Int64: String]] = [:]) {
        self.cases = cases
        self.source = source
        visited.reserveCapacity(32)
        self.absentRemainders = absentRemainders
    }

    private mutating func visit(_ name: StaticString) -> String {
        visited.append(name)
        return name.description
    }

    private mutating func push(_ inner: any FieldSource) {
        outer.append((exchange(&source, with: inner), visited.count))
    }

    private mutating func pop() {
        guard let (former, start) = outer.popLast() else { return }
        strayField = strayField ?? source.name(besides: visited[start...])
        visited.removeLast(visited.count - start)
        source = former
    }

    /// Returns the name of the first value that is not a field of the message; nil if all were used.
    func finish() -> String? { strayField ?? source.name(besides: visited[...]) }

    /// Returns `value`. If it is nil, throws an error and records `field` as the failed one.
    private mutating func value<Value>(_ field: FieldLabel, _ value: Value?) throws(WireError) -> Value {
        guard let value else {
            failedField = field.name.description
            throw WireError(.valueOutOfRange, at: 0)
        }
        failedRemainder = nil
        return value
    }

    private mutating func number(_ field: FieldLabel) -> Int64? {
        let name = visit(field.name)
        guard field.form != .plain || field.enumeration != 0 else { return source.integer(name, field.meaning) }
        return (source as? any FormSource)?.integer(field, cases: cases[field.enumeration] ?? [:])
    }

    private mutating func bytes(_ field: FieldLabel) -> [UInt8]? {
        let name = visit(field.name)
        return field.form == .plain ? source.bytes(name, field.meaning) : (source as? any FormSource)?.bytes(field)
    }

    private mutating func elements(_ field: FieldLabel) -> [any FieldSource]? {
        let name = visit(field.name)
        guard field.form != .plain else { return source.records(name) }
        // If a remainder begins with a missing optional, the whole remainder is absent.
        if field.form == .optional, failedRemainder == nil, !source.has(name) { return [] }
        return (source as? any FormSource)?.records(field)
    }

    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        // A growing struct has its latest version, unless the source names another one.
        if field.form == .version, !source.has(field.name.description) { return }
        value = try self.value(field, number(field).flatMap { Int32(exactly: $0) })
    }

    package mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        value = arena.add(try self.value(field, bytes(field)))
    }

    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) throws(WireError) {
        let bytes = bytes(field)
        value = arena.add(try self.value(field, bytes?.count == Int(size) ? bytes : nil))
    }

    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) throws(WireError) {
        value = UInt64(bitPattern: try self.value(field, number(field)))
    }

    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        try integer(field, &value)
    }

    /// Ignores the count, because the length of the list itself is used.
    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) {
        _ = visit(field.name)
    }

    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) throws(WireError) {
        let numbers = source.integers(visit(field.name))
        let exact = numbers?.compactMap { Int32(exactly: $0) }
        values = try value(field, exact?.count == numbers?.count ? exact : nil)
    }

    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError) {
        let texts = source.texts(visit(field.name))
        let areShort = texts?.allSatisfy { $0.count <= Int(UInt16.max) } == true
        values = arena.addList(try value(field, areShort ? texts : nil))
    }

    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        let records = try value(field, elements(field))
        values = []
        for record in records {
            push(record)
            var group = Group()
            try group.fields(&self, in: layout)
            pop()
            values.append(group)
        }
    }

    package mutating func rest(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        try text(field, &value)
    }

    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        condition.holds(for: text, in: arena.span)
    }

    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool {
        isPresent = !absentRemainders.contains(remainders)
        if isPresent { failedRemainder = remainders }
        remainders += 1
        return isPresent
    }

    package mutating func beginGroup(_ name: StaticString) {
        push(source.group(visit(name)) ?? NoFields())
    }

    package mutating func endGroup() { pop() }
}

/// The source of a group that has no values.
private struct NoFields: FieldSource {
    func has(_ name: String) -> Bool { false }
    func name(besides fields: ArraySlice<StaticString>) -> String? { nil }
    func integer(_ name: String, _ meaning: Meaning) -> Int64? { nil }
    func bytes(_ name: String, _ meaning: Meaning) -> [UInt8]? { nil }
    func integers(_ name: String) -> [Int64]? { nil }
    func texts(_ name: String) -> [[UInt8]]? { nil }
    func records(_ name: String) -> [any FieldSource]? { nil }
    func group(_ name: String) -> (any FieldSource)? { nil }
}
