import CEpoll
import LibC
import NIOCore

/// Tells which of many TCP sockets their peers have closed or reset, in a time that depends only on the number of those.
///
/// This is an epoll(7) instance. The kernel removes a socket from it when the socket is closed.
final class EndedSockets: Sendable {
    private let descriptor = epoll_create1(CInt(EPOLL_CLOEXEC))

    deinit { close(descriptor) }

    /// Lets ``take()`` return `id` once, after the connection has ended. Call this on the event loop of the channel.
    func watch(_ channel: any Channel, as id: UInt64) {
        var event = epoll_event(events: EPOLLRDHUP.rawValue | EPOLLONESHOT.rawValue, data: epoll_data_t(u64: id))
        // Safe: the call only reads `event`, and the channel keeps its socket open meanwhile.
        _ = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            epoll_ctl(descriptor, EPOLL_CTL_ADD, $0, &event)
        }
    }

    /// Returns the ids of the connections that have ended since the last call. Their last bytes may still be unread.
    func take() -> [UInt64] {
        let batch = 64
        var (ids, events) = ([UInt64](), [epoll_event](repeating: epoll_event(), count: batch))
        while case let count = Int(epoll_wait(descriptor, &events, CInt(batch), 0)), count > 0 {
            ids += events[..<count].map(\.data.u64)
        }
        return ids
    }
}
