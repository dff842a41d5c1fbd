import BINHealing

/// One setting that an agent uses, for comparing two files and for a support report.
package struct AgentSetting {
    /// The place in the file, such as `agent.http`.
    package let key: String
    /// The value without commands, paths and logins, which may hold secrets.
    package let shown: String
    /// Whether a running agent can change it.
    let isReloadable: Bool
    fileprivate let value: AnyHashable

    fileprivate init(_ key: String, _ value: some Hashable, shown: String? = nil, isReloadable: Bool = false) {
        self.key = key
        self.value = value
        self.shown = shown ?? "\(value)"
        self.isReloadable = isReloadable
    }

    fileprivate init(_ key: String, optional value: (some Hashable)?, isReloadable: Bool = false) {
        self.init(key, value, shown: value.map { "\($0)" } ?? "none", isReloadable: isReloadable)
    }

    fileprivate init(_ key: String, secret value: String?, isReloadable: Bool = false) {
        self.init(key, value, shown: value == nil ? "none" : "set", isReloadable: isReloadable)
    }
}

extension Provisioning {
    /// Returns all settings that an agent uses.
    /// - Parameter stated: the plan that the key `tags` names.
    package func agentSettings(plan stated: FailoverPlan?) -> [AgentSetting] {
        let plan = stated ?? failover.common
        let tags = plan.tags.map { tag in
            "\(tag.name) on \(tag.preference)" + (tag.address.map { " with \($0) on \($0.interface)" } ?? "")
                + (tag.started ?? tag.ended == nil ? "" : " with commands")
        }
        let voters = plan.nodes.map { "\($0.id) at \($0.gossip)" } + failover.voters.map(String.init)
        let mirrorKind = mirror.map { $0.hasPrefix("redis") ? "Redis" : "SQLite" }
        return [
            AgentSetting("heal", heal.mode != .off),
            AgentSetting("heal.mode", heal.mode, isReloadable: true),
            AgentSetting("heal.restore", heal.restore, shown: heal.restore?.rawValue ?? "not set", isReloadable: true),
            AgentSetting("heal.removal-limit", heal.removalLimit, isReloadable: true),
            AgentSetting("heal.kinds", heal.kinds, shown: heal.kinds.map { "\($0)" }.joined(separator: ", ")),
            AgentSetting("heal.readers", heal.readers),
            AgentSetting("heal.matching-mode", optional: heal.matchingMode),
            AgentSetting("notify", notify, shown: notify == nil ? "none" : "set", isReloadable: true),
            AgentSetting("programs.publish", programs.publishes, isReloadable: true),
            AgentSetting("programs.history", optional: programs.history),
            AgentSetting("programs.leases", programs.leases, shown: "\(programs.leases.count)"),
            AgentSetting("tags", plan.tags, shown: tags.joined(separator: "; ")),
            AgentSetting("cluster", optional: failover.isEmpty ? nil : stated?.cluster ?? failover.cluster ?? 1),
            AgentSetting(
                "failover.witnesses", voters + plan.nodes.map { "\(String(describing: $0.server))" },
                shown: voters.joined(separator: "; ")),
            AgentSetting("failover.sites", plan.sites, shown: "\(plan.sites.map(\.nodes))"),
            AgentSetting("failover.lease", plan.lease),
            AgentSetting("failover.check", secret: plan.check),
            AgentSetting("failover.last-resort", secret: plan.lastResort),
            AgentSetting("failover.sip", optional: failover.sip.map { $0.map { "\($0)" } ?? "off" }),
            AgentSetting("mirror", mirror, shown: mirrorKind ?? "none"),
            AgentSetting("state", state ?? plan.state, shown: state ?? plan.state == nil ? "off" : "on"),
            AgentSetting(
                "mi", management + plan.nodes.compactMap(\.server?.management),
                shown: management.map { String("\($0)".prefix { $0 != ":" }) }.joined(separator: "; ")),
            AgentSetting("agent.http", agent.http ?? AgentSettings.defaultHTTP),
            AgentSetting("agent.token-for", agent.opensReads ? "writes" : "all", isReloadable: true),
            AgentSetting("agent.listen", optional: agent.url),
            AgentSetting("agent.neighbours", agent.neighbours),
            AgentSetting("agent.row", rowChoice),
            AgentSetting("agent.stop-unlinks", agent.stopUnlinks),
            AgentSetting("allow-dialog-sync", allowsDialogSync),
            AgentSetting("agent.site", optional: agent.site),
            AgentSetting("agent.groups", agent.groups),
            AgentSetting("agent.sip", optional: agent.sip),
            AgentSetting("sip-address", optional: sipAddress),
            AgentSetting("certificate", secret: certificate),
            AgentSetting("key", secret: key),
            AgentSetting("trust", secret: trust),
            AgentSetting("flags", optional: branchFlags),
            AgentSetting("dialog-flags", dialogFlags),
            AgentSetting("dialog-hash-size", optional: dialogHashSize),
            AgentSetting("sockets", sockets, shown: "\(sockets.values.sorted())"),
        ]
    }
}

extension [AgentSetting] {
    /// Returns the keys whose values differ in other settings: those that a reload applies, and those that need a restart.
    package func changes(to new: [AgentSetting]) -> (reloadable: [String], restart: [String]) {
        let changed = zip(self, new).filter { $0.value != $1.value }.map(\.0)
        return (changed.filter(\.isReloadable).map(\.key), changed.filter { !$0.isReloadable }.map(\.key))
    }
}
