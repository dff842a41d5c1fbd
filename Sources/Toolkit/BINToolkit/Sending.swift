public import BINMessages
public import BINTransport

extension PacketSender.Connection {
    /// Queues a message as one packet. Waits while the queue is full.
    public nonisolated(nonsending) func send(_ message: some CustomMessage) async throws {
        try await send(message.packet())
    }

    /// Queues messages in order. If one cannot be encoded, none is queued.
    @_disfavoredOverload
    public nonisolated(nonsending) func send(_ messages: [some CustomMessage]) async throws {
        try await send(messages.map { try $0.packet() })
    }
}

extension PacketConnection {
    /// Sends a message to the peer, which reads it from ``/BINTransport/PacketSender/Connection/replies``.
    public func send(_ message: some CustomMessage) async throws { try await send(message.packet()) }
}
