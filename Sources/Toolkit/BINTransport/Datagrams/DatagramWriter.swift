import LibC
import NIOCore
import Synchronization

/// Writes datagrams to a socket of SwiftNIO, in order. Only one thread at a time may write.
///
/// The caller's own thread writes, because waking the event loop costs more than the write. The socket never blocks: while
/// its buffer is full, the channel queues the datagrams.
final class DatagramWriter: Sendable {
    let channel: any Channel
    /// A second descriptor of the socket, because the channel may close its own at any time. It is -1 if duplicating failed.
    private let descriptor: CInt
    private let backlog = Backlog()

    private final class Backlog: Sendable {
        let bytes = Atomic<Int>(0)
    }

    /// Must run on the event loop of `channel`.
    init(_ channel: any Channel) {
        self.channel = channel
        let duplicate = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable { (socket: CInt) in
            fcntl(socket, F_DUPFD_CLOEXEC, 0)
        }
        descriptor = duplicate ?? -1
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    var unsentBytes: Int { backlog.bytes.load(ordering: .acquiring) }

    /// Returns nil if the system has accepted the datagram; otherwise the result of the write.
    func write(_ datagram: RawSpan, to peer: SocketAddress) -> EventLoopFuture<Void>? {
        if descriptor >= 0, unsentBytes == 0 {
            // Safe: `sendto` only reads both buffers, and only during the call.
            let code = peer.withSockAddr { address, size in
                datagram.withUnsafeBytes {
                    sendto(descriptor, $0.baseAddress, $0.count, 0, address, socklen_t(size)) < 0 ? errno : 0
                }
            }
            if code == 0 { return nil }
            if code != EAGAIN, code != EINTR {
                return channel.eventLoop.makeFailedFuture(IOError(errnoCode: code, reason: "sendto"))
            }
        }
        var bytes = channel.allocator.buffer(capacity: datagram.byteCount)
        let count = bytes.writeBytes(datagram)
        backlog.bytes.wrappingAdd(count, ordering: .relaxed)
        return channel.eventLoop.flatSubmit { [channel, backlog, bytes] in
            channel.writeAndFlush(AddressedEnvelope(remoteAddress: peer, data: bytes))
                .always { _ in backlog.bytes.wrappingSubtract(count, ordering: .releasing) }
        }
    }
}
