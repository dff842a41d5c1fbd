import BINConformance
import BINMessages
import BINTransport
import BINWire
import NIOCore
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(5))) struct AckRunnerTests {
    /// Runs the cases against a receiver that answers with `answer` to each packet, and returns those that fail.
    private func failures(_ answer: @escaping @Sendable (StreamControl?, inout UInt64) -> Bool) async throws -> [String]
    {
        let server = try await TCPServer.bind(to: BINEndpoint(host: "127.0.0.1", port: 0))
        async let _ = server.run()
        async let _ = {
            var numbers: [UInt64: UInt64] = [:]
            for await batch in server.packets {
                for index in 0..<batch.count {
                    let (id, control) = (batch.connection.id, batch.withPacket(at: index) { StreamControl($0, $1) })
                    guard answer(control, &numbers[id, default: 0]) else { continue }
                    try? await batch.connection.send(StreamControl.ack(delivered: numbers[id] ?? 0).packet)
                }
            }
        }()
        var target = ConformanceTarget(
            endpoint: BINEndpoint(host: "127.0.0.1", port: server.localAddress.port), release: .newest, cluster: 1,
            node: 1, host: "127.0.0.1", unixTime: { 0 })
        (target.role, target.patience) = (.acknowledgingReceiver, .seconds(9))
        let failed = Mutex<[String]>([])
        try await ConformanceRunner(target: target).run { result in
            if case .failed = result.verdict { failed.withLock { $0.append(result.test.id) } }
        }
        return failed.withLock { $0 }
    }

    @Test func `a receiver that only counts the packets of a connection fails the other cases`() async throws {
        let failed = try await failures { control, number in
            if control == nil { number += 1 }
            return true
        }
        #expect(failed == (5...10).map { "ack/\($0)" })
    }

    @Test func `a receiver without the extension cannot be tested`() async {
        await #expect(throws: ConformanceRunner.Failure.self) { try await failures { _, _ in false } }
    }
}
