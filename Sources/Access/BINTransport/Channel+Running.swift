import LibC
package import Logging
package import NIOCore
import ServiceLifecycle

extension Channel {
    func readUntilClosed() async throws {
        // Setting the option fails only if the channel was closed in the meantime.
        try? await setOption(.autoRead, value: true).get()
        read()
        try await closeFuture.get()
    }

    /// Closes only the sending side, and gives the peer some time to close the other. Closing both sides while data from
    /// the peer is unread could discard packets that the peer has not read yet.
    func closeGently() {
        close(mode: .output, promise: nil)
        eventLoop.scheduleTask(in: .milliseconds(500)) { self.close(promise: nil) }
    }

    /// Counts and logs connections that this listener cannot accept. If file descriptors or memory run out, also
    /// pauses the listener for 1 s, because SwiftNIO would retry thousands of times per second.
    package func watchFailedAccepts(_ counters: TransportCounters, _ logger: Logger) throws {
        let handler = ErrorHandler { context, error in
            if counters.add(.acceptsFailed).isWorthALine {
                logger.error("cannot accept a connection", metadata: ["reason": "\(error)"])
            }
            // ECONNABORTED: the peer gave up its connection, so the listener needs no pause.
            guard let error = error as? IOError, error.errnoCode != ECONNABORTED else { return }
            let channel = context.channel
            _ = channel.setOption(.autoRead, value: false)
            channel.eventLoop.scheduleTask(in: .seconds(1)) { _ = channel.setOption(.autoRead, value: true) }
        }
        // The handler must come first, because SwiftNIO's own handler does not pass errors on.
        try pipeline.syncOperations.addHandler(handler, position: .first)
    }
}

/// Runs `operation`, and calls `close` when the task is cancelled or a graceful shutdown begins.
func withClosing(_ close: @escaping @Sendable () -> Void, operation: () async throws -> Void) async throws {
    try await withTaskCancellationHandler {
        try await withGracefulShutdownHandler(operation: operation, onGracefulShutdown: close)
    } onCancel: {
        close()
    }
}
