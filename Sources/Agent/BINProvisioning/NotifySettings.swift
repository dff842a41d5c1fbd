/// The key `notify` of a configuration file: a command that runs when a finding begins or ends, and for events.
package struct NotifySettings: Hashable, Sendable {
    package var command: String
    package var timeout = Duration.seconds(10)
    /// The largest number of runs per minute.
    package var limit = 10
    /// The lowest severity that counts: `notice`, `warning` or `critical`.
    package var severity = "warning"

    /// Returns nil for `off`.
    init?(_ item: YAMLValue) throws(ProvisioningError) {
        guard !item.isNull, (try? item.flag()) != false else { return nil }
        guard let text = (item.isMapping ? item["command"] : item)?.word, !text.isEmpty, (try? item.flag()) == nil
        else {
            throw item.error("notify needs a command, such as /usr/local/bin/page-operator")
        }
        command = text
        guard item.isMapping else { return }
        try item.forEach(NotifyKey.self, of: "notify") { (key, value) throws(ProvisioningError) in
            switch key {
            case .command: break
            case .timeout: timeout = try value.seconds(0.1...300)
            case .perMinute: limit = Int(try value.number(1...600))
            case .severity:
                severity = try value.text().lowercased()
                guard ["notice", "warning", "critical"].contains(severity) else {
                    throw value.error("severity needs notice, warning or critical")
                }
            }
        }
    }
}
