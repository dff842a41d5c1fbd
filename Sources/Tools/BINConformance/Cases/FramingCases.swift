import BINMessages
import BINWire

extension ConformanceCase {
    static var framingCases: [ConformanceCase] {
        [
            ConformanceCase(
                .framing, 1, ["FR-28"], sent: "PING in 16 pieces, 5 ms apart", expected: "PONG"
            ) { try await answers($0, pieces: 16) { try $0.ping() } },
            ConformanceCase(
                .framing, 2, ["FR-28"], sent: "three PINGs in one piece", expected: "three PONGs"
            ) { try await answers($0, pongs: 3) { try $0.ping() + $0.ping() + $0.ping() } },
            ConformanceCase(
                .framing, 3, ["FR-28"], sent: "three PINGs in two pieces, split in the middle of the second PING",
                expected: "three PONGs"
            ) { try await answers($0, pieces: 2, pongs: 3) { try $0.ping() + $0.ping() + $0.ping() } },
            ConformanceCase(
                .framing, 4, ["FR-18"], sent: "a packet of an unknown capability, then PING", expected: "PONG"
            ) { conversation in
                let own = conversation.targetNode
                return try await answers(conversation) { try $0.module(1, to: own) + $0.ping() }
            },
            ConformanceCase(
                .framing, 5, ["FR-31"], sent: "a packet with version 32767, then PING",
                expected: "PONG on the same connection"
            ) { conversation in
                let own = conversation.targetNode
                return try await answers(conversation) { try $0.module(1, to: own, version: .max) + $0.ping() }
            },
            ConformanceCase(
                .framing, 6, ["CL-19"], sent: "a packet of `clusterer-internal` with type 9999, then PING",
                expected: "PONG on the same connection"
            ) { conversation in
                try await answers(conversation) { script in
                    var packet = try script.ping()
                    packet.store(littleEndian: Int32(9999), at: 12 + "clusterer-internal".utf8.count)
                    return try packet + script.ping()
                }
            },
            ConformanceCase(
                .framing, 7, ["FR-26"],
                sent: "a packet of the largest size (65,535 bytes; 65,515 from 4.0 on) and PING, in one piece",
                expected: "PONG"
            ) { conversation in
                let (own, length) = (conversation.targetNode, conversation.target.maximumLength)
                return try await answers(conversation) { try $0.module(1, to: own, length: length) + $0.ping() }
            },
            ConformanceCase(
                .framing, 8, ["FR-26", "FR-29", "RX-1"], sent: "a packet that is one byte longer than the largest size",
                expected: "the target closes the connection"
            ) { conversation in
                let (own, length) = (conversation.targetNode, conversation.target.maximumLength)
                return try await closesConnection(conversation, within: .seconds(10)) {
                    (try $0.module(1, to: own, length: length) + [0]).withOwnLength()
                }
            },
            ConformanceCase(
                .framing, 9, ["FR-29", "RX-23"], sent: "16 bytes that do not begin with `P4CK`",
                expected: "the target closes the connection"
            ) { try await closesConnection($0, within: .seconds(5)) { _ in Array("GET / HTTP/1.1\r\n".utf8) } },
            ConformanceCase(
                .framing, 10, ["FR-29", "RX-23"], sent: "PING, then 20 bytes that are not a packet",
                expected: "the target closes the connection"
            ) { conversation in
                try await closesConnection(conversation, within: .seconds(5)) {
                    try $0.ping() + [UInt8](repeating: 0x51, count: 20)
                }
            },
            ConformanceCase(
                .framing, 11, ["FR-29"], sent: "half of a PING and nothing more",
                expected: "the target closes the connection within 10 s"
            ) { conversation in
                try await closesConnection(conversation, within: .seconds(10)) { Array(try $0.ping().prefix(23)) }
            },
        ]
    }

    /// Writes bytes to a new connection, and expects that the target answers with `pongs` PONGs.
    private static func answers(
        _ conversation: Conversation, pieces: Int = 1, pongs: Int = 1, _ bytes: (PacketScript) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        let first = conversation.first
        let connection = try await first.connect()
        let count = first.log.count
        do {
            try await connection.write(try first.make { try bytes($0) }, pieces: pieces)
        } catch {
            return .failed("the target closed the connection")
        }
        var seen = 0
        _ = try await first.log.first(after: count, within: first.target.promptness) { packet -> Bool? in
            if packet.message(Pong.self) != nil { seen += 1 }
            return seen == pongs ? true : nil
        }
        let isEnded = connection.isEnded
        connection.close()
        return .check(
            seen == pongs && !isEnded, "\(seen) PONG\(isEnded ? ", and the target closed the connection" : "")")
    }

    /// Writes bytes to a new connection, and expects that the target closes the connection.
    static func closesConnection(
        _ conversation: Conversation, within limit: Duration, _ bytes: (PacketScript) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        let connection = try await conversation.first.connect()
        let start = ContinuousClock.now
        // The write fails if the target has already closed the connection, which is the expected result.
        try? await connection.write(try conversation.first.make { try bytes($0) })
        while !connection.isEnded, ContinuousClock.now - start < limit {
            try await Task.sleep(for: .milliseconds(10))
        }
        let isEnded = connection.isEnded
        connection.close()
        let milliseconds = Int((ContinuousClock.now - start) / .milliseconds(1))
        return .check(isEnded, "\(isEnded ? "closed" : "still open") after \(milliseconds) ms")
    }
}
