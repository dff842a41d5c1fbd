import BINMessages
import BINWire
import Measuring

/// Compares work on a packet of profile counters, and on one of pipes, with plain C.
@main
struct CounterBenchmark {
    /// The number of records in each packet. It is about as many as fill the 1,400 bytes of a packet of profile counters.
    static let records: Int32 = 30

    static func main() throws {
        var producer = try ReplicationProducer(for: CounterPacket.release, routing: CounterPacket.routing)
        let counts = (1...records).map {
            ProfileCount(profile: "caller", value: "customer-\($0).example.org", count: $0)
        }
        let limits = (1...records).map {
            PipeCount(name: "gateway-198.51.100.\($0)", algorithm: .tailDrop, limit: 100, count: $0)
        }
        let profiles = try CounterPacket(producer.profileCounts(counts), hasPipes: false)
        let pipes = try CounterPacket(producer.pipeCounts(limits), hasPipes: true)
        (profiles.work(named: "profile counters") + pipes.work(named: "pipes"))
            .run(title: "packets with \(records) records", rounds: 300)
    }
}
