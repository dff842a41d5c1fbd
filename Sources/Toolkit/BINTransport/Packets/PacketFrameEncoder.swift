public import BINWire
public import NIOCore

/// Writes packets to a SwiftNIO pipeline of your own. A write has one or more whole packets; otherwise it fails with a
/// ``SendError``.
public final class PacketFrameEncoder: MessageToByteEncoder {
    public typealias OutboundIn = [UInt8]

    private let framing: Framing
    private let maximumLength: Int
    private var compressor: PacketCompressor?

    /// - Parameter compression: compresses the packets of each write together. The encoder never delays a write.
    public init(
        framing: Framing = .v2_3, maximumLength: Int = Framing.maximumLength, compression: PacketCompression? = nil
    ) {
        self.framing = framing
        self.maximumLength = maximumLength
        if let compression, framing == .v2_3 {
            compressor = PacketCompressor(compression, maximumLength: maximumLength)
        }
    }

    public func encode(data: [UInt8], out: inout ByteBuffer) throws {
        _ = try PacketCheck.count(data.span.bytes, framing: framing, maximum: maximumLength)
        if compressor == nil { out.writeBytes(data) }
        compressor?.compress(data.span.bytes) { out.writeBytes($0) }
    }
}
