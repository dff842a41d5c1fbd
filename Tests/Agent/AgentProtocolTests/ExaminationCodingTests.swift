import BINFormats
import BINWire
import ManagementProtocol
import ServerFacts
import Testing

@testable import AgentProtocol

@Suite struct ExaminationCodingTests {
    @Test func `a report carries an examination, with long lists folded and without secrets`() throws {
        var (report, examination, settings) = (HostReport(), ServerExamination(), ServerSettings(file: "a.cfg"))
        var (short, long) = (ListReading(), ListReading())
        short.rows = ["g1": "Active"]
        long.rows = Dictionary(uniqueKeysWithValues: (0..<20_000).map { ("gateway \($0)", "Active") })
        settings.add("1", to: "usrloc.use_domain")
        settings.add("hush", to: "registrar.gruu_secret")
        settings.addGap("a route is missing", hiding: ["script"])
        (examination.lists, examination.settings, examination.memory) = (
            ["short": short, "long": long], settings, .init(total: 9, free: 3)
        )
        (report.examination, report.reached) = (examination, [2, 3])
        report.examination?.sockets = ["udp:[2001:db8::1]:5060"]
        report.examination?.holdings = .init(contacts: 8, dialogs: 2)
        report.examination?.load = WorkerLoad(
            saturated: ["TCP"], waitingBytes: 5, waiting: ["udp:[::1]:5060": 5], messages: 1 << 40)
        report.addresses = [IPAddress(192, 0, 2, 50): .missing, IPAddress(ipv6High: 1, low: 1): .announced]
        let bytes = try AgentMessage(.report(report), number: 1, node: 1).encoded()
        #expect(try !String(decoding: DeflatedMessage.inflate(bytes), as: UTF8.self).contains("hush"))
        report.examination?.lists["long"] = long.folded
        report.examination?.settings = settings.withoutSecrets
        #expect(try AgentMessage(decoding: bytes).content == .report(report))
    }
}
