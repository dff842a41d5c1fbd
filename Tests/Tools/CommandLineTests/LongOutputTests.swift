import BINCapture
import BINMessages
import BINWire
import Foundation
import Testing

@Suite struct LongOutputTests {
    @Test func `JSON of many batches keeps the order of the packets`() async throws {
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
        let result = try await Tool.run(["inspect", "--json", "-"], input: Data(file.takeBytes()))
        let printed = try Data(result.output.utf8).split(separator: 0x0A).map { line in
            let packet = try JSONSerialization.jsonObject(with: line) as? [String: Any]
            return (packet?["fields"] as? [String: Any])?["cseq"] as? Int
        }
        #expect(printed == numbers.map { Int($0) })
    }

    private static let capture = "\(Tool.captures)/4.0.1/usrloc-big.pcap"

    private static func shell(_ script: String) async throws -> Tool.Result {
        try await Tool.run(["-c", script, Tool.path, capture], tool: "/bin/sh")
    }

    @Test(arguments: ["inspect", "inspect --json", "contacts", "contacts --json", "watch", "topology", "doctor"])
    func `a full disk is a failure`(command: String) async throws {
        let result = try await Self.shell(#""$0" \#(command) "$1" >/dev/full"#)
        #expect(result.status == 1)
        #expect(result.errors.hasSuffix("cannot write to standard output: No space left on device\n"))
        #expect(!result.errors.contains(#/\d+ contacts/#))
    }

    @Test func `a reader that closes its pipe is not a failure`() async throws {
        let result = try await Self.shell(#"{ "$0" inspect -x "$1"; echo "status $?" >&2; } | head -n 1"#)
        #expect(result.errors == "status 0\n" && result.lines.count == 1)
    }

    @Test func `a slow reader of a non-blocking pipe gets all output`() async throws {
        // dd sets the flag on the pipe that it shares with the command.
        let result = try await Self.shell(
            #"{ dd oflag=nonblock count=0 status=none; "$0" inspect -x "$1"; } | { sleep 1; cat; }"#)
        let expected = try await Tool.run(["inspect", "-x", Self.capture]).output
        #expect(expected.utf8.count > 1 << 17 && result.output.utf8.count == expected.utf8.count)
    }

    @Test func `the warning about a cut capture follows its packets`() async throws {
        let result = try await Self.shell(#"head -c 90000 "$1" | "$0" inspect --json - 2>&1"#)
        let first = try #require(result.lines.firstIndex { $0.contains("opensips-bin: ") })
        #expect(first > 0 && result.lines[first...].allSatisfy { $0.hasPrefix("opensips-bin: ") })
    }
}
