import BINToolkit
import Foundation
import Measuring
import RedisPeer

/// Compares a replicated table with a Redis primary and its replica, and `Codable` messages with Foundation's JSON coders.
///
/// The times are the processor time of both sides. The client of Redis, and making the rows, are not counted.
@main
struct TableBenchmark {
    /// The seconds for a row of the first copy, and for a change.
    typealias Times = (row: Double, change: Double)

    private static let rowCount = 200_000
    private static let trials = 3
    /// The rows that are changed, in an order that no cache foresees.
    private static let changed = (0..<rowCount).map { $0 * 7919 % rowCount }

    static func main() async throws {
        var times: [String: [Times]] = [:]
        for _ in 0..<trials {
            times["Redis", default: []].append(try redis())
            times["fields", default: []].append(try await table(of: DeclaredTariff.self))
            times["Codable", default: []].append(try await table(of: CodableTariff.self))
        }
        for (work, part) in [("a row of the first copy", \Times.row), ("a change", \Times.change)] {
            let best = times.mapValues { $0.map { $0[keyPath: part] }.min() ?? 0 }
            print("\(work)\n    Redis  \(decimals(best["Redis", default: 0] * 1e6)) µs")
            for way in ["fields", "Codable"] {
                let ratio = best[way, default: 0] / best["Redis", default: 0]
                print("    \(way)  \(decimals(best[way, default: 0] * 1e6)) µs, \(decimals(1 / ratio)) times its rate")
                note("table with \(way): \(work), beside Redis", ratio)
            }
        }
        compareWithJSON("a Codable tariff", CodableTariff(1, round: 0))
        compareWithJSON("a Codable call", CallRecord())
    }

    private static var processorTime: Double { Double(clock()) / 1e6 }

    private static func table<Row: SampleRow>(of _: Row.Type) async throws -> Times {
        let changes = changed.map { Row($0, round: 1) }
        let table = try await ReplicatedTable((0..<rowCount).map { Row($0, round: 0) }, on: "tcp:127.0.0.1:0")
        let copy = try TableCopy<Row>(of: "\(table.endpoint)")
        return try await table.run {
            let start = processorTime
            return try await copy.run {
                try await copy.waitUntilCurrent()
                let middle = processorTime
                for row in changes { try table.set(row) }
                try await copy.waitUntilCurrent(revision: table.revision)
                let end = processorTime
                precondition(table.revision == rowCount + 1, "each change must be one")
                return ((middle - start) / Double(rowCount), (end - middle) / Double(rowCount))
            }
        }
    }

    private static func redis() throws -> Times {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("table-benchmark-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let options = ["--dir", folder.path, "--repl-diskless-sync-delay", "0"]
        let (primary, replica) = (try RedisServer(options: options), try RedisServer(options: options))
        func commands(_ numbers: some Sequence<Int>, round: Int) throws -> URL {
            let file = folder.appendingPathComponent("round-\(round)")
            let bytes = try numbers.flatMap { number in
                let row = CodableTariff(number, round: round)
                // Without the header and the trailer, and without bytes that are not text.
                let value = try row.packet().dropFirst(28).dropLast(12).map { $0 & 0x7F }
                return RedisConnection.command(["SET", row.id, String(decoding: value, as: UTF8.self)])
            }
            try Data(bytes).write(to: file)
            return file
        }
        func processorTime() throws -> Double { try primary.processorTime + replica.processorTime }
        func waitForReplica() throws {
            let offset = try primary.ask("role").split(separator: "\n")[1]
            while case let role = try replica.ask("role").split(separator: "\n"),
                role[3] != "connected" || Int(role[4]) ?? 0 < Int(offset) ?? 0
            {
                usleep(100_000)
            }
            // The primary collects its child, and starts the stream of changes, a moment later.
            usleep(300_000)
        }
        let changes = try commands(changed, round: 1)
        try primary.ask("--pipe", input: commands(0..<rowCount, round: 0))
        let start = try processorTime()
        try replica.ask("replicaof", "127.0.0.1", "\(primary.port)")
        try waitForReplica()
        let middle = try processorTime()
        try primary.ask("--pipe", input: changes)
        try waitForReplica()
        return ((middle - start) / Double(rowCount), (try processorTime() - middle) / Double(rowCount))
    }

    private static func compareWithJSON<Message: Codable & CustomMessage>(_ name: String, _ message: Message) {
        let (encoder, decoder) = (JSONEncoder(), JSONDecoder())
        func repeating(_ work: @escaping () throws -> Message?) -> (Int) -> UInt64 {
            { rounds in UInt64((0..<rounds).count { _ in (try? work()) != nil }) }
        }
        Comparison(
            "encode and decode \(name)", unit: "ns", trials: 30, rounds: 1000,
            ours: repeating { try Message(packet: message.packet()) },
            theirs: repeating { try decoder.decode(Message.self, from: encoder.encode(message)) }
        ).report(reference: "JSON")
    }
}
