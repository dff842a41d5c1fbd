public import BINMessages

/// The steps by which the servers of a cluster move to a newer release, without losing registrations or calls.
public struct UpgradePlan: Hashable, Sendable {
    /// How the servers can be replaced.
    public enum Method: String, Hashable, Sendable {
        /// One after the other, while a relay translates between the releases.
        case relay
        /// One after the other. The relay could not improve anything.
        case oneByOne
        /// All at the same time, because servers of these releases cannot be in one cluster.
        case together
    }

    /// A server or a relay.
    public struct Node: Hashable, Sendable {
        public var id: Int32
        /// The address in the cluster, such as `bin:10.0.0.1:5555`.
        public var url: String
        /// The current release of a server, if it is known.
        public var release: Release?

        public init(id: Int32, url: String, release: Release? = nil) {
            self.id = id
            self.url = url
            self.release = release
        }
    }

    /// What the operator stated about the cluster. Without it, the plan speaks of any cluster.
    public struct Cluster: Hashable, Sendable {
        public var id: Int32
        /// The servers in the order in which they are replaced.
        public var servers: [Node]
        public var relays: [Node]
        /// The path of the relay's provisioning file.
        public var file: String

        public init(id: Int32, servers: [Node], relays: [Node], file: String) {
            self.id = id
            self.servers = servers
            self.relays = relays
            self.file = file
        }
    }

    public struct Step: Hashable, Sendable {
        public var title: String
        /// The ID of the server that this step replaces; nil for other steps and for plans without a cluster.
        public var node: Int32?
        public var actions: [String]
        /// What must be true before the next step.
        public var checks: [String] = []
    }

    public let from: Release
    public let to: Release
    public let method: Method
    /// What goes wrong while both releases run; empty if the servers cannot be in one cluster.
    public let effects: [UpgradeEffect]
    /// Whether ``settings`` lacks changes, because `from` is older than the releases that were compared.
    public let lacksSettings: Bool
    /// The settings to compare before the first server is replaced.
    public let settings: [ChangedSetting]
    public let steps: [Step]
    /// How a server returns to the old release.
    public let wayBack: String

    /// - Parameter cluster: nil for a plan in general terms.
    public init(from old: Release, to new: Release, cluster: Cluster? = nil) {
        from = old
        to = new
        let forward = Compatibility(from: old, to: new).entries
        let effects = UpgradeEffect.effects(forward: forward, back: Compatibility(from: new, to: old).entries)
        if forward.allSatisfy({ $0.verdict == .dropped }) {
            method = .together
            self.effects = []
        } else {
            method = effects.contains { $0.treatment != .none && !$0.isRare } ? .relay : .oneByOne
            self.effects = effects
        }
        lacksSettings = old < ChangedSetting.firstCompared
        settings = ChangedSetting.settings(from: old, to: new)
        let writer = StepWriter(old: old, new: new, method: method, cluster: cluster)
        steps = writer.steps
        wayBack = writer.wayBack
    }
}

/// Writes the steps of an ``UpgradePlan``.
private struct StepWriter {
    let old: Release
    let new: Release
    let method: UpgradePlan.Method
    let cluster: UpgradePlan.Cluster?

    private let ready = "the relay prints 'the next node can be replaced'."

    /// The remaining steps. If a server already runs the new release, the preparations are complete.
    var steps: [UpgradePlan.Step] {
        let isUnderWay = cluster?.servers.contains { $0.release == new } ?? false
        return switch method {
        case .relay: (isUnderWay ? [] : [configuration, introduction, start]) + replacements + [end]
        case .oneByOne: (isUnderWay ? [] : [configuration]) + replacements
        case .together: [configuration, exchange]
        }
    }

    var wayBack: String {
        switch method {
        case .relay:
            """
            Replace a server by its old release in the same way: stop it, state \(old) in \(file), send SIGHUP to the relay, and \
            start \(old) with its old configuration. The relay gives it all registrations. This works until you stop the relay.
            """
        case .oneByOne: "Replace a server by its old release in the same way. It gets its data from the other servers."
        case .together: "Stop all servers, and start \(old) on all of them."
        }
    }

    private var file: String { cluster?.file ?? "the relay's file" }

    private var configuration: UpgradePlan.Step {
        UpgradePlan.Step(
            title: "Prepare the configuration of \(new)", actions: ["Compare the settings above on all servers."],
            checks: ["'opensips -C -f opensips.cfg' of \(new) finds no errors."])
    }

    /// The servers learn the address of each relay.
    private var introduction: UpgradePlan.Step {
        let relays = cluster?.relays ?? []
        let rows = relays.map { "node \($0.id) with the URL \($0.url)" }.joined(separator: " and ")
        let parameters = relays.map { relay in
            let value = "cluster_id=\(cluster?.id ?? 1),node_id=\(relay.id),url=\(relay.url)"
            return "modparam(\"clusterer\",\"neighbor_node_info\",\"\(value)\")"
        }
        return UpgradePlan.Step(
            title: "Tell the servers about the relay",
            actions: [
                """
                If they read the table clusterer, add \(rows.isEmpty ? "the relay as one more node" : rows) there. Then run \
                '\(ServerCommand.reloadNodes.line(for: old))' on each server.
                """,
                """
                Otherwise, add it to the configuration of \(new): \
                \(parameters.isEmpty ? "neighbor_node_info of clusterer" : parameters.joined(separator: " ")). The old servers \
                accept the relay when it connects.
                """,
            ])
    }

    private var start: UpgradePlan.Step {
        UpgradePlan.Step(
            title: "Start the relay", actions: ["Run 'opensips-bin relay --config \(cluster?.file ?? "FILE")'."],
            checks: [ready, "'\(ServerCommand.listNodes.line(for: old))' on each server: the link to the relay is Up."])
    }

    private var replacements: [UpgradePlan.Step] {
        guard let servers = cluster?.servers else {
            return [replacement(of: nil, "Replace each server, one after the other")]
        }
        return servers.filter { $0.release != new }.map { replacement(of: $0, "Replace node \($0.id), \($0.url)") }
    }

    private func replacement(of node: UpgradePlan.Node?, _ title: String) -> UpgradePlan.Step {
        var actions = [
            """
            Send its phones and calls to other servers. If it has an active sharing tag, activate the tag on another server \
            with '\(ServerCommand.activate(tag: "TAG/CLUSTER").line(for: old))' (from 4.0 on: clusterer:shtag_set_active).
            """,
            "Stop OpenSIPS \(node?.release ?? old).",
        ]
        if method == .relay {
            let server = node.map { "node \($0.id)" } ?? "the server"
            actions.append("Set the release of \(server) to \(new) in \(file), and send SIGHUP to the relay.")
        }
        actions.append("Start OpenSIPS \(new).")
        let checks = [
            "'\(ServerCommand.listCapabilities.line(for: new))' on this server: the state of each capability is Ok.",
            "'\(ServerCommand.countPhones.line(for: new))': it has as many registered_users as the other servers.",
        ]
        return UpgradePlan.Step(
            title: title, node: node?.id, actions: actions, checks: method == .relay ? [ready] + checks : checks)
    }

    private var end: UpgradePlan.Step {
        let removal = ServerCommand.removeNode(
            cluster?.relays.first.map { "\($0.id)" } ?? "ID", cluster: cluster.map { "\($0.id)" } ?? "CLUSTER")
        return UpgradePlan.Step(
            title: "Stop the relay",
            actions: [
                "Wait until no server needs to go back to \(old). Then send SIGTERM to the relay.",
                """
                Delete it from the table clusterer, and run '\(ServerCommand.reloadNodes.line(for: new))'. Without the \
                table, delete it from the configurations, and run '\(removal.line(for: new))' on one server (3.2 and later).
                """,
            ])
    }

    private var exchange: UpgradePlan.Step {
        UpgradePlan.Step(
            title: "Replace all servers at the same time",
            actions: [
                "Stop all servers, and start \(new) on all of them. Phones can be called after they register again."
            ])
    }
}
