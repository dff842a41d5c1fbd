import BINFormats
import BINMessages
import BINProvisioning
import BINServices
import BINWeb
import BINWire
import ManagementProtocol
import Phrases

/// The steps by which an operator gives an agent more to do, for `agent check`.
struct AgentSteps: Sendable {
    struct Step: Equatable {
        let name: String
        let isActive: Bool
        let state: String
        /// What to do, line by line, and what that costs; nil if nothing is to do.
        var next: [String]?
        var cost: String?

        var json: JSONValue {
            [
                "name": .string(name), "active": .bool(isActive), "state": .string(state),
                "next": next.map { .array($0.map { .string($0) }) } ?? .null, "cost": cost.map { .string($0) } ?? .null,
            ]
        }
    }

    let hasKey: Bool
    let hasTags: Bool
    let hasMirror: Bool
    let row: LoopbackNode.Choice

    private static let restart = "sudo systemctl restart opensips-bin"

    private static let setUp = "sudo opensips-bin agent setup"
    private static let costOfRights = "new rights need a restart of the agent, and let it read all files of that group"
    private static let costOfReload = "the reload restarts the links, and changes of that moment are lost"

    private static let fix =
        "Fix the cause of the first inactive step; 'opensips-bin doctor' may name it. If its state still lasts, restart the agent."

    static func server(_ node: Int32?, problem: String?) -> Step {
        guard let problem else { return Step(name: "server", isActive: true, state: "node \(node ?? 0) answers") }
        return Step(
            name: "server", isActive: false, state: problem,
            next: [
                "Start OpenSIPS, or name its management interface as 'mi' in the configuration file.",
                "If it runs, the service may lack the right to its FIFO or its reply_dir. This grants it, or names the remedy:",
                setUp,
            ], cost: costOfRights)
    }

    /// - Parameter files: ``ServerExamination/files``.
    static func settings(files: [String: Bool]) -> Step? {
        guard let denied = files.filter({ !$0.value }).keys.min() else {
            return files.isEmpty
                ? nil : Step(name: "settings", isActive: true, state: "the agent reads those of its server")
        }
        return Step(
            name: "settings", isActive: false, state: "not compared, because the agent may not read \(denied)",
            next: ["Add the service to the group of that file. This does so, or names the remedy:", setUp],
            cost: costOfRights)
    }

    /// - Parameter unknown: the other servers whose agents do not answer, each with the reason.
    func key(others: Int, unknown: [(node: Int32, reason: String)]) -> Step {
        let cost =
            "UDP and TCP port \(AgentSettings.defaultPort) must be open between the hosts. The servers notice nothing"
        guard hasKey else {
            let next = [
                "Run 'sudo opensips-bin agent setup' on each host. Or make a key, copy it to the same place on all hosts, and restart each agent:",
                "sudo sh -c 'umask 077; openssl rand -hex 32 >/etc/opensips-bin/gossip.keys'", Self.restart,
            ]
            return Step(name: "key", isActive: false, state: "the agent knows only this host", next: next, cost: cost)
        }
        guard let first = unknown.first else {
            return Step(name: "key", isActive: true, state: "connected with \(others.counted("other agent"))")
        }
        return Step(
            name: "key", isActive: false, state: "node \(first.node) is unknown, because \(first.reason)",
            next: [
                "Run an agent with the same key beside node \(unknown.map { "\($0.node)" }.listed).",
                "If it runs already, check the network between the hosts.",
                "If that node exists only for commands such as 'repair', name it as 'id' in the configuration file.",
            ], cost: cost)
    }

    /// - Parameters:
    ///   - binAddress: the address of the server's BIN socket, if it is known.
    ///   - obstacle: returns why the member in a cluster misses changes.
    func row(
        of node: Int32, _ clusters: [Int32: ClusterListing], used: [Int32: LoopbackNode],
        binAddress: IPAddress? = nil, release: Release? = nil, obstacle: (Int32) -> LoopbackObstacle?
    ) -> Step {
        let release = release ?? .newest
        guard row != .none else {
            return Step(name: "row", isActive: false, state: "switched off in the configuration file")
        }
        guard let (cluster, listing) = clusters.filter({ used[$0.key] == nil }).min(by: { $0.key < $1.key }) else {
            let first = clusters.keys.sorted().compactMap(obstacle).first
            let reason = first?.description
            let rows = Set(used.values.map(\.description)).sorted().listed
            guard let reason else {
                let state = "a member of its server as \(rows)"
                let moves = clusters.sorted { $0.key < $1.key }.compactMap { id, listing in
                    used[id].flatMap { Self.move($0, in: id, listing, release, state) }
                }
                return moves.first ?? Step(name: "row", isActive: true, state: state)
            }
            if let remedy = first?.remedy {
                return Step(
                    name: "row", isActive: false, state: "kept down, because \(reason)", next: [remedy],
                    cost: "a changed parameter of a server needs its restart, and a changed setting that of the agent")
            }
            let corrections = clusters.sorted { $0.key < $1.key }.compactMap { id, listing in
                used[id]?.corrected(for: listing, at: binAddress).map {
                    Self.correction($0, in: id, listing, release, reason)
                }
            }
            return corrections.first
                ?? Step(name: "row", isActive: false, state: reason, next: [Self.fix], cost: "none")
        }
        if let taken = listing.loopbackRow {
            return Step(
                name: "row", isActive: false, state: "'id' in the configuration file gives \(taken) to other commands",
                next: ["Unless they need it, add this below 'agent:', and restart the agent:", "  row: \(taken)"],
                cost: "commands that join as node \(taken.node) then need another id")
        }
        let lack = "the server has none in cluster \(cluster)"
        let free = LoopbackNode(
            freeIn: listing, among: clusters, id: used.values.first?.node, taken: [node], beside: binAddress)
        let isEncrypted = free.url.transport == .bins
        var next =
            isEncrypted
            ? ["Name a certificate in the configuration file of each host, as 'certificate', 'key' and 'trust'."] : []
        var cost = "each server sends one more packet per change. Local processes can speak as this node"
        if !listing.isDynamic {
            next += [
                "Add the loopback node. Run this once for each table clusterer, beside its server:",
                "sudo opensips-bin agent add-node",
            ]
            cost = "the links restart, and the command repairs the changes of that moment. Then \(cost)"
        } else if clusters.count == 1 {
            next += [
                "Add this below 'agent:' in the configuration file of each host, and restart each agent:",
                "  row: \(free)",
            ]
        } else {
            next += [
                "Add this to the script of each server, and restart them one by one:",
                free.parameter(in: cluster),
            ]
        }
        return Step(
            name: "row", isActive: false, state: lack, next: next, cost: cost)
    }

    /// Returns the step that moves a row to the end of its table; nil if it is there, or if its place cannot harm calls (GU-13).
    private static func move(
        _ row: LoopbackNode, in cluster: Int32, _ listing: ClusterListing, _ release: Release, _ state: String
    ) -> Step? {
        guard let last = listing.lastLoadedPeer, last != row.node, !listing.isDynamic, !listing.tags.isEmpty,
            listing.capabilities[CapabilityName.dialogs] != nil
        else { return nil }
        return Step(
            name: "row", isActive: true, state: "\(state), but node \(last) has a later row in the table",
            next: [
                "A server that starts with an active sharing tag can then drop all calls. Move the row to the end of the table:",
                "DELETE FROM clusterer WHERE cluster_id = \(cluster) AND node_id = \(row.node);",
                row.insertion(in: cluster),
                "Then reload the table on one server after the other, ten seconds apart, at a quiet time:",
                ServerCommand.reloadNodes.line(for: release),
                "Afterwards, repair the changes of that moment:", "sudo opensips-bin agent add-node",
                "If the database sorts the rows by id, give the loopback node an id above those of all servers instead.",
            ], cost: costOfReload)
    }

    /// Returns the step that replaces a row to which the server cannot connect.
    private static func correction(
        _ row: LoopbackNode, in cluster: Int32, _ listing: ClusterListing, _ release: Release, _ state: String
    )
        -> Step
    {
        let next =
            listing.isDynamic
            ? [
                "The server needs another address for the loopback node. Write this below 'agent:' on each host, and restart each agent:",
                "  row: \(row)",
            ]
            : [
                "The server needs another address for the loopback node. Change it, reload the table on each server, and restart each agent:",
                "UPDATE clusterer SET url = '\(row.url)' WHERE cluster_id = \(cluster) AND node_id = \(row.node);",
                ServerCommand.reloadNodes.line(for: release),
            ]
        let cost =
            listing.isDynamic
            ? "a server that lists the former address needs a restart, which loses the phones and calls that no other one has"
            : costOfReload
        return Step(name: "row", isActive: false, state: state, next: next, cost: cost)
    }

    /// - Parameters:
    ///   - tags: the tags of the server, such as `vip/1`.
    ///   - servers: the ids of all servers.
    ///   - obstacle: why configured tags are not moved.
    func tags(_ tags: [String], servers: [Int32], hasRow: Bool, obstacle: String?) -> Step {
        if hasTags, let obstacle {
            return Step(name: "tags", isActive: false, state: obstacle, next: [Self.fix], cost: "none")
        }
        if hasTags { return Step(name: "tags", isActive: true, state: "the agents move them") }
        // A number in a name usually means that the tag belongs to one server.
        func rank(_ tag: String) -> (Int, String) { (tag.prefix { $0 != "/" }.count(where: \.isNumber), tag) }
        guard let tag = tags.min(by: { rank($0) < rank($1) }) else {
            return Step(name: "tags", isActive: false, state: "the server has no sharing tags")
        }
        guard hasRow else {
            return Step(name: "tags", isActive: false, state: "the agents need the loopback node to move them")
        }
        var next = [
            "If the agents shall move a tag, configure it as backup on all servers.",
            "Add the same lines to the configuration file of each host, the best server first, and restart each agent:",
            "tags:", "  - {name: \(JSONValue.string(tag).text), preference: \(servers.sorted())}",
        ]
        if servers.count == 2, let id = (3...).first(where: { !servers.contains($0) }) {
            next += [
                "failover:", "  witnesses: [{id: \(id), ip: ADDRESS}]",
                "ADDRESS is that of a third machine. Run an agent with the same file and key there.",
            ]
        }
        return Step(
            name: "tags", isActive: false, state: "the agents do not move them", next: next,
            cost:
                "two OPTIONS requests per second to each server. A server without a majority of the agents loses the tag"
        )
    }

    /// - Parameter limit: why the agent would refuse to heal this server.
    static func heal(_ healing: AgentStatus.Healing?, limit: HealingProblem?) -> Step {
        guard let healing else {
            if let limit { return Step(name: "heal", isActive: false, state: "not possible, because \(limit)") }
            return Step(
                name: "heal", isActive: false, state: "not configured",
                next: ["Add this to the configuration file of each host, and restart each agent:", "heal: on"],
                cost: "memory and disk for a second copy of the records, and syncs to the agent after each fault")
        }
        let state = healing.state
        guard let obstacle = state.problem?.description else {
            let work =
                healing.settings.mode == .on
                ? "the agent repairs its server" : "the agent only reports repairs; 'heal: on' and a reload make them"
            return Step(name: "heal", isActive: true, state: work + (state.stopOfPeer.map { ", but \($0)" } ?? ""))
        }
        if let limit, case .unsupported = limit {
            let next = ["Remove 'heal' from the configuration file of each host, and restart each agent."]
            return Step(name: "heal", isActive: false, state: "\(limit)", next: next, cost: "none")
        }
        guard state.isStopped else {
            let next = [
                "If this lasts, fix the cause. Each server needs an agent that heals, with the key and the loopback node.",
                "Name a member that changes no records, such as a mirror, as 'heal: {mode: on, readers: [ID]}'.",
            ]
            return Step(name: "heal", isActive: false, state: obstacle, next: next, cost: "none")
        }
        return Step(
            name: "heal", isActive: false, state: obstacle,
            next: [
                "Look at the records that it would remove. If they have really ended, let it go on:",
                "opensips-bin agent repairs --held", "opensips-bin agent resume",
            ],
            cost: "the server loses these records")
    }

    /// - Parameter problem: why the routing script cannot use the shared state.
    static func state(problem: String?) -> Step {
        guard let problem else { return Step(name: "state", isActive: true, state: "the script can use it") }
        return Step(name: "state", isActive: false, state: problem, next: [fix], cost: "none")
    }

    /// - Parameter problems: one sentence for each problem with the agent's files.
    static func files(problems: [String]) -> Step? {
        guard !problems.isEmpty else { return nil }
        let texts = DutyName.files.texts
        return Step(
            name: texts.step, isActive: false, state: problems.joined(separator: "; "), next: [texts.remedy],
            cost: "none")
    }

    static func token(of service: AgentService) -> Step {
        let requests = service.access.isClosed ? "all requests" : "requests that change something"
        let place = service.token == nil ? service.madeToken.map { "; the agent has made one, in \($0.path)" } : nil
        return Step(name: "token", isActive: true, state: "\(requests) need it\(place ?? "")")
    }

    func mirror(problem: String?) -> Step {
        Step(
            name: "mirror", isActive: hasMirror && problem == nil,
            state: hasMirror ? problem ?? "current" : "not configured")
    }
}
