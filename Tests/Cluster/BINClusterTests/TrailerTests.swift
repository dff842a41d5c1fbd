import BINCluster
import BINMessages
import BINWire
import Testing

@Suite struct TrailerTests {
    /// The pipe ends with 1, 9, 2: the same numbers as the trailer.
    @Test(arguments: [true, false])
    func `a packet leaves with one trailer, whether or not it came with one`(hasTrailer: Bool) throws {
        var simulation = Simulation(seed: 1)
        try simulation.add(Simulation.configuration(9, knows: [2]))
        try simulation.add(Simulation.configuration(2, knows: [9]))
        simulation.run(for: .seconds(2))
        var member = try #require(simulation.members[9])
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 9, destination: 2))
        let packets =
            try producer.pipeCounts([PipeCount(name: "p", algorithm: .tailDrop, limit: 9, count: 2)])
            + [producer.insert(Contact(AddressOfRecord("a"), uri: "sip:a@x", expires: 0))]
        for packet in packets {
            let given = hasTrailer ? packet : try Routing.removed(from: packet)
            try member.send(given.span.bytes, to: 2, at: Instant(nanoseconds: 0, unixSeconds: 0))
            #expect(member.actions.last == .send(packet, to: 2))
        }
    }
}
