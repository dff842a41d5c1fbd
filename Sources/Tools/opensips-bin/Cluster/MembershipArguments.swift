import ArgumentParser
import BINCluster
import BINFormats
import BINMessages
import BINNode
import BINProvisioning
import BINServices
import BINWeb
import BINWire
import LibC
import NIOPosix

struct MembershipArguments: ParsableArguments {
    @Option(
        name: .customLong("config"),
        help: ArgumentHelp(
            """
            A file that describes the cluster and this node; other options override it. Default: ~/.config/opensips-bin.yaml, \
            then /etc/opensips-bin/config.yaml. See help join.
            """, valueName: "cluster-file"))
    var file: String?

    @Option(help: "The id of the cluster (default: those of the asked servers, otherwise 1).")
    var cluster: Int32?

    @Option(help: "The id of this node. No other node may have it.")
    var id: Int32?

    @Option(help: "The address of this node, such as bin:127.0.0.1:5599. Other nodes connect to it.")
    var listen: String?

    @Option(
        name: .customLong("from"),
        help: ArgumentHelp(
            """
            A node of the cluster, such as 1=bin:127.0.0.1:5555, or the id of one in the file; may be repeated. Without it, \
            --mi and --listen together take the nodes from that server.
            """, valueName: "id=url"))
    var neighbours: [String] = []

    @Option(
        name: .shortAndLong,
        help: """
            The release of the servers, such as 4.0 or 3.4.18. Default: detected, except by join.
            """,
        transform: Release.init(argument:))
    var release: Release?

    @Option(help: "The SIP address of this node. Nodes with the same SIP address form a site.")
    var sipAddress: String?

    @Flag(exclusivity: .chooseLast) var admission: Admission?

    @Option(help: "The maximum pause between attempts to reach a node that is down, in seconds (default: 60).")
    var retry: Int?

    @Flag(help: JoinCheck.help) var allowDialogSync = false

    /// The values of `--mi`, which the check before joining asks.
    var management: [String] = []

    @OptionGroup(title: "TLS") var certificates: TLSArguments

    @OptionGroup var log: LogArguments

    /// Whether the command line asks for a live cluster.
    var isRequested: Bool { file != nil || !neighbours.isEmpty }

    /// The path of the configuration file; nil if there is none.
    var path: String? { file ?? ClusterFile.standard }

    /// The reason why a command cannot join a cluster.
    static let missing = """
        a live cluster needs --from, --id and --listen, or a configuration file (--config). The command join \
        also needs --release. --mi can take the place of --from
        """

    /// Checks the options only if some are given. Commands that read a capture or a store need none.
    mutating func validate() throws {

        if let retry, !(1...86_400).contains(retry) {
            throw ValidationError("--retry is a number of seconds from 1 to 86400")
        }
        // A file may be meant for a command that does not join.
        if isRequested { _ = try provisioning() }
        // With an id alone, a command may get the rest from the servers.
        if !neighbours.isEmpty || listen != nil { try check() }
    }

    /// Throws an error unless the options describe a complete cluster member.
    func check() throws {
        try validating {
            // Only a relay can find out the releases, or work with those that misread each other. Other commands fail
            // when they create their member.
            let cluster = try provisioning()
            var member = try memberOfAnyRelease(cluster)
            member.becomeHarmless(keeping: [.settings])
            _ = try ClusterMember(member)
            try security(cluster).check(
                [member.url] + member.nodes.map(\.url), listening: member.url.transport == .bins)
        }
    }

    /// Returns the description of the cluster: from the options, the environment and the configuration file, in this
    /// order.
    func provisioning() throws -> Provisioning {
        var cluster = Provisioning()
        if let path {
            let node = id ?? ClusterFile.environment("ID").flatMap { Int32($0) }
            cluster = try validating {
                let file = ProvisioningFile(path: path)
                let settings = try file.read(cluster: self.cluster ?? 1, node: node, release: release)
                try file.requirePrivate(settings)
                return settings
            }
        }
        try cluster.applyEnvironment()
        cluster.cluster = self.cluster ?? cluster.cluster ?? 1
        cluster.node = id ?? cluster.node
        if let listen {
            guard let url = BINEndpoint(typedNodeURL: listen) else {
                throw ValidationError("'\(listen)' is not an address of a node, such as bin:127.0.0.1:5555")
            }
            cluster.url = url
        }
        cluster.release = release ?? cluster.release
        cluster.sipAddress = sipAddress ?? cluster.sipAddress
        if let admission { cluster.isClosed = admission == .closed }
        if !neighbours.isEmpty { cluster.nodes = try neighbours.map(cluster.node(named:)) }
        return cluster
    }

    func member() throws -> MemberConfiguration { try member(provisioning()) }

    func member(_ cluster: Provisioning) throws -> MemberConfiguration {
        var member: MemberConfiguration
        do throws(ProvisioningError) {
            member = try cluster.member()
        } catch {
            throw ValidationError(path.map { "\($0): \(error)" } ?? Self.missing)
        }
        member.becomeHarmless(keeping: [.routes, .settings])
        if let retry { member.timing.nodeTimeout = .seconds(retry) }
        return member
    }

    /// Returns a member even if no release is stated. Releases from 3.3 on use the same messages about the cluster.
    func memberOfAnyRelease(_ cluster: Provisioning) throws -> MemberConfiguration {
        var cluster = cluster
        cluster.release = cluster.ownRelease ?? .newest
        return try member(cluster)
    }

    /// Returns a member that observes a cluster. Unless the cluster is closed, it also admits nodes that no option names.
    func guest(of cluster: Provisioning) throws -> MemberConfiguration {
        var member = try memberOfAnyRelease(cluster)
        member.discoversNodes = !(cluster.isClosed ?? false)
        return member
    }

    /// Returns a member that keeps a copy. It must hear all nodes, so it admits those that its nodes describe.
    func follower(of cluster: Provisioning) throws -> MemberConfiguration {
        var member = try guest(of: cluster)
        member.admitsStrangers = cluster.isClosed == false
        return member
    }

    /// Returns the TLS options. The configuration file provides those that the command line does not.
    func security() throws -> TLSArguments { try security(provisioning()) }

    private func security(_ cluster: Provisioning) throws -> TLSArguments {
        try certificates.completed(by: cluster, in: path)
    }

    func configuration(_ member: MemberConfiguration) async throws -> ClusterNode.Configuration {
        var member = member
        let check = JoinCheck(
            path: path, interfaces: try ServerArguments.interfaces(management), isAllowed: allowDialogSync)
        try await check.apply(to: &member, provisioning())
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = log.quietLogger
        configuration.reportObstacle = { Terminal.complain("\($0)") }
        configuration.waitsForSilentNodes = false
        try security().apply(to: &configuration)
        return configuration
    }

    /// Returns the part that runs a member, and reads the configuration file again on SIGHUP.
    func part(
        of node: ClusterNode, _ printer: EventPrinter, _ metrics: PrometheusRegistry, reloads: Bool = true
    ) async throws -> ServicePart {
        if try !provisioning().isEnabled { await node.setEnabled(false) }
        let action: ServicePart.Action = { await reload(node) }
        return .member(node, printer, metrics, reload: reloads ? action : nil)
    }

    /// Reads the configuration file again, and updates the nodes that `node` knows.
    func reload(_ node: ClusterNode) async {
        guard let path else {
            return Terminal.complain("received SIGHUP, but there is no configuration file to read again")
        }
        guard access(path, R_OK) == 0 || environmentVariable("CREDENTIALS_DIRECTORY") == nil else {
            return Terminal.complain("only root can read \(path), so its changes need a restart of this service")
        }
        do {
            // Uses another thread, because reading a database can block for seconds.
            let cluster = try await NIOThreadPool.singleton.runIfActive { try provisioning() }
            try await node.reload(cluster.nodes + cluster.relays.filter { $0.node != cluster.node })
            await node.setEnabled(cluster.isEnabled)
            Terminal.complain("\(path): read again, \(cluster.nodes.count) other nodes")
        } catch {
            Terminal.complain("\(error); the list of nodes stays as it was")
        }
    }
}

enum Admission: String, EnumerableFlag {
    case open, closed

    static func help(for value: Admission) -> ArgumentHelp? {
        switch value {
        case .open: "Accept nodes that introduce themselves, too. They can read what is served here, and add records."
        case .closed: "Accept only the nodes that are named here: the default of join without --serve."
        }
    }
}
