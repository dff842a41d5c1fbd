import BINWire

/// Writes, reads or lists the fields of a ``CustomMessage``.
public struct FieldCoder: ~Copyable {
    private enum Work {
        case writing, reading, listing
        /// The remaining fields are skipped: after an error, or because they are newer than the packet.
        case nothing
    }

    /// The versions of the message, or of the innermost struct.
    private struct Scope {
        enum Kind { case message, fixed, growing }

        var kind = Kind.message
        /// The latest version that the declaration has named.
        var version: Int16 = 1
        var latestWanted = Int16.max
        /// The version of the later fields that were written.
        var forwarded: Int16?
        /// The progress after the later fields, which must be last.
        var end: Int?
    }

    private var work: Work
    private var writer: PacketWriter?
    private var packet: [UInt8] = []
    private var unread = 0..<0
    private var scope = Scope()
    /// The number of structs and conversions around the next field, without the message.
    private var depth = 0
    private(set) var declarations: [FieldDeclaration] = []
    private(set) var fault: CodingFault?

    /// The latest version that the declaration has named.
    var version: Int16 { scope.version }
    @usableFromInline var isWriting: Bool { work == .writing }
    @usableFromInline var isReading: Bool { work == .reading }
    @usableFromInline var isListing: Bool { work == .listing }

    init(writer: consuming PacketWriter) {
        work = .writing
        self.writer = consume writer
    }

    init(packet: [UInt8], body: Range<Int>, version: Int16) {
        (work, self.packet, unread, scope.latestWanted) = (.reading, packet, body, version)
    }

    init(listing version: Int16) { (work, scope.latestWanted) = (.listing, version) }

    // MARK: Declaring

    /// Begins the fields that a later version has added: first 2, then 3, and so on. The message itself can call this,
    /// and a struct whose ``CustomFields/canGrow`` is true. Each of them counts its own versions.
    public mutating func since(version next: Int16) {
        guard work != .nothing else { return }
        guard scope.kind != .fixed else { return fail(.declaration(Self.cannotGrow)) }
        guard scope.end == nil else { return fail(.declaration(Self.notLast)) }
        guard Int(next) == Int(version) + 1 else {
            return fail(.declaration("version \(next) follows version \(version); count up from 2, without gaps"))
        }
        scope.version = next
        if next > scope.latestWanted { work = .nothing }
    }

    /// Keeps the fields that a later version has added, and writes them again unchanged. Call this after the last field
    /// of a message, or of a struct that can grow.
    public mutating func keepLaterFields(in later: inout LaterFields) {
        guard work != .nothing else { return }
        guard scope.kind != .fixed else { return fail(.declaration(Self.cannotGrow)) }
        guard scope.end == nil else { return fail(.declaration(Self.notLast)) }
        if work == .reading, scope.latestWanted > version {
            (later.version, later.knownVersion, later.bytes) = (scope.latestWanted, version, Array(packet[unread]))
            unread = unread.upperBound..<unread.upperBound
        } else if work == .writing, !later.isEmpty {
            guard later.knownVersion == version else {
                return fail(.declaration("the later fields follow version \(later.knownVersion), not \(version)"))
            }
            do { unsafe try writer?.writeRaw(later.bytes.span.bytes) } catch { fail(.writing(error)) }
            scope.forwarded = later.version
        }
        scope.end = progress
    }

    private static let cannotGrow =
        "a struct inside a message has versions only if its canGrow is true; otherwise, add the field to the message"
    private static let notLast = "keepLaterFields must be the last call of a declaration"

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

    /// Declares a floating-point number. All its bits are sent, also those of a NaN.
    public mutating func field(_ name: StaticString, _ value: inout Double) {
        var bits = Int64(bitPattern: value.bitPattern)
        number(name, &bits, width: 64, isSigned: true)
        value = Double(bitPattern: UInt64(bitPattern: bits))
        refineDeclaration { $0.form = .double }
    }

    public mutating func field(_ name: StaticString, _ value: inout Float) {
        switch work {
        case .writing: do { try writer?.writeValue(value.bitPattern) } catch { fail(.writing(error)) }
        case .reading: readBytes(name, size: 4) { value = Float(bitPattern: $0.uint32(uncheckedAt: 0)) }
        case .listing: declare(FieldDeclaration(name: "\(name)", form: .float))
        case .nothing: break
        }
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

    /// Declares a struct. Its fields follow each other, after a size and a version if ``CustomFields/canGrow`` is true.
    public mutating func field(_ name: StaticString, _ value: inout some CustomFields) {
        guard descend() else { return }
        let (canGrow, start) = (type(of: value).canGrow, position)
        let outerScope = exchange(&scope, with: Scope(kind: canGrow ? .growing : .fixed))
        let outer = exchange(&declarations, with: [])
        if canGrow { grow(name) { value.fields(&$0) } } else { value.fields(&self) }
        let inner = exchange(&declarations, with: outer)
        scope = outerScope
        ascend()
        if work == .listing {
            return canGrow
                ? declare(FieldDeclaration(name: "\(name)", form: .growing, children: inner))
                : declare("\(name)", .group(inner))
        }
        if position == start, fault == nil { fail(.declaration("the struct in '\(name)' needs at least one field")) }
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

    // MARK: Structs

    /// Enters a struct or a conversion. Returns false if its fields are skipped; otherwise, call ``ascend()`` after them.
    @usableFromInline
    mutating func descend() -> Bool {
        guard work != .nothing else { return false }
        guard depth < SchemaLimits.depth else {
            fail(.declaration(SchemaLimits.tooDeep))
            return false
        }
        depth += 1
        return true
    }

    @usableFromInline
    mutating func ascend() { depth -= 1 }

    /// Codes the size and the version of a growing struct around its fields.
    private mutating func grow(_ name: StaticString, _ fields: (inout FieldCoder) -> Void) {
        let (outerWork, start, end) = (work, position, unread.upperBound)
        if work != .listing {
            var (size, sent) = (Int32(0), scope.latestWanted)
            field(name, &size)
            if work == .reading {
                guard size >= 0, size <= unread.count else {
                    return fail(WireError(.countOutOfRange, at: start), in: name)
                }
                unread = unread.prefix(Int(size))
            }
            field(name, &sent)
            scope.latestWanted = sent
        }
        fields(&self)
        finishFields(of: name)
        guard fault == nil else { return }
        work = outerWork
        if work == .reading { unread = unread.upperBound..<end }
        guard work == .writing else { return }
        let (size, sent) = (position - start - 4, scope.forwarded ?? version)
        writer?.patch(Int32(truncatingIfNeeded: size), at: start)
        writer?.patch(Int32(sent), at: start + 4)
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

    mutating func write(_ bytes: RawSpan) {
        do { try writer?.write(bytes) } catch { fail(.writing(error)) }
    }

    /// Passes the next string to `body`, unless it is skipped, damaged, or has another size than `size`.
    @inline(__always)
    mutating func readBytes(_ name: StaticString, size: Int? = nil, _ body: (RawSpan) -> Void) {
        let start = unread.lowerBound
        guard work == .reading, let text = readText(name) else { return }
        if let size, text.length != size { return fail(WireError(.wrongValueSize, at: start), in: name) }
        body(unsafe packet.span.bytes.extracting(text.range))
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
    @usableFromInline
    mutating func declareContainer(_ name: StaticString, _ form: FieldForm) {
        let parts = Array(declarations.suffix(form == .dictionary ? 2 : 1))
        declarations.removeLast(parts.count)
        declare(FieldDeclaration(container: "\(name)", form, of: parts))
    }

    /// Sorts the entries that were written last by their bytes. `places` has their positions, without gaps.
    @usableFromInline
    mutating func sortWritten(_ places: inout [Range<Int>]) {
        guard work == .writing, let start = places.first?.lowerBound else { return }
        do throws(WireError) { try writer?.sort(&places, from: start) } catch { fail(.writing(error)) }
    }

    // MARK: Results

    /// A number that grows with each field.
    private var progress: Int { position + declarations.count }

    @usableFromInline
    var position: Int {
        switch writer {
        case .some(let writer): writer.offset
        case .none: unread.lowerBound
        }
    }

    mutating func declare(_ name: String, _ shape: FieldDeclaration.Shape, _ meaning: Meaning = .plain) {
        declare(FieldDeclaration(name: name, shape: shape, meaning: meaning, note: ""))
    }

    mutating func declare(_ field: FieldDeclaration) {
        declarations.append(field)
        if scope.kind == .growing { declarations[declarations.count - 1].since = version }
    }

    /// Changes the declaration of the field that was listed last.
    @inline(__always)
    mutating func refineDeclaration(_ change: (inout FieldDeclaration) -> Void) {
        if work == .listing, !declarations.isEmpty { change(&declarations[declarations.count - 1]) }
    }

    @usableFromInline
    mutating func refuse(_ name: StaticString, at offset: Int, _ cause: String) {
        let cause = String(cause.prefix(200)).printable
        fail(.reading(.wire(.valueOutOfRange), offset: offset, field: name, cause: cause))
    }

    @usableFromInline
    mutating func refuse(_ name: StaticString, conversion error: any Error) { fail(.conversion(error, field: name)) }

    @usableFromInline
    mutating func refuse(_ name: StaticString, type: Any.Type) {
        fail(.declaration("'\(name)' cannot be sent as \(type); conform your own types to FieldConvertible"))
    }

    private mutating func fail(_ error: WireError, in name: StaticString?) {
        fail(.reading(.wire(error.code), offset: Int(error.offset), field: name))
    }

    private mutating func fail(_ new: CodingFault) { (fault, work) = (fault ?? new, .nothing) }

    /// Ends the message or a growing struct. Refuses bytes after the last field, unless the sender has a later version.
    mutating func finishFields(of name: StaticString? = nil) {
        if let end = scope.end, end != progress { fail(.declaration(Self.notLast)) }
        guard !unread.isEmpty, scope.latestWanted <= version else { return }
        fail(WireError(.trailingBytes, at: unread.lowerBound), in: name)
    }

    mutating func finishPacket(routing: Routing?) throws(WireError) -> [UInt8] {
        let sent = scope.forwarded ?? version
        writer?.patch(version: sent)
        try writer?.finish(routing: routing)
        return writer?.copyBytes() ?? []
    }
}
