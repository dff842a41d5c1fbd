import ArgumentParser
import BINFormats
import BINMessages
import BINServices
import BINWire

struct SendCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "send",
        abstract: "Send packets, made from JSON lines or from options.",
        discussion: """
            opensips-bin inspect --json X.pcap | jq -c '…' | opensips-bin send \\
                --to tcp:127.0.0.1:5555 -

            opensips-bin send contact --to tcp:127.0.0.1:5555 --id 2 --to-node 1 \\
                --release 4.0 --aor alice --contact sip:alice@10.0.0.1

            The default subcommand is 'lines'. OpenSIPS accepts packets only from members of its cluster: use --as-member to join \
            it.

            Exit status: 0 the receiver has read all packets (over UDP: they were sent) or a signal ended the command, 1 the \
            input could not be read or packets could not be sent, 2 wrong usage, 3 some packets were left out; the others were sent.
            """,
        subcommands: [
            SendLinesCommand.self, SendContactCommand.self, SendProfileCommand.self, SendPipeCommand.self,
        ],
        defaultSubcommand: SendLinesCommand.self)
}

struct SendLinesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lines",
        abstract: "Send packets made from JSON lines, as inspect --json prints them.",
        discussion: """
            opensips-bin send lines packets.json --to tcp:127.0.0.1:5555

            Each object needs capability, type and fields, and routing if its message has one. It may have framing (default \
            2.3), version, layout and message. It may be indented, and has at most \(PacketLines.megabytes) MB.

            Exit status: see send --help.
            """)

    @Argument(help: "The file with JSON lines; '-' is standard input.")
    var input = "-"

    @OptionGroup var schemas: SchemaArguments

    @OptionGroup var target: TargetArguments

    @OptionGroup(title: "Nodes") var nodes: NodeArguments

    private struct Packets: PacketSupply {
        let lines: PacketLines
        let rewrite: NodeRewrite

        func next() throws -> OutgoingPacket? {
            do {
                guard let packet = try lines.next() else { return nil }
                let header = try PacketHeader(datagram: packet.bytes.span.bytes, framing: packet.framing)
                return OutgoingPacket(bytes: rewrite.applied(to: packet.bytes, header), framing: packet.framing)
            } catch let problem as PacketLines.Problem {
                throw UnusablePacket(problem.description)
            }
        }
    }

    func run() async throws {
        try await target.send(
            Packets(lines: try PacketLines(path: input, catalogue: schemas.catalogue), rewrite: nodes.rewrite), nodes)
    }
}
