import AgentProtocol
import BINHealing
import BINProvisioning
import ManagementProtocol
import ServerFacts

extension AgentSteps {
    /// Returns the step that says what returns after a restart of all servers.
    /// - Parameter kinds: the kinds of records that the agent heals.
    static func restore(_ heal: HealSettings, of kinds: [RecordVersion.Kind], beside server: ServerExamination?) -> Step
    {
        func nothing(_ reason: String) -> Step {
            Step(
                name: "restore", isActive: false,
                state: "nothing returns after a restart of all servers, because \(reason)")
        }
        func returning(_ records: String) -> Step {
            let state = "\(records) \(heal.mode == .on ? "return" : "would return") after a restart of all servers"
            return Step(
                name: "restore", isActive: heal.mode == .on, state: state + (heal.mode == .on ? "" : " with 'heal: on'")
            )
        }
        let traits = server.map(ServerTraits.init) ?? ServerTraits()
        switch heal.restore {
        case .none?: return nothing("'restore' is none")
        case .all?:
            let records = [(RecordVersion.Kind.contact, "contacts"), (.dialog, "calls")].filter { kinds.contains($0.0) }
            guard !records.isEmpty else { return nothing("the agent heals neither contacts nor calls") }
            return returning(records.map(\.1).joined(separator: " and "))
        case .contacts?, nil: break
        }
        guard kinds.contains(.contact), !traits.isFederated else { return nothing("the agent does not heal contacts") }
        if traits.loadsContacts == true {
            return Step(
                name: "restore", isActive: false, state: "not needed, because the server loads its contacts from SQL")
        }
        if heal.restore == nil, let reason = objection(of: traits.registrar, server) {
            return nothing("'restore' is not set, and \(reason)")
        }
        return traits.loadsContacts == nil
            ? nothing("the server has not told whether it loads its contacts from SQL")
            : returning("contacts that need no open connection")
    }

    /// Returns why a registrar gets no contacts by default, as a phrase after "because"; nil if it gets them.
    private static func objection(of registrar: ServerTraits.Registrar, _ server: ServerExamination?) -> String? {
        switch registrar {
        case .plain: return nil
        case .limited: return "the server limits the contacts of an AoR"
        case .midRegistrar: return "the server uses mid_registrar"
        case .absent: return "the server does not load registrar"
        case .unknown:
            guard let server else { return "the server has not answered" }
            guard let settings = server.settings else { return server.settingsObstacle }
            return settings.obstacle ?? "the flags of save() are not constant, and may limit the contacts of an AoR"
        }
    }
}
