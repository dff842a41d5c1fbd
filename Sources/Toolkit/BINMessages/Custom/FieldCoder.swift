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
    @usableFromInline
    struct Scope: Sendable {
        @usableFromInline @frozen
        enum Kind: Sendable { case message, fixed, growing }

        @usableFromInline var kind = Kind.message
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
    /// The writer, which has no room unless the coder writes.
    @usableFromInline var writer: PacketWriter
    /// The size in bytes up to which the writer may be enlarged.
    @usableFromInline let maximumLength: Int
    @usableFromInline var packet = unsafe LentPacket(UnsafeRawBufferPointer(start: nil, count: 0))
    @usableFromInline var unread = 0..<0
    @usableFromInline var scope = Scope()
    /// The number of structs and conversions around the next field, without the message.
    @usableFromInline var depth = 0
    var declarations: [FieldDeclaration] = []
    /// The properties that the structs around the next field leave out on purpose.
    private var omitted: [(name: String, depth: Int)] = []
    private(set) var fault: CodingFault?

    /// The latest version that the declaration has named.
    var version: Int16 { scope.version }
    @inlinable var isWriting: Bool { if case .writing = work { true } else { false } }
    @inlinable var isReading: Bool { if case .reading = work { true } else { false } }
    @inlinable var isListing: Bool { if case .listing = work { true } else { false } }
    @usableFromInline var hasFault: Bool { if case nil = fault { false } else { true } }

    /// The maximum size of a packet in bytes.
    @inlinable static var packetLimit: Int { Framing.maximumLengthSince4_0 }

    /// Creates a coder for the functions that write a body.
    package init(writer: consuming PacketWriter) {
        let maximumLength = writer.maximumLength
        self.init(writer, maximumLength: maximumLength)
    }

    @usableFromInline
    init(_ writer: consuming PacketWriter, maximumLength: Int) {
        work = .nothing
        self.writer = writer
        self.maximumLength = maximumLength
    }

    init<Message: CustomMessage>(listing _: Message.Type, version: Int16) {
        self.init()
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
            (later.version, later.knownVersion) = (scope.latestWanted, version)
            later.bytes = withPacket { $0.extracting(unread).array }
            unread = unread.upperBound..<unread.upperBound
        } else if work == .writing, !later.isEmpty {
            guard later.knownVersion == version else {
                return fail(.declaration("the later fields follow version \(later.knownVersion), not \(version)"))
            }
            let bytes = later.bytes
            write(nil, size: bytes.count) { writer throws(WireError) in unsafe try writer.writeRaw(bytes.span.bytes) }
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

    // MARK: Results

    /// A number that grows with each field.
    private var progress: Int { position + declarations.count }

    /// The offset of the next field. A coder either writes or reads, so one of the two numbers is 0.
    @inlinable
    var position: Int { writer.offset &+ unread.lowerBound }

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

    @usableFromInline @inline(never)
    mutating func overflow(in name: StaticString?) { fail(.tooLong(field: name, limit: maximumLength)) }

    @usableFromInline @inline(never)
    mutating func fail(_ error: WireError, in name: StaticString?) {
        fail(.reading(.wire(error.code), offset: Int(error.offset), field: name))
    }

    @inline(never)
    mutating func fail(_ new: CodingFault) { (fault, work) = (fault ?? new, .nothing) }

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
    mutating func beginPacket(capability: String, type: Int32) throws(WireError) {
        work = .writing
        if capability.utf8.count > writer.room - 16 { writer.enlarge(to: maximumLength) }
        try writer.begin(capability: capability, type: type)
    }

    @usableFromInline
    mutating func finishPacket(routing: Routing?) {
        writer.patch(version: scope.forwarded ?? version)
        write(nil, size: routing?.size ?? 0) { writer throws(WireError) in try writer.finish(routing: routing) }
    }

    // MARK: Several values with one coder

    @usableFromInline
    mutating func beginReading(_ range: Range<Int>, version: Int16) {
        work = .reading
        if hasFault { fault = nil }
        precondition(range.lowerBound >= 0 && range.upperBound <= withPacket { $0.byteCount }, "a part of the packet")
        unread = range
        scope = Scope(latestWanted: version)
    }

    @usableFromInline
    mutating func beginWriting() {
        work = .writing
        if hasFault { fault = nil }
        scope = Scope()
        writer.rewind(to: 0)
    }

    /// Passes the bytes since ``beginWriting()`` to `body`, with their version.
    @usableFromInline
    func withWritten(_ body: (RawSpan, _ version: Int16) -> Void) { body(writer.written, scope.forwarded ?? version) }
}
