import BINWire

/// A decoded field whose value must be refused.
struct FieldFlaw: Error {
    var reason: DecodingFailure.Reason
    /// The name of the field in the declaration.
    var field: StaticString
    /// The index of the field among all fields with this name. The elements of a list share a name.
    var occurrence = 0

    init(_ reason: DecodingFailure.Reason, _ field: StaticString, occurrence: Int = 0) {
        self.reason = reason
        self.field = field
        self.occurrence = occurrence
    }
}

extension Text {
    /// Returns the text as a string. Throws if it is not UTF-8.
    func owned(in bytes: RawSpan, _ field: StaticString, _ occurrence: Int = 0, exact: Bool = false) throws(FieldFlaw)
        -> String
    {
        guard length > 0 else { return "" }
        if exact, let text = try? self.bytes(in: bytes) { return String(wire: text) }
        guard let string = string(in: bytes) else { throw FieldFlaw(.notUTF8, field, occurrence: occurrence) }
        return string
    }
}

extension DecodingFailure {
    /// Creates a failure that no single field caused. By default, its offset is that of the packet type.
    init(_ reason: Reason, _ packet: borrowing OpenedPacket, at offset: Int? = nil) {
        self.init(
            reason, offset: offset ?? packet.header.typeOffset, capability: packet.capability.validatedString() ?? "")
    }

    /// Creates a failure from a ``Decoder`` error, which names no field. Reads the body again to find the field's name.
    @inline(never)
    init<M: Message>(
        _ error: WireError, _ message: M.Type, in layout: M.Layout, _ bytes: RawSpan, body: Range<Int>
    ) {
        let reading = DecodingFailure.read(message, in: layout, bytes, body: body)
        self.init(
            .wire(error.code), offset: Int(error.offset), capability: M.identity(in: layout)?.capability ?? "",
            message: M.name.description, layout: M.layoutName(in: layout), field: reading.failedField?.description)
    }

    /// Creates a failure from a refused value. Reads the body again to find the offset of the field.
    @inline(never)
    init<M: Message>(
        _ flaw: FieldFlaw, _ message: M.Type, in layout: M.Layout, _ bytes: RawSpan, body: Range<Int>
    ) {
        let reading = DecodingFailure.read(message, in: layout, bytes, body: body)
        let name = flaw.field.description
        let named = reading.nodes.filter { $0.isField && $0.name.description == name }
        let node = flaw.occurrence < named.count ? named[flaw.occurrence] : named.last
        self.init(
            flaw.reason, offset: node.map { Int($0.offset) } ?? body.lowerBound,
            capability: M.identity(in: layout)?.capability ?? "", message: M.name.description,
            layout: M.layoutName(in: layout), field: name)
    }

    private static func read<M: Message>(
        _ message: M.Type, in layout: M.Layout, _ bytes: RawSpan, body: Range<Int>
    ) -> (nodes: [FieldNode], failedField: StaticString?) {
        var message = M()
        var describer = Describer(FieldCursor(bytes, range: body, framing: layout.framing), appendingTo: [])
        var failedField: StaticString?
        do throws(WireError) {
            try message.fields(&describer, in: layout)
        } catch {
            failedField = describer.failedField
        }
        return (describer.finish(), failedField)
    }
}

extension Message {
    /// Decodes a body, and passes the message to `use`. An error of either step names its field and its offset.
    @inline(always)
    mutating func read<Value>(
        _ bytes: RawSpan, _ body: Range<Int>, in layout: Layout, _ use: (inout Self) throws(FieldFlaw) -> Value
    ) throws(DecodingFailure) -> Value {
        do throws(WireError) { try decodeBody(bytes, range: body, in: layout) } catch {
            throw DecodingFailure(error, Self.self, in: layout, bytes, body: body)
        }
        do throws(FieldFlaw) { return try use(&self) } catch {
            throw DecodingFailure(error, Self.self, in: layout, bytes, body: body)
        }
    }
}
