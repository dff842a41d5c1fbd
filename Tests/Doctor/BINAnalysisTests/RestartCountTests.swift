import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct RestartCountTests {
    /// The topology updates of a run arrive in the order of `numbers`, ten seconds apart.
    @Test(arguments: [0, 10, 50] as [Int32], [[0], [0, 0], [1, 0], [0, 1, 0, 1]] as [[Int32]])
    func `a start counts once, however late the first link comes up`(delay: Int32, numbers: [Int32]) throws {
        func time(_ second: Int32) -> CaptureTime { CaptureTime(nanosecondsSinceEpoch: Int64(second) * 1_000_000_000) }
        let starts: [Int32] = [1_800_000_000, 1_800_000_100, 1_800_000_200]
        let layout = try #require(ReplicationLayouts(.newest).sync)
        let routing = Routing(cluster: 1, source: 1, destination: 9)
        var observer = LiveClusterObserver(
            cluster: 1, node: 9, address: IPEndpoint(IPAddress(192, 0, 2, 9), port: 5555), release: .newest,
            at: time(starts[0]))
        func receive(_ packet: [UInt8]?, at second: Int32) throws {
            let packet = try #require(packet)
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            observer.receive(packet.span.bytes, header, from: IPAddress(192, 0, 2, 1), at: time(second))
        }
        var (capabilities, topology) = (CapabilityUpdate(), FullTopologyUpdate())
        (capabilities.origin.cluster, capabilities.origin.source, capabilities.path.nodes) = (1, 1, [1])
        (topology.origin, topology.path) = (capabilities.origin, capabilities.path)
        for start in starts {
            capabilities.timestamp = start
            try receive(capabilities.packet(in: layout, texts: [], routing: routing), at: start)
            for (index, number) in zip(Int32(0)..., numbers) {
                (topology.sequence, topology.timestamp) = (number, start + delay + number)
                try receive(topology.packet(in: layout, texts: [], routing: routing), at: start + delay + 10 * index)
            }
            // An agent repeats number 0, and node 2 floods it (HE-19).
            var repeated = capabilities
            (repeated.timestamp, repeated.path.nodes) = (start + 90, [1, 1, 2])
            try receive(repeated.packet(in: layout, texts: [], routing: routing), at: start + 90)
        }
        #expect(observer.packets.nodes[1]?.starts == starts.map(time))
        #expect(observer.packets.nodes[1]?.updateCounters.count == 2)
    }
}
