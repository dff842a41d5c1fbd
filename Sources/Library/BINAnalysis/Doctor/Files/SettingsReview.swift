import BINCapture
import BINMessages
import BINWire
import ServerFacts

/// Compares the configurations of the servers of a cluster, and checks each one. An unknown value leads to no finding.
struct SettingsReview {
    let cluster: ObservedCluster
    let files: [ServerSettings]

    init(_ cluster: ObservedCluster) { (self.cluster, files) = (cluster, cluster.configurations) }

    var findings: [Finding] {
        guard !files.isEmpty else { return [] }
        return [
            nodeIDs, transports, urls, seeds, tags, modules, values, timers, dialogSockets, anycast,
            files.flatMap(needs),
        ]
        .flatMap(\.self)
    }

    func name(_ file: ServerSettings) -> String {
        guard let node = file.node, files.count(where: { $0.node == node }) == 1 else { return file.file }
        return "node \(node)"
    }

    func names(_ files: [ServerSettings]) -> String { files.map(name).listed(atMost: 6) }

    /// - Parameter shown: the files with the text that each one has. The finding is about the first.
    func finding(
        _ rule: String, _ severity: Finding.Severity, _ shown: [(file: ServerSettings, text: String)],
        capability: String? = nil,
        summary: String, effect: String, remedy: String, commands: [String] = []
    ) -> Finding {
        // A server keeps its former settings until it restarts.
        let isPending = shown.contains(where: \.file.isNewer)
        return Finding(
            rule, isPending ? min(severity, .warning) : severity,
            Finding.Place(node: shown.first?.file.node, capability: capability),
            since: nil, summary: summary.hasPrefix("node ") ? summary.capitalizedFirst : summary,
            effect: (isPending
                ? "A file has changed since its server started, so this may hold only after a restart. " : "") + effect,
            evidence: shown.prefix(8).map { file, text in
                Finding.Evidence(
                    untimed: "\(file.node.map { "node \($0), " } ?? "")\(file.file): \(text)", at: cluster.end)
            }, remedy: remedy, commands: commands)
    }

    /// Returns the files by their value, the smallest group first. Of two equal groups, the later one comes first.
    func sides(_ values: [(file: ServerSettings, value: String)]) -> [(value: String, files: [ServerSettings])] {
        Dictionary(grouping: values.indices) { values[$0].value }
            .sorted { ($0.value.count, $1.value[0]) < ($1.value.count, $0.value[0]) }
            .map { ($0, $1.map { values[$0].file }) }
    }

    // MARK: Modules

    /// The modules that share their data on some servers, and on others not, or in another cluster.
    private var modules: [Finding] {
        SharedData.all.compactMap { data in
            let values = files.filter { $0.loads(data.module) }.compactMap { file in
                file.cluster(of: data).map { (file, "\($0)") }
            }
            var sides = sides(values)
            sides = sides.filter { $0.value == "0" } + sides.filter { $0.value != "0" }
            guard sides.count > 1, let parameter = data.clusterParameter, let right = sides.last,
                cluster.id.map({ id in sides.contains { $0.value == "\(id)" } }) ?? true
            else { return nil }
            let wrong = sides[0]
            // Each server has the module tm, but only one with an anycast socket needs its packets.
            let isAnycast =
                data.capability == SharedData.transactions
                && wrong.files.contains { $0.listening?.contains(where: \.isAnycast) == true }
            if data.capability == SharedData.transactions, !isAnycast { return nil }
            return finding(
                "capability-missing", data.isVital || isAnycast ? .critical : .warning,
                sides.flatMap { side in
                    side.files.map { ($0, side.value == "0" ? "no \(parameter)" : "\(parameter) \(side.value)") }
                },
                capability: data.capability,
                summary:
                    "The module \(data.module) shares \(data.noun) in cluster \(right.value) on \(names(right.files)), but "
                    + "\(wrong.value == "0" ? "not" : "in cluster \(wrong.value)") on \(names(wrong.files)).",
                effect: "On \(names(wrong.files)), \(data.loss).",
                remedy: "Set this on \(names(wrong.files)), and restart:",
                commands: ["modparam(\"\(data.module)\", \"\(parameter)\", \(right.value))"])
        }
    }

    private var values: [Finding] {
        SharedSetting.all.compactMap { setting in
            let sides = sides(
                files.filter { $0.shares(setting.module) }.compactMap { file in setting.read(file).map { (file, $0) } })
            guard sides.count > 1 else { return nil }
            let shown = sides.enumerated().map { index, side in
                (
                    text: setting.isSecret ? "secret \(index + 1)" : side.value.isEmpty ? "none" : side.value,
                    files: side.files
                )
            }
            let isOpen = sides.count == 2 && sides.contains { $0.value == SharedSetting.byRelease }
            return finding(
                "different-settings", isOpen ? .notice : setting.isVital ? .critical : .warning,
                shown.flatMap { side in side.files.map { ($0, side.text) } },
                capability: SharedData.all.first { $0.module == setting.module }?.capability,
                summary:
                    "The \(setting.name) differs: \(shown.map { "\($0.text) on \(names($0.files))" }.joined(separator: "; ")).",
                effect: (isOpen ? "None if that default is the same value; --release tells. " : "") + setting.effect,
                remedy: "Use the same value on all nodes, and restart those that change.")
        }
    }

    private var timers: [Finding] {
        SharedSetting.counterTimers.compactMap { module, interval, expiry in
            func numbers(_ key: String, _ fallback: String) -> [(file: ServerSettings, number: Int)] {
                files.filter { $0.shares(module) }.compactMap { file in
                    file.value(key, default: fallback).flatMap { Int32($0) }.map { (file, Int($0)) }
                }
            }
            guard let slowest = numbers(interval, "200").max(by: { $0.number < $1.number }),
                let shortest = numbers(expiry, "10").min(by: { $0.number < $1.number }),
                slowest.number >= shortest.number * 1000
            else { return nil }
            return finding(
                "wrong-setting", .warning,
                [(slowest.file, "\(interval) \(slowest.number)"), (shortest.file, "\(expiry) \(shortest.number)")],
                capability: module == "dialog" ? CapabilityName.profiles : CapabilityName.pipes,
                summary:
                    "\(name(slowest.file)) sends the counters of \(module) every \(slowest.number) ms, but \(name(shortest.file)) "
                    + "forgets them after \(shortest.number) s.",
                effect: "The counters expire in between, so limits let too much pass.",
                remedy: "Make the interval shorter than the expiry.")
        }
    }

    /// Returns the features of one server that lack a setting.
    private func needs(of file: ServerSettings) -> [Finding] {
        func missing(_ what: String, _ capability: String?, _ effect: String, _ remedy: String) -> Finding {
            finding(
                "wrong-setting", .warning, [(file, what)], capability: capability,
                summary: "\(name(file)) has \(what).", effect: effect, remedy: remedy)
        }
        func isOff(_ capability: String) -> Bool { SharedData.named(capability).flatMap(file.cluster) == 0 }
        var found: [Finding] = []
        let profiles = ["dialog.profiles_with_value", "dialog.profiles_no_value"].flatMap {
            file.items(of: $0, suffix: "/b") ?? []
        }
        if !profiles.isEmpty, isOff(CapabilityName.profiles) {
            found.append(
                missing(
                    "profiles with /b, but no profile_replication_cluster", CapabilityName.profiles,
                    "Limits count only its own calls.",
                    "Set profile_replication_cluster of dialog."))
        }
        if !profiles.isEmpty, !isOff(CapabilityName.profiles), !isOff(CapabilityName.dialogs),
            file.calls("set_dlg_sharing_tag") == false
        {
            found.append(
                missing(
                    "shared calls and profiles, but no set_dlg_sharing_tag()", CapabilityName.profiles,
                    "Each node counts each call, so limits are reached too early.", "Give each call a sharing tag."))
        }
        if let mode = file.locationMode, mode != "none", mode != "sql-only", isOff(CapabilityName.contacts) {
            found.append(
                missing(
                    "the mode \(mode) for usrloc, but no location_cluster", CapabilityName.contacts,
                    "The server does not start.", "Set location_cluster."))
        }
        if let collections = file.sharedCollections, file.loads("cachedb_local"),
            collections.isEmpty != isOff(SharedData.cache)
        {
            found.append(
                missing(
                    collections.isEmpty
                        ? "a cluster_id for cachedb_local, but no collection with /r"
                        : "collections with /r, but no cluster_id for cachedb_local",
                    SharedData.cache, "Its cache is not shared.",
                    "Set cluster_id, and add /r to each collection in cache_collections that is to be shared."))
        }
        if file.locationMode == "full-sharing", file.value("usrloc.working_mode_preset") == "",
            file.value("usrloc.restart_persistency", default: "none") == "none"
        {
            found.append(
                missing(
                    "no restart_persistency for usrloc", CapabilityName.contacts,
                    "After a restart, it lacks all phones until they register again.",
                    "Set restart_persistency to sync-from-cluster or load-from-sql."))
        }
        return found
    }
}
