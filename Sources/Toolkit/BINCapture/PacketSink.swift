public import BINWire
import Scheduling

/// A time in a capture file.
@frozen
public struct CaptureTime: Hashable, Comparable, Sendable, BitwiseCopyable {
    /// Nanoseconds since 1970-01-01 00:00:00 UTC. Finer time stamps are rounded down.
    public var nanosecondsSinceEpoch: Int64

    @inlinable
    public init(nanosecondsSinceEpoch: Int64) {
        self.nanosecondsSinceEpoch = nanosecondsSinceEpoch
    }

    package var secondsSinceEpoch: UInt64 { UInt64(clamping: nanosecondsSinceEpoch / 1_000_000_000) }

    package static var now: CaptureTime { CaptureTime(nanosecondsSinceEpoch: Current.unixNanoseconds) }

    @inlinable
    public static func < (left: CaptureTime, right: CaptureTime) -> Bool {
        left.nanosecondsSinceEpoch < right.nanosecondsSinceEpoch
    }
}

/// The transport of a captured packet.
@frozen
public enum CapturedTransport: String, Hashable, Sendable {
    /// The packet is one UDP datagram (OpenSIPS 2.1).
    case udp
    /// The packet is part of a TCP stream (OpenSIPS 2.2 and later).
    case tcp
}

/// The capture time, transport and addresses of a packet.
@frozen
public struct PacketOrigin: Hashable, Sendable, BitwiseCopyable {
    /// The capture time of the datagram, or of the TCP segment that completed the packet.
    public var time: CaptureTime
    public var transport: CapturedTransport
    public var source: IPEndpoint
    public var destination: IPEndpoint
    /// False until the capture has a frame in the opposite direction of the TCP connection. `==` ignores this value.
    @usableFromInline package var isAcknowledged = true
    /// With ``ConnectionEvent/repeated``: the size of a large segment that is lost again and again, although a later one has
    /// arrived; otherwise 0. `==` ignores this value.
    @usableFromInline package var lostSegmentSize: UInt16 = 0

    public static func == (left: Self, right: Self) -> Bool {
        (left.time, left.transport, left.source, left.destination)
            == (right.time, right.transport, right.source, right.destination)
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(time)
        hasher.combine(source)
        hasher.combine(destination)
    }

    @inlinable
    public init(time: CaptureTime, transport: CapturedTransport, source: IPEndpoint, destination: IPEndpoint) {
        self.time = time
        self.transport = transport
        self.source = source
        self.destination = destination
    }
}

/// An event in a capture that is not the sender's fault, such as missing bytes.
@frozen
public enum CaptureNotice: Hashable, Sendable {
    /// The capture lacks `bytes` bytes of a BIN stream: the recorder lost frames, or cut them at its snap length.
    case gap(bytes: UInt64)
    /// The capture begins in the middle of a stream, with `bytes` bytes before the first whole packet.
    case skipped(bytes: UInt64)
    /// After a gap or a framing error, `skippedBytes` bytes were skipped up to the next plausible packet.
    case resynchronised(skippedBytes: UInt64)
    /// A packet is cut off after `bytes` bytes, by a gap or by the end of the stream.
    case incomplete(bytes: Int)
    /// After a gap or a framing error, the rest of the stream (`bytes` bytes) contains no plausible packet.
    case unread(bytes: UInt64)
    /// A stream was dropped to limit memory. If it continues, it is read as if its beginning had not been captured.
    case evicted
    /// The last `missingBytes` bytes of a BIN datagram were not captured.
    case cutDatagram(missingBytes: Int)
}

/// Receives the packets, errors and events that a ``PacketAssembler`` finds, in order of completion.
public protocol PacketSink {
    /// Receives a whole packet with its header. `bytes` are valid only during the call.
    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin)

    /// Receives bytes that break a framing rule.
    /// - Parameters:
    ///   - bytes: at most as many bytes as the longest packet has; valid only during the call.
    ///   - framing: the framing used to read `bytes`; nil if unclear.
    ///   - streamOffset: the offset of `bytes` in the TCP stream; 0 for a datagram.
    mutating func refuse(
        _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin)

    /// Receives an event that is not the sender's fault, such as missing bytes.
    mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin)

    /// Called when a sender closes or resets a TCP connection. Packets that it sent before may still follow.
    mutating func ended(from origin: PacketOrigin)

    /// Called for each ``ConnectionEvent``, on any TCP connection.
    mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin)
}

/// By default, a sink ignores everything except packets.
extension PacketSink {
    public mutating func refuse(
        _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
    ) {}

    public mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {}

    public mutating func ended(from origin: PacketOrigin) {}

    public mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {}
}
