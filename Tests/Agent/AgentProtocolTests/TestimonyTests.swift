import AgentProtocol
import BINHealing
import BINMessages
import ManagementProtocol
import ServerFacts
import Testing

@Suite struct TestimonyTests {
    private func sent(_ content: AgentMessage.Content) throws -> AgentMessage.Content {
        try AgentMessage(decoding: AgentMessage(content, number: 1, node: 2).encoded()).content
    }

    @Test func `a page keeps its testimony, and a time out of range is refused`() throws {
        var check = SnapshotCheck()
        check.time = 5
        check.needed = 4
        check.lacks = [2: 1...3]
        var page = LedgerPage(release: Release(3, 6, 8))
        page.testimony.gaps = LogGaps(latest: 4, blind: 2)
        page.testimony.checks = [.dialog: check]
        page.testimony.tenures = ["vip": 6...7]
        page.testimony.hasAddresses = false
        page.testimony.outage = 8...9
        page.testimony.answers = true
        page.testimony.obeys = true
        page.testimony.disabled = [1...2, 4...6]
        page.answers = [7: true, 8: false]
        page.link.isDisabled = true
        var request = LedgerRequest(reader: 2)
        request.claims = [1, 10, 3]
        #expect(try sent(.askLedger(request)) == .askLedger(request))
        #expect(try sent(.ledger(page)) == .ledger(page))
        page.testimony.serverAge = .max
        #expect(throws: AgentFault.malformed) { try sent(.ledger(page)) }
    }

    @Test(arguments: [[], [1], [44_000, 43_999, 65_535, 7]])
    func `a snapshot arrives whole in parts`(lengths: [Int]) throws {
        let packets = SyncPackets(lengths.map { (0..<$0).map(UInt8.init(truncatingIfNeeded:)) })
        var request = SnapshotRequest(ticket: 3, kinds: [.contact, .gateway])
        var received: SyncPackets = []
        while case .askSnapshot(let asked) = try sent(.askSnapshot(request)), asked == request,
            case .snapshot(let part) = try sent(.snapshot(asked.part(of: packets))), request.take(part, into: &received)
        {}
        #expect(received.elementsEqual(packets))
    }

    @Test(arguments: [
        ("restart_persistency", "Load-From-SQL", true), ("restart_persistency", "sync-from-cluster", false),
        ("working_mode_preset", "full-sharing-cluster", false),
    ])
    func `the configuration tells where contacts come from`(name: String, value: String, loads: Bool) {
        var examination = ServerExamination()
        examination.settings = ServerSettings(file: "opensips.cfg")
        examination.settings?.add(value, to: "usrloc.\(name)")
        let traits = ServerTraits(examination)
        #expect(traits.loadsContacts == loads && traits.pingedContacts == .none && traits.keepsTwins == false)
    }

    @Test(arguments: ["", "Sync requested"])
    func `without a configuration, only a server that has asked for a sync counts as having no SQL`(report: String) {
        var examination = ServerExamination()
        examination.syncReports[CapabilityName.contacts] = report
        let traits = ServerTraits(examination)
        #expect(traits.loadsContacts == report.isEmpty && traits.pingedContacts == .anyFlagged)
    }
}
