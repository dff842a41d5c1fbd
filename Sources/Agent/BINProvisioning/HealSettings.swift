package import BINHealing

/// The key `heal` of a configuration file.
package struct HealSettings: Hashable, Sendable {
    package enum Mode: Sendable {
        case off
        /// The agent shows what it would write.
        case report
        case on
    }

    package var mode = Mode.off
    /// The share of the records of one kind that repairs may remove within ten minutes, in percent.
    package var removalLimit: Int32 = 20

    /// The records that return after a restart of all servers; nil if the configuration of the server decides.
    package var restore: RestoreScope?

    /// The kinds of records to heal. The others are only compared.
    package var kinds = RecordVersion.Kind.allCases

    /// The ids of the members that change no records, such as mirrors. They need no agent.
    package var readers: [Int32] = []

    /// The `matching_mode` of the server's usrloc; nil if the agent must find it out.
    package var matchingMode: Int32?

    package init() {}

    init(_ item: YAMLValue) throws(ProvisioningError) {
        guard item.word == nil, !item.isNull else {
            mode = try Self.mode(item)
            return
        }
        mode = .report
        try item.forEach(HealKey.self, of: "heal") { (key, value) throws(ProvisioningError) in
            switch key {
            case .mode: mode = value.isNull ? .report : try Self.mode(value)
            case .kinds where value.isNull: break
            case .kinds:
                let named = try value.list(Self.kind)
                kinds = RecordVersion.Kind.allCases.filter(named.contains)
            case .readers:
                readers = try value.list { (item) throws(ProvisioningError) in try item.number(1...Int32.max) }
            case .restore where value.isNull: break
            case .restore:
                guard let scope = value.word.flatMap({ RestoreScope(rawValue: $0.lowercased()) }) else {
                    throw value.error("restore needs none, contacts or all")
                }
                restore = scope
            case .matchingMode: matchingMode = try value.number(0...1)
            case .removalLimit: removalLimit = try value.number(0...100)
            }
        }
    }

    private static func kind(_ value: YAMLValue) throws(ProvisioningError) -> RecordVersion.Kind {
        switch value.word?.lowercased() {
        case "contacts"?, "contact"?: .contact
        case "dialogs"?, "dialog"?, "calls"?: .dialog
        case "gateways"?, "gateway"?: .gateway
        case "cache"?: .cache
        default: throw value.error("kinds needs a list of contacts, dialogs, gateways and cache")
        }
    }

    private static func mode(_ value: YAMLValue) throws(ProvisioningError) -> Mode {
        if value.isNull { return .off }
        if value.word?.lowercased() == "report" { return .report }
        guard let isOn = try? value.flag() else { throw value.error("heal needs on, off or report") }
        return isOn ? .on : .off
    }
}
