/// Collects packets for one peer and sends them in order: in envelopes if that saves bytes, otherwise uncompressed.
///
/// ```swift
/// var packer = EnvelopePacker(routing: Routing(cluster: 1, source: 3, destination: 2))
/// packer.peerAccepts = true                      // the peer announced the capability `ext-deflate`
/// var output: [[UInt8]] = []
/// for packet in packets { try packer.add(packet.span.bytes) { output.append(Array(copying: $0)) } }
/// packer.flush { output.append(Array(copying: $0)) }
/// for packet in output { try await connection.send(packet) }
/// ```
///
/// The packer has no clock. Call ``flush(_:)`` when packets have waited long enough, and after the last packet.
/// The transports of this package do all this if they have the option `compression`.
public struct EnvelopePacker: ~Copyable, Sendable {
    /// The settings of a packer.
    public struct Policy: Hashable, Sendable {
        /// The compression level, 1 (fast) to 9 (small).
        public var level = 6
        /// The dictionary, which the receiver must know; nil for none.
        public var dictionary: DeflateDictionary? = .bin1
        /// The maximum size of an envelope in bytes.
        public var maximumLength = Framing.maximumLengthSince4_0
        /// The maximum size of an envelope with more than one packet.
        package var sharedLength = Int.max
        /// The maximum number of bytes that are compressed together. Deflate finds repetitions only within 32 KiB, so
        /// more than 64 KiB gains little.
        public var batchSize = 65_536
        /// If fewer bytes than this are waiting, they are sent uncompressed.
        package var smallestBatch = 128
        /// An envelope must save at least 1/`smallestSaving` of the bytes. Otherwise its packets are sent uncompressed.
        package var smallestSaving = 8
        /// The limits of the receiver. Envelopes stay below them.
        public var limits = InflationLimits()

        public init() {}
    }

    /// Statistics of a packer.
    package struct Counters: Hashable, Sendable {
        package var plainPackets: UInt64 = 0
        /// The number of packets sent in envelopes.
        package var packedPackets: UInt64 = 0
        package var envelopes: UInt64 = 0
        /// The size of the packets sent in envelopes, before compression, in bytes.
        package var packedBytes: UInt64 = 0
        package var envelopeBytes: UInt64 = 0
    }

    public let policy: Policy
    /// The routing trailer of each envelope. The packets inside keep their own trailers.
    public package(set) var routing: Routing
    /// Whether the peer accepts envelopes. Otherwise each packet is sent immediately and uncompressed. After setting
    /// this to false, call ``flush(_:)`` to send the packets that still wait.
    public var peerAccepts = false
    package private(set) var counters = Counters()

    private var deflater: Deflater
    private var writer: PacketWriter
    private var batch: [UInt8] = []
    /// The offset in ``batch`` at which each waiting packet ends.
    private var ends: [Int] = []

    package var pendingBytes: Int { batch.count }
    package var pendingPackets: Int { ends.count }

    /// Creates a packer for one peer. Clamps values of `policy` that are out of range.
    public init(routing: Routing, policy: Policy = Policy()) {
        var policy = policy
        policy.maximumLength = Swift.min(Swift.max(policy.maximumLength, 256), Framing.maximumLength)
        policy.batchSize = Swift.min(Swift.max(policy.batchSize, 1), policy.limits.maximumSize)
        policy.smallestSaving = Swift.max(policy.smallestSaving, 2)
        self.policy = policy
        self.routing = routing
        deflater = Deflater(level: policy.level, capacity: policy.maximumLength)
        writer = PacketWriter(maximumLength: policy.maximumLength)
    }

    /// Adds a packet. If the batch would become too large, sends the waiting packets first.
    ///
    /// Packets of `clusterer-internal` must not wait, because they measure links (DX-7). They and envelopes are sent at
    /// once, after all waiting packets.
    /// - Parameters:
    ///   - packet: exactly one packet in 2.3 framing. For anything else, `add` throws an error and sends nothing.
    ///   - send: receives packets in order. The bytes are valid only while `send` runs.
    public mutating func add(_ packet: RawSpan, _ send: (RawSpan) -> Void) throws(WireError) {
        let header = try PacketHeader(datagram: packet, framing: .v2_3)
        let goesPlain =
            !peerAccepts || packet.byteCount > policy.limits.maximumSize || Envelope.isEnvelope(header, packet)
            || Envelope.measuresLink(header, packet)
        if goesPlain || batch.count + packet.byteCount > policy.batchSize || ends.count == Envelope.maximumPackets {
            flush(send)
        }
        guard !goesPlain else {
            counters.plainPackets += 1
            send(packet)
            return
        }
        batch.append(packet)
        ends.append(batch.count)
    }

    /// Sends all waiting packets.
    public mutating func flush(_ send: (RawSpan) -> Void) {
        guard !ends.isEmpty else { return }
        // `pack` needs exclusive access to the packer, so the arrays move to local variables. Afterwards they move
        // back, so that their memory is reused.
        var packets: [Int] = []
        var bytes: [UInt8] = []
        swap(&packets, &ends)
        swap(&bytes, &batch)
        pack(bytes, packets, 0..<packets.count, send)
        packets.removeAll(keepingCapacity: true)
        bytes.removeAll(keepingCapacity: true)
        swap(&packets, &ends)
        swap(&bytes, &batch)
    }

    /// Sends the packets with the given indexes in one or more envelopes, or uncompressed if envelopes save too little.
    private mutating func pack(_ batch: [UInt8], _ ends: [Int], _ packets: Range<Int>, _ send: (RawSpan) -> Void) {
        let start = packets.lowerBound == 0 ? 0 : ends[packets.lowerBound - 1]
        let bytes = unsafe batch.span.bytes.extracting(start..<ends[packets.upperBound - 1])
        switch envelope(bytes, count: packets.count) {
        case .made:
            counters.envelopes += 1
            counters.packedPackets += UInt64(packets.count)
            counters.packedBytes += UInt64(bytes.byteCount)
            counters.envelopeBytes += UInt64(writer.bytes.byteCount)
            send(writer.bytes)
        case .doesNotFit where packets.count > 1:
            let middle = packets.lowerBound + packets.count / 2
            pack(batch, ends, packets.lowerBound..<middle, send)
            pack(batch, ends, middle..<packets.upperBound, send)
        case .doesNotFit, .savesNothing:
            var from = start
            for end in ends[packets] {
                counters.plainPackets += 1
                send(unsafe batch.span.bytes.extracting(from..<end))
                from = end
            }
        }
    }

    private enum Attempt {
        case made, doesNotFit, savesNothing
    }

    /// Tries to build an envelope from `bytes`, which contain `count` packets.
    private mutating func envelope(_ bytes: RawSpan, count: Int) -> Attempt {
        guard peerAccepts, bytes.byteCount >= policy.smallestBatch else { return .savesNothing }
        let overhead = Envelope.overhead - 12 + routing.size
        let room = Swift.min(policy.maximumLength, count > 1 ? policy.sharedLength : .max) - overhead
        let worthwhile = bytes.byteCount - bytes.byteCount / policy.smallestSaving - overhead
        guard worthwhile > 0 else { return .savesNothing }
        let limit = Swift.min(room, worthwhile)
        guard deflater.deflate(bytes, dictionary: policy.dictionary, limit: limit) else {
            return worthwhile <= room ? .savesNothing : .doesNotFit
        }
        // A receiver refuses a compression ratio above its limit. Smaller envelopes usually have a lower ratio.
        guard (bytes.byteCount - 1) / Swift.max(policy.limits.maximumRatio, 1) < deflater.bytes.byteCount else {
            return .doesNotFit
        }
        do throws(WireError) {
            try EnvelopePacker.write(deflater, of: bytes, count, policy.dictionary, routing, into: &writer)
        } catch {
            return .doesNotFit
        }
        return .made
    }

    private static func write(
        _ deflater: borrowing Deflater, of bytes: RawSpan, _ count: Int, _ dictionary: DeflateDictionary?,
        _ routing: Routing, into writer: inout PacketWriter
    ) throws(WireError) {
        let name = Envelope.capabilityBytes
        try writer.begin(
            capability: unsafe name.span.bytes, type: Envelope.type, version: Envelope.version, framing: .v2_3)
        try writer.write(dictionary?.id ?? 0)
        try writer.write(Int32(truncatingIfNeeded: count))
        try writer.write(Int32(truncatingIfNeeded: bytes.byteCount))
        try writer.write(Int32(bitPattern: DeflateChecksums.crc32(bytes)))
        try writer.writeRaw(deflater.bytes)
        try writer.finish(routing: routing)
    }
}
