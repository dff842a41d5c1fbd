import ArgumentParser
import BINCapture
import BINFormats
import BINWire
import Phrases

struct RecordCommand: ParsableCommand, CapturesLocally {
    static let configuration = CommandConfiguration(
        commandName: "record",
        abstract: "Record the BIN traffic of this machine to a capture file, until Ctrl-C.",
        discussion: """
            opensips-bin record test.pcap

            Records the packets from and to --port. The file also has all attempts to connect, even to other ports, because \
            'doctor' needs them. Needs libpcap, and permission: run it as root, or give it CAP_NET_RAW.

            \(OutputFile.help)

            Exit status: 0 ended by a signal or --seconds, 1 cannot capture or write the file, 2 wrong usage.
            """)

    @Argument(help: ArgumentHelp("The capture file to write; '-' is standard output.", valueName: "capture"))
    var file: String

    @Option(name: .shortAndLong, help: "The network interface; 'any' records all interfaces.")
    var interface = "any"

    @Option(
        help:
            "The port of the servers; may be repeated (default: those that the server of this machine names, otherwise 5555)."
    )
    var port: [UInt16] = []

    @Option(help: "End after this number of seconds.")
    var seconds: Int?

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    var needsPorts: Bool { port.isEmpty }

    func validate() throws {
        if let seconds, seconds < 1 { throw ValidationError("--seconds must be above 0") }
    }

    func run() throws {
        let numbers = port.isEmpty ? [5555] : port
        let ports = numbers.map { "port \($0)" }.joined(separator: " or ")
        Interruption.watch()
        var capture = try LiveCapture(interface: interface, filter: LiveCapture.filter(forAttemptsAnd: numbers))
        let recorder = try CaptureRecorder(path: file, linkType: capture.linkType)
        Terminal.complain("recording to \(recorder.file.name)" + (seconds.map { " for \($0) s" } ?? "; Ctrl-C ends it"))
        let end = seconds.map { ContinuousClock.now + .seconds($0) }
        var assembler = PacketAssembler(ports: Set(numbers))
        var count = PacketCount()
        var frames = 0
        while !Interruption.isRequested, end.map({ ContinuousClock.now < $0 }) ?? true {
            guard let frame = try capture.next(timeoutMilliseconds: 200) else {
                try recorder.flush()
                continue
            }
            recorder.append(frame: capture.bytes(of: frame), originalLength: frame.originalLength, at: frame.time)
            assembler.receive(
                frame: capture.bytes(of: frame), linkType: frame.linkType, originalLength: frame.originalLength,
                at: frame.time, into: &count)
            frames += 1
            if frames % 256 == 0 { try recorder.flush() }
        }
        try recorder.flush()
        try recorder.file.synchronise()
        Terminal.complain("\(count.packets.counted("packet")) recorded, in \(frames.counted("frame"))")
        if count.packets == 0 { Terminal.complain("no server sent a BIN packet on \(ports); --port names other ports") }
    }
}

private struct PacketCount: PacketSink {
    var packets = 0

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) { packets += 1 }
}
