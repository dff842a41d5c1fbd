import BINFormats
import BINHealing
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import Testing

@testable import AgentProtocol

@Suite struct AgentMessageTests {
    private func decode(_ members: String, version: Int = 1, then rest: String = "") throws -> AgentMessage.Content {
        try AgentMessage(
            decoding: Array(("AGNT{\"version\":\(version),\"number\":7,\"node\":2,\(members)}\n" + rest).utf8)
        )
        .content
    }

    @Test func `the messages of version 1 are read`() throws {
        #expect(try decode(#""type":"ask-report","later":1"#) == .askReport())
        #expect(
            try decode(#""type":"compare","kind":"contact","ranges":[["a000000000000000",1,"ff"]]"#)
                == .compare(.contact, [.init(range: .init(first: 0xA << 60, depth: 1), sum: 255)]))
        #expect(
            try decode(#""type":"compared","ranges":[null,{"records":[["1f","alice"]]}]"#)
                == .compared([.equal, .entries([.init(hash: 31, name: "alice")])]))
        let search = RecordSearch(.dialog, text: "a", after: 16, limit: 5)
        let members = #""type":"search","kind":"dialog","text":"a","user":false,"after":"10","limit":5"#
        #expect(try decode(members + #","bits":true"#) == .search(search))
        var found = FoundRecords()
        (found.packets, found.next, found.isComplete) = ([10, 80], 16, true)
        #expect(try decode(#""type":"found","next":"10","complete":true"#, then: "\nP") == .found(found))
        #expect(try decode(#""type":"ask-changes","reader":3,"next":null"#) == .askChanges(reader: 3, next: nil))
        #expect(try decode(#""type":"ask-changes","reader":3,"wait":900000"#).wait == .seconds(3))
        #expect(try decode(#""type":"ask-changes","reader":3,"wait":-1"#).wait == .zero)
        var page = ChangePage()
        (page.run, page.first, page.now) = (-4, 5, 60)
        page.changes = [.init(time: 50, packet: [97]), .init(time: 51, packet: [98, 99])]
        let changes = #""type":"changes","run":-4,"first":5,"now":60,"more":false,"changes":[[50,1],[51,2]]"#
        #expect(try decode(changes, then: "abc") == .changes(page))
        var (report, listing) = (HostReport(), ClusterListing())
        listing.peers[1] = .init(
            url: BINEndpoint(host: "sip1", port: 5555), link: .up, isEnabled: true, isReachable: true)
        (listing.neighbours, listing.capabilities, listing.tags) = (
            [2: [1]], ["usrloc-contact-repl": true], ["vip": false]
        )
        (report.host, report.release, report.listing, report.contacts) = ("sip2", Release(3, 6, 8), listing, 12)
        let text = """
            "type":"report","host":"sip2","site":"","release":"3.6.8","failure":"","contacts":12,"dialogs":null,"findings":[],\
            "cluster":{"peers":[{"node":1,"url":"bin:sip1:5555","link":"Up","enabled":true,"reachable":true}],\
            "links":[{"node":2,"neighbours":[1]}],"capabilities":{"usrloc-contact-repl":true},"tags":{"vip":false}}
            """
        #expect(try decode(text) == .report(report))
        let message = AgentMessage(.report(report), number: 7, node: 2)
        #expect(try AgentMessage(decoding: message.encoded()) == message)
    }

    @Test func `the report of the largest cluster fits into a message`() throws {
        var (report, listing) = (HostReport(), ClusterListing())
        let ids = Set(1...Int32(128))
        for id in ids {
            let url = BINEndpoint(host: "192.0.2.\(id)", port: 5555)
            if id != 1 { listing.peers[id] = .init(url: url, link: .up, isEnabled: true, isReachable: true) }
            listing.neighbours[id] = id == 9 ? [1] : ids.subtracting([id, id == 1 ? 1 : 9])
        }
        report.listing = listing
        let bytes = try AgentMessage(.report(report), number: 7, node: 1).encoded()
        #expect(try AgentMessage(decoding: bytes).content == .report(report) && bytes.count < 20_000)
    }

    @Test func `the messages of ledgers are read and written`() throws {
        var (request, page) = (LedgerRequest(reader: 3), LedgerPage(release: Release(3, 6, 8)))
        (request.now, request.run, request.next) = (4, 5, 6)
        #expect(try decode(#""type":"ask-ledger","reader":3,"now":4,"run":5,"next":6"#) == .askLedger(request))
        request.heard = [1, 3]
        #expect(
            try decode(#""type":"ask-ledger","reader":3,"now":4,"run":5,"next":6,"heard":[3,1]"#) == .askLedger(request)
        )
        (page.run, page.next, page.now, page.gaps, page.isListening) = (5, 7, 8, 1, true)
        (page.link, page.announcements, page.entries) = (ServerLink(.stalled, breaks: 2), [[97]], [99])
        (page.counts, page.takenTags) = ([[98]], ["vip": 7])
        let text = """
            "type":"ledger","release":"3.6.8","run":5,"next":7,"now":8,"listening":true,"gaps":1,"path":"stalled",\
            "breaks":2,"announcements":[1],"counts":[1],"taken":[["vip",7]]
            """
        #expect(try decode(text, then: "abc") == .ledger(page))
        #expect(throws: AgentFault.malformed) { try decode(text) }
        request.known = 8
        let short = LedgerPage.Repetition(now: 9, nextCount: 2, waited: 1)
        #expect(try decode(#""type":"same-ledger","now":9,"nextCount":2,"waited":1"#) == .sameLedger(short))
        for content in [AgentMessage.Content.askLedger(request), .ledger(page), .sameLedger(short)] {
            #expect(try AgentMessage(decoding: AgentMessage(content, number: 7, node: 2).encoded()).content == content)
        }
    }

    @Test func `later types, kinds and versions are unknown, not errors`() throws {
        #expect(try decode(#""type":"later","answer":true"#) == .unknown(isAnswer: true))
        #expect(try decode(#""type":"compare","kind":"gateway""#) == .unknown(isAnswer: false))
        #expect(try decode(#""type":"ask-report""#, version: 2) == .unknown(isAnswer: false))
    }

    @Test(arguments: [
        #""type":"compare","kind":"contact","ranges":[["1",0,"0"]]"#,
        #""type":"compare","kind":"contact","ranges":[["0",17,"0"]]"#, #""type":"compared","ranges":[{"parts":["1"]}]"#,
        #""type":"search","kind":"contact","limit":0"#,
        #""type":"changes","run":1,"first":0,"now":0,"changes":[[0,1]]"#,
        #""type":"changes","run":1,"first":-1,"now":0,"changes":[]"#, #""type":"#,
    ])
    func `impossible values are refused`(members: String) {
        #expect(throws: AgentFault.malformed) { try decode(members) }
    }

    @Test func `a report is compressed`() throws {
        var report = HostReport()
        report.findings = Array(repeating: ["rule": "node-down"], count: 50)
        let message = AgentMessage(.report(report), number: 1, node: 1)
        let short = try message.encoded()
        let plain = try DeflatedMessage.inflate(short)
        #expect(plain.starts(with: "AGNT".utf8) && short.starts(with: "AGNZ".utf8) && short.count < plain.count / 2)
        #expect(try AgentMessage(decoding: short) == message)
        var tooLong = short
        tooLong[5] = 255
        for damaged in [Array(short.dropLast()), short + [0], tooLong] {
            #expect(throws: AgentFault.malformed) { try AgentMessage(decoding: damaged) }
        }
    }

    @Test func `requests and reports have the members that agents of the first release need`() throws {
        func text(_ content: AgentMessage.Content) throws -> String {
            let bytes = try AgentMessage(content, number: 1, node: 1).encoded()
            return String(decoding: try DeflatedMessage.inflate(bytes), as: UTF8.self)
        }
        #expect(try text(.askReport()).contains(#""inflates":true"#))
        #expect(try text(.report(HostReport())).contains(#""routes":true"#))
        #expect(try text(.compare(.contact, [])).contains(#""routes":true"#))
        #expect(try text(.search(RecordSearch(.contact, text: "", limit: 1))).contains(#""bits":true"#))
    }

    @Test func `a compressed message has its length before the deflate data`() throws {
        let plain = Array((#"AGNT{"version":1,"number":7,"node":2,"type":"report"}"# + "\n").utf8)
        let length = UInt8(plain.count)
        let head: [UInt8] = [length, 0]
        let storedBlock: [UInt8] = [1, length, 0, ~length, 255] + plain
        #expect(try AgentMessage(decoding: Array("AGNZ".utf8) + head + storedBlock).content == .report(HostReport()))
    }

    @Test func `a long report keeps its first findings`() throws {
        var report = HostReport()
        report.findings = (0..<200).map { ["summary": .string("\($0)" + String(repeating: "x", count: 1000))] }
        let bytes = try AgentMessage(.report(report), number: 1, node: 1).encoded()
        report.findings.removeLast(150)
        #expect(try AgentMessage(decoding: bytes).content == .report(report))
    }
}
