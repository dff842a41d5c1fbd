import BINMessages
import BINTables
import BINWire

/// One connection on which the runner plays the follower of a table (Spec/extensions/table.md).
struct TableConversation {
    /// A summary of the packets up to a CURRENT.
    struct Answer {
        var snapshot: (kind: RowKind, position: TablePosition)?
        /// The keys that the entries have set, and not removed again.
        var keys: Set<[UInt8]> = []
        /// Whether each UPDATE and the CURRENT have continued the packet before.
        var isChained = true
        var revision: Int
        var rowCount = 0
    }

    let connection: PlainConnection
    private let log: PacketLog
    private let target: ConformanceTarget

    /// Opens a connection, and closes it after `body`.
    static func with<Result>(_ target: ConformanceTarget, _ body: (TableConversation) async throws -> Result)
        async throws
        -> Result
    {
        let log = PacketLog(target.release)
        let connection = try await PlainConnection.open(to: target.endpoint, from: target.host, log: log)
        defer { connection.close() }
        return try await body(TableConversation(connection: connection, log: log, target: target))
    }

    func send(_ packet: TablePacket, pieces: Int = 1) async throws {
        try await connection.write(packet.bytes, pieces: pieces)
    }

    /// Sends FOLLOW, and reads the packets up to its answer.
    func follow(_ kind: RowKind? = nil, from position: TablePosition = TablePosition(), pieces: Int = 1) async throws
        -> Answer
    {
        try await send(.follow(kind, position, probe: 1), pieces: pieces)
        return try await answer(to: 1, from: position.revision)
    }

    /// Reads all packets of the connection, up to the CURRENT with a probe.
    func answer(to probe: UInt64, from revision: Int = 0) async throws -> Answer {
        var answer = Answer(revision: revision)
        let isWhole = try await log.first(within: target.patience) { packet -> Bool? in
            switch try? TablePacket(packet.bytes.span.bytes) {
            case .snapshot(let kind, let position, _)?:
                answer = Answer(snapshot: (kind, position), revision: position.revision)
            case .update(let previous, let revision, _, let entries)?:
                answer.isChained = answer.isChained && previous == answer.revision && revision >= previous
                answer.revision = revision
                for entry in entries {
                    let key = Array(packet.bytes[entry.key.range])
                    if entry.rowVersion == 0 { answer.keys.remove(key) } else { answer.keys.insert(key) }
                }
            case .current(let revision, let rowCount, probe)?:
                answer.isChained = answer.isChained && revision == answer.revision
                answer.rowCount = rowCount
                return true
            default: break
            }
            return nil
        }
        guard isWhole == true else {
            throw ConformanceRunner.Failure(description: "no CURRENT with the probe \(probe) within \(target.patience)")
        }
        return answer
    }

    /// Returns the reason in a REFUSAL, after which the target must close the connection.
    func refusal() async throws -> String? {
        let reason = try await log.first(within: target.promptness) { packet -> String? in
            if case .refusal(let reason)? = try? TablePacket(packet.bytes.span.bytes) { reason } else { nil }
        }
        return try await connection.ends(within: target.promptness) ? reason : nil
    }
}
