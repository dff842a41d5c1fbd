public import BINWire

/// Decodes a message and lists each field with its name, offset and value.
///
/// If a field cannot be read, the list holds the fields before it, and ``failedField`` has its name.
@usableFromInline
package struct Describer: FieldVisitor, ~Copyable, ~Escapable {
    var decoder: Decoder
    private var nodes: [FieldNode]
    /// The closing nodes of all open lists and groups, innermost last.
    private var open: [FieldNode] = []
    /// The name of the field that could not be read.
    package private(set) var failedField: StaticString?

    /// Creates a describer that appends to `nodes`. ``finish()`` returns the extended list.
    @_lifetime(copy cursor)
    package init(_ cursor: consuming FieldCursor, appendingTo nodes: consuming [FieldNode] = []) {
        self.decoder = Decoder(cursor)
        self.nodes = nodes
    }

    /// The offset of the next unread byte.
    package var offset: Int { decoder.offset }

    /// Returns the list of fields. Closes lists and groups that an error left open.
    package consuming func finish() -> [FieldNode] {
        while let end = open.popLast() { nodes.append(end) }
        return nodes
    }

    private mutating func begin(
        _ kind: FieldNode.Kind, _ end: FieldNode.Kind, _ name: StaticString, _ form: FieldForm = .plain
    ) {
        var (first, last) = (FieldNode(kind, name), FieldNode(end, name))
        (first.form, last.form) = (form, form)
        nodes.append(first)
        open.append(last)
    }

    private mutating func end() {
        if let end = open.popLast() { nodes.append(end) }
    }

    /// Returns the offset of `field`, and records the field as failed until it has been read.
    private mutating func start(_ field: FieldLabel) -> Int {
        failedField = field.name
        return offset
    }

    @inline(__always)
    private mutating func add(
        _ kind: FieldNode.Kind, _ field: FieldLabel, from start: Int, value: Int64 = 0, text: Text = Text()
    ) {
        failedField = nil
        var node = FieldNode(kind, field.name, field.meaning, offset: start, end: offset, value: value, text: text)
        (node.form, node.enumeration) = (field.form, field.enumeration)
        nodes.append(node)
    }

    @inline(__always)
    @usableFromInline
    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        let start = start(field)
        try decoder.integer(field, &value)
        add(.integer, field, from: start, value: Int64(value))
    }

    @inline(__always)
    @usableFromInline
    package mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        let start = start(field)
        try decoder.text(field, &value)
        add(.text, field, from: start, text: value)
    }

    @usableFromInline
    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) throws(WireError) {
        let start = start(field)
        try decoder.fixedText(field, &value, size: size)
        add(.text, field, from: start, text: value)
    }

    @inline(__always)
    @usableFromInline
    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) throws(WireError) {
        let start = start(field)
        try decoder.value64(field, &value)
        add(.value64, field, from: start, value: Int64(bitPattern: value))
    }

    @inline(__always)
    @usableFromInline
    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) throws(WireError) {
        let start = start(field)
        try decoder.value32(field, &value)
        add(.value32, field, from: start, value: Int64(value))
    }

    @usableFromInline
    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) throws(WireError) {
        let start = start(field)
        try decoder.count(field, &value, atMost: limit)
        add(.count, field, from: start, value: Int64(value))
    }

    @usableFromInline
    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) throws(WireError) {
        let start = start(field)
        try decoder.integers(field, &values, count: count)
        failedField = nil
        begin(.beginList, .endList, field.name)
        for (index, value) in values.enumerated() {
            let place = start + 4 * index
            nodes.append(
                FieldNode(.integer, field.name, field.meaning, offset: place, end: place + 4, value: Int64(value)))
        }
        end()
    }

    @usableFromInline
    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError) {
        begin(.beginList, .endList, field.name)
        let start = offset
        for _ in 0..<count {
            var value = Text()
            try text(field, &value)
        }
        end()
        values = TextList(extent: Text(start..<offset), count: count)
    }

    @usableFromInline
    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        if field.form == .optional || field.form == .list { return try elements(field, &values, count ?? 0, layout) }
        begin(.beginRecords, .endRecords, field.name, field.form)
        values.removeAll(keepingCapacity: true)
        var left = count ?? .max
        while left > 0, count != nil || !decoder.cursor.isAtEnd {
            begin(.beginRecord, .endRecord, field.name, field.form)
            var group = Group()
            try group.fields(&self, in: layout)
            values.append(group)
            end()
            left -= 1
        }
        end()
    }

    /// Lists elements without a record around each. A present optional is only its value, and an absent one an empty group.
    private mutating func elements<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], _ count: Int32, _ layout: Group.Layout
    ) throws(WireError) {
        if field.form == .list {
            begin(.beginList, .endList, field.name, .list)
        } else if count == 0 {
            begin(.beginGroup, .endGroup, field.name, .optional)
        }
        values.removeAll(keepingCapacity: true)
        for _ in 0..<count {
            var group = Group()
            try group.fields(&self, in: layout)
            values.append(group)
        }
        if field.form == .list || count == 0 { end() }
    }

    @usableFromInline
    package mutating func sized<Group: FieldGroup>(
        _ field: FieldLabel, _ value: inout Group, in layout: Group.Layout
    ) throws(WireError) {
        let start = start(field)
        let outerEnd = try decoder.beginSized(layout.framing)
        begin(.beginGroup, .endGroup, field.name)
        add(.count, FieldLabel("$size", .implied), from: start, value: Int64(decoder.cursor.remaining))
        try value.fields(&self, in: layout)
        failedField = field.name
        try decoder.endSized(continuingTo: outerEnd, layout.framing)
        failedField = nil
        end()
    }

    @usableFromInline
    package mutating func rest(_ field: FieldLabel, _ value: inout Text) throws(WireError) {
        let start = offset
        try decoder.rest(field, &value)
        add(.bytes, field, from: start, text: value)
    }

    @usableFromInline
    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        decoder.begin(condition, on: field, text: text)
    }

    @usableFromInline
    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool { decoder.beginRemainder(&isPresent) }

    @usableFromInline
    package mutating func beginGroup(_ name: StaticString) { begin(.beginGroup, .endGroup, name) }

    @usableFromInline
    package mutating func endGroup() { end() }
}
