import ServerFacts

extension StartCheck {
    /// Returns the modules whose mode needs an SQL database that the file does not name.
    func databases(in file: ServerSettings) -> [SettingsFault] {
        guard file.storage(ServerSettings.defaultDatabase) == "" else { return [] }
        let persistency = file.presetValues["restart_persistency"] ?? file.word("usrloc.restart_persistency")
        let needs = [
            ("usrloc", persistency == "load-from-sql" || file.locationMode == "sql-only"),
            ("dialog", ["1", "2", "3"].contains(file.storage("dialog.db_mode", default: "0"))),
        ]
        return needs.filter { module, usesSQL in usesSQL && file.loads(module) && file.storage("\(module).db_url") == ""
        }
        .map { module, _ in
            SettingsFault.refusal(
                "the mode of \(module) needs an SQL database, but it has no db_url",
                "Set db_url of \(module), or db_default_url.")
        }
    }
}
