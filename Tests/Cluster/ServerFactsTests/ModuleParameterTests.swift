import BINMessages
import ServerFacts
import Testing

@Suite struct ModuleParameterTests {
    private let all = ModuleParameter.byModule.values.joined()

    @Test func `each parameter has releases, and each successor exists`() {
        #expect(all.count > 500)
        #expect(all.filter { $0.firstRelease?.isKnown != true || $0.lastRelease?.isKnown != true }.map(\.key) == [])
        #expect(all.compactMap(\.successor).filter { ModuleParameter.named($0).isEmpty } == [])
    }

    @Test func `a parameter has one type in each release`() {
        for module in ModuleParameter.byModule.keys {
            for release in Release.known {
                let names = ModuleParameter.all(of: module, in: release).map(\.name)
                #expect(Set(names).count == names.count, "\(module) in \(release)")
            }
        }
    }

    @Test(arguments: [
        ("mysql://sip:hush@db.example.org:3306/sip?tls=1", "db.example.org:3306/sip"),
        ("postgres://sip:hush/x@db/sip", "db/sip"), ("mysql://sip:hush@localhost/sip", nil),
        ("sqlite:///var/hush.db", nil), ("mysql://db/sip?password=a@hush/b", nil), ("sip:hush@db/sip", nil),
    ])
    func `the settings keep the place of a database, and never its login`(url: String, place: String?) {
        let settings = read("loadmodule 'dialog.so'\nmodparam('dialog', 'db_url', '\(url)')")
        #expect(settings.remoteDatabase(of: "dialog") == place)
        #expect(!"\(settings)".contains("hush"))
    }
}
