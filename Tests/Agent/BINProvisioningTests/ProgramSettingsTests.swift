import BINGossip
import BINMessages
import BINProvisioning
import Testing

@Suite struct ProgramSettingsTests {
    private func read(_ text: String) throws(ProvisioningError) -> ProgramSettings {
        try Provisioning(yaml: Array(text.utf8)).programs
    }

    @Test func `programs may only read by default`() throws {
        for text in ["heal: on", "programs:"] { #expect(try read(text) == ProgramSettings()) }
        let settings = try read("programs: {publish: yes, history: 2, leases: [{name: billing, nodes: [3, 1]}]}")
        #expect(settings.publishes && settings.history == 2 << 20)
        #expect(settings.leases.map { "\($0.name) \($0.preferred) \($0.policy)" } == ["lease:billing [1, 3] quorum"])
    }

    @Test(arguments: [
        ("{publsh: true}", "'publish'"), ("{leases: [{name: a}]}", "its nodes"), ("{history: 0}", "65536"),
        ("{leases: [{name: a, nodes: [1]}, {name: a, nodes: [2]}]}", "a name of its own"),
    ])
    func `a mistake is named`(text: String, words: String) {
        let error = #expect(throws: ProvisioningError.self) { try read("programs: \(text)") }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }
}
