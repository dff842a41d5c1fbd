import BINMessages
import CReference
import Measuring

/// Compares the calls of the guide for a packet of profile counters, and for one of pipes, with plain C.
@main
struct CounterBenchmark {
    /// The number of records in each packet. It is about as many as fill the 1,400 bytes of a packet of profile counters.
    static let records: Int32 = 30

    static func main() throws {
        let counts = (1...records).map {
            ProfileCount(profile: "caller", value: "customer-\($0).example.org", count: 11 * $0)
        }
        let limits = (1...records).map {
            PipeCount(name: "gateway-198.51.100.\($0)", algorithm: .tailDrop, limit: 1000, count: 11 * $0)
        }
        let profiles = try CounterCalls(hasPipes: false) { try $0.profileCounts(counts) }
        let pipes = try CounterCalls(hasPipes: true) { try $0.pipeCounts(limits) }
        (profiles.work(named: "profile counters") + pipes.work(named: "pipes"))
            .run(title: "packets with \(records) records", rounds: 300)
    }
}
