import BINMessages
import ServerFacts

/// Finds the features of a server that lack a setting, and so work on that node alone.
struct FeatureCheck: SettingsCheck {
    let cluster: ObservedCluster

    var findings: [Finding] {
        findings { file in [profiles, undeclaredProfiles, pipes, cache, phones, presence, lamps].flatMap { $0(file) } }
    }

    private func isOff(_ capability: String, in file: ServerSettings) -> Bool? {
        SharedData.named(capability).flatMap(file.cluster).map { $0 == 0 }
    }

    private func profiles(of file: ServerSettings) -> [SettingsFault] {
        let shared = ["dialog.profiles_with_value", "dialog.profiles_no_value"].flatMap {
            file.items(of: $0, suffix: "/b") ?? []
        }
        guard !shared.isEmpty else { return [] }
        if isOff(CapabilityName.profiles, in: file) == true {
            return [
                SettingsFault(
                    severity: .warning, capability: CapabilityName.profiles,
                    text: "dialog has profiles with /b, but no profile_replication_cluster",
                    effect: "Limits count only the calls of one node.",
                    remedy: "Set profile_replication_cluster of dialog.")
            ]
        }
        guard isOff(CapabilityName.dialogs, in: file) == false, file.uses(.taggedCalls) == false else { return [] }
        return [
            SettingsFault(
                severity: .warning, capability: CapabilityName.profiles,
                text: "calls and profiles are shared, but the script has no set_dlg_sharing_tag()",
                effect: "Each node counts each call, so limits are reached too early.",
                remedy: "Give each call a sharing tag.")
        ]
    }

    /// The suffix is a part of the name by which the script finds a profile.
    private func undeclaredProfiles(of file: ServerSettings) -> [SettingsFault] {
        guard file.loads("dialog"), let declared = file.declaredProfiles else { return [] }
        func stem(_ name: String) -> Substring { name.prefix { $0 != "/" } }
        // The module load_balancer declares profiles of its own.
        let used = (file.values[ServerSettings.usedProfiles] ?? []).map { $0.filter { !$0.isWhitespace } }.filter {
            !$0.hasPrefix("lbX")
        }
        return used.filter { !declared.contains($0) }.compactMap { name in
            let other = declared.first { stem($0) == stem(name) }
            guard other != nil || name.hasSuffix("/b") else { return nil }
            return SettingsFault(
                severity: .warning, capability: CapabilityName.profiles,
                text:
                    "the script uses the profile \(name), but dialog \(other.map { "declares it as \($0)" } ?? "does not declare it")",
                effect: "The function fails in each call, so the calls are not counted, and their limit does not hold.",
                remedy:
                    "Write the profile alike, with its suffix, in the script and in profiles_with_value or profiles_no_value."
            )
        }
    }

    private func lamps(of file: ServerSettings) -> [SettingsFault] {
        guard file.loads("pua_dialoginfo"), isOff(CapabilityName.dialogs, in: file) == false,
            isOff("pua", in: file) == true,
            file.isBefore(3, 2) != true
        else { return [] }
        return [
            SettingsFault(
                severity: .warning, capability: "pua", text: "calls are shared, but pua has no cluster_id",
                effect: "If a call ends on another node than it began on, its busy lamp stays on.",
                remedy:
                    "Give pua a cluster_id, a cluster_sharing_tag, and the same database on all nodes. It saves a call only "
                    + "after update_period, so set that to a few seconds.")
        ]
    }

    private func pipes(of file: ServerSettings) -> [SettingsFault] {
        // Up to 3.2, all pipes are shared, and none has the suffix.
        guard file.isBefore(3, 3) != true, let isOff = isOff(CapabilityName.pipes, in: file) else { return [] }
        let effect = "Each node counts only its own requests, so the limits let too much pass."
        if isOff, file.uses(.sharedPipes) == true {
            return [
                SettingsFault(
                    severity: .warning, capability: CapabilityName.pipes,
                    text: "rl_check() has a pipe with /b, but ratelimit has no pipe_replication_cluster",
                    effect: effect,
                    remedy: "Set pipe_replication_cluster of ratelimit.")
            ]
        }
        guard !isOff, file.uses(.localPipes) == true, file.uses(.sharedPipes) == false,
            file.uses(.computedPipes) == false
        else { return [] }
        let isOpen = file.isBefore(3, 3) == nil
        return [
            SettingsFault(
                severity: isOpen ? .notice : .warning, capability: CapabilityName.pipes,
                text: "ratelimit has a pipe_replication_cluster, but no pipe in rl_check() has the suffix /b",
                effect: (isOpen ? "None up to 3.2; --release tells. " : "") + effect,
                remedy: "Add /b to the name of each pipe that is to be shared.")
        ]
    }

    private func cache(of file: ServerSettings) -> [SettingsFault] {
        guard file.loads("cachedb_local"), let collections = file.sharedCollections,
            let isOff = isOff(SharedData.cache, in: file), collections.isEmpty != isOff
        else { return [] }
        let isOpen = !isOff && file.isBefore(3, 3) == nil
        return [
            SettingsFault(
                severity: .warning, capability: SharedData.cache,
                text: isOff
                    ? "cachedb_local has collections with /r, but no cluster_id"
                    : "cachedb_local has a cluster_id, but no collection with /r",
                effect: (isOpen ? "None up to 3.2; --release tells. " : "") + "The cache is not shared.",
                remedy: "Set cluster_id, and add /r to each collection in cache_collections that is to be shared. "
                    + "A restart empties such a cache.")
        ]
    }

    private func phones(of file: ServerSettings) -> [SettingsFault] {
        guard file.locationMode == "full-sharing", file.isBefore(2, 4) != true,
            file.value("usrloc.working_mode_preset") == "",
            file.word("usrloc.restart_persistency", default: "none") == "none"
        else { return [] }
        return [
            SettingsFault(
                severity: .warning, capability: CapabilityName.contacts, text: "usrloc has no restart_persistency",
                effect: "After a restart, a node lacks all phones until they register again.",
                remedy: "Set restart_persistency to sync-from-cluster or load-from-sql.")
        ]
    }

    private func presence(of file: ServerSettings) -> [SettingsFault] {
        // 3.3 and the releases before 3.2 still use the cluster for sharing tags.
        let isIgnored = file.isBefore(3, 4) == false
        guard file.shares("presence"), file.federationMode == "disabled", isIgnored || file.isBefore(3, 4) == nil else {
            return []
        }
        return [
            SettingsFault(
                severity: isIgnored ? .warning : .notice, capability: SharedData.presence,
                text: "presence has a cluster_id, but no cluster_federation_mode",
                effect:
                    "From 3.4 on, the module then ignores its cluster: it shares no states, and follows no sharing tag.",
                remedy: "Set cluster_federation_mode to full-sharing or on-demand-sharing.")
        ]
    }
}
