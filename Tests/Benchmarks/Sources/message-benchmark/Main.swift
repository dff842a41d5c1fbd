import Measuring

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// Sends a user's messages one by one over TCP on the loopback interface, and counts them per processor second of
/// sender and receiver together.
///
///     message-benchmark [GRPC-PEER]
///
/// With the path of the program `grpc-peer`, it also compares the rate with that of a client stream of grpc-swift.
@main
struct MessageBenchmark {
    private static let count: UInt64 = 500_000
    private static let trials = 5

    /// The processor time per message, in nanoseconds.
    private struct Cost {
        var sending = Double.infinity
        var receiving = Double.infinity

        var both: Double { sending + receiving }
    }

    static func main() async {
        do {
            let words = CommandLine.arguments.dropFirst()
            if words.first == "child" { try await Roles.run(words.dropFirst()) } else { try measure(peer: words.first) }
        } catch {
            let sentence = "message-benchmark: \(error)\n"
            _ = sentence.withCString { write(2, $0, strlen($0)) }
            exit(1)
        }
    }

    private static func measure(peer: String?) throws {
        var rows = Variant.all.enumerated().map { (name: $1.name, program: CommandLine.arguments[0], variant: $0) }
        if let peer { rows.append(("grpc-swift", peer, 0)) }
        var best = rows.map { _ in Cost() }
        for _ in 0..<trials {
            for (index, row) in rows.enumerated() {
                let cost = try transfer(row.program, variant: row.variant)
                if cost.both < best[index].both { best[index] = cost }
            }
        }
        print("a user's messages, one by one over TCP; best of \(trials) trials of \(count) messages")
        for (row, cost) in zip(rows, best) {
            print(
                """
                    \(row.name)  \(Int(1e9 / cost.both)) messages per processor second; \
                sender \(decimals(cost.sending)) ns, receiver \(decimals(cost.receiving)) ns
                """)
        }
        func compare(_ row: Int, with reference: Int) {
            let (name, other, ratio) = (rows[row].name, rows[reference].name, best[row].both / best[reference].both)
            print("    rate, \(name) ÷ \(other): \(decimals(1 / ratio))")
            note("a user's messages over TCP, processor time, \(name) and \(other)", ratio)
        }
        for variant in Variant.all.indices.dropFirst() { compare(variant, with: 0) }
        if peer != nil { compare(0, with: rows.count - 1) }
    }

    private static func transfer(_ program: String, variant: Int) throws -> Cost {
        let receiver = try ChildProcess("receive", count, program: program)
        let sending: Double
        do {
            let port = try UInt64(receiver.numbers(1)[0])
            sending = try ChildProcess("send", port, count, UInt64(variant), program: program).finish()
            guard try receiver.numbers(1)[0] == Double(count) else {
                throw ChildProcess.Failure(description: "the messages of \(program) arrived changed or out of order")
            }
        } catch {
            _ = try? receiver.stop()
            throw error
        }
        return Cost(sending: sending / Double(count) * 1e9, receiving: try receiver.stop() / Double(count) * 1e9)
    }
}
