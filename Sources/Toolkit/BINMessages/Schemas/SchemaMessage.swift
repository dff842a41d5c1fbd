import BINWire

/// A field of a schema, ready for visitors.
struct SchemaField: Sendable {
    let label: FieldLabel
    let shape: FieldDeclaration.Shape
    /// The key of the field's value. A list shares it with its count, and a condition with the field that it tests.
    let slot: Int
    var since: Int16 = 1
    /// The count with which an optional, a list or a dictionary begins.
    var count: FieldLabel?
    var children: [SchemaField] = [] {
        didSet { hasConditions = children.contains { $0.isCondition || $0.hasConditions } }
    }
    /// Whether a field inside this one may test a value around it.
    private(set) var hasConditions = false

    var isCondition: Bool {
        switch shape {
        case .condition, .textCondition: true
        default: false
        }
    }

    // The slots of a schema's own fields begin at 1, and their names cannot have a `$`.
    static let laterFields = SchemaField(label: FieldLabel("$later", "", .opaque), shape: .rest, slot: 0)
    static let version = SchemaField(label: FieldLabel("$version", .version), shape: .integer, slot: -1)
}

/// A message or list element whose fields come from a schema. All visitors treat it like a declared one.
struct SchemaMessage: Message {
    struct Layout: WireLayout {
        let name: String
        let identity: MessageIdentity
        let framing: Framing
        var fields: [SchemaField]
        /// The values around a list element, which its conditions may test.
        var outer: [Values] = []
        /// Whether the fields are those of a growing struct.
        var isGrowing = false

        func outerValue(in slot: Int) -> Value? { outer.lazy.compactMap { $0[slot] }.first }

        static var allCases: [Layout] { [] }
        var releases: ReleaseSet { ReleaseSet() }

        static func == (left: Self, right: Self) -> Bool { (left.name, left.identity) == (right.name, right.identity) }
        func hash(into hasher: inout Hasher) { hasher.combine(identity) }
    }

    /// The value of one field. The shape of the field decides which property holds it.
    struct Value: Sendable {
        var integer: Int32 = 0
        var wide: UInt64 = 0
        var text = Text()
        var integers: [Int32] = []
        var texts = TextList()
        var records: [SchemaMessage] = []
        var isPresent = false
    }

    /// The values of a message by their slots. Absent fields have no entry, so that memory grows with the packet and not with the schema.
    struct Values: Sendable {
        /// In ascending order, in which most fields come.
        private var entries: [(slot: Int, value: Value)] = []

        subscript(slot: Int) -> Value? {
            guard let last = entries.indices.last, slot <= entries[last].slot else { return nil }
            let index = entries.index { $0.slot < slot }
            return entries[index].slot == slot ? entries[index].value : nil
        }

        mutating func set(_ value: consuming Value, in slot: Int) {
            guard let last = entries.indices.last, slot <= entries[last].slot else {
                if entries.isEmpty { entries.reserveCapacity(4) }
                return entries.append((slot, value))
            }
            let index = entries.index { $0.slot < slot }
            if entries[index].slot == slot {
                entries[index].value = value
            } else {
                entries.insert((slot, value), at: index)
            }
        }
    }

    static let name: StaticString = "custom"

    private var values = Values()

    static func identity(in layout: Layout) -> MessageIdentity? { layout.identity }

    mutating func fields(_ visitor: inout some Visitor, in layout: Layout) throws(WireError) {
        guard layout.isGrowing else { return try visit(layout.fields, &visitor, layout) }
        let (slot, latest) = (SchemaField.version.slot, Int32(layout.fields.last?.since ?? 1))
        if values[slot] == nil { values.set(Value(integer: latest), in: slot) }
        try visit([.version], &visitor, layout)
        let version = max(1, values[slot]?.integer ?? latest)
        try visit(layout.fields.filter { $0.since <= version }, &visitor, layout)
        if version > latest { try visit([.laterFields], &visitor, layout) }
    }

    private mutating func visit(_ fields: [SchemaField], _ visitor: inout some Visitor, _ layout: Layout)
        throws(WireError)
    {
        for field in fields {
            let label = field.label
            var value = values[field.slot] ?? (field.isCondition ? layout.outerValue(in: field.slot) : nil) ?? Value()
            switch field.shape {
            case .integer: try visitor.integer(label, &value.integer)
            case .text: try visitor.text(label, &value.text)
            case .fixedText(let size): try visitor.fixedText(label, &value.text, size: size)
            case .value64: try visitor.value64(label, &value.wide)
            case .value32: try visitor.value32(label, &value.integer)
            case .rest: try visitor.rest(label, &value.text)
            case .count(let limit):
                value.integer = Int32(clamping: value.integers.count + Int(value.texts.count) + value.records.count)
                try visitor.count(label, &value.integer, atMost: limit)
            case .integers: try visitor.integers(label, &value.integers, count: value.integer)
            case .texts: try visitor.texts(label, &value.texts, count: value.integer)
            case .records(let isCounted, _):
                if let count = field.count {
                    value.integer = Int32(clamping: value.records.count)
                    try visitor.count(
                        count, &value.integer, atMost: label.form == .optional ? 1 : SchemaLimits.elements)
                }
                let inner = self.layout(inside: field, layout)
                try visitor.records(label, &value.records, count: isCounted ? value.integer : nil, in: inner)
            case .condition(let test, _):
                if visitor.begin(test, on: label.name, value: value.integer) { try enter(field, &visitor, layout) }
                continue
            case .textCondition(let test, _):
                if visitor.begin(test, on: label.name, text: value.text) { try enter(field, &visitor, layout) }
                continue
            case .remainder: if visitor.beginRemainder(&value.isPresent) { try enter(field, &visitor, layout) }
            case .group where label.form == .growing:
                var inner = value.records.first ?? SchemaMessage()
                try visitor.sized(label, &inner, in: self.layout(inside: field, layout))
                value.records = [inner]
            case .group:
                visitor.beginGroup(label.name)
                try visit(field.children, &visitor, layout)
                visitor.endGroup()
                continue
            }
            values.set(value, in: field.slot)
        }
    }

    private func layout(inside field: SchemaField, _ outer: Layout) -> Layout {
        var inner = outer
        inner.fields = field.children
        if field.hasConditions { inner.outer.append(values) }
        inner.isGrowing = field.label.form == .growing
        return inner
    }

    private mutating func enter(_ condition: SchemaField, _ visitor: inout some Visitor, _ layout: Layout)
        throws(WireError)
    {
        try visit(condition.children, &visitor, layout)
        visitor.endCondition()
    }
}
