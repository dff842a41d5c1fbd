import ArgumentParser
import BINFormats
import BINMessages
import BINTransport
import BINWire
import ServiceLifecycle
import UnixSignals

struct ListenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "listen",
        abstract: "Receive packets over TCP, UDP and TLS, and print them.",
        discussion: """
            opensips-bin listen --tcp 127.0.0.1:5555 --udp 127.0.0.1:5555

            The command detects the framing of each connection and datagram (2.1, 2.2, or 2.3 and later). It tells senders only how far it has come. \
            OpenSIPS nodes send only to members of their cluster. Use 'listen' for producers that send to a fixed address, for \
            OpenSIPS 2.1 and 2.2, and for the commands 'send' and 'replay'; use 'join' to receive from a cluster.

            With port 0 the system chooses the port. The addresses are printed on standard error. SIGINT and SIGTERM end the \
            command after it has printed and written all received packets.

            With --write, a packet is on the disk before it is acknowledged. \(OutputFile.help)

            Exit status: 0 ended by a signal or --count, 1 cannot listen on an address or write a file, 2 wrong usage.
            """)

    @Option(help: "Listen on this TCP address, such as 127.0.0.1:5555; may be repeated.")
    var tcp: [String] = []

    @Option(help: "Receive datagrams on this address; may be repeated.")
    var udp: [String] = []

    @Option(help: "Listen with TLS on this address; may be repeated.")
    var tls: [String] = []

    @OptionGroup(title: "TLS") var certificates: TLSArguments

    @Flag(help: "Print one JSON object per line, as inspect --json does.")
    var json = false

    @Flag(name: .shortAndLong, help: "Print all fields.")
    var verbose = false

    @Flag(name: .shortAndLong, help: "Print no packets.")
    var quiet = false

    @Option(help: "Also write the packets to this capture file; '-' is standard output, in the place of the text.")
    var write: String?

    @OptionGroup var display: DisplayArguments

    @OptionGroup var selection: FilterArguments

    @Option(
        name: .shortAndLong, help: "The OpenSIPS release of all senders. Default: detected from the packets.",
        transform: Release.init(argument:))
    var release: Release?

    @Option(
        help:
            "End after receiving this number of packets, also if the filter hides them. An envelope counts as the packets in it."
    )
    var count: Int?

    @OptionGroup(title: "Limits") var limits: LimitArguments

    func validate() throws {
        if tcp.isEmpty, udp.isEmpty, tls.isEmpty {
            throw ValidationError("name at least one of --tcp, --udp and --tls")
        }
        if json, verbose { throw ValidationError("--json prints all fields; it cannot be combined with -v") }
        if quiet, json || verbose { throw ValidationError("--quiet cannot be combined with --json and -v") }
        if write == "-", json || verbose { throw ValidationError("--write - cannot be combined with --json and -v") }
        if let count, count < 1 { throw ValidationError("--count must be above 0") }
        try validating { try certificates.check(try endpoints(), listening: true) }
    }

    private func endpoints() throws -> [BINEndpoint] {
        try tcp.map { try TransportTarget.parse($0, as: .bin) } + tls.map { try TransportTarget.parse($0, as: .bins) }
            + udp.map { try TransportTarget.parse($0, as: .udp) }
    }

    func run() async throws {
        let inbox = PacketInbox()
        let (filter, interpreter) = try (selection.filter, selection.interpreter(for: release))
        var listeners: [PacketListener] = []
        let endpoints = try endpoints()
        for endpoint in endpoints { listeners.append(try await listen(on: endpoint, among: endpoints, inbox)) }
        // A command that cannot start leaves the file alone.
        let recorder = try write.map { try CaptureRecorder(path: $0) }
        let packets = ReceivedPackets(self, inbox, filter, interpreter, recorder)
        for listener in listeners { Terminal.complain("listening on \(listener.endpoint)") }
        // Services stop in reverse order. The output stops last, so that it prints all received packets.
        var services = [
            ServiceGroupConfiguration.ServiceConfiguration(
                service: packets, successTerminationBehavior: .cancelGroup)
        ]
        services += listeners.map { .init(service: $0, successTerminationBehavior: .ignore) }
        let group = ServiceGroup(
            configuration: .init(
                services: services, gracefulShutdownSignals: [.sigint, .sigterm], logger: limits.log.quietLogger))
        do {
            try await group.run()
        } catch let end as ServiceGroupError where end.errorCode == .serviceFinishedUnexpectedly {
            // The output has ended, for example after --count. The listeners were cancelled, because further packets are of no use.
        }
        func total(_ metric: TransportMetric) -> Int { listeners.reduce(0) { $0 + $1.counters.value(metric) } }
        let counts = [
            (total(.connectionsOpened), "connections"), (total(.packetsRefused), "refused"),
            (total(.connectionsRefused), "connections refused"), (total(.packetsLost), "lost"),
        ]
        Terminal.complain(
            "\(packets.outcome.received) packets received"
                + counts.filter { $0.0 > 0 }.map { ", \($0.0) \($0.1)" }.joined())
        if packets.outcome.hasFailed { throw ExitCode(1) }
    }

    var printsPackets: Bool { !quiet && write != "-" }

    func style(_ output: OutputBuffer) -> InspectSink.Style {
        if !printsPackets { return .nothing }
        if json { return .json(PacketJSON(output)) }
        return .text(PacketText(output, display.terminal, verbose ? .fields : .line, display.columns))
    }

    private func listen(on endpoint: BINEndpoint, among all: [BINEndpoint], _ inbox: PacketInbox) async throws
        -> PacketListener
    {
        var configuration = PacketListener.Configuration()
        // A socket at [::] would also take the port from each address of IPv4.
        let sharesPort = all.contains {
            ($0.transport == .udp) == (endpoint.transport == .udp) && $0.port == endpoint.port && !$0.host.contains(":")
        }
        if endpoint.host == "::", endpoint.port != 0, sharesPort { configuration.isIPv6Only = true }
        (configuration.detectsFraming, configuration.acknowledges) = (true, true)
        configuration.limits = limits.limits
        // The output shows each envelope with its packets, and the capture file keeps it as it arrived.
        configuration.limits.unpacksEnvelopes = false
        configuration.logger = limits.log.logger
        try certificates.apply(to: &configuration)
        return try await PacketListener(on: endpoint, configuration: configuration, inbox: inbox)
    }
}
