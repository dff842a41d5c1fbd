import BINMessages
import BINWire

/// Copies the texts of a message into a separate array, so that the message outlives its packet.
struct TextCollector: FieldVisitor, ~Copyable, ~Escapable {
    private let source: RawSpan
    private(set) var arena: [UInt8] = []

    @_lifetime(copy source)
    init(_ source: RawSpan) { self.source = source }

    private mutating func take(_ value: inout Text) throws(WireError) {
        let bytes = try value.bytes(in: source)
        let start = arena.count
        arena.append(bytes)
        value = Text(start..<arena.count)
    }

    mutating func integer(_ field: FieldLabel, _ value: inout Int32) {}

    mutating func text(_ field: FieldLabel, _ value: inout Text) throws(WireError) { try take(&value) }

    mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) throws(WireError) {
        try take(&value)
    }

    mutating func value64(_ field: FieldLabel, _ value: inout UInt64) {}

    mutating func value32(_ field: FieldLabel, _ value: inout Int32) {}

    mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) {}

    mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) {}

    mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) throws(WireError) {
        try take(&values.extent)
    }

    mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        for index in values.indices { try values[index].fields(&self, in: layout) }
    }

    mutating func rest(_ field: FieldLabel, _ value: inout Text) throws(WireError) { try take(&value) }

    mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        // The condition refers to a text that has already been copied to the arena.
        condition.holds(for: text, in: unsafe arena.span.bytes)
    }

    mutating func beginRemainder(_ isPresent: inout Bool) -> Bool { isPresent }
}
