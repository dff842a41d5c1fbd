import BINHealing
import BINProvisioning
import Testing

@Suite struct HealSettingsTests {
    private func read(_ text: String) throws(ProvisioningError) -> HealSettings {
        try Provisioning(yaml: Array(text.utf8)).heal
    }

    @Test(arguments: [
        ("on", HealSettings.Mode.on), ("true", .on), ("Yes", .on), ("off", .off), ("", .off), ("Report", .report),
        ("{mode: report}", .report), ("{mode: }", .report), ("{removal-limit: 20}", .report), ("{mode: on}", .on),
    ])
    func `the mode has several spellings`(text: String, mode: HealSettings.Mode) throws {
        let settings = try read("heal: \(text)")
        #expect(settings.mode == mode && settings.removalLimit == 20)
    }

    @Test(
        arguments: [
            ("on", nil), ("{restore: }", nil), ("{restore: None}", RestoreScope.none),
            ("{restore: contacts}", .contacts),
            ("{restore: 'all'}", .all),
        ] as [(String, RestoreScope?)])
    func `restore stays unset unless the file names a value`(text: String, scope: RestoreScope?) throws {
        #expect(try read("heal: \(text)").restore == scope)
    }

    @Test(arguments: [
        ("on", RecordVersion.Kind.allCases), ("{kinds: }", RecordVersion.Kind.allCases), ("{kinds: []}", []),
        ("{kinds: [Calls, contacts, dialogs]}", [.contact, .dialog]), ("{kinds: [cache]}", [.cache]),
    ])
    func `all kinds heal unless the file lists some`(text: String, kinds: [RecordVersion.Kind]) throws {
        #expect(try read("heal: \(text)").kinds == kinds)
    }

    @Test(arguments: [
        ("{kinds: [presence]}", "contacts, dialogs, gateways and cache"), ("maybe", "on, off or report"),
        ("{removal-limit: 101}", "100"), ("{mod: on}", "'mode'"),
        ("{matching-mode: 2}", "1"), ("{restore: calls}", "none, contacts or all"),
    ])
    func `a mistake is named`(text: String, words: String) {
        let error = #expect(throws: ProvisioningError.self) { try read("heal: \(text)") }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }
}
