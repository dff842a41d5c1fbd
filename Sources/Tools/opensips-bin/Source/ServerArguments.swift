import ArgumentParser
import BINFormats
import BINManagement
import BINProvisioning
import BINWire
import ManagementProtocol

/// The options for looking at running servers without joining their cluster.
struct ServerArguments: ParsableArguments {
    // Kept as text, because the argument parser would repeat a wrong value together with its password.
    @Option(
        help: ArgumentHelp(
            """
            The management interface of a server: fifo:FILE, udp:HOST:PORT, unix:FILE or http[s]://[USER:PASSWORD@]HOST:PORT/mi; \
            may be repeated. Default: that of this machine. A URL may end with ?password-file=FILE or ?trust=FILE.
            """, valueName: "[id=]address"))
    var mi: [String] = []

    @Flag(help: "Ask the server of this machine, although the configuration file lists nodes.")
    var local = false

    /// The sentence with which the help of a command explains its default source.
    static let discussion = """
        Without a capture, --from or configured nodes, the command asks the server of this machine through its management \
        interface, or the servers of --mi. That changes nothing in the cluster.
        """

    static let agentDiscussion =
        "If an agent runs on this machine, the command without options asks that, and answers for the whole cluster."

    func validate() throws { _ = try named }

    var isRequested: Bool { local || !mi.isEmpty }

    private var named: [ServerGroup.Interface] { get throws { try Self.interfaces(mi) } }

    /// Parses the values of `--mi`.
    static func interfaces(_ texts: [String]) throws -> [ServerGroup.Interface] {
        try texts.map { text in
            let id = text.firstIndex(of: "=").flatMap { Int32(text[..<$0]) }
            guard id ?? 1 > 0 else { throw ValidationError("--mi: node ids are 1 or more") }
            let address = id == nil ? text : String(text.drop { $0 != "=" }.dropFirst())
            do {
                return (id, ManagementClient(try ManagementAddress(parsing: expanded(address))))
            } catch {
                throw ValidationError("--mi: \(error)")
            }
        }
    }

    /// Returns the URL for the short forms `HOST:PORT` and `PORT`, which a path may follow.
    private static func expanded(_ address: String) -> String {
        let rest = address.dropFirst(address.hasPrefix("http://") ? 7 : 0)
        let head = rest.prefix { $0 != "/" }
        guard !head.hasPrefix("udp:"), !rest.contains("@"), head.last?.isNumber == true,
            let server = HostAndPort(argument: String(head))
        else { return address }
        return "http://\(server)\(rest[head.endIndex...])"
    }

    /// Returns the interfaces of the options, otherwise those of the configuration file; none for the local server.
    func interfaces(_ membership: MembershipArguments?) throws -> [ServerGroup.Interface] {
        try isRequested ? named : membership?.provisioning().management.map { (nil, ManagementClient($0)) } ?? []
    }

    /// Asks the servers who they are.
    func connect(_ membership: MembershipArguments?, timeout: Int? = nil) async throws -> ServerGroup {
        do {
            return try await ServerGroup(interfaces(membership), timeout: timeout.map { .seconds($0) })
        } catch let error as NoLocalServer {
            throw CommandFailure("\(error); --mi names another interface, and --help the other sources")
        }
    }

    /// Returns the BIN ports of the server on this machine; none if it cannot be asked.
    func ports() async throws -> [UInt16] {
        do {
            let group = try await connect(nil, timeout: 3)
            try group.requireAll()
            guard let traffic = await LocalTraffic(of: group) else {
                throw CommandFailure("\(TrafficObstacle.elsewhere)")
            }
            if traffic.isEncrypted(in: nil) { Terminal.complain("the server uses bins:, whose packets cannot be read") }
            return traffic.ports
        } catch  where !isRequested {
            return []
        }
    }
}

extension Terminal {
    /// Says what an answer leaves out.
    static func complain(notChecked phrase: String) { complain("not checked: \(phrase)") }
}
