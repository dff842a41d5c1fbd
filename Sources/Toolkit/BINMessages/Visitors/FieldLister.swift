package import BINWire

/// Lists the fields of a message like a ``Describer``, but without offsets, because the message is not in a packet.
package struct FieldLister: FieldVisitor {
    package private(set) var nodes: [FieldNode] = []
    private let source: [UInt8]

    /// - Parameters:
    ///   - source: the bytes that the texts of the message refer to.
    ///   - capacity: the expected number of fields.
    package init(source: [UInt8], capacity: Int = 0) {
        self.source = source
        nodes.reserveCapacity(capacity)
    }

    package consuming func finish() -> [FieldNode] { nodes }

    @inline(__always)
    private mutating func add(_ kind: FieldNode.Kind, _ field: FieldLabel, value: Int64 = 0, text: Text = Text()) {
        nodes.append(FieldNode(kind, field.name, field.meaning, value: value, text: text))
    }

    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) {
        add(.integer, field, value: Int64(value))
    }

    package mutating func text(_ field: FieldLabel, _ value: inout Text) { add(.text, field, text: value) }

    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) {
        add(.text, field, text: value)
    }

    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) {
        add(.value64, field, value: Int64(bitPattern: value))
    }

    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) {
        add(.value32, field, value: Int64(value))
    }

    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) {
        add(.count, field, value: Int64(value))
    }

    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) {
        nodes.append(FieldNode(.beginList, field.name))
        for value in values { add(.integer, field, value: Int64(value)) }
        nodes.append(FieldNode(.endList, field.name))
    }

    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError) {
        nodes.append(FieldNode(.beginList, field.name))
        for text in try values.texts(in: unsafe source.span.bytes) { add(.text, field, text: text) }
        nodes.append(FieldNode(.endList, field.name))
    }

    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        nodes.append(FieldNode(.beginRecords, field.name))
        for index in values.indices {
            nodes.append(FieldNode(.beginRecord, field.name))
            try values[index].fields(&self, in: layout)
            nodes.append(FieldNode(.endRecord, field.name))
        }
        nodes.append(FieldNode(.endRecords, field.name))
    }

    package mutating func rest(_ field: FieldLabel, _ value: inout Text) { add(.bytes, field, text: value) }

    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        condition.holds(for: text, in: unsafe source.span.bytes)
    }

    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool { isPresent }

    package mutating func beginGroup(_ name: StaticString) { nodes.append(FieldNode(.beginGroup, name)) }

    package mutating func endGroup() { nodes.append(FieldNode(.endGroup, "")) }
}
