import BINTransport
import BINWire
import Synchronization
import TestSupport
import Testing

/// One of the ways in which a stream of packets can travel.
struct StreamKind: CustomTestStringConvertible, Sendable {
    let transport: BINEndpoint.Transport
    let compression: PacketCompression?

    static var all: [StreamKind] {
        #if TLS
            let transports: [BINEndpoint.Transport] = [.bin, .bins]
        #else
            let transports: [BINEndpoint.Transport] = [.bin]
        #endif
        return transports.flatMap { transport in
            [nil, .deflate].map { StreamKind(transport: transport, compression: $0) }
        }
    }

    static let plain = StreamKind(transport: .bin, compression: nil)

    var testDescription: String { "\(transport)\(compression == nil ? "" : ", compressed")" }

    #if TLS
        private var tls: TLSOptions {
            TLSOptions(
                certificateChain: Certificates.node, privateKey: Certificates.nodeKey,
                trustRoots: Certificates.authority)
        }
    #endif

    func listener(port: Int = 0, _ change: (inout PacketListener.Configuration) -> Void = { _ in }) async throws
        -> PacketListener
    {
        var configuration = PacketListener.Configuration()
        (configuration.drainTimeout, configuration.limits.packetTimeout) = (busyLimit, busyLimit)
        #if TLS
            configuration.tls = tls
        #endif
        change(&configuration)
        return try await PacketListener(
            on: BINEndpoint(transport, host: "127.0.0.1", port: port), configuration: configuration, inbox: nil)
    }

    func sender(to port: Int, acknowledged: Bool = false) -> PacketSender {
        var sender = PacketSender(to: BINEndpoint(transport, host: "127.0.0.1", port: port), compression: compression)
        (sender.acknowledged, sender.connectTimeout, sender.drainTimeout) = (acknowledged, busyLimit, busyLimit)
        #if TLS
            sender.tls = tls
        #endif
        return sender
    }

    var client: TCPClient.Configuration {
        var configuration = TCPClient.Configuration()
        (configuration.compression, configuration.drainTimeout) = (compression, busyLimit)
        #if TLS
            configuration.tls = tls
        #endif
        return configuration
    }
}

/// The sequence numbers of the packets that a consumer has handled.
final class Handled: Sendable {
    private let list = Mutex<[Int32]>([])

    var numbers: [Int32] { list.withLock { $0 } }
    var count: Int { list.withLock { $0.count } }

    /// Returns the number of the packet.
    @discardableResult
    func add(_ packet: [UInt8]) throws -> Int32 {
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let number = BINTransportTests.numbers(packet.span.bytes, header).sequence
        list.withLock { $0.append(number) }
        return number
    }
}

/// Holds consumers back until a test opens it.
final class Gate: Sendable {
    private let isOpen = Atomic(false)

    func open() { isOpen.store(true, ordering: .relaxed) }

    func pass() async throws {
        while !isOpen.load(ordering: .relaxed) { try await Task.sleep(for: .milliseconds(5)) }
    }
}

/// Returns a packet that compression hardly shrinks, so that few of them fill the buffers of a connection.
func noisyPacket(_ sequence: Int32) -> [UInt8] {
    var bytes = noise
    // The sequence number follows the header (35 bytes) and the source number (4 bytes).
    bytes.store(littleEndian: sequence, at: 39)
    return bytes
}

private let noise: [UInt8] = {
    var random = SeededRandom(seed: 1)
    return packet(length: 40_000).prefix(2000) + (0..<38_000).map { _ in UInt8(truncatingIfNeeded: random.next()) }
}()
