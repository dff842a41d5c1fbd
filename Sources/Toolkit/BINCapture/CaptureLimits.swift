/// Limits on the memory of a ``PacketAssembler`` and on its search for packets.
public struct CaptureLimits: Hashable, Sendable {
    /// The maximum number of TCP streams (at least 2). Each direction of a connection is one stream.
    /// Beyond the limit, the least recently used stream is dropped.
    package var flows = 65_536
    /// The maximum number of bytes in incomplete packets and out-of-order segments of all TCP streams.
    package var bufferedBytes = 64 * 1024 * 1024
    /// The maximum number of out-of-order bytes per TCP stream. Beyond it, the missing segment counts as lost.
    package var heldBytes = 1024 * 1024
    /// The maximum number of out-of-order segments per TCP stream. Beyond it, the missing segment counts as lost.
    package var heldSegments = 256
    /// The maximum number of bytes searched for a packet in a stream whose beginning was not captured.
    package var searchedBytes: UInt64 = 256 * 1024
    /// The maximum number of fragmented IP packets reassembled at the same time.
    package var fragmentedPackets = 256
    /// The maximum number of bytes buffered for fragmented IP packets.
    package var fragmentBytes = 4 * 1024 * 1024
    /// The maximum wait for the fragments of an IP packet, in nanoseconds of capture time.
    package var fragmentAge: Int64 = 30_000_000_000

    public init() {}
}

public struct CaptureCounters: Hashable, Sendable {
    package var frames: UInt64 = 0
    /// The captured bytes of all frames.
    package var frameBytes: UInt64 = 0
    package var framesOfUnknownLinkType: UInt64 = 0
    /// Frames with protocols other than UDP and TCP.
    package var framesOfOtherProtocols: UInt64 = 0
    /// Frames with incomplete or contradictory headers.
    package var damagedFrames: UInt64 = 0
    /// Fragmented IP packets that were never completed.
    package var abandonedFragments: UInt64 = 0
    public var packets: UInt64 = 0
    /// Packets refused because of a framing error.
    public var refused: UInt64 = 0
    /// Datagrams without BIN packets.
    package var ignoredDatagrams: UInt64 = 0
    /// TCP streams with BIN packets. Each direction of a connection is one stream.
    package var streams: UInt64 = 0
    /// TCP streams without BIN packets.
    package var ignoredStreams: UInt64 = 0
    /// TCP streams dropped to limit memory.
    package var evictedStreams: UInt64 = 0

    public init() {}
}
