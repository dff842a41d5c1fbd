import AgentProtocol
import BINHealing
import BINProvisioning
import ManagementProtocol
import ServerFacts
import Testing

@testable import BINAgent

/// The default of `restore`, from the text of a configuration to the line of `agent check`.
struct RestoreStepTests {
    private func server(_ head: String = "", route: String = #"save("location");"#, module: String = "registrar")
        -> ServerExamination
    {
        let text = """
            socket=udp:192.0.2.1:5060
            loadmodule "usrloc.so"
            modparam("usrloc", "working_mode_preset", "full-sharing-cluster")
            loadmodule "\(module).so"
            \(head)
            route { \(route) }
            """
        var examination = ServerExamination()
        examination.settings = ScriptReader.settings(in: Array(text.utf8), at: "opensips.cfg", preprocessor: .none) {
            (_, _) throws(ScriptReader.Unreadable) in throw .init("permission denied")
        }
        return examination
    }

    private func step(_ server: ServerExamination?, restore: RestoreScope? = nil, mode: HealSettings.Mode = .on)
        -> AgentSteps.Step
    {
        var heal = HealSettings()
        (heal.mode, heal.restore) = (mode, restore)
        return AgentSteps.restore(heal, of: heal.kinds, beside: server)
    }

    @Test(arguments: [
        ("", ServerTraits.Registrar.plain), (#", "", "$tu""#, .plain), (#", , "$tu""#, .plain),
        (#", "fp0E3600""#, .plain),
        (#", "only-request-contacts, force-registration, max-expires=60""#, .plain), (#", "c0""#, .plain),
        (#", "max-contacts=0, min-expires=30""#, .plain), (#", "fc1""#, .limited), (#", "c010M<pn-prid>""#, .limited),
        (#", "max-contacts=1""#, .limited), (#", "no-reply, max-contacts = 20""#, .limited),
        (", $var(flags)", .unknown), (#", "c$avp(limit)""#, .unknown), (#", "max-contacts=$var(n)""#, .unknown),
    ])
    func `the flags of each save decide`(arguments: String, registrar: ServerTraits.Registrar) {
        let server = server(route: #"save("location"\#(arguments)); save("location");"#)
        #expect(ServerTraits(server).registrar == registrar)
        #expect(step(server).isActive == (registrar == .plain))
    }

    @Test func `the step names the reason, and an explicit setting overrules it`() {
        var changed = server()
        changed.settings?.isNewer = true
        changed.syncReports["usrloc-contact-repl"] = "Sync requested"
        var unread = changed
        unread.settings = nil
        var partlyRead = server(#"include_file "site.cfg""#)
        partlyRead.syncReports = changed.syncReports
        let cases = [
            (server(#"modparam("registrar", "max_contacts", 2)"#), "limits the contacts"),
            (server(route: #"save("location", $var(flags));"#), "are not constant"),
            (server(route: #"include_file "register.cfg""#), "permission denied"), (partlyRead, "permission denied"),
            (server(route: #"mid_registrar_save("location");"#, module: "mid_registrar"), "uses mid_registrar"),
            (server(route: "exit;", module: "tm"), "does not load registrar"),
            (changed, "has changed since"), (unread, "file is unknown"),
        ]
        for (server, reason) in cases {
            #expect(ServerTraits(server).registrar.defaultRestore == .none)
            #expect(!step(server).isActive && step(server).state.contains(reason), "\(step(server).state)")
            #expect(step(server, restore: .contacts).isActive && step(server, restore: .all).isActive)
        }
    }

    @Test func `a plain server gets its contacts unless a setting prevents it`() {
        let plain = server(#"modparam("registrar", "max_contacts", 0)"#)
        #expect(step(plain).isActive && ServerTraits(plain).registrar.defaultRestore == .contacts)
        #expect(step(plain, restore: RestoreScope.none).state.hasSuffix("'restore' is none"))
        #expect(!step(plain, mode: .report).isActive && !step(nil).isActive)
        let stored = server(#"modparam("usrloc", "working_mode_preset", "single-instance-sql-write-back")"#)
        #expect(!step(stored).isActive && step(stored).state.hasSuffix("from SQL"))
    }
}
