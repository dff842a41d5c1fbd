import BINConformance
import BINMessages
import BINTables
import BINToolkit
import BINTransport
import BINWire
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct TableRunnerTests {
    private struct Row: Codable, TableRow {
        static let capability = "acme-rows"
        let id: Int
    }

    private func passes(at endpoint: BINEndpoint, patience: Duration) async throws -> [String] {
        var target = ConformanceTarget(
            endpoint: endpoint, release: .newest, cluster: 1, node: 1, host: "127.0.0.1", unixTime: { 0 })
        (target.role, target.patience) = (.tableProducer, patience)
        let passed = Mutex<[String]>([])
        try await ConformanceRunner(target: target).run { result in
            if case .passed = result.verdict { passed.withLock { $0.append(result.test.id) } }
        }
        return passed.withLock { $0 }
    }

    @Test func `our producer passes all cases`() async throws {
        let table = try await ReplicatedTable((0..<5000).map(Row.init), on: "tcp:127.0.0.1:0")
        let passed = try await table.run { try await passes(at: table.endpoint, patience: busyLimit) }
        #expect(passed == (1...8).map { "table/\($0)" })
    }

    @Test func `a producer that answers each packet with a snapshot passes only the cases for snapshots`() async throws
    {
        let listener = try await PacketListener(on: "tcp:127.0.0.1:0")
        async let _ = listener.receive { packet, connection in
            guard case .follow(_, _, let probe)? = try TablePacket(packet.span.bytes) else { return connection.close() }
            let position = TablePosition(epoch: 1, revision: 0)
            try? await connection.send(TablePacket.snapshot(RowKind(Row.self), position, rowCount: 0).bytes)
            try? await connection.send(TablePacket.current(revision: 0, rowCount: 0, probe: probe).bytes)
        }
        #expect(try await passes(at: listener.endpoint, patience: .seconds(9)) == ["table/1", "table/4", "table/5"])
    }
}
