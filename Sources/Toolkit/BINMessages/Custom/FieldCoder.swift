public import BINWire

/// Writes, reads or lists the fields of a ``CustomMessage``.
public struct FieldCoder: ~Copyable, Sendable {
    @usableFromInline @frozen
    enum Work {
        case writing, reading, listing
        /// The remaining fields are skipped: after an error, or because they are newer than the packet.
        case nothing
    }

    /// The versions of the message, or of the innermost struct.
    fileprivate struct Scope {
        enum Kind { case message, fixed, growing }

        var kind = Kind.message
        /// The index of the first declaration.
        var first = 0
        /// The latest version that the declaration has named.
        var version: Int16 = 1
        var latestWanted = Int16.max
        /// The version of the later fields that were written.
        var forwarded: Int16?
        /// The progress after the later fields, which must be last.
        var end: Int?
    }

    @usableFromInline var work: Work
    private var writer: PacketWriter?
    private var packet: [UInt8] = []
    private var unread = 0..<0
    private var scope = Scope()
    /// The number of structs and conversions around the next field, without the message.
    private var depth = 0
    private(set) var declarations: [FieldDeclaration] = []
    /// The properties that the structs around the next field leave out on purpose.
    private var omitted: [(name: String, depth: Int)] = []
    private(set) var fault: CodingFault?

    /// The latest version that the declaration has named.
    var version: Int16 { scope.version }
    @inlinable var isWriting: Bool { if case .writing = work { true } else { false } }
    @inlinable var isReading: Bool { if case .reading = work { true } else { false } }
    @inlinable var isListing: Bool { if case .listing = work { true } else { false } }
    @usableFromInline var hasFault: Bool { if case nil = fault { false } else { true } }

    package init(writer: consuming PacketWriter) {
        work = .writing
        self.writer = consume writer
    }

    /// Creates a coder that does nothing until it is told which part of the packet to read.
    @usableFromInline
    package init(packet: [UInt8]) {
        work = .nothing
        self.packet = packet
    }

    init<Message: CustomMessage>(listing _: Message.Type, version: Int16) {
        work = .listing
        scope.latestWanted = version
        _ = try? Message.takeFields(&self)
        finishFields()
    }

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
            do { unsafe try writer?.writeRaw(later.bytes.span.bytes) } catch { overflow(in: nil) }
            scope.forwarded = later.version
        }
        scope.end = progress
    }

    /// Names a stored property that is not sent. Any other property that ``CustomFields/fields(_:)`` lacks is an error.
    public mutating func omit(_ name: StaticString) {
        if work == .listing { omitted.append(("\(name)", depth)) }
    }

    /// Refuses a struct that has more stored properties than its declaration has fields. Call this after listing them.
    @usableFromInline
    mutating func checkProperties(of value: Any) {
        let sent = declarations[scope.first...].filter { if case .count = $0.shape { false } else { true } }.map(\.name)
        let stored = Mirror(reflecting: value).children.filter { !($0.value is LaterFields) }.compactMap(\.label)
        // Lazy properties begin with a dollar sign, and wrapped ones with an underscore.
        let wanted = stored.filter { !$0.hasPrefix("$") }.map { String($0.trimmingPrefix("_")) }
            .filter { name in !omitted.contains { $0 == (name, depth) } }
        omitted.removeAll { [depth] in $0.depth == depth }
        // A field can have another name than its property, so the numbers decide.
        guard wanted.count > sent.count else { return }
        let lacking = wanted.filter { !sent.contains($0) }.map { "'\($0)'" }.joined(separator: " or ")
        refuse("fields of \(type(of: value)) lacks the property \(lacking); declare it, or name it in coder.omit")
    }

    private static let cannotGrow =
        "a struct inside a message has versions only if its canGrow is true; otherwise, add the field to the message"
    private static let notLast = "keepLaterFields must be the last call of a declaration"

    /// Declares an integer of up to 64 bits. Types that fit into `Int32` take 4 bytes, and the others take 10.
    @inlinable
    public mutating func field<Number: FixedWidthInteger>(_ name: StaticString, _ value: inout Number) {
        let isShort = Number.bitWidth < 32 || Number.bitWidth == 32 && Number.isSigned
        if isWriting {
            let bits = Int64(truncatingIfNeeded: value)
            return isShort ? write(integer: bits, as: name) : write(value64: bits, as: name)
        }
        guard isReading else { return list(name, width: Number.bitWidth, isShort: isShort, isSigned: Number.isSigned) }
        let start = position
        let bits = isShort ? readInteger(name) : readValue64(name)
        value = Number(truncatingIfNeeded: bits)
        if Int64(truncatingIfNeeded: value) != bits { refuseRange(name, at: start) }
    }

    /// Declares a truth value, which is sent as the integer 0 or 1.
    public mutating func field(_ name: StaticString, _ value: inout Bool) {
        if isWriting { return write(integer: value ? 1 : 0, as: name) }
        guard isReading else { return list(name, width: 1, isShort: true, isSigned: false) }
        let start = position
        let number = readInteger(name)
        value = number == 1
        if number >> 1 != 0 { refuseRange(name, at: start) }
    }

    /// Declares a floating-point number. All its bits are sent, also those of a NaN.
    public mutating func field(_ name: StaticString, _ value: inout Double) {
        switch work {
        case .writing: write(value64: Int64(bitPattern: value.bitPattern), as: name)
        case .reading: value = Double(bitPattern: UInt64(bitPattern: readValue64(name)))
        case .listing: declare(FieldDeclaration(name: "\(name)", form: .double))
        case .nothing: break
        }
    }

    public mutating func field(_ name: StaticString, _ value: inout Float) {
        switch work {
        case .writing: do { try writer?.writeValue(value.bitPattern) } catch { overflow(in: name) }
        case .reading: readBytes(name, size: 4) { value = Float(bitPattern: $0.uint32(uncheckedAt: 0)) }
        case .listing: declare(FieldDeclaration(name: "\(name)", form: .float))
        case .nothing: break
        }
    }

    /// Declares a text. The decoder refuses bytes that are not UTF-8.
    public mutating func field(_ name: StaticString, _ value: inout String) {
        switch work {
        case .writing: value.withBytes { write($0, as: name) }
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
        case .writing: do { try writer?.write(value) } catch { overflow(in: name) }
        case .reading: if let text = readText(name) { value = Array(packet[text.range]) }
        case .listing: declare("\(name)", .text, .opaque)
        case .nothing: break
        }
    }

    /// Declares a struct. Its fields follow each other, after a size and a version if ``CustomFields/canGrow`` is true.
    @inlinable
    public mutating func field(_ name: StaticString, _ value: inout some CustomFields) {
        nest(name, canGrow: type(of: value).canGrow) { value.declareFields(&$0) }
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
        guard Element.Declaration.self != CodableFields.self else { return values.code(name, &self) }
        list(name, &values, empty: Element()) { $0.field(name, &$1) }
    }

    // MARK: Structs

    /// The state of the coder around a struct.
    @usableFromInline
    struct Surroundings {
        fileprivate let scope: Scope
        fileprivate let work: Work
        fileprivate let start: Int
        fileprivate let end: Int
        /// The number of declarations before the struct.
        fileprivate let declared: Int
    }

    /// Codes a struct whose fields `body` declares.
    @inlinable @inline(__always)
    mutating func nest(_ name: StaticString, canGrow: Bool, _ body: (inout FieldCoder) -> Void) {
        guard let outer = beginStruct(name, canGrow: canGrow) else { return }
        body(&self)
        endStruct(name, outer)
    }

    /// Reads or lists a struct whose fields `body` declares.
    @inline(__always)
    mutating func nest<Value>(
        _ name: StaticString, canGrow: Bool, _ body: (inout FieldCoder) throws(CodingStopped) -> Value
    ) throws(CodingStopped) -> Value {
        guard let outer = beginStruct(name, canGrow: canGrow) else { throw CodingStopped() }
        let value: Value
        do {
            defer { endStruct(name, outer) }
            value = try body(&self)
        }
        guard isReading else { throw CodingStopped() }
        return value
    }

    /// Enters a struct, and codes its size and version if it can grow. Returns nil if its fields are skipped.
    @usableFromInline
    mutating func beginStruct(_ name: StaticString, canGrow: Bool) -> Surroundings? {
        guard descend() else { return nil }
        let outer = Surroundings(
            scope: scope, work: work, start: position, end: unread.upperBound, declared: declarations.count)
        scope = Scope(kind: canGrow ? .growing : .fixed, first: declarations.count)
        guard canGrow, work != .listing else { return outer }
        var (size, sent) = (Int32(0), scope.latestWanted)
        field(name, &size)
        if work == .reading {
            if size >= 0, size <= unread.count {
                unread = unread.prefix(Int(size))
            } else {
                fail(WireError(.countOutOfRange, at: outer.start), in: name)
            }
        }
        field(name, &sent)
        scope.latestWanted = sent
        return outer
    }

    @usableFromInline
    mutating func endStruct(_ name: StaticString, _ outer: Surroundings) {
        let canGrow = scope.kind == .growing
        if canGrow { endGrowing(name, outer) }
        scope = outer.scope
        ascend()
        guard work == .listing else { return }
        let inner = removeDeclarations(from: outer.declared)
        guard canGrow || !inner.isEmpty else { return refuse("the struct in '\(name)' needs at least one field") }
        if canGrow {
            declare(FieldDeclaration(name: "\(name)", form: .growing, children: inner))
        } else {
            declare("\(name)", .group(inner))
        }
    }

    private mutating func endGrowing(_ name: StaticString, _ outer: Surroundings) {
        finishFields(of: name)
        guard !hasFault else { return }
        work = outer.work
        if work == .reading { unread = unread.upperBound..<outer.end }
        guard work == .writing else { return }
        let (size, sent) = (position - outer.start - 4, scope.forwarded ?? version)
        writer?.patch(Int32(truncatingIfNeeded: size), at: outer.start)
        writer?.patch(Int32(sent), at: outer.start + 4)
    }

    /// Returns the declarations from an index on, which are to become the parts of another one.
    mutating func removeDeclarations(from index: Int) -> [FieldDeclaration] {
        defer { declarations.removeSubrange(index...) }
        return Array(declarations[index...])
    }

    /// Enters a struct or a conversion. Returns false if its fields are skipped; otherwise, call ``ascend()`` after them.
    @usableFromInline
    mutating func descend() -> Bool {
        guard work != .nothing else { return false }
        guard depth < SchemaLimits.depth else {
            fail(.tooDeep)
            return false
        }
        depth += 1
        return true
    }

    @usableFromInline
    mutating func ascend() { depth -= 1 }

    // MARK: Numbers and texts

    @usableFromInline
    mutating func write(integer: Int64, as name: StaticString) {
        do { try writer?.write(Int32(truncatingIfNeeded: integer)) } catch { overflow(in: name) }
    }

    @usableFromInline
    mutating func write(value64: Int64, as name: StaticString) {
        do { try writer?.writeValue(UInt64(bitPattern: value64)) } catch { overflow(in: name) }
    }

    /// Returns 0 after an error.
    @usableFromInline
    mutating func readInteger(_ name: StaticString) -> Int64 {
        read(name) { cursor throws(WireError) in Int64(try cursor.readInt32()) } ?? 0
    }

    /// Returns 0 after an error.
    @usableFromInline
    mutating func readValue64(_ name: StaticString) -> Int64 {
        read(name) { cursor throws(WireError) in Int64(bitPattern: try cursor.readValue64()) } ?? 0
    }

    @usableFromInline
    mutating func refuseRange(_ name: StaticString, at offset: Int) {
        fail(WireError(.valueOutOfRange, at: offset), in: name)
    }

    @usableFromInline
    mutating func list(_ name: StaticString, width: Int, isShort: Bool, isSigned: Bool) {
        guard work == .listing else { return }
        guard width <= 64 else { return refuse("'\(name)' has more than 64 bits") }
        let meaning: Meaning = width == 1 ? .boolean : width == 64 && !isSigned ? .bits : .plain
        declare("\(name)", isShort ? .integer : .value64, meaning)
    }

    mutating func write(_ bytes: RawSpan, as name: StaticString) {
        do { try writer?.write(bytes) } catch { overflow(in: name) }
    }

    /// Codes a value that is sent as a text. `parse` returns nil to refuse a text.
    @inline(__always)
    mutating func code<Value>(
        _ name: StaticString, _ value: inout Value, _ form: FieldForm, text: (Value, (RawSpan) -> Void) -> Void,
        parse: (RawSpan) -> Value?
    ) {
        switch work {
        case .writing: text(value) { write($0, as: name) }
        case .reading:
            let start = unread.lowerBound
            var parsed: Value?
            readBytes(name) { parsed = parse($0) }
            if let parsed { value = parsed } else { refuse(name, at: start, "the text is not a \(Value.self)") }
        case .listing:
            if form == .plain {
                declare("\(name)", .text)
            } else {
                declare(FieldDeclaration(name: "\(name)", form: form))
            }
        case .nothing: break
        }
    }

    /// Passes the next string to `body`, unless it is skipped, damaged, or has another size than `size`.
    @inline(__always)
    mutating func readBytes(_ name: StaticString, size: Int? = nil, _ body: (RawSpan) -> Void) {
        let start = unread.lowerBound
        guard work == .reading, let text = readText(name) else { return }
        if let size, text.length != size { return fail(WireError(.wrongValueSize, at: start), in: name) }
        body(unsafe packet.span.bytes.extracting(text.range))
    }

    @inline(__always)
    private mutating func readText(_ name: StaticString) -> Text? {
        read(name) { cursor throws(WireError) in try cursor.readText() }
    }

    @inline(__always)
    private mutating func read<Value>(_ name: StaticString, _ body: (inout FieldCursor) throws(WireError) -> Value)
        -> Value?
    {
        do throws(WireError) {
            var cursor = unsafe FieldCursor(packet.span.bytes, range: unread, framing: .v2_3)
            let value = try body(&cursor)
            unread = cursor.offset..<unread.upperBound
            return value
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
    mutating func declareContainer(_ name: StaticString, _ form: FieldForm) {
        let parts = Array(declarations.suffix(form == .dictionary ? 2 : 1))
        declarations.removeLast(parts.count)
        declare(FieldDeclaration(container: "\(name)", form, of: parts))
    }

    /// Sorts the entries that were written last by their bytes. `places` has their positions, without gaps.
    @usableFromInline
    mutating func sortWritten(_ places: inout [Range<Int>]) {
        guard work == .writing, let start = places.first?.lowerBound else { return }
        do throws(WireError) { try writer?.sort(&places, from: start) } catch { overflow(in: nil) }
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

    @inline(never)
    mutating func declare(_ name: String, _ shape: FieldDeclaration.Shape, _ meaning: Meaning = .plain) {
        declare(FieldDeclaration(name: name, shape: shape, meaning: meaning, note: ""))
    }

    @inline(never)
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
        refuse("'\(name)' cannot be sent as \(type); conform that type to Codable or FieldConvertible")
    }

    /// Notes a mistake of the declaration.
    mutating func refuse(_ mistake: String) { fail(.declaration(mistake)) }

    @inline(never)
    private mutating func overflow(in name: StaticString?) {
        fail(.tooLong(field: name, limit: writer?.maximumLength ?? 0))
    }

    @inline(never)
    private mutating func fail(_ error: WireError, in name: StaticString?) {
        fail(.reading(.wire(error.code), offset: Int(error.offset), field: name))
    }

    @inline(never)
    private mutating func fail(_ new: CodingFault) { (fault, work) = (fault ?? new, .nothing) }

    /// Ends the message or a growing struct. Refuses bytes after the last field, unless the sender has a later version.
    @usableFromInline
    mutating func finishFields(of name: StaticString? = nil) {
        if let end = scope.end, end != progress { fail(.declaration(Self.notLast)) }
        guard !unread.isEmpty, scope.latestWanted <= version else { return }
        fail(WireError(.trailingBytes, at: unread.lowerBound), in: name)
    }

    /// Throws the first error, with the name of the message.
    @usableFromInline
    package func check(_ message: any CustomMessage.Type) throws {
        if hasFault, let fault { throw fault.error(in: message) }
    }

    @usableFromInline
    mutating func finishPacket(routing: Routing?) -> [UInt8] {
        let sent = scope.forwarded ?? version
        writer?.patch(version: sent)
        do { try writer?.finish(routing: routing) } catch { overflow(in: nil) }
        return writer?.copyBytes() ?? []
    }

    // MARK: Several values with one coder

    @usableFromInline
    mutating func beginReading(_ range: Range<Int>, version: Int16) {
        work = .reading
        if hasFault { fault = nil }
        unread = range
        scope = Scope(latestWanted: version)
    }

    @usableFromInline
    mutating func beginWriting() {
        work = .writing
        if hasFault { fault = nil }
        scope = Scope()
        writer?.rewind(to: 0)
    }

    /// Passes the bytes since ``beginWriting()`` to `body`, with their version.
    @usableFromInline
    func withWritten(_ body: (RawSpan, _ version: Int16) -> Void) {
        switch writer {
        case .some(let writer): body(writer.written, scope.forwarded ?? version)
        case .none: break
        }
    }
}
