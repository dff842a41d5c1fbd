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

            Name one target, with --pcap or --raw. Each object needs capability, type and fields, and routing if its message has one. It may have framing (default \
            2.3), version, layout, message, time, transport, source and destination. It may be indented, and has at most \
            \(PacketLines.megabytes) MB.

            \(OutputFile.help)

            Exit status: 0 all lines became packets, 1 a file could not be read or written, and the target has the packets so far, 2 wrong usage, 3 some lines were left \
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

    /// Packets are written when they have this many bytes, or when the input pauses.
    private static let pieceSize = 256 << 10

    func run() throws {
        let target = pcap ?? raw ?? "-"
        let lines = try PacketLines(path: input, catalogue: schemas.catalogue)
        var options = CaptureFileWriter.Options()
        options.keepsNanoseconds = true
        var capture = CaptureFileWriter(options)
        var failures = 0
        // In a pipeline, the target may be the file that the previous command has failed to read, so it is opened late.
        var file: OutputFile?
        while let piece = try nextPiece(of: lines, &capture, &failures) {
            file = try file ?? OutputFile(target)
            try file?.append(piece)
        }
        if file == nil {
            guard target == "-" || !WholeFile(target).isFilled else {
                throw CommandFailure("no line became a packet, so \(target) is left as it was")
            }
            file = try OutputFile(target)
            if pcap != nil { try file?.append(capture.takeBytes()) }
        }
        try file?.synchronise()
        if failures > 0 { throw ExitCode(3) }
    }

    /// Returns the bytes of the next packets, or nil at the end of the input.
    private func nextPiece(of lines: PacketLines, _ capture: inout CaptureFileWriter, _ failures: inout Int) throws
        -> [UInt8]?
    {
        var packets: [UInt8] = []
        var size = 0
        while size == 0 || size < Self.pieceSize && !lines.isDrained {
            do {
                guard let packet = try lines.next() else { break }
                if pcap != nil {
                    do throws(CaptureError) {
                        try capture.append(packet.bytes.span.bytes, from: packet.origin)
                    } catch {
                        throw lines.problem("\(error)")
                    }
                } else {
                    packets += packet.bytes
                }
                size += packet.bytes.count
            } catch let problem as PacketLines.Problem {
                failures += 1
                Terminal.complain("\(problem)")
            }
        }
        return size == 0 ? nil : pcap != nil ? capture.takeBytes() : packets
    }
}
