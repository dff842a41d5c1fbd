import BINCapture
import BINWire
import Testing

@Suite struct HexDumpTests {
    /// A packet whose last line has characters that look like digits.
    private static let packet: [UInt8] =
        "P4CK".utf8 + [38, 0, 0, 0, 1, 0, 2, 0] + "ab".utf8 + [UInt8](repeating: 0, count: 18) + "abcdef".utf8

    private struct Packets: PacketSink {
        var all: [[UInt8]] = []

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            all.append(bytes.array)
        }
    }

    private static func dump(
        _ bytes: [UInt8] = packet, group: Int, _ line: (_ offset: String, _ digits: String, _ text: String) -> String
    ) -> String {
        stride(from: 0, to: bytes.count, by: 16).map { start in
            let row = Array(bytes[start...].prefix(16))
            let digits = stride(from: 0, to: row.count, by: group).map { Array(row[$0...].prefix(group)).hexadecimal }
                .joined(separator: " ")
            let text = String(decoding: row.map { (33...126).contains($0) ? $0 : 46 }, as: UTF8.self)
            return line(
                [0, UInt8(start)].hexadecimal,
                digits + String(repeating: " ", count: 32 + 16 / group - 1 - digits.count), text)
        }.joined(separator: "\n")
    }

    private static var forms: [String] {
        let header =
            [UInt8](hexadecimal: "4500004e00004000400600000a0000010a000002c00015b300000005000000015018ffff00000000")
            ?? []
        let swapped = stride(from: 0, to: packet.count, by: 2).flatMap { [packet[$0 + 1], packet[$0]] }
        return [
            packet.hexadecimal, packet.map { [$0].hexadecimal.uppercased() }.joined(separator: " "),
            packet.map { [$0].hexadecimal }.joined(separator: ":"),
            "\"" + packet.map { "\\x" + [$0].hexadecimal }.joined() + "\"",
            "char bytes[] = {\n" + packet.map { "0x" + [$0].hexadecimal }.joined(separator: ", ") + "\n};",
            dump(group: 2) { "0000\($0): \($1)  \($2)" },
            dump(group: 1) { "0000\($0)  \($1)  |\($2)|" } + "\n00000026\n",
            "I got this:\r\n" + dump(group: 1) { "> \($0)   \($1)   \($2)\r" },
            dump(swapped, group: 2) { offset, digits, _ in "000\(offset) \(digits)" },
            "12:00:00.0 IP 10.0.0.1.49152 > 10.0.0.2.5555: length 38\n"
                + dump(header + packet, group: 2) { "\t0x\($0):  \($1)  \($2)" },
        ]
    }

    @Test(arguments: forms) func `each usual dump gives its packet`(text: String) throws {
        var reader = try CaptureFileReader(decompressing: ByteInput(bytes: Array(text.utf8)))
        var (assembler, packets) = (PacketAssembler(), Packets())
        while let frame = try reader.next() {
            assembler.receive(
                frame: reader.bytes(of: frame), linkType: frame.linkType, originalLength: frame.originalLength,
                at: frame.time, into: &packets)
        }
        #expect(packets.all == [Self.packet])
    }

    @Test func `a text without a packet is no capture`() {
        #expect(HexDump.capture(from: Array("dead beef\n".utf8)) == nil)
    }
}
