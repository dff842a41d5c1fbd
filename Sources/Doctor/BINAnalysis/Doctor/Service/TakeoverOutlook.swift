import BINReplica
import ManagementProtocol
import Phrases
import ServerFacts

/// What a takeover by one backup would do to the state of the servers.
package struct TakeoverOutlook: Hashable, Sendable {
    /// The nouns of the state that would survive.
    package private(set) var survivors: [String] = []
    /// Each loss with its effect, and with the setting that prevents it.
    package private(set) var losses: [String] = []
    package private(set) var unchecked: [String] = []

    package init(survivors: [String] = [], losses: [String] = [], unchecked: [String] = []) {
        (self.survivors, self.losses, self.unchecked) = (survivors, losses, unchecked)
    }

    /// - Parameter verdict: tells which replicated data are shown to be on the backup.
    init(of backup: Int32, in cluster: ObservedCluster, _ verdict: Verdict) {
        let file = cluster.configurations.first { $0.node == backup && !$0.isNewer }
        let modules = Set(cluster.live.servers.keys.flatMap(cluster.modules))
        addConnections(of: backup, in: cluster)
        var minor: [String] = []
        // Each server with dialogs has transactions, too.
        for state in ModuleState.all
        where modules.contains(state.module) || state.module == "tm" && modules.contains("dialog") {
            guard let survives = cluster.survives(state, on: backup, file, verdict) else { continue }
            switch (survives, state.loss) {
            case (true?, _): survivors.append(state.noun)
            case (nil, _): unchecked.append(state.noun)
            case (false?, nil): minor.append(state.noun)
            case (false?, let loss?):
                losses.append("\(state.noun): \(loss)" + (state.setting.map { " (see \($0))" } ?? ""))
            }
        }
        if cluster.pings(on: backup) == false {
            losses.append("NAT pings: nh_enable_ping has switched them off on node \(backup)")
        }
        addRestarts(in: cluster)
        if !minor.isEmpty { losses.append("\(minor.listed), with little effect") }
        if file?.all(ServerSettings.modules) == nil {
            unchecked.append("the modules that only the whole configuration shows")
        }
    }

    private mutating func addConnections(of backup: Int32, in cluster: ObservedCluster) {
        let counts = cluster.live.recordSockets.uses.filter { socket, use in
            // The phones at an address of the backup's own host keep their connections.
            let address = NodeSockets.address(of: socket).flatMap { cluster.live.hosts.states[backup]?[$0] }
            return use.connectedContacts > 0 && address ?? .missing == .missing
        }
        guard !counts.isEmpty else { return }
        losses.append(
            "the connections of \(phonesByTransport(counts.map { ($0, $1.connectedContacts) })): behind NAT, they cannot be called "
                + "until they register again, and their running calls get no BYE")
    }

    private mutating func addRestarts(in cluster: ObservedCluster) {
        let ids = cluster.live.servers.keys.sorted()
        guard !cluster.addressOwners.isEmpty else { return }
        let blocked = ids.filter { cluster.addressThatBlocksRestart(of: $0) != nil }
        if !blocked.isEmpty {
            losses.append(
                "the next backup: \(cluster.names(blocked)) could not start without the floating address (see ip_nonlocal_bind)"
            )
        } else if ids.allSatisfy({ cluster.live.examined[$0]?.latest.localBindsOnly != nil }) {
            survivors.append("the ability to restart a backup")
        } else {
            unchecked.append("the ability to restart a backup")
        }
    }
}

extension ObservedCluster {
    /// Returns the modules that a running server is known to have.
    func modules(of node: Int32) -> Set<String> {
        let absent = live.examined[node]?.latest.absentModules ?? []
        let shown = SharedData.all.filter { data in
            data.capability.map { live.servers[node]?.capabilities[$0] != nil } == true
                // No server has all modules, so without an absent one it has not listed its commands.
                || data.command != nil && !absent.isEmpty && !absent.contains(data.module)
        }
        return Set(
            shown.map(\.module) + (configurations.first { $0.node == node }?.values[ServerSettings.modules] ?? []))
    }

    /// Returns whether `nh_enable_ping` lets a server ping phones; nil if it has no pings, or that is unknown.
    func pings(on node: Int32) -> Bool? { live.examined[node]?.latest.pingsPhones }

    /// Returns nil if the servers do not have the state, and `.some(nil)` if its fate is unknown.
    fileprivate func survives(_ state: ModuleState, on backup: Int32, _ file: ServerSettings?, _ verdict: Verdict)
        -> Bool??
    {
        let exists = state.exists.map { test in file.flatMap(test) } ?? true
        guard case .replication(let capability) = state.sharing else {
            guard exists == true else { return nil }
            switch state.sharing {
            case .settings(let isShared): return .some(file.flatMap { isShared($0, configurations) })
            case .table:
                guard let list = live.lists.first(where: { $0.list.name == state.noun }) else { return .some(nil) }
                let isCompared = list.equal.contains(backup) || !list.differences.isEmpty
                return .some(isCompared ? !differs(list, on: backup) : nil)
            case .never, .replication: return false
            }
        }
        guard exists != false else { return nil }
        guard let server = live.servers[backup], server.capabilities[capability] != nil else {
            // The server may share the data in another cluster.
            let isOff = SharedData.named(capability).flatMap { file?.cluster(of: $0) }.map { $0 == 0 }
            return .some(exists == true && isOff == true ? false : nil)
        }
        let entry = verdict.entries.first {
            $0.kind == .capability && $0.place == Finding.Place(node: backup, capability: capability)
        }
        return .some(entry?.state == .works ? true : nil)
    }
}
