import ArgumentParser
import BINCluster
import BINManagement
import BINNode
import BINProvisioning
import BINServices
import BINWeb
import BINWire
import LibC
import ManagementProtocol

/// The options of a running failover node. `failover fence` takes them, too, so that a service can pass the same ones.
struct FailoverOptions: ParsableArguments {
    @Flag(help: "Vote without a server, for each --plan.")
    var witness = false

    @Option(
        help: """
            The directory in which this node remembers its votes over restarts. Without it, a restarted node does not vote for \
            the duration of a lease. Default: $STATE_DIRECTORY, which systemd sets.
            """)
    var memory: String?

    // Kept as text, because the argument parser would repeat a wrong value together with its password.
    @Option(
        help: """
            An etcd server that decides who has the tags, instead of the nodes: HOST:PORT or http[s]://[USER@]HOST:PORT; may be \
            repeated. A URL may end with ?password-file=FILE&trust=FILE&certificate=FILE&key=FILE.
            """)
    var etcd: [String] = []

    @Flag(
        help:
            "Leave each tag on the server that has it, until its first lease. Give it to all nodes to introduce failover."
    )
    var adopt = false

    @OptionGroup var tokens: TokenArguments

    @Option(help: "Serve /failover, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @OptionGroup var keys: GossipKeyArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    /// Returns the settings of the node that these options describe.
    func service(_ node: FailoverArguments) -> FailoverService {
        var service = FailoverService(node: node.id)
        (service.isWitness, service.adopts) = (witness, adopt)
        service.memoryFolder = memory ?? environmentVariable("STATE_DIRECTORY")
        service.logger = node.log.logger
        service.prepareGossip = { [keys] configuration in
            configuration.logger = node.log.quietLogger
            try keys.apply(to: &configuration, insecure: node.certificates.insecure)
        }
        service.prepareMember = { configuration in
            let member = configuration.member
            try node.certificates.check(
                [member.url] + member.nodes.map(\.url), listening: member.url.transport == .bins)
            configuration.logger = node.log.quietLogger
            try node.certificates.apply(to: &configuration)
        }
        return service
    }

    /// Returns the servers of `--etcd`, and the first login among them.
    func etcdServers() throws -> (calls: [HTTPCall], login: (user: String, password: String)?) {
        do {
            let servers = try etcd.map { text -> ManagementAddress.Web in
                if !text.contains("/"), let server = HostAndPort(argument: text) { return .init(server, path: "") }
                guard text.lowercased().hasPrefix("http"),
                    case .http(let web)? = try? ManagementAddress(parsing: text, defaultPort: 2379)
                else {
                    throw ProvisioningError("HOST:PORT or a URL such as https://10.0.0.1:2379 is expected")
                }
                return web
            }
            return (
                try servers.map { try $0.call(timeout: .seconds(5)) }, try servers.compactMap { try $0.login() }.first
            )
        } catch {
            throw ValidationError("--etcd: \(error)")
        }
    }
}
