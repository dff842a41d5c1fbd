package import BINCapture
import BINMessages
import BINWire

/// Packets that have left the memory of a ``MemberHistory``, to be kept in a file.
package struct ForgottenPackets: Sendable {
    let segment: PacketLog.Segment

    /// The time of the latest packet before these.
    package var start: CaptureTime { segment.start }

    /// The packets, each after its time, sender, framing and length.
    package var bytes: [UInt8] {
        var output: [UInt8] = []
        output.reserveCapacity(segment.bytes.count + segment.entries.count * ForgottenPackets.headSize)
        let packets = segment.bytes.span.bytes
        for entry in segment.entries {
            guard case .packet(let header, let start) = entry.content else { continue }
            let sender = entry.origin.source.address
            output.append(littleEndian: entry.origin.time.nanosecondsSinceEpoch)
            output.append(littleEndian: sender.high)
            output.append(littleEndian: sender.low)
            output.append(littleEndian: UInt16(sender.isIPv6 ? 1 : 0))
            output.append(littleEndian: UInt16(header.framing.rawValue))
            output.append(littleEndian: UInt32(header.length))
            output.append(packets.extracting(start..<(start + header.length)))
        }
        return output
    }

    private static let headSize = 32

    /// Returns the latest packets that fit into a number of bytes.
    /// - Parameter bytes: joined values of ``bytes``.
    static func latest(of bytes: [UInt8], within limit: Int) -> ArraySlice<UInt8> {
        var start = 0
        while bytes.count - start > max(limit, headSize) {
            start += headSize + Int(bytes.span.bytes.uint32(uncheckedAt: start + 28))
        }
        return bytes.dropFirst(start)
    }

    /// Returns the time of the first packet in a value of ``bytes``, and the number of bytes before any damage.
    static func extent(of bytes: [UInt8]) -> (start: CaptureTime?, length: Int) {
        let all = bytes.span.bytes
        var length = 0
        while all.byteCount - length >= headSize {
            let end = length + headSize + Int(all.uint32(uncheckedAt: length + 28))
            guard end <= all.byteCount else { break }
            length = end
        }
        return (
            length > 0 ? CaptureTime(nanosecondsSinceEpoch: Int64(bitPattern: all.uint64(uncheckedAt: 0))) : nil, length
        )
    }

    /// Passes packets up to a time to `sink`. Ends at the first damaged packet.
    /// - Parameters:
    ///   - bytes: a value of ``bytes``.
    ///   - address: the address of the member that received the packets.
    static func replay(_ bytes: [UInt8], at address: IPEndpoint, to end: CaptureTime, into sink: inout some PacketSink)
    {
        var rest = bytes.span.bytes
        while rest.byteCount >= headSize {
            let time = CaptureTime(nanosecondsSinceEpoch: Int64(bitPattern: rest.uint64(uncheckedAt: 0)))
            let (high, low) = (rest.uint64(uncheckedAt: 8), rest.uint64(uncheckedAt: 16))
            let isIPv6 = rest.uint16(uncheckedAt: 24) == 1
            let length = Int(rest.uint32(uncheckedAt: 28))
            let packets = rest.extracting(droppingFirst: headSize)
            guard time <= end, length <= packets.byteCount,
                let framing = Framing(rawValue: UInt8(truncatingIfNeeded: rest.uint16(uncheckedAt: 26))),
                let header = try? PacketHeader(
                    parsing: packets.extracting(first: length), framing: framing, maximumLength: length)
            else { return }
            let sender =
                isIPv6 ? IPAddress(ipv6High: high, low: low) : IPAddress(ipv4: UInt32(truncatingIfNeeded: low))
            sink.receive(
                packets.extracting(first: length), header,
                from: PacketOrigin(
                    time: time, transport: .tcp, source: IPEndpoint(sender, port: 0), destination: address))
            rest = packets.extracting(droppingFirst: length)
        }
    }
}

/// The data of a live cluster at a time that has left the memory, rebuilt from its packets.
package struct ForgottenData: Sendable {
    private var current: NodeCopies
    /// The address of the member that received the packets.
    private let address: IPEndpoint

    init(release: Release?, at address: IPEndpoint) {
        current = NodeCopies(release: release)
        self.address = address
    }

    /// Applies the packets up to a time.
    /// - Parameter bytes: a value of ``ForgottenPackets/bytes``.
    package mutating func read(_ bytes: [UInt8], to end: CaptureTime) {
        ForgottenPackets.replay(bytes, at: address, to: end, into: &current)
    }

    package func data(at time: CaptureTime) -> ClusterData { current.data(at: time) }
}
