public import BINWire

/// A struct inside a ``CustomMessage``: a group of fields, or an element of a list.
public protocol CustomFields: Sendable {
    /// Creates a value with the defaults of all fields.
    init()

    /// Passes each field to `coder`, in wire order. The calls must not depend on the values.
    mutating func fields(_ coder: inout FieldCoder)

    /// Whether later versions may add fields to this struct, after ``FieldCoder/since(version:)``. The default is false.
    ///
    /// A struct that can grow takes 8 more bytes, so this cannot change once the struct is in use. A whole message can
    /// always grow.
    static var canGrow: Bool { get }
}

extension CustomFields {
    public static var canGrow: Bool { false }
}

/// A message of your own capability. One declaration gives its encoder, its decoder and its ``Schema``.
///
/// ```swift
/// struct Tariff: CustomMessage {
///     static let capability = "acme-tariff"
///     var prefix = ""
///     var cents = 0
///
///     mutating func fields(_ coder: inout FieldCoder) {
///         coder.field("prefix", &prefix)
///         coder.field("cents", &cents)
///     }
/// }
///
/// let bytes = try Tariff(prefix: "49", cents: 3).packet()
/// if let tariff = try Tariff(packet: bytes) { print(tariff.cents) }
/// ```
public protocol CustomMessage: CustomFields {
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
    /// - Throws: ``BINWire/WireError`` if the packet would exceed 65,515 bytes, ``ConversionFailure``, or ``SchemaError``
    ///   for a wrong declaration.
    public func packet(routing: Routing = Routing(cluster: 1, source: 1, destination: 2)) throws -> [UInt8] {
        try packet(trailer: routing)
    }

    package func packet(trailer: Routing?) throws -> [UInt8] {
        // Most packets are short, and a small buffer is much cheaper than the largest one.
        do { return try packet(trailer, upTo: 992) } catch is WireError {
            return try packet(trailer, upTo: Framing.maximumLengthSince4_0)
        }
    }

    private func packet(_ trailer: Routing?, upTo length: Int) throws -> [UInt8] {
        var writer = PacketWriter(maximumLength: length)
        try writer.begin(capability: Self.capability, type: Self.wireType)
        var message = self
        var coder = FieldCoder(writer: writer)
        message.fields(&coder)
        coder.finishFields()
        if let fault = coder.fault { throw fault.error(in: Self.self) }
        return try coder.finishPacket(routing: trailer)
    }

    /// Decodes a packet. Returns nil if the packet has another capability or type.
    ///
    /// Fields that an older sender lacks keep their defaults. Fields that a newer sender has added are ignored,
    /// unless the declaration ends with ``FieldCoder/keepLaterFields(in:)``.
    /// - Throws: ``DecodingFailure`` with the field that is damaged, ``ConversionFailure``, or ``SchemaError`` for a wrong
    ///   declaration.
    public init?(packet: [UInt8]) throws {
        guard let (body, version) = try Self.body(of: packet) else { return nil }
        self.init()
        var coder = FieldCoder(packet: packet, body: body, version: version)
        fields(&coder)
        coder.finishFields()
        if let fault = coder.fault { throw fault.error(in: Self.self) }
    }

    private static func body(of packet: [UInt8]) throws(DecodingFailure) -> (Range<Int>, version: Int16)? {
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

    static var wireType: Int32 {
        get throws(SchemaError) {
            guard let type = Int32(exactly: packetType) else {
                throw SchemaError("packetType must fit into 32 bits", in: messageName)
            }
            return type
        }
    }
}
