import BINWire

/// Writes, reads or lists the fields of a ``CustomMessage``.
public struct FieldCoder: ~Copyable {
    private enum Work {
        case writing, reading, listing
        /// The remaining fields are skipped: after an error, or because they are newer than the packet.
        case nothing
    }

    private var work: Work
    private var writer: PacketWriter?
    private var packet: [UInt8] = []
    private var unread = 0..<0
    private var latestWanted = Int16.max
    /// The number of structs around the next field, without the message.
    private var depth = 0
    private(set) var declarations: [FieldDeclaration] = []
    /// The latest version that the declaration has named.
    private(set) var version: Int16 = 1
    private(set) var fault: CodingFault?

    /// Each element takes at least two bytes.
    private static let longestList = PacketCapacity.elements(ofAtLeast: 2)

    init(writer: consuming PacketWriter) {
        work = .writing
        self.writer = consume writer
    }

    init(packet: [UInt8], body: Range<Int>, version: Int16) {
        (work, self.packet, unread, latestWanted) = (.reading, packet, body, version)
    }

    init(listing version: Int16) { (work, latestWanted) = (.listing, version) }

    // MARK: Declaring

    /// Begins the fields that a later version has added: first 2, then 3, and so on. Only the message itself can call
    /// this, because older readers can skip only the end of a packet.
    public mutating func since(version next: Int16) {
        guard work != .nothing else { return }
        guard depth == 0 else {
            return fail(.declaration("a struct inside a message cannot have versions; add the field to the message"))
        }
        guard Int(next) == Int(version) + 1 else {
            return fail(.declaration("version \(next) follows version \(version); count up from 2, without gaps"))
        }
        version = next
        if next > latestWanted { work = .nothing }
    }

    /// Declares an integer of up to 64 bits. Types that fit into `Int32` take 4 bytes, and the others take 10.
    @inlinable
    public mutating func field<Number: FixedWidthInteger>(_ name: StaticString, _ value: inout Number) {
        var bits = Int64(truncatingIfNeeded: value)
        number(name, &bits, width: Number.bitWidth, isSigned: Number.isSigned)
        value = Number(truncatingIfNeeded: bits)
    }

    /// Declares a truth value, which is sent as the integer 0 or 1.
    public mutating func field(_ name: StaticString, _ value: inout Bool) {
        var bits: Int64 = value ? 1 : 0
        number(name, &bits, width: 1, isSigned: false)
        value = bits == 1
    }

    /// Declares a text. The decoder refuses bytes that are not UTF-8.
    public mutating func field(_ name: StaticString, _ value: inout String) {
        switch work {
        case .writing: do { try writer?.write(value) } catch { fail(.writing(error)) }
        case .reading:
            let start = unread.lowerBound
            guard let text = readText(name) else { return }
            guard let string = unsafe text.string(in: packet.span.bytes) else {
                return fail(.reading(.notUTF8, offset: start, field: name))
            }
            value = string
        case .listing: declare("\(name)", .text)
        case .nothing: break
        }
    }

    /// Declares bytes, which are sent like a text.
    public mutating func field(_ name: StaticString, _ value: inout [UInt8]) {
        switch work {
        case .writing: do { try writer?.write(value) } catch { fail(.writing(error)) }
        case .reading: if let text = readText(name) { value = Array(packet[text.range]) }
        case .listing: declare("\(name)", .text, .opaque)
        case .nothing: break
        }
    }

    /// Declares a struct. Its fields follow each other, without a length.
    public mutating func field(_ name: StaticString, _ value: inout some CustomFields) {
        guard work != .nothing else { return }
        guard depth < SchemaLimits.depth else { return fail(.declaration(SchemaLimits.tooDeep)) }
        let (outer, start) = (exchange(&declarations, with: []), position)
        depth += 1
        value.fields(&self)
        depth -= 1
        let inner = exchange(&declarations, with: outer)
        if work == .listing { return declare("\(name)", .group(inner)) }
        if position == start { fail(.declaration("the struct in '\(name)' needs at least one field")) }
    }

    /// Declares a list of integers. Each list is sent as its count, followed by its elements.
    @inlinable
    public mutating func field(_ name: StaticString, _ values: inout [some FixedWidthInteger]) {
        list(name, &values, empty: 0) { $0.field(name, &$1) }
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ values: inout [Bool]) {
        list(name, &values, empty: false) { $0.field(name, &$1) }
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ values: inout [String]) {
        list(name, &values, empty: "") { $0.field(name, &$1) }
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ values: inout [[UInt8]]) {
        list(name, &values, empty: []) { $0.field(name, &$1) }
    }

    @inlinable
    public mutating func field<Element: CustomFields>(_ name: StaticString, _ values: inout [Element]) {
        list(name, &values, empty: Element()) { $0.field(name, &$1) }
    }

    // MARK: Numbers and texts

    @usableFromInline
    mutating func number(_ name: StaticString, _ bits: inout Int64, width: Int, isSigned: Bool) {
        guard width <= 64 else { return fail(.declaration("'\(name)' has more than 64 bits")) }
        let isShort = width < 32 || width == 32 && isSigned
        switch work {
        case .writing:
            do throws(WireError) {
                try isShort
                    ? writer?.write(Int32(truncatingIfNeeded: bits)) : writer?.writeValue(UInt64(bitPattern: bits))
            } catch {
                fail(.writing(error))
            }
        case .reading:
            do throws(WireError) {
                var cursor = unsafe FieldCursor(packet.span.bytes, range: unread, framing: .v2_3)
                bits = try isShort ? Int64(cursor.readInt32()) : Int64(bitPattern: cursor.readValue64())
                guard width == 64 || (isSigned ? bits >> (width - 1) == bits >> 63 : bits >> width == 0) else {
                    throw WireError(.valueOutOfRange, at: unread.lowerBound)
                }
                unread = cursor.offset..<unread.upperBound
            } catch {
                fail(error, in: name)
            }
        case .listing:
            let meaning: Meaning = width == 1 ? .boolean : width == 64 && !isSigned ? .bits : .plain
            declare("\(name)", isShort ? .integer : .value64, meaning)
        case .nothing: break
        }
    }

    private mutating func readText(_ name: StaticString) -> Text? {
        do throws(WireError) {
            var cursor = unsafe FieldCursor(packet.span.bytes, range: unread, framing: .v2_3)
            let text = try cursor.readText()
            unread = cursor.offset..<unread.upperBound
            return text
        } catch {
            fail(error, in: name)
            return nil
        }
    }

    // MARK: Lists

    @inlinable
    mutating func list<Element>(
        _ name: StaticString, _ values: inout [Element], empty: Element,
        _ code: (inout FieldCoder, inout Element) -> Void
    ) {
        if let count = beginList(name, count: values.count) {
            values = Array(repeating: empty, count: count)
            for index in values.indices { code(&self, &values[index]) }
        } else {
            for var value in values { code(&self, &value) }
        }
        endList(name)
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
        guard work == .listing, let element = declarations.popLast() else { return }
        declare("\(name)Count", .count(limit: Self.longestList))
        switch element.shape {
        case .integer: declare(element.name, .integers, element.meaning)
        case .text: declare(element.name, .texts, element.meaning)
        case .group(let fields): declare(element.name, .records(counted: true, fields))
        default: declare(element.name, .records(counted: true, [element]))
        }
    }

    // MARK: Results

    private var position: Int {
        switch writer {
        case .some(let writer): writer.offset
        case .none: unread.lowerBound
        }
    }

    private mutating func declare(_ name: String, _ shape: FieldDeclaration.Shape, _ meaning: Meaning = .plain) {
        declarations.append(FieldDeclaration(name: name, shape: shape, meaning: meaning, note: ""))
    }

    private mutating func fail(_ error: WireError, in name: StaticString?) {
        fail(.reading(.wire(error.code), offset: Int(error.offset), field: name))
    }

    private mutating func fail(_ new: CodingFault) { (fault, work) = (fault ?? new, .nothing) }

    /// Refuses bytes after the last field, unless the packet has an unknown, later version.
    mutating func finishReading() {
        if !unread.isEmpty, latestWanted <= version { fail(WireError(.trailingBytes, at: unread.lowerBound), in: nil) }
    }

    mutating func finishPacket(routing: Routing?) throws(WireError) -> [UInt8] {
        writer?.patch(version: version)
        try writer?.finish(routing: routing)
        return writer?.copyBytes() ?? []
    }
}
