import ArgumentParser
import BINCluster
import BINManagement
import BINProvisioning
import BINSources
import BINTransport
import BINWire
import ManagementProtocol
import NIOCore
import Phrases

/// The settings that the options of `agent setup` and the server of this host lead to.
struct SetupSurvey {
    private(set) var setup = AgentSetup()
    /// Nil on a witness.
    private var server: Server?
    private var examination: ServerExamination?
    private let options: AgentSetupCommand

    init(_ options: AgentSetupCommand) async throws {
        self.options = options
        let parts = options.witness?.split(separator: "=", maxSplits: 1).map(String.init) ?? []
        let statedID = parts.count == 2 ? Int32(parts[0]) : nil
        guard parts.count < 2 || statedID ?? 0 > 0,
            options.witness == nil || parts.last.flatMap({ IPAddress($0) }) != nil
        else {
            throw ValidationError("--witness-ip needs an IP address, such as 10.0.0.3 or 3=10.0.0.3")
        }
        var isWitness = false
        if let host = parts.last { isWitness = await LocalTraffic.isOwn(host) }
        if isWitness {
            guard options.tag != nil, options.preference != nil, statedID != nil else {
                throw ValidationError(
                    "this host is the witness: run the command that the set-up of a server has printed")
            }
            setup.heals = false
        } else {
            server = try await findServer()
            examination = try? await server?.examination(listsConnections: false, within: .seconds(10))
        }
        if options.tag ?? options.address != nil { setup.tag = try tag() }
        let taken = Set(
            (server?.clusters.values.flatMap(\.peers.keys) ?? []) + (setup.tag?.preference ?? []) + [server?.id ?? 0])
        if let host = parts.last {
            guard !peerHosts.contains(host) else {
                throw ValidationError("the witness must be a host without a server")
            }
            setup.witness = (statedID ?? (3...).first { !taken.contains($0) } ?? 3, host)
        }
        // Only a single cluster can have the row in the configuration file.
        if let listing = server?.clusters.values.first, listing.isDynamic, server?.clusters.count == 1 {
            // A server that has learned the row from a peer forgets it at its next start.
            setup.row = listing.loopbackRow ?? missingRows.first?.row
        }
    }

    private mutating func findServer() async throws -> Server {
        var arguments = try ServerArguments.parse(options.mi.map { ["--mi", $0] } ?? [])
        let configured = try? ProvisioningFile(path: options.config).read(cluster: nil, node: nil, release: nil)
        let group: ServerGroup
        if options.mi == nil, let address = configured?.management, address.count == 1 {
            group = try await ServerGroup(address.map { (nil, ManagementClient($0)) })
        } else {
            arguments.local = true
            do { group = try await ServerGroup(arguments.interfaces(nil)) } catch {
                throw CommandFailure("\(error); start the server, or name its management interface with --mi")
            }
        }
        try group.requireAll()
        try group.requireIDs()
        guard let server = group.servers.first, !server.clusters.isEmpty else {
            throw CommandFailure(Server.withoutClusterer)
        }
        if let text = options.mi {
            setup.management = (try? ManagementAddress(parsing: text)) == nil ? server.client.address.setting : text
        }
        return server
    }

    /// Nil on a witness.
    var access: ServiceAccess? {
        server.map { ServiceAccess(to: $0.client, files: Array((examination?.files ?? [:]).keys)) }
    }

    /// The address of the management interface, if the service would not find it. It cannot read root's file for `opensips-cli`.
    var unusualManagement: String? {
        guard let address = server?.client.address, !address.isWeb else { return nil }
        return (try? CLISettings().addresses())?.contains(address) == true ? nil : address.setting
    }

    /// The hosts of the other servers.
    var peerHosts: [String] {
        let urls = (server?.clusters.values.flatMap { servers(in: $0).values } ?? []).compactMap(\.url)
        return Set(urls.map(\.host)).sorted()
    }

    private func servers(in listing: ClusterListing) -> [Int32: ClusterListing.Peer] {
        listing.peers.filter { $1.isEnabled && $0 != listing.loopbackRow?.node }
    }

    private var missingRows: [(cluster: Int32, row: LoopbackNode)] {
        let taken = Set([server?.id, setup.witness?.id].compactMap(\.self))
        return LoopbackNode.missing(in: server?.clusters ?? [:], taken: taken, beside: nil)
    }

    // MARK: The tag

    private func tag() throws -> AgentSetup.Tag {
        let all = (server?.clusters ?? [:]).flatMap { id, listing in listing.tags.keys.map { "\($0)/\(id)" } }.sorted()
        let given = options.tag.map { server == nil && !$0.contains("/") ? $0 + "/1" : $0 }
        let fitting =
            server == nil
            ? [given ?? ""] : all.filter { name in given.map { name == $0 || name.hasPrefix($0 + "/") } ?? true }
        guard fitting.count == 1, let slash = fitting[0].lastIndex(of: "/"),
            let cluster = Int32(fitting[0][slash...].dropFirst())
        else {
            throw CommandFailure(
                all.isEmpty
                    ? "the server has no sharing tag: configure one on all servers, such as vip/1=backup"
                    : "name one of the server's tags with --tag: \(all.listed)")
        }
        let known = server.map { [$0.id ?? 0] + ($0.clusters[cluster].map { Array(servers(in: $0).keys) } ?? []) }
        let preference =
            options.preference?.split { $0 == "," || $0 == " " }.map { Int32($0) ?? 0 } ?? known?.sorted() ?? []
        guard !preference.isEmpty, preference.allSatisfy({ known?.contains($0) ?? ($0 > 0) }) else {
            throw ValidationError(
                "--preference needs the ids of servers, such as \((known?.sorted() ?? [1, 2]).map(String.init).joined(separator: ","))"
            )
        }
        return AgentSetup.Tag(String(fitting[0][..<slash]), in: cluster, preference: preference, address: try address())
    }

    private func address() throws -> TagAddress? {
        guard let text = options.address, server != nil else { return nil }
        guard var floating = TagAddress(text, on: options.interface ?? "") else {
            throw ValidationError("--address needs a floating IP address, such as 10.0.0.100 or 10.0.0.100/24")
        }
        guard !peerHosts.contains(where: { IPAddress($0) == floating.address }) else {
            throw ValidationError("\(floating.address) is the fixed address of another server")
        }
        let devices = (try? System.enumerateDevices()) ?? []
        let names = Set(
            devices.filter {
                options.interface == nil ? $0.hasSubnet(of: floating.address) : $0.name == options.interface
            }
            .map { String($0.name.prefix { $0 != ":" }) })
        guard names.count == 1, let name = names.first else {
            let all = Set(devices.map(\.name)).subtracting(["lo"]).sorted().listed(atMost: 8)
            throw CommandFailure("name the interface for \(floating.address) with --interface; this host has \(all)")
        }
        floating.interface = name
        return floating
    }

    /// Throws an error if the floating address is the one at which the other servers reach this one.
    func checkAddress() async throws {
        guard let server, let address = setup.tag?.address?.address else { return }
        let ends = (try? await server.client.ownEndpoints(within: .seconds(5))) ?? []
        guard !ends.contains(where: { $0.address == address }) else {
            throw ValidationError("\(address) is the fixed address of this server, so it cannot move")
        }
    }

    // MARK: Texts

    var heading: String {
        guard let server else { return "This host is the witness \(setup.witness?.id ?? 0)." }
        let clusters = server.clusters.keys.sorted().map(String.init).listed
        return
            "Found \(server.name) of cluster \(clusters): OpenSIPS \(server.release.map { "\($0) " } ?? "")at \(server.client)."
    }

    /// Returns what the servers need before the loopback node can come up, one paragraph each.
    /// - Parameter isUnlinked: tells whether something will run `agent unlink` before a process of the server stops.
    func requirements(isUnlinked: (Int32?) -> Bool) async -> [String] {
        guard let server, let id = server.id else { return [] }
        var own: [JoinFacts] = []
        for listing in server.clusters.values {
            var facts = JoinFacts(of: id, listing, release: server.release, examination?.settings)
            if facts.maySync { facts.calls = await JoinFacts.Calls(listedBy: server, in: ServerGroup()) }
            own.append(facts)
        }
        let objection = JoinVerdict(own).objection
        var paragraphs: [String] = []
        if objection != nil || !missingRows.isEmpty {
            let state =
                objection.map { "At present, \($0)." } ?? "This server is not at risk, but its peers are not checked."
            paragraphs.append(
                "A new node can make servers sync their dialogs, and delete calls. So the agents keep their loopback node down "
                    + "until that is harmless. On each server that shares dialogs, \(JoinVerdict.remedy). \(state)")
        }
        let hazard = StopTraffic(server.clusters.values, examination?.settings).hazard(in: server.release)
        if let hazard, !isUnlinked(examination?.process) {
            paragraphs.append("The node will stay down, because \(hazard). To change that, \(StopTraffic.remedy).")
        }
        return paragraphs
    }

    private var commandForOthers: String {
        func word(_ text: String) -> String {
            text.wholeMatch(of: /[A-Za-z0-9._:\/=,-]+/) != nil ? text : "'\(text.replacing("'", with: "'\\''"))'"
        }
        let values: [(String, String?)] = [
            ("--key-file", Installation.keys), ("--tag", setup.tag.map { "\($0.name)/\($0.cluster)" }),
            ("--preference", setup.tag?.preference.map(String.init).joined(separator: ",")),
            ("--address", options.address),
            ("--interface", options.interface), ("--witness-ip", setup.witness.map { "\($0.id)=\($0.host)" }),
        ]
        return "sudo opensips-bin agent setup "
            + values.compactMap { name, value in value.map { "\(name) \(word($0))" } }.joined(separator: " ")
    }

    /// Returns what remains for the operator, one paragraph each.
    func nextSteps(after plan: SetupPlan) -> [String] {
        let folder = Installation.agentRuntimeFolder
        let start = """
            Start the agent:
                sudo mkdir -p \(folder)
                sudo env RUNTIME_DIRECTORY=\(folder) opensips-bin agent --config \(options.config) --state \(Installation.stateFolder)
            """
        var steps = plan.startsService ? [] : [start]
        if server != nil, options.keyFile == nil {
            let hosts = plan.hasNewKey ? "each other host" : "each host that is not set up yet"
            steps.append(
                "Copy \(plan.keyPath) to \(hosts)\(setup.witness == nil ? "" : ", also to the witness"), and run there:\n"
                    + "    \(commandForOthers)\nThen delete the copy. UDP and TCP port \(AgentSettings.defaultPort) must be open between the hosts."
            )
        }
        if let tag = setup.tag, server != nil {
            steps.append(
                "Each server must declare the tag as backup, and nothing else may move it\(tag.address == nil ? "" : " or its address"):\n"
                    + "    modparam(\"clusterer\", \"sharing_tag\", \"\(tag.name)/\(tag.cluster)=backup\")")
        }
        let rows = setup.row == nil ? missingRows : []
        if rows.contains(where: { server?.clusters[$0.cluster]?.isDynamic == true }) {
            let lines = rows.map { "\n    \($0.row.parameter(in: $0.cluster))" }.joined()
            steps.append(
                "When all agents run, add this to the script of each server, and restart them one by one:\(lines)")
        } else if !rows.isEmpty {
            steps.append("When all agents run, add the loopback node:\n    sudo opensips-bin agent add-node")
        }
        return steps + [
            "'opensips-bin agent check' shows what is still missing, and 'opensips-bin doctor' explains a faulty status."
        ]
    }
}

extension NIONetworkDevice {
    fileprivate func hasSubnet(of other: IPAddress) -> Bool {
        guard let own = address.map({ IPAddress($0) }), let mask = netmask.map({ IPAddress($0) }),
            own.isIPv6 == other.isIPv6,
            multicastSupported
        else { return false }
        return (own.high ^ other.high) & mask.high == 0 && (own.low ^ other.low) & mask.low == 0
    }
}
