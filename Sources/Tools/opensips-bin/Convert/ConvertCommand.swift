import ArgumentParser
import BINCapture
import BINFormats
import LibC

struct ConvertCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "convert",
        abstract: "Turn JSON lines, as inspect --json prints them, into packets.",
        discussion: """
            opensips-bin inspect --json X.pcap | opensips-bin convert --pcap Y.pcap -

            Each object needs capability, type and fields, and routing if its message has one. It may have framing (default \
            2.3), version, layout, message, time, transport, source and destination. It may be indented, and has at most \
            \(PacketLines.megabytes) MB.

            \(OutputFile.help)

            Exit status: 0 all lines became packets, 1 a file could not be read or written, 2 wrong usage, 3 some lines were left \
            out; the packets of the others were written.
            """)

    @Argument(help: "The file with JSON lines; '-' is standard input.")
    var input: String

    @Option(help: "Write a capture to this file; '-' is standard output.")
    var pcap: String?

    @Option(help: "Write the bare packets, without anything between them, to this file; '-' is standard output.")
    var raw: String?

    @OptionGroup var schemas: SchemaArguments

    func validate() throws {
        if (pcap == nil) == (raw == nil) { throw ValidationError("name one target: --pcap FILE or --raw FILE") }
        if let target = pcap ?? raw, target != "-", WholeFile(target).isSame(as: input == "-" ? "/dev/stdin" : input) {
            throw ValidationError("\(target) is also the input: name another target")
        }
    }

    func run() throws {
        var failures = 0
        var count = 0
        let bytes = try convert(try PacketLines(path: input, catalogue: schemas.catalogue), &count, &failures)
        let target = pcap ?? raw ?? "-"
        // In a pipeline, the target may be the file that the previous command has failed to read.
        if target != "-", count == 0, WholeFile(target).isFilled {
            throw CommandFailure("no line became a packet, so \(target) is left as it was")
        }
        let file = try OutputFile(target)
        try file.append(bytes)
        try file.synchronise()
        if failures > 0 { throw ExitCode(3) }
    }

    private func convert(_ lines: PacketLines, _ count: inout Int, _ failures: inout Int) throws -> [UInt8] {
        var options = CaptureFileWriter.Options()
        options.keepsNanoseconds = true
        var capture = CaptureFileWriter(options)
        var packets: [UInt8] = []
        while true {
            do {
                guard let packet = try lines.next() else { return pcap != nil ? capture.takeBytes() : packets }
                if pcap != nil {
                    do throws(CaptureError) {
                        try capture.append(packet.bytes.span.bytes, from: packet.origin)
                    } catch {
                        throw lines.problem("\(error)")
                    }
                } else {
                    packets += packet.bytes
                }
                count += 1
            } catch let problem as PacketLines.Problem {
                failures += 1
                Terminal.complain("\(problem)")
            }
        }
    }
}
