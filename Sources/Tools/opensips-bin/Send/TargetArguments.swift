import ArgumentParser
import BINFormats
import BINProvisioning
import BINServices
import BINTransport
import BINWire
import NIOCore

struct TargetArguments: ParsableArguments {
    @Option(
        name: .customLong("to"),
        help: "The target: tcp:HOST:PORT, tls:HOST:PORT or udp:HOST:PORT (also bin: and bins:).")
    var target: String

    @Option(
        help:
            "The local address to send from, such as 127.0.0.2 or 127.0.0.2:5555. Nodes identify each other by address."
    )
    var bind: String?

    @Option(help: "With --as-member: the timeout for the answer of the target, in seconds.")
    var timeout = 20

    @Flag(help: "Also send packets that crash OpenSIPS servers, to test another implementation.")
    var unchecked = false

    @Flag(
        help:
            "Compress the packets. OpenSIPS drops compressed packets, so --as-member compresses only for a target that accepts them."
    )
    var compress = false

    @Flag(
        help:
            "Wait until the receiver has handled each packet, and repeat the rest after a broken connection. Needs TCP or TLS, and a receiver with the extension ext-ack, which OpenSIPS lacks."
    )
    var acknowledged = false

    @OptionGroup(title: "TLS") var certificates: TLSArguments

    @OptionGroup var log: LogArguments

    /// The timeout for the first connection, in seconds.
    @Option(help: .hidden)
    private var connectTimeout: Int?

    func validate() throws {
        guard (1...86_400).contains(connectTimeout ?? 1) else {
            throw ValidationError("--connect-timeout is a number of seconds from 1 to 86400")
        }

        guard timeout > 0 else { throw ValidationError("--timeout must be above 0") }
        try validating {
            try certificates.check([try endpoint], listening: false)
            _ = try source
            if acknowledged, try endpoint.transport == .udp {
                throw ValidationError("--acknowledged needs tcp: or tls:, not udp:")
            }
        }
    }

    private var endpoint: BINEndpoint { get throws { try BINEndpoint(parsing: target) } }

    private var source: SocketAddress? {
        get throws {
            guard let bind else { return nil }
            let endpoint = try TransportTarget.parse(bind, as: .udp)
            let hasPort = bind.hasPrefix("[") ? bind.contains("]:") : bind.contains(":")
            do {
                return try SocketAddress(ipAddress: endpoint.host, port: hasPort ? endpoint.port : 0)
            } catch {
                throw ValidationError("'\(bind)' is not an address to send from, such as 127.0.0.2 or 127.0.0.2:5555")
            }
        }
    }

    /// Sends packets to the target. Throws the exit status that `send --help` describes.
    func send(_ packets: sending any PacketSupply, _ nodes: NodeArguments) async throws {
        var configuration = PacketDelivery.Configuration(target: try endpoint)
        configuration.sender.source = try source
        configuration.sender.compression = compress ? .deflate : nil
        configuration.member = try nodes.member(to: configuration.sender.target)
        configuration.sender.acknowledged = acknowledged
        if acknowledged, configuration.member != nil {
            throw ValidationError("--acknowledged cannot be combined with --as-member, which has its own confirmations")
        }
        if var member = configuration.member {
            let path = ClusterFile.standard
            let file = path.flatMap { try? ProvisioningFile(path: $0).read(cluster: 1, node: nil, release: nil) }
            try await JoinCheck(path: path, isAllowed: nodes.allowDialogSync).apply(to: &member, file)
            configuration.member = member
        }
        configuration.protectsServers = !unchecked
        configuration.window = nodes.window
        configuration.answerTimeout = .seconds(timeout)
        if let connectTimeout {
            (configuration.sender.connectTimeout, configuration.answerTimeout) = (
                .seconds(connectTimeout), .seconds(connectTimeout)
            )
        }
        // A member refuses the packets of nodes other than the target, which is no news to the user.
        configuration.sender.logger = configuration.member == nil ? log.logger : log.quietLogger
        try certificates.apply(to: &configuration.sender)
        let delivery = PacketDelivery(configuration)
        Interruption.watch { delivery.stop() }
        let outcome = try await delivery.send(packets) { Terminal.complain($0) }
        if !outcome.isEmpty {
            Terminal.complain(
                "\(outcome.sent) packets sent" + (outcome.lost > 0 ? ", \(outcome.lost) lost" : "")
                    + (outcome.leftOut > 0 ? ", \(outcome.leftOut) left out" : "")
                    + (Interruption.isRequested ? ", interrupted" : ""))
        } else if outcome.failure == nil, outcome.leftOut == 0 {
            Terminal.complain("there is no packet to send")
        }
        if let failure = outcome.failure { Terminal.complain(failure) }
        if outcome.failure != nil, outcome.isCutShort { Terminal.complain("the rest of the input was not sent") }
        if outcome.failure != nil || outcome.lost > 0 { throw ExitCode(1) }
        if outcome.leftOut > 0 { throw ExitCode(3) }
    }
}
