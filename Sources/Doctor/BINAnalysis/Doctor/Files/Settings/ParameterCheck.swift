import BINMessages
import Phrases
import ServerFacts

/// Finds the parameters that do not take effect: those that the release lacks, and those that another one overrules.
struct ParameterCheck: SettingsCheck {
    let cluster: ObservedCluster

    var findings: [Finding] { findings { (runs($0) ? [] : refused(in: $0)) + overruled(in: $0) } }

    private func refused(in file: ServerSettings) -> [SettingsFault] {
        let uses = file.doubtfulParameters
        guard !uses.isEmpty, let release = file.release ?? Self.likeliestRelease(of: uses) else { return [] }
        return uses.filter { !$0.isAccepted(by: release) }.map { use in
            let (text, remedy) = Self.explain(use, in: release, isCertain: file.release != nil)
            var fault = SettingsFault.refusal(text, remedy)
            // A release that is newer than the table may have added the parameter.
            if !release.isKnown || release.isInDevelopment {
                fault.severity = .notice
                fault.effect = "None if \(release) has added it. " + fault.effect
            }
            return fault
        }
    }

    /// Returns the newest release that accepts most of the parameters.
    private static func likeliestRelease(of uses: [ModuleParameter.Use]) -> Release? {
        var best: (release: Release, count: Int)?
        for release in Release.known.reversed() where release <= .newest && best?.count != uses.count {
            let count = uses.count { $0.isAccepted(by: release) }
            if count > best?.count ?? -1 { best = (release, count) }
        }
        return best?.release
    }

    private static func explain(_ use: ModuleParameter.Use, in release: Release, isCertain: Bool) -> (String, String) {
        let present = ModuleParameter.all(of: use.module, in: release)
        if present.contains(where: { $0.name == use.name }) {
            return use.type == .text
                ? ("\(use.name) of \(use.module) has a text, but takes a number", "Write the number without quotes.")
                : ("\(use.name) of \(use.module) has a number, but takes a text", "Write the value in quotes.")
        }
        let key = "\(use.module).\(use.name)"
        let others = ModuleParameter.named(key)
        let place = others.isEmpty ? "" : " in \(release)" + (isCertain ? "" : ", which fits the other parameters best")
        let text = "\(use.module) has no parameter \(use.name)\(place)"
        if let first = others.compactMap(\.firstRelease).first(where: { $0 > release }) ?? others.first?.lastRelease,
            others.first?.successor == nil
        {
            let former = present.filter { $0.successor == key }.map(\.name)
            guard former.isEmpty else { return (text, "Write \(former.listed), as that release calls it.") }
            return (
                text, first > release ? "Remove it: it exists from \(first) on." : "Remove it: that release lacks it."
            )
        }
        if let successor = others.first?.successor.flatMap({ ModuleParameter.named($0).first }) {
            let module = successor.module == use.module ? "" : " of \(successor.module)"
            return (text, "Its successor is \(successor.name)\(module). Check which value that takes.")
        }
        let owners = ModuleParameter.byModule.keys.sorted().filter { module in
            ModuleParameter.all(of: module, in: release).contains { $0.name == use.name }
        }
        let nearest = use.name.lowercased().closest(in: present.map(\.name)).map { " The nearest name is \($0)." }
        return (
            text,
            "Correct or remove it.\(nearest ?? "")"
                + (owners.isEmpty ? "" : " It exists in \(owners.listed(atMost: 3)).")
        )
    }

    private func overruled(in file: ServerSettings) -> [SettingsFault] {
        let preset = file.presetValues
        guard !preset.isEmpty else {
            guard file.value("usrloc.working_mode_preset") == "",
                file.storage("usrloc.sql_write_mode", default: "none") ?? "none" != "none",
                file.word("usrloc.restart_persistency") ?? "load-from-sql" != "load-from-sql"
            else { return [] }
            return [
                SettingsFault(
                    severity: .warning, capability: CapabilityName.contacts,
                    text: "usrloc ignores its sql_write_mode, because its restart_persistency is not load-from-sql",
                    effect: "No phone is written to SQL.",
                    remedy: "Remove sql_write_mode, or set restart_persistency to load-from-sql.")
            ]
        }
        let names = preset.keys.sorted().filter { name in
            file.values["usrloc.\(name)"] != nil && file.storage("usrloc.\(name)") ?? preset[name] != preset[name]
        }
        guard !names.isEmpty else { return [] }
        let source = file.value("usrloc.working_mode_preset") == "" ? "db_mode" : "working_mode_preset"
        return [
            SettingsFault(
                severity: .warning, capability: CapabilityName.contacts,
                text: "the \(source) of usrloc overrules its \(names.listed)",
                effect:
                    "Without a message, the server uses \(names.map { "\($0) \(preset[$0] ?? "")" }.listed) instead.",
                remedy:
                    "Remove \(names.listed). Or remove \(source), and set cluster_mode, restart_persistency and sql_write_mode."
            )
        ]
    }
}
