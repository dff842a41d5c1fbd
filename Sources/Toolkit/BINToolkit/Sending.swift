public import BINMessages
public import BINTransport
public import BINWire

extension PacketSender.Connection {
    /// Queues a message as one packet. Waits while the queue is full.
    @inlinable @inline(always)
    public nonisolated(nonsending) func send(_ message: some CustomMessage) async throws {
        if let packet = try queueAtOnce(message) { try await sendWaiting(packet) }
    }

    /// Returns nil if the message is queued, and otherwise its packet.
    @inlinable
    func queueAtOnce<Message: CustomMessage>(_ message: Message) throws -> [UInt8]? {
        try Message.checkDeclaration()
        return try message.withPacket(trailer: .betweenPrograms) { queueAtOnce($0) ? nil : [UInt8](copying: $0) }
    }

    /// Queues messages in order. If one cannot be encoded, none is queued.
    @inlinable @_disfavoredOverload
    public nonisolated(nonsending) func send(_ messages: [some CustomMessage]) async throws {
        try await send(messages.map { try $0.packet() })
    }
}

extension PacketConnection {
    /// Sends a message to the peer, which reads it from ``/BINTransport/PacketSender/Connection/replies``.
    @inlinable
    public func send(_ message: some CustomMessage) async throws { try await send(message.packet()) }
}
