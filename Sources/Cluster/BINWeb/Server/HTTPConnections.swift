import BINTransport
import BINWire
import NIOCore
import Synchronization

/// An accepted HTTP connection, which is closed at its deadline.
final class HTTPConnection: Sendable {
    let channel: any Channel
    let peer: IPAddress
    /// Whether no request is being answered.
    let isIdle = Atomic<Bool>(true)
    private let deadline = Mutex<Scheduled<Void>?>(nil)

    init(_ channel: any Channel) {
        self.channel = channel
        peer = channel.remoteAddress.map { IPAddress($0).hostPrefix } ?? .unspecified
    }

    /// Closes the connection after `limit`. A later call replaces the deadline; nil removes it.
    func close(after limit: Duration?) {
        let task = limit.map { limit in
            channel.eventLoop.scheduleTask(in: TimeAmount(limit)) { [channel] in channel.close(promise: nil) }
        }
        deadline.withLock { deadline in
            deadline?.cancel()
            deadline = task
        }
    }
}

/// The open connections of a listener. If there are too many, an old one is closed, so that new requests are answered.
final class HTTPConnections: Sendable {
    private struct State {
        /// The open connections, oldest first.
        var open: [HTTPConnection] = []
        var isClosed = false
    }

    private let limit: Int
    private let limitPerAddress: Int
    private let state = Mutex(State())

    init(limit: Int, perAddress: Int) {
        self.limit = limit
        limitPerAddress = perAddress
    }

    /// Adds a connection. If there are too many, closes the oldest idle one, or the oldest one if all others are busy.
    func insert(_ connection: HTTPConnection) {
        let surplus = state.withLock { state -> HTTPConnection? in
            guard !state.isClosed else { return connection }
            let neighbours = state.open.filter { $0.peer == connection.peer }
            let crowd = neighbours.count >= limitPerAddress ? neighbours : state.open.count >= limit ? state.open : []
            let surplus = crowd.first { $0.isIdle.load(ordering: .relaxed) } ?? crowd.first
            state.open.removeAll { $0 === surplus }
            state.open.append(connection)
            return surplus
        }
        surplus?.channel.close(promise: nil)
        connection.channel.closeFuture.whenComplete { _ in
            connection.close(after: nil)
            self.state.withLock { $0.open.removeAll { $0 === connection } }
        }
    }

    /// Closes all connections. Connections that are added later are closed at once.
    func close() {
        let open = state.withLock { state in
            state.isClosed = true
            return state.open
        }
        for connection in open { connection.channel.close(promise: nil) }
    }
}
