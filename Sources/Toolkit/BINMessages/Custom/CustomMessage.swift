public import BINWire
import Synchronization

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
    public static var canGrow: Bool { false }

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
    public static var packetType: Int { 1 }
    public static var messageName: String { String(describing: Self.self) }

    /// Returns a packet with all fields, in the latest version.
    /// - Parameter routing: the trailer. Receivers outside a cluster need not look at it.
    /// - Throws: ``MessageTooLong`` if the packet would exceed 65,515 bytes, ``ConversionFailure``, or ``SchemaError``
    ///   for a wrong declaration.
    @inlinable
    public func packet(routing: Routing = Routing(cluster: 1, source: 1, destination: 2)) throws -> [UInt8] {
        try packet(trailer: routing)
    }

    @inlinable
    package func packet(trailer: Routing?) throws -> [UInt8] {
        var coder = try Self.beginPacket()
        putFields(&coder)
        let packet = coder.finishPacket(routing: trailer)
        try coder.check(Self.self)
        return packet
    }

    @usableFromInline
    static func beginPacket() throws -> FieldCoder {
        try checkDeclaration()
        var writer = PacketWriter(maximumLength: Framing.maximumLengthSince4_0)
        try writer.begin(capability: capability, type: wireType)
        return FieldCoder(writer: writer)
    }

    /// Decodes a packet. Returns nil if the packet has another capability or type.
    ///
    /// Fields that an older sender lacks keep their defaults. Fields that a newer sender has added are ignored,
    /// unless the declaration ends with ``FieldCoder/keepLaterFields(in:)``.
    /// - Throws: ``DecodingFailure`` with the field that is damaged, ``ConversionFailure``, or ``SchemaError`` for a wrong
    ///   declaration.
    @inlinable
    public init?(packet: [UInt8]) throws {
        guard let (body, version) = try Self.body(of: packet) else { return nil }
        var coder = FieldCoder(packet: packet)
        self = try coder.read(Self.self, in: body, version: version)
    }

    @usableFromInline
    static func body(of packet: [UInt8]) throws -> (Range<Int>, version: Int16)? {
        try checkDeclaration()
        let bytes = unsafe packet.span.bytes
        do throws(WireError) {
            let header = try PacketHeader(datagram: bytes, framing: .v2_3)
            let name = bytes.extracting(header.capability.range)
            guard header.type == packetType, capability.withBytes({ name.isEqual($0) }) else { return nil }
            let trailer = try Routing(trailerOf: bytes, header: header)
            return (header.bodyOffset..<(header.length - trailer.size), header.version)
        } catch {
            throw DecodingFailure(.wire(error.code), offset: Int(error.offset), capability: capability)
        }
    }

    package static var wireType: Int32 { Int32(truncatingIfNeeded: packetType) }

    /// Throws the first mistake of the declaration. A type without one is checked only once.
    package static func checkDeclaration() throws {
        let facts = TypeFacts.of(Self.self)
        guard !facts.isSound.load(ordering: .relaxed) else { return }
        if let mistake { throw mistake.error(in: Self.self) }
        facts.isSound.store(true, ordering: .relaxed)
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
