public import BINWire

/// A struct inside a ``CustomMessage``: a group of fields, or an element of a list.
///
/// A `Codable` type needs neither ``init()`` nor ``fields(_:)``.
public protocol CustomFields: Sendable {
    /// The result of ``fields(_:)``, which tells a declaration of your own from the default one. Do not name it.
    associatedtype Declaration = Void

    /// Creates a value with the defaults of all fields.
    init()

    /// Passes each field to `coder`, in wire order. The calls must not depend on the values.
    @discardableResult
    mutating func fields(_ coder: inout FieldCoder) -> Declaration

    /// Whether later versions may add fields to this struct, after ``FieldCoder/since(version:)``. The default is false.
    ///
    /// A struct that can grow takes 8 more bytes, so this cannot change once the struct is in use. A whole message can
    /// always grow.
    static var canGrow: Bool { get }
}

extension CustomFields {
    @inlinable public static var canGrow: Bool { false }

    @inlinable
    mutating func declareFields(_ coder: inout FieldCoder) {
        fields(&coder)
        if coder.isListing, Declaration.self != CodableFields.self { coder.checkProperties(of: self) }
    }

    @inlinable
    func putFields(_ coder: inout FieldCoder) {
        var copy = self
        copy.fields(&coder)
    }

    /// Reads or lists the fields. After an error, the result is incomplete.
    @inlinable
    static func takeFields(_ coder: inout FieldCoder) throws(CodingStopped) -> Self {
        guard Declaration.self != CodableFields.self else { return try coder.takeFields(ofCodable: Self.self) }
        var value = Self()
        value.declareFields(&coder)
        return value
    }
}

/// Reveals the type of a message's `packetType`. Swift would take one of another type than `Int` for an unrelated property.
public protocol _DeclaresPacketType {
    associatedtype _PacketType = Int

    static var packetType: _PacketType { get }
}

/// A message of your own capability. One declaration gives its encoder, its decoder and its ``Schema``.
///
/// ```swift
/// struct Tariff: Codable, CustomMessage {
///     static let capability = "acme-tariff"
///     var prefix: String
///     var cents: Int
/// }
///
/// let bytes = try Tariff(prefix: "49", cents: 3).packet()
/// if let tariff = try Tariff(packet: bytes) { print(tariff.cents) }
/// ```
public protocol CustomMessage: CustomFields, _DeclaresPacketType {
    /// The name in the header of each packet. Several messages can share it.
    static var capability: String { get }
    /// The number of the message within its capability. The default is 1.
    static var packetType: Int { get }
    /// The name that the tools show. The default is the name of the struct.
    static var messageName: String { get }
}

extension CustomMessage {
    @inlinable public static var packetType: Int { 1 }
    public static var messageName: String { String(describing: Self.self) }

    /// Returns a packet with all fields, in the latest version.
    /// - Parameter routing: the trailer. Receivers outside a cluster need not look at it.
    /// - Throws: ``MessageTooLong`` if the packet would exceed 65,515 bytes, ``ConversionFailure``, or ``SchemaError``
    ///   for a wrong declaration.
    @inlinable
    public func packet(routing: Routing = .betweenPrograms) throws -> [UInt8] {
        try packet(trailer: routing)
    }

    @inlinable
    package func packet(trailer: Routing?) throws -> [UInt8] {
        let facts = try Self.checkDeclaration()
        guard facts.wasLarge else {
            let packet = try withPacket(trailer: trailer) { $0.array }
            if packet.count > TypeFacts.largePacket { facts.wasLarge = true }
            return packet
        }
        let packet = try FieldCoder.writingLargePacket { try write(trailer: trailer, with: &$0) }
        guard packet.count <= TypeFacts.largePacket else { return packet }
        facts.wasLarge = false
        return unsafe packet.span.bytes.array
    }

    /// Lends the packet to `body`. Call ``checkDeclaration()`` first.
    @inlinable
    package func withPacket<Value>(trailer: Routing?, _ body: (RawSpan) throws -> Value) throws -> Value {
        try FieldCoder.writing { coder in
            try write(trailer: trailer, with: &coder)
            return try body(coder.writer.bytes)
        }
    }

    @inlinable
    func write(trailer: Routing?, with coder: inout FieldCoder) throws {
        try coder.beginPacket(capability: Self.capability, type: Self.wireType)
        putFields(&coder)
        coder.finishPacket(routing: trailer)
        try coder.check(Self.self)
    }

    /// Decodes a packet. Returns nil if the packet has another capability or type.
    ///
    /// Fields that an older sender lacks keep their defaults. Fields that a newer sender has added are ignored,
    /// unless the declaration ends with ``FieldCoder/keepLaterFields(in:)``.
    /// - Throws: ``DecodingFailure`` with the field that is damaged, ``ConversionFailure``, or ``SchemaError`` for a wrong
    ///   declaration.
    @inlinable
    public init?(packet: [UInt8]) throws { unsafe try self.init(packet: packet.span.bytes) }

    /// Decodes a borrowed packet, like the one for an array. The message does not refer to it.
    @inlinable
    public init?(packet: RawSpan) throws {
        try Self.checkDeclaration()
        guard let (body, version) = try FieldCoder.body(of: packet, Self.capability, Self.wireType) else { return nil }
        self = try FieldCoder.reading(packet) { try $0.read(Self.self, in: body, version: version) }
    }

    @inlinable
    package static var wireType: Int32 { Int32(truncatingIfNeeded: packetType as Int) }

    /// Throws the first mistake of the declaration. A type without one is checked only once.
    @inlinable @discardableResult
    package static func checkDeclaration() throws -> TypeFacts {
        let facts = TypeFacts.of(Self.self)
        if !facts.isSound { try checkDeclaration(noting: facts) }
        return facts
    }

    @usableFromInline
    static func checkDeclaration(noting facts: TypeFacts) throws {
        if let mistake { throw mistake.error(in: Self.self) }
        facts.isSound = true
    }

    private static var mistake: CodingFault? {
        guard _PacketType.self == Int.self else {
            return .declaration("packetType must be an Int, but has the type \(_PacketType.self)")
        }
        guard Int32(exactly: packetType as Int) != nil else { return .declaration("packetType must fit into 32 bits") }
        let fault = FieldCoder(listing: Self.self, version: .max).fault
        // A type that contains itself has no schema, but its shallow values can be sent.
        if case .tooDeep = fault { return nil }
        return fault
    }
}
