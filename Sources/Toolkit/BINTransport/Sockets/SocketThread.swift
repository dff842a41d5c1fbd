import NIOCore
import NIOPosix

/// Runs a part of a program on the thread of its sockets, for the shortest round trips.
///
/// ```swift
/// try await SocketThread.run {
///     let listener = try await PacketListener(on: "tcp:127.0.0.1:5555")
///     try await listener.receive { packet, connection in try await connection.send(packet) }
/// }
/// ```
///
/// Otherwise, each packet wakes a second thread on its way from a socket to a task, and so does each answer.
public enum SocketThread {
    private static let shared = EventThread()

    @TaskLocal private static var current: EventThread?

    /// The event loops for a new sender or listener.
    static var loops: any EventLoopGroup { current?.loops ?? MultiThreadedEventLoopGroup.singleton }

    /// Runs `body`, its child tasks, and the senders and listeners that they create on one thread, which all calls share.
    ///
    /// While `body` computes or blocks, these sockets stand still. After five seconds, acknowledged senders connect again.
    @concurrent
    public static func run<Value: Sendable>(_ body: @Sendable () async throws -> Value) async rethrows -> Value {
        try await $current.withValue(shared) { try await withTaskExecutorPreference(shared, operation: body) }
    }
}
