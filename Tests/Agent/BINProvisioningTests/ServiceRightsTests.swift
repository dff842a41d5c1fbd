import BINProvisioning
import Testing

@Suite struct ServiceRightsTests {
    private func rights(replies: String = "/tmp", _ modes: [String: UInt32], group: String? = "opensips")
        -> ServiceRights
    {
        let needs: [ServiceRights.Need] = [
            .requests("/run/opensips/fifo"), .replies(replies), .configuration("/etc/opensips/opensips.cfg"),
        ]
        return ServiceRights(needs) { .init(mode: modes[$0] ?? 0o777, group: group) }
    }

    @Test func `files that are open to all need nothing`() {
        let rights = rights(["/run/opensips": 0o775, "/run/opensips/fifo": 0o666, "/etc/opensips/opensips.cfg": 0o644])
        #expect(rights.settings.isEmpty && rights.remedies.isEmpty)
    }

    @Test(
        arguments: [("/etc/opensips", 0o750), ("/etc/opensips/opensips.cfg", 0o640), ("/run/opensips/fifo", 0o660)]
            as [(String, UInt32)])
    func `the service joins the group that may use a path, unless it is that of root`(path: String, mode: UInt32) {
        #expect(
            rights([path: mode]).settings == ["SupplementaryGroups=opensips"] && rights([path: mode]).remedies.isEmpty)
        let ofRoot = rights([path: mode], group: nil)
        #expect(ofRoot.settings.isEmpty && ofRoot.remedies.map { $0.contains("use \(path):") } == [true])
    }

    @Test func `a folder for replies becomes writable, also after the server has created it anew`() {
        let inRun = rights(replies: "/run/opensips", ["/run/opensips": 0o775])
        #expect(inRun.settings(missingIn: "[Service]\nSupplementaryGroups=opensips\n") == ["ReadWritePaths=-/run"])
        #expect(rights(replies: "/srv/replies", [:]).settings == ["ReadWritePaths=-/srv/replies"])
    }

    @Test(
        arguments: [("/run/opensips/fifo", 0o600, "fifo_mode"), ("/run/opensips", 0o755, "reply_dir")]
            as [(String, UInt32, String)])
    func `a path that only its owner may use has a remedy`(path: String, mode: UInt32, word: String) {
        #expect(rights(replies: "/run/opensips", [path: mode]).remedies.map { $0.contains(word) } == [true])
    }
}
