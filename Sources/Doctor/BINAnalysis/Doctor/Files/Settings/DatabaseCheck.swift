import BINMessages
import ServerFacts

/// Finds servers that replicate their records, and also write them to one table of SQL.
struct DatabaseCheck: SettingsCheck {
    let cluster: ObservedCluster

    var findings: [Finding] { findings { phones(of: $0) + calls(of: $0) + entities(of: $0) + presence(of: $0) } }

    /// Returns whether a server and another one write replicated records to the same table.
    /// - Parameter table: returns the table within the database; nil if the server writes no such records.
    private func collides(_ file: ServerSettings, _ module: String, table: (ServerSettings) -> String?) -> Bool {
        func place(_ file: ServerSettings) -> [String]? {
            guard file.shares(module), let database = file.remoteDatabase(of: module) else { return nil }
            return table(file).map { [database, $0] }
        }
        guard let own = place(file) else { return false }
        return files.contains { $0 != file && place($0) == own }
    }

    private func phones(of file: ServerSettings) -> [SettingsFault] {
        let writes = collides(file, "usrloc") { file in
            let isWritten = file.presetValues.isEmpty && file.word("usrloc.restart_persistency") == "load-from-sql"
            return isWritten && file.locationMode == "full-sharing" ? "" : nil
        }
        guard writes, file.storage("usrloc.skip_replicated_db_ops", default: "0") == "0" else { return [] }
        return [
            SettingsFault(
                severity: .warning, capability: CapabilityName.contacts,
                text: "usrloc also writes the phones of other nodes to the SQL table that they share",
                effect: "The second insert of each phone fails, and the server repeats it with each run of its timer.",
                remedy: "Let each node write only its own phones, or give each node a database of its own:",
                commands: [SettingsFault.line("usrloc", "skip_replicated_db_ops", "1")])
        ]
    }

    private func calls(of file: ServerSettings) -> [SettingsFault] {
        let writes = collides(file, "dialog") { file in
            let isReplicated = file.number("dialog.dialog_replication_cluster", default: 0) ?? 0 > 0
            return isReplicated && ["1", "2", "3"].contains(file.storage("dialog.db_mode"))
                ? file.storage("dialog.table_name", default: "dialog") : nil
        }
        guard writes else { return [] }
        // In the other modes, a backup writes a call only when it handles it, or when it stops.
        return [
            SettingsFault(
                severity: file.storage("dialog.db_mode") == "2" ? .warning : .notice,
                capability: CapabilityName.dialogs,
                text: "dialog replicates its calls, and writes them to the same SQL table as another node",
                effect: "The second insert of a call fails, and a node can delete the rows of the other one.",
                remedy: "Give each node a table_name or a database of its own, or set db_mode of dialog to 0.")
        ]
    }

    private func presence(of file: ServerSettings) -> [SettingsFault] {
        let writes = collides(file, "presence") { file in
            let storesAll = file.word("presence.cluster_federation_mode") == "full-sharing"
            return storesAll && file.tag(of: "presence") == ""
                ? file.storage("presence.presentity_table", default: "presentity") : nil
        }
        guard writes else { return [] }
        return [
            SettingsFault(
                severity: .warning, capability: SharedData.presence,
                text:
                    "presence has no cluster_be_active_shtag, and writes the states of another node to their common SQL table",
                effect: "The second insert of each state fails as a duplicate row.",
                remedy: "Let only the owner of a sharing tag take part, or give each node a database of its own:",
                commands: [SettingsFault.line("presence", "cluster_be_active_shtag", "vip")])
        ]
    }

    private func entities(of file: ServerSettings) -> [SettingsFault] {
        let writes = collides(file, "b2b_entities") {
            ["1", "2"].contains($0.storage("b2b_entities.db_mode", default: "2")) ? "" : nil
        }
        guard writes else { return [] }
        return [
            SettingsFault(
                severity: .warning, capability: SharedData.b2bua,
                text: "b2b_entities replicates its calls, and writes them to the same SQL table as another node",
                effect: "The second insert of each call fails.",
                remedy: "Give each node a database of its own, or set db_mode of b2b_entities and b2b_logic to 0.")
        ]
    }
}
