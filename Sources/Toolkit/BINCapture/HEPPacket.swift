import BINWire

/// A packet in the format HEP3, in which servers and probes send traffic to [Homer](https://sipcapture.org).
///
/// Homer shows packets with the same ``correlationID`` together: the SIP messages of a call, and what the servers replicated
/// about it.
package struct HEPPacket: Hashable, Sendable {
    package var origin: PacketOrigin
    package var correlationID: String?
    /// The text that Homer shows.
    package var payload: [UInt8]

    package init(_ payload: [UInt8], from origin: PacketOrigin, correlationID: String? = nil) {
        self.payload = payload
        self.origin = origin
        self.correlationID = correlationID
    }

    /// The packet as the content of a datagram. Texts that do not fit are cut.
    package var bytes: [UInt8] {
        let (source, destination) = (origin.source.address.unmapped, origin.destination.address.unmapped)
        let time = Swift.max(origin.time.nanosecondsSinceEpoch, 0)
        var bytes = Array("HEP3".utf8)
        // The length follows at the end.
        bytes.append(bigEndian: UInt16(0))
        // The numbers of Linux for the families of addresses.
        bytes.append(.family, UInt8(source.isIPv6 ? 10 : 2))
        bytes.append(.transport, UInt8(origin.transport == .udp ? 17 : 6))
        bytes.append(source.isIPv6 ? .sourceIPv6 : .sourceIPv4, source)
        bytes.append(destination.isIPv6 ? .destinationIPv6 : .destinationIPv4, destination)
        bytes.append(.sourcePort, origin.source.port)
        bytes.append(.destinationPort, origin.destination.port)
        bytes.append(.seconds, UInt32(clamping: time / 1_000_000_000))
        bytes.append(.microseconds, UInt32(time % 1_000_000_000 / 1000))
        // Homer has no number for BIN. Logs may contain any text.
        bytes.append(.payloadType, UInt8(100))
        bytes.append(.agent, UInt32(0))
        if let correlationID { bytes.append(.correlationID, correlationID.utf8.prefix(1000)) }
        bytes.append(.payload, payload.prefix(64_000))
        bytes[4] = UInt8(bytes.count >> 8)
        bytes[5] = UInt8(bytes.count & 0xFF)
        return bytes
    }
}

/// The types of the parts of a packet.
private enum HEPChunk: UInt16 {
    case family = 1
    case transport = 2
    case sourceIPv4 = 3
    case destinationIPv4 = 4
    case sourceIPv6 = 5
    case destinationIPv6 = 6
    case sourcePort = 7
    case destinationPort = 8
    case seconds = 9
    case microseconds = 10
    case payloadType = 11
    case agent = 12
    case payload = 15
    case correlationID = 17
}

extension [UInt8] {
    fileprivate mutating func append(_ chunk: HEPChunk, _ value: some Collection<UInt8>) {
        // Vendor 0 has the types that all implementations know.
        append(bigEndian: UInt16(0))
        append(bigEndian: chunk.rawValue)
        append(bigEndian: UInt16(6 + value.count))
        append(contentsOf: value)
    }

    fileprivate mutating func append(_ chunk: HEPChunk, _ value: some FixedWidthInteger) {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: value)
        append(chunk, bytes)
    }

    fileprivate mutating func append(_ chunk: HEPChunk, _ address: IPAddress) {
        var bytes: [UInt8] = []
        if address.isIPv6 {
            bytes.append(bigEndian: address.high)
            bytes.append(bigEndian: address.low)
        } else {
            bytes.append(bigEndian: UInt32(truncatingIfNeeded: address.low))
        }
        append(chunk, bytes)
    }
}
