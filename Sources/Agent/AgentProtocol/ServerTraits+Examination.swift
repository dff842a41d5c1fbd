package import BINHealing
import BINMessages
package import ManagementProtocol
import ServerFacts

extension ServerTraits {
    package init(_ examination: ServerExamination) {
        self.init()
        // A server that loads its contacts from SQL asks for no sync when it starts (MI-17).
        loadsContacts = examination.syncReports[CapabilityName.contacts]?.isEmpty
        guard let settings = examination.settings, !settings.isNewer else { return }
        registrar = Registrar(settings)
        isFederated = settings.locationMode?.hasPrefix("federation") == true
        keepsTwins = settings.value("usrloc.matching_mode", default: "0").map { $0 == "1" }
        pingedContacts =
            settings.value("nathelper.remove_on_timeout_bflag").map { $0.isEmpty ? .none : .flagged($0) } ?? .anyFlagged
        // A preset overrides the single parameters.
        guard let preset = settings.value("usrloc.working_mode_preset"),
            let source = preset.isEmpty ? settings.value("usrloc.restart_persistency") : preset, !source.isEmpty
        else { return }
        loadsContacts = source.lowercased().split(separator: "-").contains("sql")
    }
}

extension ServerTraits.Registrar {
    fileprivate init(_ settings: ServerSettings) {
        if settings.loads("mid_registrar") {
            self = .midRegistrar
        } else if settings.limitsContacts == true {
            self = .limited
        } else if settings.limitsContacts == nil || settings.all(ServerSettings.modules) == nil {
            self = .unknown
        } else {
            self = settings.loads("registrar") ? .plain : .absent
        }
    }
}
