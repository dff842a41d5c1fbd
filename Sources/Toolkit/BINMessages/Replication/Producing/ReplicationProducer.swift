public import BINWire

/// Encodes contacts, profile counters and rate-limit pipes in the layouts of one peer's release.
///
/// ```swift
/// var producer = try ReplicationProducer(
///     for: Release(3, 4, 18), routing: Routing(cluster: 1, source: 7, destination: 2))
/// try await connection.send(producer.insert(contact))
/// ```
///
/// Values that do not fit into the largest packet of the release are refused, never shortened. OpenSIPS servers accept
/// packets only from known members of their cluster (CL-19). This type does not join a cluster.
public struct ReplicationProducer: ~Copyable, Sendable {
    /// The release of the peer.
    public let release: Release
    /// The cluster, this node as the source, and the receiver as the destination.
    public private(set) var routing: Routing

    /// The size in bytes above which a packet of profile counters ends (`replicate_profiles_buffer`).
    public var profileChunkSize = 1400
    /// The size in bytes above which a packet of pipe counters ends. The default is that of the peer's release.
    public var pipeChunkSize: Int

    let layouts: ReplicationLayouts
    var writer: PacketWriter
    var arena = TextArena()
    /// The arrays that were returned last. The next packets take their memory, unless the caller has kept them.
    var lastPacket: [UInt8] = []
    var lastBroadcast: [[UInt8]] = []
    var pipeZeros = ZeroSuppression()
    var bridgeZeros = ZeroSuppression()

    /// - Parameters:
    ///   - release: the exact release of the peer, because layouts differ between point releases (Spec/releases.md).
    ///   - routing: the cluster, this node as the source, and the peer as the destination.
    public init(for release: Release, routing: Routing) throws(ProductionFailure) {
        let layouts = ReplicationLayouts(release)
        guard let contact = layouts.contact else { throw .unknownRelease(release) }
        try ReplicationProducer.check(routing)
        self.release = release
        self.routing = routing
        self.layouts = layouts
        self.pipeChunkSize = release < Release(3, 1, 3) ? 1400 : 32767
        self.writer = PacketWriter(maximumLength: ReplicationProducer.maximumLength(release, contact.framing))
    }

    /// Returns the maximum length in bytes of a packet that a release accepts.
    static func maximumLength(_ release: Release, _ framing: Framing) -> Int {
        if framing == .v2_1 { return Framing.maximumDatagram }
        return release < Release(4, 0, 0) ? Framing.maximumLength : Framing.maximumLengthSince4_0
    }

    static func check(_ routing: Routing) throws(ProductionFailure) {
        guard routing.cluster > 0, routing.source > 0, routing.destinationCluster == nil, routing.destination > 0 else {
            throw .badRouting(routing)
        }
    }

    /// Addresses the following packets to another node of the same cluster and release.
    package mutating func readdress(to destination: Int32) throws(ProductionFailure) {
        var changed = routing
        changed.destination = destination
        try ReplicationProducer.check(changed)
        routing = changed
    }

    /// The packet that was written last; empty before the first packet and after an error.
    package var packet: RawSpan {
        @_lifetime(borrow self)
        borrowing get { writer.bytes }
    }

    package func copyPacket() -> [UInt8] { writer.copyBytes() }

    /// Returns ``packet`` as an array.
    @inline(always)
    mutating func takePacket() -> [UInt8] {
        Self.copy(from: writer, to: &lastPacket)
        return lastPacket
    }

    @inline(always)
    private static func copy(from writer: borrowing PacketWriter, to array: inout [UInt8]) {
        array.assign(writer.bytes)
    }

    /// Begins a packet. Returns which part of the packet names the nodes.
    @inline(always)
    static func begin<M: Message>(
        _ message: M.Type, in layout: M.Layout, with writer: inout PacketWriter
    ) throws(WireError) -> RoutingKind {
        guard let identity = M.identity(in: layout), let type = identity.type else {
            throw WireError(.valueOutOfRange, at: 0)
        }
        let name = identity.capability
        try writer.begin(capability: name, type: type, version: identity.version ?? 0, framing: layout.framing)
        return identity.routing
    }

    /// Writes a packet with one message, whose texts are in `arena`.
    @inline(__always)
    static func write<M: Message>(
        _ message: inout M, in layout: M.Layout, from arena: borrowing TextArena, routing: Routing,
        with writer: inout PacketWriter
    ) throws(ProductionFailure) {
        try write(&message, in: layout, from: arena.span, routing: routing, with: &writer)
    }

    @inline(always)
    static func write<M: Message>(
        _ message: inout M, in layout: M.Layout, from texts: RawSpan, routing: Routing, with writer: inout PacketWriter
    ) throws(ProductionFailure) {
        do throws(WireError) {
            let kind = try begin(M.self, in: layout, with: &writer)
            try message.encodeBody(from: texts, in: layout, into: &writer)
            try writer.finish(routing: kind == .trailer ? routing : nil)
        } catch {
            throw ProductionFailure(error, maximum: writer.maximumLength)
        }
    }
}

extension Message {
    /// Returns the packet with this message; nil if that is too long.
    /// - Parameter texts: the bytes to which the text fields refer.
    package func packet(in layout: Layout, texts: [UInt8], routing: Routing) -> [UInt8]? {
        var message = self
        var writer = PacketWriter()
        do throws(WireError) {
            let kind = try ReplicationProducer.begin(Self.self, in: layout, with: &writer)
            unsafe try message.encode(from: texts.span.bytes, in: layout, into: &writer)
            try writer.finish(routing: kind == .trailer ? routing : nil)
        } catch {
            return nil
        }
        return writer.bytes.array
    }
}
