import ArgumentParser
import BINCluster
import BINFormats
import BINNode

struct MessageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "message", abstract: "Send a message to the script of a node.",
        subcommands: [MessageSendCommand.self])
}

struct MessageSendCommand: Joining, JoinsBriefly {
    static let configuration = CommandConfiguration(
        commandName: "send",
        abstract: "Send a message to the script of a node, and print the reply.",
        discussion: """
            opensips-bin message send reload --wait --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.10:5555 --release 4.0

            The message raises the event E_CLUSTERER_REQ_RECEIVED on the node.

            Exit status: 0 the message was sent (with --wait: and a reply was printed), 1 it was not, 2 wrong usage.
            """)

    @Argument(help: "The message.")
    var message: String

    @OptionGroup var membership: MembershipArguments

    @OptionGroup(title: "Instead of --from") var servers: ServerArguments

    static let joinStyle = JoinStyle.always

    @OptionGroup var waiting: TimeoutArguments

    @Flag(help: "Wait for the reply, at most --timeout seconds, and print it.")
    var wait = false

    @Flag(help: "Print one JSON object: node, and reply (null without --wait).")
    var json = false

    func validate() throws { if !awaitsNodes { _ = try session.target() } }

    func run() async throws {
        let target = try session.target()
        let timeout = Duration.seconds(session.timeout)
        let (message, wait) = (Array(message.utf8), wait)
        var configuration = try await session.configuration(knowing: target)
        configuration.member.permissions.genericMessages = true
        let reply = try await session.run(configuration, reaching: target) { node -> [UInt8]? in
            if wait { return try await node.request(message, of: target, within: timeout) }
            try await node.sendMessage(message, isRequest: true, to: target)
            let reader = try await node.settle(target)
            if reader != target { Terminal.complain("node \(reader) will forward the message to node \(target)") }
            return nil
        }
        if json {
            let object: JSONValue = ["node": .of(target), "reply": reply.map { .of(bytes: $0) } ?? .null]
            return Terminal.write(object.text + "\n")
        }
        if let reply { Terminal.write(value: reply) }
    }
}
