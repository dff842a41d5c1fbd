import BINWire

/// One connection on which the runner plays the sender of an acknowledged stream (Spec/extensions/ack.md).
struct AckConversation {
    let connection: PlainConnection
    private let log: PacketLog
    private let target: ConformanceTarget

    init(_ target: ConformanceTarget) async throws {
        (self.target, log) = (target, PacketLog(target.release))
        connection = try await PlainConnection.open(to: target.endpoint, from: target.host, log: log)
    }

    /// Returns an id that no earlier run has used, because the target remembers streams.
    static func newStream() -> [UInt8] { (0..<StreamControl.streamSize).map { _ in .random(in: .min ... .max) } }

    /// Returns packets of a capability that no target knows.
    static func packets(_ count: Int) throws -> [UInt8] {
        var writer = PacketWriter()
        try writer.begin(capability: "conformance-ack", type: 1)
        try writer.write(String(repeating: "acknowledge ", count: 10))
        try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
        return Array(repeatElement(writer.copyBytes(), count: count).joined())
    }

    static func envelope(of count: Int) throws -> [UInt8] {
        var packer = EnvelopePacker(routing: Routing(cluster: 1, source: 1, destination: 2))
        packer.peerAccepts = true
        let packet = try packets(1)
        var envelope: [UInt8] = []
        for _ in 0..<count { try packer.add(packet.span.bytes) { envelope.append($0) } }
        packer.flush { envelope.append($0) }
        return envelope
    }

    /// The numbers in all ACK packets so far.
    var acks: [UInt64] { log.packets().compactMap(Self.number) }

    private static func number(in packet: ReceivedPacket) -> UInt64? {
        if case .ack(let delivered) = StreamControl(packet.bytes.span.bytes, packet.header) { delivered } else { nil }
    }

    /// Sends OPEN, and returns the number in the answer.
    @discardableResult
    func open(_ stream: [UInt8], confirmed: UInt64 = 0, pieces: Int = 1) async throws -> UInt64 {
        try await connection.write(StreamControl.open(stream: stream, confirmed: confirmed).packet, pieces: pieces)
        guard let first = try await log.first(within: target.promptness, Self.number) else {
            throw ConformanceRunner.Failure(description: "no ACK within \(target.promptness) after OPEN")
        }
        return first
    }

    /// Waits for an ACK that reaches `number`, and a little longer for one that would go too far. Returns the last number.
    func settle(at number: UInt64) async throws -> UInt64? {
        _ = try await log.first(within: target.promptness) { Self.number(in: $0).flatMap { $0 >= number ? $0 : nil } }
        try await Task.sleep(for: .milliseconds(300))
        return acks.last
    }

    /// Returns whether the target closes the connection in time.
    func isClosed() async throws -> Bool { try await connection.ends(within: target.promptness) }

    /// Opens a connection, and closes it after `body`.
    static func with<Result>(
        _ target: ConformanceTarget, _ body: (AckConversation) async throws -> Result
    ) async throws -> Result {
        let conversation = try await AckConversation(target)
        defer { conversation.connection.close() }
        return try await body(conversation)
    }

    /// The acknowledgements so far, for a report.
    var summary: String { acks.isEmpty ? "no ACK" : "ACK \(acks.suffix(8).map(String.init).joined(separator: ", "))" }
}
