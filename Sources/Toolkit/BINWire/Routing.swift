/// The trailer of a packet: its cluster, source node and destination node (Spec/framing.md, routing trailer).
///
/// Packets before 2.3 have no trailer. Packets of the capabilities `clusterer` (2.3) and `clusterer-internal` have none
/// either: their first two fields are the cluster and the source node.
@frozen
public struct Routing: Hashable, Sendable {
    /// The cluster of the source node.
    public var cluster: Int32
    /// The node that created the packet.
    public var source: Int32
    /// The destination node, or ``bridgeDestination``.
    public var destination: Int32
    /// The destination cluster, if the packet goes to another cluster (4.0 and later); otherwise nil.
    public var destinationCluster: Int32?

    /// The value of ``destination`` in packets to another cluster, which do not name a node.
    @inlinable
    public static var bridgeDestination: Int32 { Int32(bitPattern: 0xC000_0000) }

    /// The trailer of a user's message, unless the user names another one.
    @inlinable
    package static var betweenPrograms: Routing { Routing(cluster: 1, source: 1, destination: 2) }

    /// Creates the trailer of a packet inside a cluster.
    @inlinable @inline(__always)
    public init(cluster: Int32, source: Int32, destination: Int32) {
        self.cluster = cluster
        self.source = source
        self.destination = destination
        self.destinationCluster = nil
    }

    /// Creates the trailer of a packet from one cluster to another.
    @inlinable @inline(__always)
    public init(bridgeFrom cluster: Int32, to destinationCluster: Int32, source: Int32) {
        self.cluster = cluster
        self.source = source
        self.destination = Routing.bridgeDestination
        self.destinationCluster = destinationCluster
    }

    /// The size of the trailer in bytes: 12, or 16 with a destination cluster.
    @inlinable @inline(__always)
    public var size: Int { destinationCluster == nil ? 12 : 16 }

    /// Reads the trailer from the end of a packet.
    @inlinable @inline(__always)
    public init(trailerOf bytes: RawSpan, header: PacketHeader) throws(WireError) {
        guard header.length <= bytes.byteCount else { throw WireError(.trailerMissing, at: header.bodyOffset) }
        try self.init(trailerOf: bytes.extracting(first: header.length), after: header.bodyOffset)
    }

    /// Reads the trailer of exactly one packet, whose body begins at `start`.
    @inlinable @inline(__always)
    package init(trailerOf bytes: RawSpan, after start: Int) throws(WireError) {
        let end = bytes.byteCount
        guard start >= 0, end &- start >= 12 else { throw WireError(.trailerMissing, at: start) }
        let last = Int32(bitPattern: bytes.uint32(uncheckedAt: end &- 4))
        if last == Routing.bridgeDestination {
            guard end &- start >= 16 else { throw WireError(.trailerMissing, at: start) }
            self.init(
                bridgeFrom: Int32(bitPattern: bytes.uint32(uncheckedAt: end &- 16)),
                to: Int32(bitPattern: bytes.uint32(uncheckedAt: end &- 12)),
                source: Int32(bitPattern: bytes.uint32(uncheckedAt: end &- 8)))
        } else {
            self.init(
                cluster: Int32(bitPattern: bytes.uint32(uncheckedAt: end &- 12)),
                source: Int32(bitPattern: bytes.uint32(uncheckedAt: end &- 8)), destination: last)
        }
    }

    /// Returns one packet of 2.3 or later without its trailer, so that a node can append its own.
    public static func removed(from packet: [UInt8]) throws(WireError) -> [UInt8] {
        let header = unsafe try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let trailer = unsafe try Routing(trailerOf: packet.span.bytes, header: header)
        var body = Array(packet.dropLast(trailer.size))
        body.store(littleEndian: UInt32(truncatingIfNeeded: body.count), at: 4)
        return body
    }
}
