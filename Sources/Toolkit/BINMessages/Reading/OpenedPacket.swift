public import BINWire

/// A packet whose capability, type, body and sender are known. Opening is the first step for every received packet.
///
/// The next step, decoding, requires the sender's release, which determines the numbers and layouts of messages:
///
/// ```swift
/// let messages = ReleaseMessages(Release(4, 0, 1))    // once for each release of a peer
///
/// let packet = try OpenedPacket(bytes, header)        // for each packet
/// switch messages.kind(of: packet) {
/// case .pipeCounters: print(try PipeCounters(decoding: packet, in: .d).pipes.count)
/// case nil: print("the release has no such message")
/// default: break
/// }
/// ```
///
/// If the release is unknown, ``Interpreter`` derives it from the packets themselves.
public struct OpenedPacket: ~Escapable {
    /// The bytes of this packet only, from its magic to its last byte. Texts of decoded messages refer to them.
    public let bytes: RawSpan
    public let header: PacketHeader
    /// The position of the message's fields in the packet, without the trailer.
    public let body: Range<Int>
    /// The trailer, which names the cluster, the sender and the destination. Nil for all packets of 2.1 and 2.2, and
    /// for later packets about links and topology.
    public let routing: Routing?
    /// The cluster that the packet names; nil if it names none, as in 2.1 and 2.2.
    public let cluster: Int32?
    /// The node that created the packet; nil if the packet does not name it, as in 2.1.
    public let node: Int32?

    /// Whether the cluster itself uses the capability. Other capabilities belong to modules.
    package let belongsToCluster: Bool
    /// Whether the library declares any message of the capability.
    package let isDeclared: Bool
    /// The index of the packet's messages in ``CatalogueIndex/families``; nil if no such message is declared.
    let family: Int?

    /// Opens the packet at the beginning of `bytes`. Throws an error if the packet or its trailer is incomplete.
    @_lifetime(copy bytes)
    public init(_ bytes: RawSpan, _ header: PacketHeader) throws(WireError) {
        try self.init(bytes, header, in: Catalogue.declared.index)
    }

    @inline(always)
    @_lifetime(copy bytes)
    init(_ bytes: RawSpan, _ header: PacketHeader, in index: CatalogueIndex) throws(WireError) {
        guard header.length <= bytes.byteCount, header.bodyOffset <= header.length else {
            throw WireError(.lengthMismatch, at: 4)
        }
        let packet = bytes.extracting(0..<header.length)
        let capability = index.capability(named: packet.extracting(header.capability.range))
        self.bytes = packet
        self.header = header
        belongsToCluster = index.belongsToCluster(capability)
        isDeclared = capability != nil
        family = capability.flatMap { index.family(header.type, of: $0) }
        /// Returns the 32-bit integer with this index in the body; nil if the packet is too short.
        func number(_ index: Int) -> Int32? {
            let offset = header.bodyOffset + 4 * index
            return offset + 4 <= header.length ? Int32(bitPattern: packet.uint32(uncheckedAt: offset)) : nil
        }
        switch header.framing {
        case .v2_1: (cluster, node, routing) = (nil, nil, nil)
        case .v2_2: (cluster, node, routing) = (nil, number(0), nil)
        case .v2_3:
            switch index.routing(of: capability) {
            case .none: (cluster, node, routing) = (nil, nil, nil)
            case .leading: (cluster, node, routing) = (number(0), number(1), nil)
            case .trailer:
                let trailer = try Routing(trailerOf: packet, header: header)
                (cluster, node, routing) = (trailer.cluster, trailer.source, trailer)
            }
        }
        body = header.bodyOffset..<(header.length - (routing?.size ?? 0))
    }

    /// The name of the capability, or of the module before 2.4.
    public var capability: RawSpan {
        @_lifetime(copy self)
        get { bytes.extracting(header.capability.range) }
    }

    /// Whether the body is a whole message in some release. It is not if its last fields were mistaken for a trailer.
    package var isWholeMessage: Bool {
        guard let family else { return false }
        for candidate in Catalogue.declared.index.families[family].candidates.reversed()
        where candidate.framing == header.framing && candidate.identity.version == version {
            if candidate.check(bytes, body) != .fails { return true }
        }
        return false
    }

    /// The version in the header; nil in 2.1, which has none.
    public var version: Int16? { header.hasVersion ? header.version : nil }
}

extension Message {
    /// Decodes the body of a packet.
    /// - Parameter layout: the layout of the sender's release.
    /// - Throws: ``BINWire/WireError``, also if bytes of the body are left after the last field.
    @inlinable
    public init(decoding packet: borrowing OpenedPacket, in layout: Layout) throws(WireError) {
        try self.init(decoding: packet.bytes, range: packet.body, in: layout)
    }
}
