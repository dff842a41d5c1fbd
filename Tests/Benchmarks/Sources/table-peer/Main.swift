import BINToolkit
import Foundation

/// A row whose table checks itself: each batch also sets the row `sum`, with the revision and the sum of all other rows.
struct Row: Codable, TableRow {
    static let capability = "trial-rows"
    let id: String
    var number: UInt64
    var revision = 0
    var filling = String(repeating: "x", count: 60)

    /// A number that depends on the key and on the value, and is the same in each process.
    var hash: UInt64 { id == "sum" ? 0 : id.utf8.reduce(number) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 } }
}

/// The processes of Tests/Benchmarks/table-trial. A follower exits with 3 if its copy is wrong.
///
///     table-peer producer ADDRESS ROWS SECONDS    changes rows for that long, prints `sum NUMBER`, and goes on serving
///     table-peer follower ADDRESS                 prints each status, and `sum NUMBER` for each check of a current copy
@main
struct TablePeer {
    static func main() async throws {
        let words = CommandLine.arguments
        guard words[1] == "producer" else { return try await follow(words[2]) }
        try await produce(on: words[2], rowCount: Int(words[3]) ?? 0, for: .seconds(Int(words[4]) ?? 0))
    }

    private static func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }

    private static func produce(on address: String, rowCount: Int, for time: Duration) async throws {
        // Most rows are the same after a restart.
        let rows = (0..<rowCount).map { Row(id: "49\($0)", number: UInt64($0)) }
        var hashes = Dictionary(uniqueKeysWithValues: rows.map { ($0.id, $0.hash) })
        var sum = hashes.values.reduce(0, &+)
        let table = try await ReplicatedTable(rows + [Row(id: "sum", number: sum, revision: 1)], on: address)
        let end = ContinuousClock.now + time
        try await table.run {
            while .now < end {
                // A batch in a hundred needs several packets.
                let size = Int.random(in: 0..<100) == 0 ? 3000 : Int.random(in: 1...20)
                let keys = Set((0..<size).map { _ in "49\(Int.random(in: 0..<rowCount))" }).shuffled()
                let removed = Array(keys.prefix(size / 10))
                let changed = keys.dropFirst(size / 10).map { Row(id: $0, number: .random(in: 0 ... .max)) }
                for key in keys { sum &-= hashes.removeValue(forKey: key) ?? 0 }
                for row in changed {
                    hashes[row.id] = row.hash
                    sum &+= row.hash
                }
                try table.set(changed + [Row(id: "sum", number: sum, revision: table.revision + 1)], removing: removed)
                try await Task.sleep(for: .milliseconds(2))
            }
            say("sum \(sum)")
            try await Task.sleep(for: .seconds(3600))
        }
    }

    private static func follow(_ address: String) async throws {
        var options = TableOptions()
        options.logger.logLevel = .error
        let copy = try TableCopy<Row>(of: address, options: options)
        try await copy.run {
            async let _ = checkNowAndThen(copy)
            var (rows, sum) = ([String: Row](), UInt64(0))
            for await batch in copy.changes().batches {
                for change in batch {
                    guard let id = change.row?.id else {
                        say("\(change)")
                        if case .current = change { check(copy) }
                        continue
                    }
                    sum &-= rows[id]?.hash ?? 0
                    change.apply(to: &rows)
                    sum &+= rows[id]?.hash ?? 0
                }
                require(sum == rows["sum"]?.number ?? 0, "the changes are a part of a batch")
            }
        }
    }

    private static func checkNowAndThen(_ copy: TableCopy<Row>) async throws {
        while true {
            try await Task.sleep(for: .seconds(1))
            check(copy)
        }
    }

    private static func check(_ copy: TableCopy<Row>) {
        guard let snapshot = try? copy.snapshot() else { return }
        let sum = snapshot.rows.values.reduce(0) { $0 &+ $1.hash }
        require(sum == snapshot.rows["sum"]?.number, "the rows differ from the producer's")
        require(snapshot.revision == snapshot.rows["sum"]?.revision, "the revision differs from the producer's")
        if snapshot.isCurrent { say("sum \(sum)") }
    }

    private static func require(_ condition: Bool, _ fault: String) {
        guard !condition else { return }
        say("wrong: \(fault)")
        exit(3)
    }
}
