import BINTables
import BINWire

extension ConformanceCase {
    static var tableCases: [ConformanceCase] { followingCases + refusedFollowerCases }

    private static var followingCases: [ConformanceCase] {
        [
            ConformanceCase(
                table: 1, ["TB-6", "TB-7", "TB-9", "TB-10"], sent: "FOLLOW without a copy, in pieces",
                expected: "SNAPSHOT, updates that continue each other, and CURRENT with the number of their rows"
            ) { follower, _ in
                let answer = try await follower.follow(pieces: 7)
                let isWhole = answer.snapshot != nil && answer.isChained && answer.keys.count == answer.rowCount
                return .check(isWhole && answer.snapshot?.position.epoch != 0, answer.summary)
            },
            ConformanceCase(
                table: 2, ["TB-4", "TB-10"], sent: "a packet of another capability, and a PROBE",
                expected: "CURRENT with the number of the PROBE"
            ) { follower, _ in
                let first = try await follower.follow()
                try await follower.connection.write(AckConversation.packets(1))
                try await follower.send(.probe(revision: first.revision, probe: .max))
                let answer = try await follower.answer(to: .max)
                return .check(answer.isChained && answer.keys.count == answer.rowCount, answer.summary)
            },
            ConformanceCase(
                table: 3, ["TB-7"], sent: "FOLLOW with the epoch and the revision of a current copy",
                expected: "CURRENT without a SNAPSHOT"
            ) { follower, target in
                let answer = try await resume(after: follower, target) { _ in }
                return .check(answer.snapshot == nil && answer.isChained, answer.summary)
            },
            ConformanceCase(table: 4, ["TB-2", "TB-7"], sent: "FOLLOW with another epoch", expected: "SNAPSHOT") {
                follower, target in
                let answer = try await resume(after: follower, target) { $0.epoch = ~$0.epoch }
                return .check(answer.snapshot != nil && answer.keys.count == answer.rowCount, answer.summary)
            },
            ConformanceCase(
                table: 5, ["TB-7"], sent: "FOLLOW with a revision that the table has not reached", expected: "SNAPSHOT"
            ) { follower, target in
                let answer = try await resume(after: follower, target) { $0.revision = .max }
                return .check(answer.snapshot != nil && answer.keys.count == answer.rowCount, answer.summary)
            },
        ]
    }

    private static var refusedFollowerCases: [ConformanceCase] {
        let other = RowKind(capability: "conformance-no-table", type: 1)
        let follow = TablePacket.follow(nil, TablePosition(), probe: 1)
        let cases: [(sent: String, packets: [TablePacket])] = [
            ("FOLLOW for another table", [.follow(other, TablePosition(), probe: 1)]),
            ("PROBE before FOLLOW", [.probe(revision: 0, probe: 1)]), ("FOLLOW twice", [follow, follow]),
        ]
        return zip(6..., cases).map { number, wrong in
            ConformanceCase(
                table: number, ["TB-6"], sent: wrong.sent, expected: "REFUSAL, and the end of the connection"
            ) {
                follower, _ in
                try await follower.connection.write(wrong.packets.flatMap(\.bytes))
                let reason = try await follower.refusal()
                return .check(reason != nil, reason.map { "REFUSAL: \($0.printable)" } ?? "no REFUSAL, or no end")
            }
        }
    }

    /// Gets a copy, and follows from its position on a second connection.
    private static func resume(
        after follower: TableConversation, _ target: ConformanceTarget, changing change: (inout TablePosition) -> Void
    ) async throws -> TableConversation.Answer {
        let first = try await follower.follow()
        var position = TablePosition(epoch: first.snapshot?.position.epoch ?? 0, revision: first.revision)
        change(&position)
        return try await TableConversation.with(target) { try await $0.follow(first.snapshot?.kind, from: position) }
    }
}

extension TableConversation.Answer {
    fileprivate var summary: String {
        (snapshot == nil ? "no SNAPSHOT" : "SNAPSHOT")
            + ", entries for \(keys.count) rows, CURRENT with \(rowCount) rows"
            + (isChained ? "" : ", a gap in the revisions")
    }
}
