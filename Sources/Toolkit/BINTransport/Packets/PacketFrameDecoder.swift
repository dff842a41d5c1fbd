public import BINWire
public import NIOCore

/// Splits a stream into packets, in a SwiftNIO pipeline of your own.
///
/// ```swift
/// try channel.pipeline.syncOperations.addHandlers(
///     ByteToMessageHandler(PacketFrameDecoder()), MessageToByteHandler(PacketFrameEncoder()))
/// ```
///
/// A framing error reaches `errorCaught` as a `WireError`. Close the channel then, because nothing more is decoded.
public final class PacketFrameDecoder: ByteToMessageDecoder {
    public typealias InboundOut = [UInt8]

    private let framing: Framing
    private let unpacksEnvelopes: Bool
    private var splitter: StreamSplitter
    private var opener: EnvelopeOpener?

    /// - Parameter unpacksEnvelopes: see ``TransportLimits/unpacksEnvelopes``.
    public init(framing: Framing = .v2_3, maximumLength: Int = Framing.maximumLength, unpacksEnvelopes: Bool = true) {
        self.framing = framing
        self.unpacksEnvelopes = unpacksEnvelopes
        splitter = StreamSplitter(framing: framing == .v2_2 ? .v2_2 : .v2_3, maximumLength: maximumLength)
    }

    public func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
        guard framing != .v2_1 else { throw TransportError.wrongFraming }
        var position = 0
        let packets = try next(in: buffer.readableBytesSpan, at: &position)
        buffer.moveReaderIndex(forwardBy: position)
        for packet in packets { context.fireChannelRead(wrapInboundOut(packet)) }
        return packets.isEmpty ? .needMoreData : .continue
    }

    public func decodeLast(context: ChannelHandlerContext, buffer: inout ByteBuffer, seenEOF: Bool) throws
        -> DecodingState
    {
        while try decode(context: context, buffer: &buffer) == .continue {}
        guard splitter.pendingBytes == 0 else { throw WireError(.lengthMismatch, at: splitter.pendingBytes) }
        return .needMoreData
    }

    private func next(in chunk: RawSpan, at position: inout Int) throws(WireError) -> [[UInt8]] {
        guard let frame = try splitter.next(in: chunk, at: &position) else { return [] }
        let packet = splitter.bytes(of: frame, in: chunk).array
        guard unpacksEnvelopes, Envelope.isEnvelope(frame.header, packet.span.bytes) else { return [packet] }
        if opener == nil { opener = EnvelopeOpener(maximumLength: splitter.maximumLength) }
        var inside: [[UInt8]] = []
        try? opener?.open(packet.span.bytes, frame.header) { bytes, _ in inside.append(bytes.array) }
        return inside.isEmpty ? [packet] : inside
    }
}
