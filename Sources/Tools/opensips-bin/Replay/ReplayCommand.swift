import ArgumentParser
import BINCapture

struct ReplayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay",
        abstract: "Send the packets of a capture again, in their order.",
        discussion: """
            opensips-bin replay X.pcap --to tcp:127.0.0.1:5555 --speed 10x
            opensips-bin replay X.pcap --to udp:127.0.0.1:5555 \\
                --filter 'source=1 && message=contact-*'

            All packets go to one target, whatever their original receiver was; --filter selects packets. A node accepts only \
            packets from nodes that it knows and that are addressed to itself: --id, --to-node and --cluster change these ids. \
            With one of these options, envelopes are unpacked.

            Exit status: 0 all selected packets were sent or a signal ended the command, 1 a file could not be read or packets could not be sent, 2 wrong \
            usage, 3 some packets were left out, because they are too long or their framing differs from that of the first one.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String]

    @OptionGroup var target: TargetArguments

    @Option(help: "A multiple of the recorded speed, such as 10x or 0.5x; 'max' sends without pauses.")
    var speed = ReplaySpeed.recorded

    @OptionGroup(title: "Nodes") var nodes: NodeArguments

    @OptionGroup var selection: FilterArguments

    func run() async throws {
        let packets = try ReplayedPackets(files, selection, nodes.rewrite, speed)
        try await target.send(packets, nodes)
    }
}
