public import NIOCore
import Synchronization

/// The reason why a queued packet was not sent.
public enum PacketLossReason: String, Hashable, Sendable {
    /// The queue was full and its policy is to drop the oldest packet.
    case dropped
    case shutdown
    /// The connection broke or could not be opened, and a member of a cluster has dropped its queue.
    case disconnected
    /// The connection broke while the packet was being written, so the peer may have received it.
    case uncertain
}

/// An event of a ``TCPClient``.
public enum ClientEvent: Hashable, Sendable {
    case connected(local: SocketAddress?, remote: SocketAddress?)
    /// An attempt to connect failed. The client tries again after `retryIn`.
    case connectFailed(reason: String, retryIn: Duration)
    /// The connection ended. The operating system had accepted all packets up to `writtenThrough`. The peer has
    /// certainly read those up to `confirmedThrough`. With the reason `peer`, its host has got all that were written.
    case disconnected(CloseReason, writtenThrough: UInt64, confirmedThrough: UInt64)
    /// The packets with these numbers will not be sent.
    case lost(ClosedRange<UInt64>, PacketLossReason)
    /// Half or all of the pacing window is used. Send a PING with ``TCPClient/send(_:unpaced:)``. When the peer answers
    /// it, call ``TCPClient/confirm(through:)``.
    case confirmationWanted(through: UInt64)
}

/// The events of a ``TCPClient``, for one consumer. Losses of successive packets are merged into one event. If 1024
/// events are unread, a new one replaces the oldest that is not a loss.
public final class ClientEvents: AsyncSequence, Sendable {
    public typealias Element = ClientEvent
    public typealias Failure = Never

    private let buffer = Mutex(CircularBuffer<ClientEvent>())
    private let bell: AsyncStream<Void>
    private let ring: AsyncStream<Void>.Continuation

    package init() {
        (bell, ring) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    package func post(_ event: ClientEvent) {
        buffer.withLock { events in
            if case .lost(let range, let reason) = event, case .lost(let last, reason)? = events.last,
                last.upperBound + 1 == range.lowerBound
            {
                events[events.index(before: events.endIndex)] = .lost(last.lowerBound...range.upperBound, reason)
                return
            }
            if events.count >= 1024 {
                let index = events.firstIndex { if case .lost = $0 { false } else { true } }
                events.remove(at: index ?? events.startIndex)
            }
            events.append(event)
        }
        ring.yield()
    }

    package func finish() { ring.finish() }

    /// Iterates over the events and ends after the client has stopped.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let events: ClientEvents
        var bell: AsyncStream<Void>.AsyncIterator

        public mutating func next() async -> ClientEvent? {
            while true {
                if let event = events.buffer.withLock({ $0.popFirst() }) { return event }
                if await bell.next() == nil { return events.buffer.withLock { $0.popFirst() } }
            }
        }
    }

    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(events: self, bell: bell.makeAsyncIterator())
    }
}
