import BINFormats
import BINMessages
import BINWire

/// A producer encodes a contact, a dialog-profile counter and a rate-limit pipe, and a consumer decodes the packets.
enum Exchange {
    static func show(on output: OutputBuffer) throws {
        let release = Release(3, 6, 8)
        var producer = try ReplicationProducer(for: release, routing: Routing(cluster: 1, source: 7, destination: 2))
        var consumer = ReplicationConsumer(release: release)
        let packets =
            try [producer.insert(Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 2_000_000_000))]
            + producer.profileCounts([ProfileCount(profile: "tenant", value: "acme", count: 12)])
            + producer.pipeCounts([PipeCount(name: "gw1", algorithm: .tailDrop, limit: 30, count: 7)])
        output.append("A producer encodes three packets of OpenSIPS \(release), and a consumer decodes them:\n\n")
        for packet in packets {
            for line in try consumer.events(of: packet).flatMap({ lines(for: $0.change) }) {
                output.append("  \(packet.count) bytes  \(line)\n")
            }
        }
    }

    private static func lines(for change: ReplicationChange) -> [String] {
        switch change {
        case .contactInserted(let contact): ["contact: \(contact.aor.name) is at \(contact.uri)"]
        case .profileCounts(let counts):
            counts.map { "dialog-profile counter: \($0.profile) \($0.value ?? "") has \($0.count) calls" }
        case .pipeCounts(let pipes): pipes.map { "rate-limit pipe: \($0.name) is at \($0.count) of \($0.limit)" }
        default: []
        }
    }
}
