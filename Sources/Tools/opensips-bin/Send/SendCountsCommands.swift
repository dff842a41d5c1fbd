import ArgumentParser
import BINFormats
import BINMessages
import BINServices
import BINWire

struct SendProfileCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "profile",
        abstract: "Send the number of dialogs in a dialog profile.",
        discussion: """
            opensips-bin send profile --to tcp:127.0.0.1:5555 --id 2 --to-node 1 \\
                --release 3.4 --profile trunk --value a --count 17

            The number replaces the previous one of the same node. It expires after 10 s; from 3.3 on, OpenSIPS repeats it every \
            200 ms.

            A count without --value crashes servers if the profile has values. With --as-member, the command first listens to \
            the target for a second, and refuses a count of the wrong form. Otherwise it can only warn.

            Exit status: see send --help.
            """)

    @OptionGroup var target: TargetArguments

    @OptionGroup(title: "Nodes") var nodes: NodeArguments

    @Option(help: "The name of the profile, with or without /b.")
    var profile: String

    @Option(help: "The value, if the profile has values.")
    var value: String?

    @Option(help: "The number of dialogs.")
    var count: Int32

    func validate() throws { _ = try nodes.routing() }

    func run() async throws {
        let counts = [ProfileCount(profile: profile, value: value, count: count)]
        try await target.send(
            try nodes.producing { (producer: consuming ReplicationProducer, framing) throws(ProductionFailure) in
                PreparedPackets(packets: ArraySlice(try producer.profileCounts(counts)), framing: framing)
            }, nodes)
    }
}

struct SendPipeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pipe",
        abstract: "Send the counter of a rate-limit pipe.",
        discussion: """
            opensips-bin send pipe --to tcp:127.0.0.1:5555 --id 2 --to-node 1 \\
                --release 4.0 --name trunk --limit 100 --algorithm tailDrop --count 17

            Exit status: see send --help.
            """)

    @OptionGroup var target: TargetArguments

    @OptionGroup(title: "Nodes") var nodes: NodeArguments

    @Option(help: "The name of the pipe.")
    var name: String

    @Option(help: "none, tailDrop, red, feedback, network or slidingWindow.")
    var algorithm = "tailDrop"

    @Option(help: "The limit of the pipe.")
    var limit: Int32

    @Option(help: "The value of the counter on the sending node.")
    var count: Int32

    private var pipeAlgorithm: PipeAlgorithm {
        get throws {
            let all = PipeAlgorithm.allCases
            if let known = all.first(where: { "\($0)".lowercased() == algorithm.lowercased() }) { return known }
            throw ValidationError(
                "'\(algorithm)' is not an algorithm; there are \(all.map { "\($0)" }.joined(separator: ", "))")
        }
    }

    func validate() throws {
        _ = try nodes.routing()
        _ = try pipeAlgorithm
    }

    func run() async throws {
        let counts = [PipeCount(name: name, algorithm: try pipeAlgorithm, limit: limit, count: count)]
        try await target.send(
            try nodes.producing { (producer: consuming ReplicationProducer, framing) throws(ProductionFailure) in
                PreparedPackets(packets: ArraySlice(try producer.pipeCounts(counts)), framing: framing)
            }, nodes)
    }
}

private struct PreparedPackets: PacketSupply {
    var packets: ArraySlice<[UInt8]>
    let framing: Framing

    mutating func next() -> OutgoingPacket? {
        packets.popFirst().map { OutgoingPacket(bytes: $0, framing: framing) }
    }
}

extension NodeArguments {
    /// Returns the packets that `make` creates. Throws exit status 3 if the target's release does not support them.
    func producing(
        _ make: (consuming ReplicationProducer, Framing) throws(ProductionFailure) -> sending any PacketSupply
    ) throws -> sending any PacketSupply {
        let (release, routing) = try routing()
        do throws(ProductionFailure) {
            return try make(try ReplicationProducer(for: release, routing: routing), release.framing)
        } catch {
            Terminal.complain("\(error)")
            throw ExitCode(3)
        }
    }
}
