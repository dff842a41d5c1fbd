import BINProvisioning
import BINWire
import Foundation
import TestSupport
import Testing

@Suite struct AgentSetupTests {
    private func settings(_ text: String) throws -> Provisioning { try Provisioning(yaml: Array(text.utf8)) }

    private func setup(address: String = "10.0.0.100/24") -> AgentSetup {
        var setup = AgentSetup()
        setup.tag = .init("vip", in: 1, preference: [1, 2], address: TagAddress(address, on: "eth0"))
        setup.witness = (3, "2001:db8::3")
        setup.addsToken = true
        return setup
    }

    @Test(arguments: [
        "", "# only a comment", "cluster: 1\r\n# a note\r\n", "\u{FEFF}---\ncluster: 1",
        "agent:\n#  http: 5580\nmirror: a.db\n",
        "agent:\n    groups:\n    - a\n# a note\nheal: on\n", "  cluster: 1\n  agent:\n    http: 5590\n",
    ])
    func `a set-up keeps all lines, and changes nothing the second time`(former: String) throws {
        var text = try ConfigurationText(Array(former.utf8))
        try setup().apply(to: &text)
        let result = try text.settings
        #expect(result.agent.opensReads && result.heal.mode == (former.contains("heal") ? .on : .report))
        #expect(result.failover.common.tags.first?.address?.description == "10.0.0.100/24" && result.failover.names(3))
        #expect(text.changes.allSatisfy { $0.hasPrefix("+") })
        var again = try ConfigurationText(text.bytes)
        try setup().apply(to: &again)
        #expect(again.changes.isEmpty)
        try setup(address: "10.0.0.101").apply(to: &again)
        #expect(try again.settings.failover.common.tags.map { $0.address?.description } == ["10.0.0.101/32"])
    }

    @Test(arguments: [#"{"cluster": 1}"#, "agent: {http: 5590}", "tags: [{name: other, preference: [1]}]"])
    func `a file that cannot be extended is left to the operator`(former: String) throws {
        var text = try ConfigurationText(Array(former.utf8))
        let error = #expect(throws: ProvisioningError.self) { try setup().apply(to: &text) }
        #expect(error?.description.contains("by hand") == true)
    }

    @Test(arguments: [
        (
            "cluster: 1\n#agent:\n#  http: 5580\n  row: none\n",
            "line 4: the line belongs below 'agent:', which is a comment: remove the # in line 2"
        ),
        ("cluster: 1\nrow: none\n", "line 2: the key 'row' belongs below 'agent:'"),
        (
            "tags:\n - {name: a, preference: [1]}\n - {name: b, preference: [1, 1]}",
            "line 3: the preference of the tag b"
        ),
        (
            "tags:\n - name: a\n   preference: [1]\n   address: 10.0.0.1",
            "line 4: a tag needs both address and interface"
        ),
        (
            "tags: [{name: a, preference: [1], address: 10.0.0.1/33, interface: eth0}]",
            "line 1: address needs a floating"
        ),
        ("notify: on", "line 1: notify needs a command"),
        ("notify: {command: a, severity: high}", "line 1: severity needs"),
    ])
    func `a mistake has its line and its cause`(text: String, start: String) {
        let error = #expect(throws: ProvisioningError.self) { try settings(text) }
        #expect(error?.description.hasPrefix(start) == true, "\(String(describing: error))")
    }

    @Test func `only a change of meaning counts, and each is reloadable or needs a restart`() throws {
        func changes(_ old: String, _ new: String) throws -> [[String]] {
            let (live, restart) = try settings(old).agentSettings(plan: nil).changes(
                to: settings(new).agentSettings(plan: nil))
            return [live, restart]
        }
        #expect(try changes("heal: on", "heal: {mode: yes}\nrelease: 3.6\nagent: {http: 5580}") == [[], []])
        #expect(try changes("heal: report", "heal: on\nnotify: a") == [["heal.mode", "notify"], []])
        #expect(
            try changes("mi: http://a:b@c/mi", "mi: http://a:x@c/mi\nheal: on") == [["heal.mode"], ["heal", "mi"]])
        #expect(
            try changes("tags: [{name: a, preference: [1]}]", "tags: [{name: a, preference: [1], ended: b}]") == [
                [], ["tags"],
            ])
    }

    @Test func `the specimen of a run has its settings, although their file is gone`() throws {
        let bytes = [UInt8](
            try Data(contentsOf: URL(fileURLWithPath: Repository.path("Tests/Released/stored/running.json"))))
        var record = try #require(RunRecord(bytes: bytes))
        #expect(record.bytes == bytes)
        #expect(try record.file(at: record.arguments[1]).read(cluster: nil, node: nil, release: nil).failover.names(1))
        #expect(RunRecord(bytes: bytes.dropLast(4)) == nil)
    }
}
