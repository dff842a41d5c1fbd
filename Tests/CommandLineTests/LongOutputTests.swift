import BINCapture
import BINMessages
import BINWire
import Foundation
import Testing

@Suite struct LongOutputTests {
    @Test func `JSON of many batches keeps the order of the packets`() throws {
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 2))
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
        let origin = PacketOrigin(
            time: CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000), transport: .tcp,
            source: IPEndpoint(IPAddress(127, 0, 0, 1), port: 40_000),
            destination: IPEndpoint(IPAddress(127, 0, 0, 2), port: 5555))
        var file = CaptureFileWriter()
        let numbers: Range<Int32> = 0..<600
        for number in numbers {
            contact.cseq = number
            // Batches of tabs take longer to print, so the other thread finishes first.
            contact.attributes = String(repeating: number / 32 % 2 == 0 ? "\t" : "a", count: 8000)
            let packet = try producer.update(contact)
            try file.append(packet.span.bytes, from: origin)
        }
        let result = try Tool.run(["inspect", "--json", "-"], input: Data(file.takeBytes()))
        let printed = try Data(result.output.utf8).split(separator: 0x0A).map { line in
            let packet = try JSONSerialization.jsonObject(with: line) as? [String: Any]
            return (packet?["fields"] as? [String: Any])?["cseq"] as? Int
        }
        #expect(printed == numbers.map { Int($0) })
    }
}
