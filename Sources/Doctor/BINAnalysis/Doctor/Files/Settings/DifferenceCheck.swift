import BINMessages
import ServerFacts

/// Finds the settings that must be equal on all servers, and are not.
struct DifferenceCheck: SettingsCheck {
    let cluster: ObservedCluster

    var findings: [Finding] {
        modules(in: files, isAssumed: false) + values(in: files, isAssumed: false) + timers + findings(of: deafModules)
    }

    var likelyFindings: [Finding] {
        func subject(_ finding: Finding) -> Substring {
            finding.summary.split(separator: " in cluster").first?.prefix { $0 != ":" } ?? ""
        }
        let certain = Set(findings.map(subject))
        let written = files.map(\.asWritten)
        return (modules(in: written, isAssumed: true) + values(in: written, isAssumed: true)).filter {
            !certain.contains(subject($0))
        }
    }

    /// Returns the files by their value, the smallest group first. Of two equal groups, the later one comes first.
    private func sides(_ values: [(file: ServerSettings, value: String)]) -> [(value: String, files: [ServerSettings])]
    {
        Dictionary(grouping: values.indices) { values[$0].value }
            .sorted { ($0.value.count, $1.value[0]) < ($1.value.count, $0.value[0]) }
            .map { ($0, $1.map { values[$0].file }) }
    }

    /// Returns the name of a parameter in the release of some files.
    private static func spelling(of parameter: String, _ module: String, in files: [ServerSettings]) -> String {
        guard files.allSatisfy({ $0.isBefore(3, 0) == true }) else { return parameter }
        let release = files.allSatisfy { $0.isBefore(2, 4) == true } ? Release(2, 3, 6) : Release(2, 4, 11)
        let former = ModuleParameter.all(of: module, in: release).first {
            SharedSetting.formerKeys[$0.key] == "\(module).\(parameter)"
        }
        return former?.name ?? parameter
    }

    /// Returns the modules of 2.2 or 2.3 that do not accept the packets which another node sends.
    private func deafModules(in file: ServerSettings) -> [SettingsFault] {
        guard file.isBefore(2, 4) == true else { return [] }
        return SharedData.all.compactMap { data in
            guard
                let key = SharedSetting.acceptKeys.first(where: {
                    $1 == "\(data.module).\(data.clusterParameter ?? "")"
                })?.key,
                file.loads(data.module), file.number(key, default: 0) == 0,
                let id = files.filter({ $0 != file }).compactMap({ $0.cluster(of: data) }).first(where: { $0 > 0 })
            else { return nil }
            let parameter = String(key.dropFirst(data.module.count + 1))
            return SettingsFault(
                severity: data.isVital ? .critical : .warning, capability: data.capability,
                text: "\(data.module) has no \(parameter), so it drops the \(data.noun) of other nodes",
                effect: "There, \(data.loss).", remedy: "Set this, and restart:",
                commands: [SettingsFault.line(data.module, parameter, "\(id)")])
        }
    }

    /// The modules that share their data on some servers, and on others not, or in another cluster.
    private func modules(in files: [ServerSettings], isAssumed: Bool) -> [Finding] {
        SharedData.all.compactMap { data in
            let loading = files.filter { $0.loads(data.module) || $0.shares(data.module) }
            // A placeholder most likely stands for a cluster, and for that of the other nodes.
            let likely = loading.compactMap { $0.cluster(of: data) }.first { $0 > 0 }.map(String.init) ?? "ID"
            let values = loading.compactMap { file -> (ServerSettings, String)? in
                if let id = file.cluster(of: data) { return (file, "\(id)") }
                return isAssumed && file.shares(data.module) ? (file, likely) : nil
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
                && wrong.files.contains { $0.knownSockets.contains(where: \.isAnycast) }
            if data.capability == SharedData.transactions, !isAnycast { return nil }
            return finding(
                .capabilityMissing, data.isVital || isAnycast ? .critical : .warning,
                sides.flatMap { side in
                    side.files.map { ($0, side.value == "0" ? "no \(parameter)" : "\(parameter) \(side.value)") }
                },
                capability: data.capability,
                summary:
                    "The module \(data.module) shares \(data.noun) in cluster \(right.value) on \(names(right.files)), but "
                    + "\(wrong.value == "0" ? "not" : "in cluster \(wrong.value)") on \(names(wrong.files)).",
                effect: "On \(names(wrong.files)), \(data.loss).",
                remedy:
                    "Set this on \(names(wrong.files)), and restart, which loses what this module holds only in the memory there:",
                commands: [
                    SettingsFault.line(
                        data.module, Self.spelling(of: parameter, data.module, in: wrong.files), right.value)
                ])
        }
    }

    /// - Parameter compared: the files of the cluster, in their order, or what they would be under an assumption.
    private func values(in compared: [ServerSettings], isAssumed: Bool) -> [Finding] {
        SharedSetting.all.compactMap { setting in
            let sharing = zip(files, compared).filter {
                isAssumed ? $0.0.mayShare(setting.module) : $0.0.shares(setting.module)
            }
            let sides = sides(setting.values(in: sharing.map(\.1)))
            let namesTag = SharedSetting.tagKeys.contains(setting.key) || setting.key == "usrloc.ha_shtag"
            guard sides.count > 1, !(namesTag && cluster.sites.areSeparate(sides)) else { return nil }
            let shown = sides.enumerated().map { index, side in
                (
                    text: setting.isSecret ? "secret \(index + 1)" : side.value.isEmpty ? "none" : side.value,
                    files: side.files
                )
            }
            let isOpen = sides.count == 2 && sides.contains { $0.value == SharedSetting.byRelease }
            return finding(
                .differentSettings, isOpen ? .notice : setting.isVital ? .critical : .warning,
                shown.flatMap { side in side.files.map { ($0, side.text) } },
                capability: SharedData.all.first { $0.module == setting.module }?.capability,
                summary:
                    "The \(setting.name) differs: \(shown.map { "\($0.text) on \(names($0.files))" }.joined(separator: "; ")).",
                effect: (isOpen ? "None if that default is the same value; --release tells. " : "") + setting.effect,
                remedy: "Use the same value on all nodes, and restart those that change, one after the other."
                    + (setting.isVital
                        ? " Phones and calls from before the change may be unusable until they register or call again."
                        : ""))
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
                .wrongSetting, .warning,
                [(slowest.file, "\(interval) \(slowest.number)"), (shortest.file, "\(expiry) \(shortest.number)")],
                capability: module == "dialog" ? CapabilityName.profiles : CapabilityName.pipes,
                summary:
                    "\(name(slowest.file)) sends the counters of \(module) every \(slowest.number) ms, but \(name(shortest.file)) "
                    + "forgets them after \(shortest.number) s.",
                effect: "The counters expire in between, so limits let too much pass.",
                remedy: "Make the interval shorter than the expiry.")
        }
    }
}
