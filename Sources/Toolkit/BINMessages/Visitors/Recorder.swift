package import BINWire

/// The declaration of a field: its name, wire format and meaning, without a value.
package struct FieldDeclaration: Hashable, Sendable {
    /// The wire format of a field.
    package indirect enum Shape: Hashable, Sendable {
        /// A 32-bit integer.
        case integer
        /// A length-prefixed string of any length.
        case text
        /// A length-prefixed string of exactly `size` bytes.
        case fixedText(size: Int32)
        /// A length-prefixed string of 8 bytes that carries a 64-bit number.
        case value64
        /// A length-prefixed string of 4 bytes that carries a 32-bit number.
        case value32
        /// The number of elements in a list that follows, at most `limit`.
        case count(limit: Int32)
        /// A list of 32-bit integers. The preceding count gives its length.
        case integers
        /// A list of strings. The preceding count gives its length.
        case texts
        /// A list of groups. The preceding count gives its length. If not `counted`, it takes all remaining bytes.
        case records(counted: Bool, [FieldDeclaration])
        /// All remaining bytes of the message.
        case rest
        /// Fields that are present only if the named integer meets the condition.
        case condition(FieldCondition, [FieldDeclaration])
        /// Fields that are present only if the named text meets the condition.
        case textCondition(TextCondition, [FieldDeclaration])
        /// Fields at the end of the message that are present only if bytes are left.
        case remainder([FieldDeclaration])
        /// A group of fields that are shown together.
        case group([FieldDeclaration])
    }

    /// The name of the field or group. For a condition, the field that it depends on; for a remainder, empty.
    package let name: String
    package let shape: Shape
    /// How to interpret the value, for example as a time or as named flags.
    package let meaning: Meaning
    /// One line that describes the value, including its unit.
    package let note: String
    package var form = FieldForm.plain
    /// In a growing struct, the version that has added the field.
    package var since: Int16 = 1
    /// The names of the values of an integer.
    package var cases: [Int64: String] = [:]

    package init(name: String, shape: Shape, meaning: Meaning, note: String) {
        (self.name, self.shape, self.meaning, self.note) = (name, shape, meaning, note)
    }

    /// The fields inside a list element, condition or group; empty for other fields.
    package var children: [FieldDeclaration] {
        switch shape {
        case .records(_, let inner), .condition(_, let inner), .textCondition(_, let inner), .remainder(let inner),
            .group(let inner):
            inner
        default: []
        }
    }

    /// This declaration, followed by all declarations inside it at any depth.
    package var flattened: [FieldDeclaration] { [self] + children.flatMap(\.flattened) }
}

/// Lists all fields that can occur in a message, as if all conditions were met. Lists of groups appear with one group.
package struct Recorder: FieldVisitor {
    private typealias MakeShape = ([FieldDeclaration]) -> FieldDeclaration.Shape

    /// The fields recorded so far in the innermost open condition or group.
    private var fields: [FieldDeclaration] = []
    /// A stack of the conditions and groups that have begun but not ended, each with the fields recorded before it.
    private var levels: [(name: String, shape: MakeShape, before: [FieldDeclaration])] = []

    private init() {}

    package static func fields<Group: FieldGroup>(of group: Group.Type, in layout: Group.Layout) -> [FieldDeclaration] {
        var recorder = Recorder()
        var value = Group()
        // A recorder reads no bytes, so visiting cannot fail.
        try? value.fields(&recorder, in: layout)
        return recorder.fields
    }

    private mutating func add(_ field: FieldLabel, _ shape: FieldDeclaration.Shape) {
        fields.append(
            FieldDeclaration(
                name: field.name.description, shape: shape, meaning: field.meaning, note: field.note.description))
    }

    private mutating func open(_ name: StaticString, _ shape: @escaping MakeShape) {
        levels.append((name.description, shape, fields))
        fields = []
    }

    private mutating func close() {
        guard let level = levels.popLast() else { return }
        let field = FieldDeclaration(name: level.name, shape: level.shape(fields), meaning: .plain, note: "")
        fields = level.before + [field]
    }

    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) { add(field, .integer) }

    package mutating func text(_ field: FieldLabel, _ value: inout Text) { add(field, .text) }

    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) {
        add(field, .fixedText(size: size))
    }

    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) { add(field, .value64) }

    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) { add(field, .value32) }

    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) {
        add(field, .count(limit: limit))
    }

    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) { add(field, .integers) }

    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) { add(field, .texts) }

    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) {
        add(field, .records(counted: count != nil, Recorder.fields(of: Group.self, in: layout)))
    }

    package mutating func rest(_ field: FieldLabel, _ value: inout Text) { add(field, .rest) }

    package mutating func begin(_ condition: FieldCondition, on field: StaticString, value: Int32) -> Bool {
        open(field) { .condition(condition, $0) }
        return true
    }

    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        open(field) { .textCondition(condition, $0) }
        return true
    }

    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool {
        open("") { .remainder($0) }
        return true
    }

    package mutating func endCondition() { close() }

    package mutating func beginGroup(_ name: StaticString) { open(name) { .group($0) } }

    package mutating func endGroup() { close() }
}
