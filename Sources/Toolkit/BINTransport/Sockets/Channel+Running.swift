import NIOCore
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

    /// Closes a connection at once, and drops the bytes that the system still holds. They could otherwise arrive after newer
    /// ones. Must run on the event loop.
    func reset() {
        setResetsAtClose(true)
        // TLS would first tell the peer that the connection ends in order.
        let secured = try? pipeline.syncOperations.context(name: StreamSecurity.handlerName)
        if let secured { secured.close(promise: nil) } else { close(promise: nil) }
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
