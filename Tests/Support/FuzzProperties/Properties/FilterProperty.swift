import BINAnalysis
import BINCapture
import BINMessages
import BINWire
import TestSupport

extension FuzzProperty {
    /// A filter is refused, or decides about each packet. Its negation decides the opposite.
    static let filter = FuzzProperty(
        "filter", largestInput: 200, inputs: PlainInputs(examples: filterExamples.map { Array($0.utf8) })
    ) { input throws(Violation) in
        let text = String(decoding: input.array, as: UTF8.self)
        guard let filter = try? PacketFilter([text], catalogue: tariffCatalogue) else { return }
        // The added parentheses could change the meaning of a filter with parentheses, quotes or combining marks.
        let isPlain = text.utf8.allSatisfy { $0 < 0x80 && !"()\"'".utf8.contains($0) }
        let negation = isPlain ? try? PacketFilter(["!(\(text))"], catalogue: tariffCatalogue) : nil
        let time = CaptureTime(nanosecondsSinceEpoch: 1_795_345_922_172_052_000)
        for (packet, header, description) in filteredPackets {
            let passes = filter.matches(packet.span.bytes, header, description, at: time)
            guard description.packets.isEmpty else { continue }
            let passesNegation = negation?.matches(packet.span.bytes, header, description, at: time)
            try require(passes != passesNegation, "a packet passes both a filter and its negation, or neither")
        }
    }

    private static let filteredPackets: [([UInt8], PacketHeader, PacketDescription)] = {
        var random = SeededRandom(seed: 1)
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        var producer = try? ReplicationProducer(for: .newest, routing: routing)
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 1_795_349_522)
        contact.branchFlags = BranchFlags(names: ["NAT"])
        let packets = [
            try? producer?.insert(contact), try? SampleTariff(7).packet(), EnvelopeInputs.envelope(&random),
            try? producer?.pipeCounts([PipeCount(name: "gw1", algorithm: .red, limit: 30, count: 7)]).first,
            PacketInputs(fixed: .v2_3, capabilities: [CapabilityName.dialogs]).generate(&random),
            PacketInputs(fixed: .v2_3, capabilities: ["clusterer-internal"]).generate(&random),
        ]
        return packets.compactMap { packet in
            guard let packet, let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else {
                return nil
            }
            var interpreter = Interpreter(release: nil, showing: tariffCatalogue)
            var description = PacketDescription()
            interpreter.interpret(packet.span.bytes, header, from: .unspecified, into: &description)
            return (packet, header, description)
        }
    }()

    private static let filterExamples = [
        "aor=alice && message=contact-insert|contact-update", "!(cseq>=10 or contact~192.0.) and node!=3",
        "time>2026-11-22 12:01:56+01 || time<=12:01:56.5Z", "expires<2027-01-01 && capability==usrloc*repl",
        "type=3 && version>1 && layout=U-K && length<500", "cluster=1 && source=1 && destination=Köln*",
        "id=18446744073709551615 && days='mon' && cents>-1", #"flags=0x1 || methods~INVITE || algorithm="RED""#,
    ]
}
