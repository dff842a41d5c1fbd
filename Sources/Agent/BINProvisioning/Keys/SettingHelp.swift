/// A key of the configuration file. Each one has its line in the manual.
protocol SettingKey: RawRepresentable<String>, CaseIterable {
    var help: SettingHelp { get }
}

/// The description of one setting, in Markdown.
package struct SettingHelp {
    package let meaning: String
    /// Empty if the setting is unset by default.
    package let defaultValue: String

    init(_ meaning: String, default defaultValue: String = "") {
        self.meaning = meaning
        self.defaultValue = defaultValue
    }

    package typealias Section = (name: String, keys: [(name: String, help: SettingHelp)])

    /// The keys at the top of the file, whose section has an empty name, and then those below them.
    package static var sections: [Section] {
        func section<Key: SettingKey>(_ name: String, _: Key.Type) -> Section {
            (name, Key.allCases.map { ($0.rawValue, $0.help) })
        }
        return [
            section("", FileKey.self), section("heal", HealKey.self), section("tags", TagKey.self),
            section("failover", FailoverKey.self), section("state", StateKey.self),
            section("programs", ProgramKey.self), section("notify", NotifyKey.self), section("agent", AgentKey.self),
        ]
    }
}
