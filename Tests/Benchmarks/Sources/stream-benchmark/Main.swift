import Foundation
import Measuring

/// Compares streams of packets between two processes with PUSH and PULL of libzmq, and a round trip with plain C.
///
///     stream-benchmark ZMQ-PEER [SIZE…]
///
/// The rates count the processor time of both processes. The size 0 measures only the round trip.
@main
struct StreamBenchmark {
    private static let trials = 3
    private static let own = CommandLine.arguments[0]

    /// A way to send and to receive: the roles of the two processes.
    private struct Way {
        let name: String
        var program = own
        var sender = "send"
        var receiver = "receive"
    }

    static func main() async throws {
        let words = CommandLine.arguments.dropFirst()
        guard let peer = words.first else { return print("usage: stream-benchmark ZMQ-PEER [SIZE…]") }
        guard peer != "child" else { return try await Roles.run(words.dropFirst()) }
        for size in words.count > 1 ? words.dropFirst().compactMap({ UInt64($0) }) : [40, 289, 4000, 60000, 0] {
            if size > 0 { try compareStreams(of: size, with: peer) } else { try compareRoundTrips() }
        }
    }

    private static func compareStreams(of size: UInt64, with peer: String) throws {
        let ways = [
            Way(name: "libzmq", program: peer), Way(name: "default"), Way(name: "acknowledged", sender: "acknowledged"),
            Way(name: "arrays and borrowed packets", sender: "arrays", receiver: "borrow"),
        ]
        let count = 1_200_000_000 / (size + 300) / 100 * 100
        let best = try best(of: ways) { way in
            let receiver = try ChildProcess(way.receiver, count, program: way.program)
            let port = try UInt64(receiver.numbers(1)[0])
            let sending = try ChildProcess(way.sender, port, count, size, program: way.program).finish()
            precondition((try? receiver.numbers(1)[0]) == Double(count), "each packet must arrive")
            return try (sending + receiver.finish()) / Double(count)
        }
        print("packets of \(size) bytes over TCP")
        for (way, seconds) in zip(ways, best) {
            let rate = decimals(best[0] / seconds)
            print("    \(way.name)  \(decimals(seconds * 1e9)) ns, \(rate) times the rate of libzmq")
            if way.program == own { note("\(size) bytes over TCP, \(way.name), beside libzmq", seconds / best[0]) }
        }
    }

    private static func compareRoundTrips() throws {
        let ways = [
            Way(name: "plain C", sender: "c-ask", receiver: "c-echo"),
            Way(name: "default", sender: "ask", receiver: "echo"),
            Way(name: "on the socket thread", sender: "thread-ask", receiver: "thread-echo"),
        ]
        let count: UInt64 = 5000
        let best = try best(of: ways) { way in
            let server = try ChildProcess(way.receiver, count)
            let client = try ChildProcess(way.sender, UInt64(server.numbers(1)[0]), count, 100)
            let seconds = try client.numbers(1)[0]
            try client.finish()
            try server.finish()
            return seconds / Double(count)
        }
        print("a round trip over TCP")
        for (way, seconds) in zip(ways, best) {
            print("    \(way.name)  \(decimals(seconds * 1e6)) µs, \(decimals(seconds / best[0])) times that of C")
            if seconds != best[0] { note("a round trip, \(way.name)", seconds / best[0]) }
        }
    }

    /// Measures the ways in turn, and returns the least result of each.
    private static func best(of ways: [Way], _ measure: (Way) throws -> Double) rethrows -> [Double] {
        var best = ways.map { _ in Double.infinity }
        for _ in 0..<trials { best = try zip(best, ways).map { min($0, try measure($1)) } }
        return best
    }
}
