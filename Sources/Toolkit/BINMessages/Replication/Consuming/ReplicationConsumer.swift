public import BINWire

/// Turns packets of peers into values: contacts, profile counters and rate-limit pipes.
///
/// ```swift
/// var consumer = ReplicationConsumer(release: Release(3, 4, 18))
/// for event in try consumer.events(of: packet) {
///     if case .contactInserted(let contact) = event.change { print(contact.uri) }
/// }
/// ```
///
/// If a packet cannot be decoded to its last byte, the consumer throws an error with the field and its offset, and
/// reports no event. It also refuses texts that are not UTF-8, and values that no receiver may use (Spec/receiver.md,
/// RX-30, RX-37). For high rates, `forEach(in:_:)` reads contacts and counters without making values.
///
/// If ``release`` is nil, the consumer derives the release of each sender from its packets (``Interpreter``). That
/// costs several times as much, and the first packets of a sender may be misread. The consumer does not check whether
/// the sender is a known node (RX-8).
public struct ReplicationConsumer: Sendable {
    /// The release of all senders. If nil, the consumer derives the release of each sender from its packets.
    public let release: Release?
    /// Whether texts that are not UTF-8 are returned with all their bytes, instead of being errors.
    package var keepsAllBytes = false
    /// The maximum number of concurrent syncs whose chunks are counted. The beginning and end of further syncs are not
    /// reported, only their AoRs and contacts.
    public static let syncLimit = 1024

    private var interpreter: Interpreter?
    private var description = PacketDescription()
    private var messages: [Release: ReleaseMessages] = [:]
    private let known: ReleaseMessages?
    private var headers: FrequentHeaders
    @usableFromInline var frequent = FrequentMessages()
    /// The running syncs, and whether the consumer has reported their beginning.
    private var syncs: [ReplicationOrigin: (summary: ContactSyncSummary, isReported: Bool)] = [:]
    /// The last single event that was returned. The next one takes its memory, unless the caller kept the array.
    private var lastEvent = [ReplicationEvent(.contactSyncBegan, from: .unnamed)]

    /// - Parameter release: the release of all senders, if it is known.
    public init(release: Release? = nil) {
        self.release = release
        self.known = release.map { ReleaseMessages($0) }
        self.headers = FrequentHeaders(known?.layouts)
        self.interpreter = release == nil ? Interpreter() : nil
    }

    /// Returns the events of a packet. Envelopes and packets of a contact sync can have any number of events, all others have one.
    /// - Parameter address: the source of the packet. Used only if ``release`` is nil, for senders that name no node.
    /// - Throws: ``DecodingFailure``. If the packet belongs to a sync, the sync is then incomplete.
    public mutating func events(
        of bytes: RawSpan, _ header: PacketHeader, from address: IPAddress = .unspecified
    ) throws(DecodingFailure) -> [ReplicationEvent] {
        let isWhole = header.framing == .v2_3 && header.length == bytes.byteCount
        if isWhole, headers.recognise(bytes, as: &frequent.packet) { return try frequentEvent(in: bytes.array) }
        let packet: OpenedPacket
        do throws(WireError) {
            packet = try OpenedPacket(bytes, header)
        } catch {
            throw DecodingFailure(
                .wire(error.code), offset: Int(error.offset), capability: header.capability.string(in: bytes) ?? "")
        }
        let origin = ReplicationOrigin(packet)
        if let reader = try reader(of: packet, from: address) {
            if let kind = try reader.frequentKind() {
                if release == nil { frequent = FrequentMessages() }
                frequent.packet = FrequentPacket(kind: kind, body: packet.body, origin: origin)
                return try frequentEvent(in: packet.bytes.array)
            }
            switch reader.kind {
            case .syncPacket where packet.syncsContacts: return try syncEvents(reader, origin, isEnd: false)
            case .syncEnd where packet.syncsContacts: return try syncEvents(reader, origin, isEnd: true)
            default:
                if let change = try reader.change() { return single(change, from: origin) }
            }
        }
        if Envelope.isEnvelope(header, bytes) { return try events(inside: packet, from: address) }
        let capability = unsafe packet.capability.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) }
        return [ReplicationEvent(.other(capability: capability, type: header.type), from: origin)]
    }

    /// Returns the events of exactly one packet, in any framing.
    public mutating func events(of packet: [UInt8]) throws(DecodingFailure) -> [ReplicationEvent] {
        let bytes = unsafe packet.span.bytes
        if headers.recognise(bytes, as: &frequent.packet) { return try frequentEvent(in: packet) }
        return try events(ofWhole: bytes)
    }

    @inline(never)
    private mutating func frequentEvent(in packet: [UInt8]) throws(DecodingFailure) -> [ReplicationEvent] {
        try frequent.read(packet, into: &lastEvent[0], exact: keepsAllBytes)
        return lastEvent
    }

    /// Decodes a packet into ``frequent``. Returns false if its header does not show that it belongs there.
    @usableFromInline
    mutating func decodeInPlace(_ bytes: RawSpan) throws(DecodingFailure) -> Bool {
        guard headers.recognise(bytes, as: &frequent.packet) else { return false }
        try frequent.decode(bytes)
        return true
    }

    /// Returns the events of a packet that `forEach(in:_:)` cannot read in place.
    mutating func events(keepingAllBytesOf packet: RawSpan) throws(DecodingFailure) -> [ReplicationEvent] {
        let former = exchange(&keepsAllBytes, with: true)
        defer { keepsAllBytes = former }
        return try events(ofWhole: packet)
    }

    @inline(never)
    private mutating func events(ofWhole bytes: RawSpan) throws(DecodingFailure) -> [ReplicationEvent] {
        var framing = release?.framing ?? .v2_3
        if release == nil, case .packet(let detected) = Framing.detect(datagram: bytes) { framing = detected }
        let header: PacketHeader
        do { header = try PacketHeader(datagram: bytes, framing: framing) } catch {
            throw DecodingFailure(.wire(error.code), offset: Int(error.offset), capability: "the header")
        }
        return try events(of: bytes, header)
    }

    private mutating func events(inside envelope: OpenedPacket, from address: IPAddress) throws(DecodingFailure)
        -> [ReplicationEvent]
    {
        var opener = EnvelopeOpener()
        var packets: [(bytes: [UInt8], header: PacketHeader)] = []
        do { try opener.open(envelope.bytes, envelope.header) { packets.append(($0.array, $1)) } } catch {
            throw DecodingFailure(.wire(error.code), envelope, at: Int(error.offset))
        }
        var all: [ReplicationEvent] = []
        do throws(DecodingFailure) {
            for (bytes, header) in packets { all += unsafe try events(of: bytes.span.bytes, header, from: address) }
        } catch {
            // The events of the other packets are lost, too.
            syncs[ReplicationOrigin(envelope)]?.summary.refusedPackets += 1
            throw error
        }
        return all
    }

    /// Forgets the unfinished syncs of a node, for example after its link went down. The next sync is counted from 0.
    public mutating func forgetSyncs(from node: Int32, in cluster: Int32) {
        syncs = syncs.filter { $0.key.node != node || $0.key.cluster != cluster }
    }

    @inline(always)
    private mutating func single(_ change: consuming ReplicationChange, from origin: ReplicationOrigin)
        -> [ReplicationEvent]
    {
        lastEvent[0] = ReplicationEvent(change, from: origin)
        return lastEvent
    }

    /// Returns a reader for the sender's release; nil if that is unknown and the packet has no contacts or counters.
    @inline(always)
    @_lifetime(copy packet)
    private mutating func reader(of packet: OpenedPacket, from address: IPAddress) throws(DecodingFailure)
        -> PacketReader?
    {
        if let known { return PacketReader(packet, known, exact: keepsAllBytes) }
        guard let detected = try detectMessages(of: packet, from: address) else { return nil }
        return PacketReader(packet, detected, exact: keepsAllBytes)
    }

    private mutating func detectMessages(
        of packet: OpenedPacket, from address: IPAddress
    ) throws(DecodingFailure) -> ReleaseMessages? {
        interpreter?.interpret(packet.bytes, packet.header, from: address, listsFields: false, into: &description)
        guard !description.hasFailure, let release = description.releases.newest else {
            guard packet.mayConcernConsumers else { return nil }
            throw description.failure ?? DecodingFailure(.wrongRelease(description.releases), packet)
        }
        if let messages = messages[release] { return messages }
        let found = ReleaseMessages(release)
        messages[release] = found
        return found
    }

    private mutating func syncEvents(
        _ reader: borrowing PacketReader, _ origin: ReplicationOrigin, isEnd: Bool
    ) throws(DecodingFailure) -> [ReplicationEvent] {
        var events: [ReplicationEvent] = []
        if syncs[origin] == nil, syncs.count < ReplicationConsumer.syncLimit {
            syncs[origin] = (ContactSyncSummary(), isReported: false)
        }
        if syncs[origin]?.isReported == false { events.append(ReplicationEvent(.contactSyncBegan, from: origin)) }
        do throws(DecodingFailure) {
            if isEnd {
                let announcedChunks = try reader.announcedChunks()
                guard var summary = syncs.removeValue(forKey: origin)?.summary else { return [] }
                summary.announcedChunks = announcedChunks
                events.append(ReplicationEvent(.contactSyncEnded(summary), from: origin))
            } else {
                let (changes, count) = try reader.chunks()
                syncs[origin]?.summary.chunks += count
                syncs[origin]?.isReported = true
                events.reserveCapacity(events.count + changes.count)
                for change in changes { events.append(ReplicationEvent(change, from: origin)) }
            }
        } catch {
            syncs[origin]?.summary.refusedPackets += 1
            throw error
        }
        return events
    }
}
