import BINWire

/// A packet with a contact or with counters, whose header and trailer are read. Most packets of a cluster are such.
@usableFromInline
struct FrequentPacket: Sendable {
    /// The message, with the layout of the sender's release.
    @usableFromInline @frozen
    enum Kind: Sendable {
        case insert(ContactLayout)
        case update(ContactLayout)
        case profiles(DialogLayout)
        case pipes(PipeLayout)
    }

    @usableFromInline var kind = Kind.insert(.a)
    var body = 0..<0
    @usableFromInline var origin = ReplicationOrigin.unnamed
}

/// The headers with which one release sends a ``FrequentPacket``. Comparing with them is faster than a search in the catalogue.
struct FrequentHeaders: Sendable {
    /// The version, the capability and the type of a packet, as two blocks that overlap.
    private struct Signature {
        private var first: (UInt64, UInt64) = (0, 0)
        private var last: (UInt64, UInt64) = (0, 0)
        /// The offset of the body.
        private(set) var end = Int.max

        /// Creates a signature that no packet has.
        init() {}

        /// Returns nil if the name of the capability is too short or too long for the blocks.
        init?(header bytes: RawSpan) {
            end = bytes.byteCount
            guard (24...40).contains(end) else { return nil }
            first = (bytes.uint64(uncheckedAt: 8), bytes.uint64(uncheckedAt: 16))
            last = (bytes.uint64(uncheckedAt: end - 16), bytes.uint64(uncheckedAt: end - 8))
        }

        @inline(always)
        func matches(_ bytes: RawSpan) -> Bool {
            end <= bytes.byteCount && last.1 == bytes.uint64(uncheckedAt: end &- 8)
                && last.0 == bytes.uint64(uncheckedAt: end &- 16) && first.0 == bytes.uint64(uncheckedAt: 8)
                && first.1 == bytes.uint64(uncheckedAt: 16)
        }
    }

    private typealias Known = (signature: Signature, kind: FrequentPacket.Kind)

    private var insert: Known = (Signature(), .insert(.a))
    private var update: Known = (Signature(), .insert(.a))
    private var profiles: Known = (Signature(), .insert(.a))
    private var pipes: Known = (Signature(), .insert(.a))

    /// - Parameter layouts: nil if the release is unknown. No packet is then recognised.
    init(_ layouts: ReplicationLayouts?) {
        if let layout = layouts?.contact {
            insert = (Self.signature(of: ContactInsert.self, in: layout), .insert(layout))
            update = (Self.signature(of: ContactUpdate.self, in: layout), .update(layout))
        }
        if let layout = layouts?.profile {
            profiles = (Self.signature(of: ProfileCounters.self, in: layout), .profiles(layout))
        }
        if let layout = layouts?.pipe { pipes = (Self.signature(of: PipeCounters.self, in: layout), .pipes(layout)) }
    }

    private static func signature<M: Message>(of _: M.Type, in layout: M.Layout) -> Signature {
        var writer = PacketWriter(maximumLength: 64)
        guard layout.framing == .v2_3, (try? ReplicationProducer.begin(M.self, in: layout, with: &writer)) == .trailer,
            (try? writer.finish()) != nil
        else { return Signature() }
        return Signature(header: writer.bytes) ?? Signature()
    }

    /// Returns false unless `bytes` are exactly one packet with one of the headers, and with a trailer.
    /// It changes nothing, but another function would begin by loading all headers.
    @inline(always)
    mutating func recognise(_ bytes: RawSpan, as packet: inout FrequentPacket) -> Bool {
        let start: Int
        if insert.signature.matches(bytes) {
            (start, packet.kind) = (insert.signature.end, insert.kind)
        } else if update.signature.matches(bytes) {
            (start, packet.kind) = (update.signature.end, update.kind)
        } else if profiles.signature.matches(bytes) {
            (start, packet.kind) = (profiles.signature.end, profiles.kind)
        } else if pipes.signature.matches(bytes) {
            (start, packet.kind) = (pipes.signature.end, pipes.kind)
        } else {
            return false
        }
        guard PacketHeader.beginsWhole(bytes), let routing = try? Routing(trailerOf: bytes, after: start) else {
            return false
        }
        packet.body = unsafe Range(uncheckedBounds: (start, bytes.byteCount &- routing.size))
        packet.origin = .routed(routing)
        return true
    }
}
