import BINWire

/// Writes packets in pcap format to a buffer.
///
/// ```swift
/// var writer = CaptureFileWriter()
/// try writer.append(packet, from: origin)
/// file.write(writer.takeBytes())
/// ```
///
/// TCP packets get consistent sequence numbers, so that other tools can follow the streams.
public struct CaptureFileWriter: Sendable {
    public struct Options: Hashable, Sendable {
        /// For packets, either ``LinkType/ethernet``, with all-zero MAC addresses, or ``LinkType/rawIP``. For frames, the
        /// type of the captured interface.
        public var linkType = LinkType.ethernet
        /// Whether time stamps have nanoseconds, which some older tools cannot read.
        public var keepsNanoseconds = false
        /// Whether each direction of a TCP connection begins with a SYN.
        package var opensConnections = true
        /// The maximum TCP payload in bytes, 1 to 65,475.
        package var largestSegment = 65_475

        public init() {}
    }

    private let options: Options
    private var bytes: [UInt8] = []
    private var nextSequence: [TCPReassembly.Key: UInt32] = [:]
    private var identification: UInt16 = 0

    /// Creates a writer and puts the file header into its buffer.
    public init(_ options: Options = Options()) {
        self.options = options
        bytes.append(littleEndian: options.keepsNanoseconds ? UInt32(0xA1B2_3C4D) : UInt32(0xA1B2_C3D4))
        bytes.append(littleEndian: UInt16(2))
        bytes.append(littleEndian: UInt16(4))
        bytes.append(littleEndian: UInt64(0))
        bytes.append(littleEndian: UInt32(262_144))
        bytes.append(littleEndian: options.linkType.rawValue)
    }

    /// Returns the bytes written since the last call.
    public mutating func takeBytes() -> [UInt8] {
        defer { bytes.removeAll(keepingCapacity: true) }
        return bytes
    }

    /// Appends a packet as a datagram or as the next bytes of its TCP stream, without checking its content.
    /// - Throws: ``CaptureError/cannotWrite(_:)`` for mixed IP versions, or a packet too long for a datagram.
    public mutating func append(_ packet: RawSpan, from origin: PacketOrigin) throws(CaptureError) {
        guard origin.source.address.isIPv6 == origin.destination.address.isIPv6 else {
            throw .cannotWrite(.mixedAddressFamilies)
        }
        switch origin.transport {
        case .udp: try appendDatagram(packet, origin)
        case .tcp: appendSegments(packet, origin)
        }
    }

    /// Appends a captured frame without changing it.
    public mutating func append(frame data: RawSpan, originalLength: Int, at time: CaptureTime) {
        beginRecord(captured: data.byteCount, original: originalLength, time)
        bytes.append(data)
    }

    private mutating func appendDatagram(_ packet: RawSpan, _ origin: PacketOrigin) throws(CaptureError) {
        // The length field of IPv4 includes the IP header, that of IPv6 does not.
        let room = 65_535 - IPFrame.udpHeaderSize - (origin.source.address.isIPv6 ? 0 : IPFrame.ipv4HeaderSize)
        guard packet.byteCount <= room else { throw .cannotWrite(.datagramTooLong(packet.byteCount)) }
        beginRecord(packet.byteCount, origin)
        IPFrame.appendUDP(
            packet, from: origin.source, to: origin.destination, identification: identification, to: &bytes)
    }

    private mutating func appendSegments(_ packet: RawSpan, _ origin: PacketOrigin) {
        let key = TCPReassembly.Key(source: origin.source, destination: origin.destination)
        let acknowledgement = nextSequence[key.reversed] ?? 0
        var sequence = nextSequence[key] ?? 1
        if nextSequence[key] == nil, options.opensConnections {
            let isAnswer = nextSequence[key.reversed] != nil
            appendSegment(
                packet.extracting(first: 0),
                IPFrame.TCPFields(
                    sequence: 0, acknowledgement: acknowledgement,
                    flags: isAnswer ? IPFrame.TCPFields.syn | IPFrame.TCPFields.acknowledge : IPFrame.TCPFields.syn),
                origin)
        }
        let largest = Swift.min(Swift.max(options.largestSegment, 1), 65_475)
        var offset = 0
        while offset < packet.byteCount {
            let end = Swift.min(offset + largest, packet.byteCount)
            appendSegment(
                packet.extracting(offset..<end),
                IPFrame.TCPFields(sequence: sequence, acknowledgement: acknowledgement), origin)
            sequence &+= UInt32(truncatingIfNeeded: end - offset)
            offset = end
        }
        nextSequence[key] = sequence
    }

    private mutating func appendSegment(_ data: RawSpan, _ fields: IPFrame.TCPFields, _ origin: PacketOrigin) {
        beginRecord(data.byteCount, origin)
        IPFrame.appendTCP(
            data, fields, from: origin.source, to: origin.destination, identification: identification, to: &bytes)
    }

    /// Appends the record header and Ethernet header for a packet with `count` bytes of TCP or UDP payload.
    private mutating func beginRecord(_ count: Int, _ origin: PacketOrigin) {
        let isIPv6 = origin.source.address.isIPv6
        let hasEthernet = options.linkType == .ethernet
        let length = count + IPFrame.headerSize(isIPv6: isIPv6, transport: origin.transport) + (hasEthernet ? 14 : 0)
        beginRecord(captured: length, original: length, origin.time)
        if hasEthernet {
            bytes.append(contentsOf: repeatElement(0, count: 12))
            bytes.append(bigEndian: isIPv6 ? UInt16(0x86DD) : UInt16(0x0800))
        }
        identification &+= 1
    }

    private mutating func beginRecord(captured: Int, original: Int, _ time: CaptureTime) {
        let time = Swift.max(time.nanosecondsSinceEpoch, 0)
        let fraction = time % 1_000_000_000
        bytes.append(littleEndian: UInt32(clamping: time / 1_000_000_000))
        bytes.append(littleEndian: UInt32(clamping: options.keepsNanoseconds ? fraction : fraction / 1000))
        bytes.append(littleEndian: UInt32(clamping: captured))
        bytes.append(littleEndian: UInt32(clamping: original))
    }
}
