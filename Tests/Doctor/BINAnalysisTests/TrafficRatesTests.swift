import BINAnalysis
import BINCapture
import BINMessages
import BINWire
import Testing

@Suite struct TrafficRatesTests {
    private func time(_ seconds: Double) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000 + Int64(seconds * 1e9))
    }

    /// Returns the rates of bursts of six packets.
    private func perSecond(every pause: Double, for length: Double, until end: Double) throws -> [Double] {
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 2))
        let packet = try producer.insert(AoRRecord(AddressOfRecord("alice")))
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let address = IPEndpoint(IPAddress(10, 0, 0, 1), port: 5555)
        var rates = TrafficRates()
        for second in stride(from: 0, to: length, by: pause) {
            let origin = PacketOrigin(time: time(second), transport: .tcp, source: address, destination: address)
            for _ in 0..<6 { rates.receive(packet.span.bytes, header, from: origin) }
        }
        return rates.extended(to: time(end)).perSecond(of: "usrloc-contact-repl", until: time(end))
    }

    @Test(arguments: [(0.2, 3), (1, 12), (4, 30), (4, 61), (5, 300), (4, 3001)] as [(Double, Double)])
    func `steady traffic has a steady rate`(pause: Double, length: Double) throws {
        let rates = try perSecond(every: pause, for: length, until: length)
        #expect(rates.count > 100)
        #expect(rates.allSatisfy { abs($0 * pause / 6 - 1) < 0.12 }, "\(rates.min() ?? 0) to \(rates.max() ?? 0)")
    }

    @Test func `the rate is zero after the traffic has ended`() throws {
        let rates = try perSecond(every: 1, for: 60, until: 600)
        #expect(rates.count <= 256 && abs(rates[0] - 6) < 0.7 && rates.last == 0)
    }
}
