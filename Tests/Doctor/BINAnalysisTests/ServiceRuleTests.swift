import BINCapture
import BINFormats
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import ServerFacts
import Testing

@testable import BINAnalysis

@Suite struct FloatingAddressTests {
    @Test func `a sound pair has a backup that is ready`() {
        var pair = Pair()
        #expect(pair.look().isEmpty)
        #expect(pair.takeovers == [#"2 ready ["vip/1", "192.0.2.50"]"#])
    }

    @Test func `a backup whose file is not read is not shown to be ready`() {
        var pair = Pair()
        pair.hosts[2]?.configured = nil
        #expect(pair.look().isEmpty)
        #expect(pair.takeovers == [#"2 unproved ["vip/1", "192.0.2.50"]"#])
    }

    @Test func `an address that moves without its tag is a finding until the tag follows`() throws {
        var pair = Pair()
        pair.look()
        pair.hosts[1]?.addresses = [:]
        pair.hosts[2]?.addresses = ["192.0.2.50": .announced]
        let findings = pair.look()
        #expect(findings.names == ["critical missing-address"])
        #expect(findings.first?.place == Finding.Place(node: 1, tag: "vip"))
        #expect(findings.first?.remedy.contains("Activate the tag on node 2") == true)
        pair.observer.note(movedTags: ["vip": nil])
        #expect(pair.look().first?.commands == [], "the agents would undo an activation")
        pair.observer.note(movedTags: ["vip": IPAddress(192, 0, 2, 50)])
        #expect(pair.look().first?.remedy.hasPrefix("The agents keep this address") == true)
        pair.hosts[1]?.tags = ["vip/1": false]
        pair.hosts[2]?.tags = ["vip/1": true]
        #expect(pair.look().isEmpty)
    }

    @Test(arguments: [false, true]) func `an address on no host is one finding`(hasTag: Bool) {
        var pair = Pair()
        pair.hosts[1]?.addresses = [:]
        if !hasTag { for id: Int32 in [1, 2] { pair.hosts[id]?.tags = [:] } }
        #expect(pair.look().names == ["critical missing-address"])
    }

    @Test(arguments: [("udp:192.0.2.2:5060", true), ("udp:0.0.0.0:5060", false), ("udp:192.0.2.50:5070", false)])
    func `a server needs a socket at the address of its tag`(socket: String, isMissing: Bool) {
        var pair = Pair()
        pair.hosts[2]?.sockets = [socket]
        pair.look()
        let findings = [1, 2].map {
            pair.observer.cluster().missingSocket(of: $0, at: IPAddress(192, 0, 2, 50), forTag: "vip")?.severity
        }
        #expect(findings == [nil, isMissing ? .warning : nil])
    }

    @Test func `a survivor that has the address needs the tag`() {
        var pair = Pair()
        pair.look()
        pair.hosts[1] = nil
        pair.observer.forgetServer(1)
        #expect(pair.look().isEmpty, "the other host may still have both")
        pair.hosts[2]?.addresses = ["192.0.2.50": .announced]
        #expect(pair.look().map(\.summary) == ["Node 2 has the address 192.0.2.50, but not the sharing tag vip."])
    }

    @Test(arguments: [
        (AddressState.announced, "", ["warning duplicate-address"]), (.hidden, "", []), (.announced, " anycast", []),
    ])
    func `two hosts may have an address only for anycast`(state: AddressState, word: String, expected: [String]) {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.addresses = ["192.0.2.50": state]
            pair.hosts[id]?.configured = ["udp:192.0.2.50:5060" + word]
        }
        #expect(pair.look().names == expected)
    }

    @Test func `a tag of one host needs no floating address`() {
        var pair = Pair()
        pair.hosts[1]?.tags = ["vip/1": true, "host2/1": false]
        pair.hosts[2]?.tags = ["vip/1": false, "host2/1": true]
        #expect(pair.look().isEmpty)
    }

    @Test func `calls show which of two addresses belongs to a tag`() {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.sockets.append("udp:192.0.2.51:5060")
            pair.hosts[id]?.tags = ["a/1": id == 1, "b/1": id == 2]
        }
        pair.hosts[2]?.addresses = ["192.0.2.51": .announced]
        pair.use("udp:192.0.2.50:5060", forCalls: true, tag: "a")
        #expect(pair.look().isEmpty)
        pair.use("udp:192.0.2.50:5060", forCalls: true, tag: "b")
        #expect(pair.look().map(\.place) == [Finding.Place(node: 2, tag: "b")])
    }

    @Test func `servers may listen at each other's own addresses`() {
        var pair = Pair()
        for id: Int32 in [1, 2] { pair.hosts[id]?.sockets = ["udp:192.0.2.1:5060", "udp:192.0.2.2:5060"] }
        #expect(pair.look().isEmpty)
    }

    @Test func `the addresses of another network say nothing about a server in a container`() {
        var pair = Pair()
        pair.hosts[2] = nil
        pair.hosts[1]?.links = [2: "Up"]
        pair.hosts[1]?.addresses = [:]
        #expect(pair.look().isEmpty && pair.observer.cluster().floatingAddresses.isEmpty)
    }
}

@Suite struct UnusableSocketTests {
    @Test(arguments: [false, true]) func `one private socket among good ones counts`(forCalls: Bool) {
        var pair = Pair()
        for id: Int32 in [1, 2] { pair.hosts[id]?.sockets.append("udp:192.0.2.\(id):5060") }
        pair.use("udp:192.0.2.50:5060", forCalls: forCalls)
        #expect(pair.look().isEmpty)
        pair.use("udp:192.0.2.1:5060", forCalls: forCalls)
        let findings = pair.look()
        #expect(findings.names == ["\(forCalls ? "critical" : "warning") unusable-socket"])
        #expect(findings.first?.place.node == 2 && pair.takeovers.first?.hasPrefix("2 impossible") == true)
    }

    @Test func `an address for anycast must stay on each host`() {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.addresses = ["192.0.2.50": .hidden]
            pair.hosts[id]?.configured = ["udp:192.0.2.50:5060 anycast"]
        }
        #expect(pair.look().isEmpty)
        pair.hosts[2]?.addresses = [:]
        #expect(pair.look(times: 2).names == ["warning missing-address"])
        pair.hosts[1]?.addresses = [:]
        #expect(pair.look(times: 2).names == ["critical missing-address"])
    }

    @Test(arguments: [true, false]) func `a wildcard socket can advertise a floating address or a NAT`(isHeld: Bool) {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.sockets = ["udp:0.0.0.0:5060"]
            pair.hosts[id]?.configured = ["udp:0.0.0.0:5060 as 192.0.2.50:5060"]
        }
        if !isHeld { pair.hosts[1]?.addresses = [:] }
        #expect(pair.look().isEmpty)
        pair.hosts[1]?.addresses = [:]
        #expect(pair.look(times: 2).names == (isHeld ? ["critical missing-address"] : []))
    }

    @Test func `an address of IPv6 that another host has kept is not usable`() {
        let table = """
            20010db8000000000000000000000050 02 40 00 c8     eth0
            20010db8000000000000000000000001 02 40 00 80     eth0
            20010db8000000000000000000000002 02 40 00 44     eth0
            """
        #expect(AddressState.tentativeAddresses(in: Array(table.utf8)).map(\.description) == ["2001:db8::50"])
    }

    @Test(arguments: [true, false]) func `lists name a tagged socket by its address`(isFileKnown: Bool) {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.sockets = ["udp:192.0.2.\(id):5060"]
            pair.hosts[id]?.configured = isFileKnown ? ["udp:192.0.2.\(id):5060 tag sip"] : nil
        }
        pair.use("udp:192.0.2.1:5060", forCalls: true)
        #expect(pair.look().isEmpty)
    }

    @Test func `packets name a socket by its transport and its tag`() {
        var settings = ServerSettings(file: "opensips.cfg")
        settings.add("udp:192.0.2.1:5060 tag Phones", to: ServerSettings.sockets)
        #expect(["udp:phones", "tcp:phones", "udp:trunks"].map(settings.hasSocket) == [true, false, false])
    }

    @Test(arguments: [("", "", true), ("<sip:192.0.2.1;lr>", "", false), ("", "udp:192.0.2.50:5060", false)])
    func `a phone behind NAT needs a socket or a Path on each node`(path: String, socket: String, isFault: Bool) {
        var pair = Pair()
        let nodes = [Int32(1): "udp:192.0.2.1:5060", 2: socket].map { id, socket in
            var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@10.0.0.1", expires: 0)
            (contact.received, contact.path, contact.socket) = ("sip:198.51.100.1:6000", path, socket)
            var copy = ExactCopy(release: .newest)
            copy.insert(.contact(contact))
            return ClusterData.Node(id: id, name: "", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)
        }
        pair.observer.note(contactsOf: ClusterData(nodes, at: .now))
        #expect(pair.look().names == (isFault ? ["warning unusable-socket"] : []))
    }

    @Test(arguments: [(["udp:192.0.2.50:5060 tag Phones"], "ready"), ([], "impossible"), (nil, "unproved")])
    func `only a file shows the tag of a socket`(lines: [String]?, state: String) {
        var pair = Pair()
        pair.hosts[1]?.configured = ["udp:192.0.2.50:5060 tag phones"]
        pair.hosts[2]?.configured = lines
        pair.use("udp:phones", forCalls: true)
        pair.look()
        #expect(pair.takeovers.first?.hasPrefix("2 \(state)") == true)
    }

    @Test func `active servers need not have each other's sockets for phones`() {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.sockets = ["udp:192.0.2.\(id):5060"]
            pair.hosts[id]?.tags = [:]
            pair.use("udp:192.0.2.\(id):5060", forCalls: false)
        }
        #expect(pair.look().isEmpty && pair.takeovers.isEmpty)
    }
}

@Suite struct BlockedWorkersTests {
    @Test(
        arguments: [
            (true, 0, false, "critical"), (true, 900, false, "critical"), (false, 900, false, "critical"),
            (true, 900, true, "critical"), (true, 0, true, "warning"), (false, 900, true, nil), (false, 0, false, nil),
        ] as [(Bool, Int64, Bool, String?)])
    func `load, waiting bytes and counters decide`(isBusy: Bool, waiting: Int64, advances: Bool, severity: String?) {
        var pair = Pair()
        for round in Int64(0)..<2 {
            pair.hosts[1]?.load = WorkerLoad(
                saturated: isBusy ? ["udp:192.0.2.50:5060"] : [], waitingBytes: waiting, messages: advances ? round : 0)
            #expect(
                pair.look().names == [severity].compactMap { round == 0 ? nil : $0.map { "\($0) blocked-workers" } })
        }
        #expect(pair.takeovers.first?.hasPrefix("2 ready") == true)
        pair.hosts[1]?.load = WorkerLoad(saturated: [], waitingBytes: 0, messages: 7)
        #expect(pair.look().isEmpty)
    }

    @Test(arguments: [false, true]) func `bytes that keep waiting are a stall although another socket is read`(
        isWorking: Bool
    ) {
        var pair = Pair()
        let socket = "udp:192.0.2.50:5060"
        var findings: [Finding] = []
        for round: Int64 in 0..<12 {
            var load = WorkerLoad(saturated: [], waitingBytes: 900, waiting: [socket: 900], messages: round)
            load.working = isWorking ? [socket] : []
            pair.hosts[1]?.load = load
            findings = pair.look()
        }
        #expect(findings.names == (isWorking ? [] : ["critical blocked-workers"]))
        #expect(findings.allSatisfy { $0.summary.contains("answers no SIP on \(socket)") })
    }

    @Test func `a socket is saturated only if all its workers are`() {
        let types = [
            "timer", "SIP receiver udp:[::1]:5060", "SIP receiver udp:[::1]:5060", "TCP receiver",
            "SIP receiver hep_udp:[::1]:9",
        ]
        let list = types.enumerated().map { ["ID": .of($0), "Type": .string($1)] as JSONValue }
        let processes = ServerProcesses(["Processes": .array(list)])
        let statistics: JSONValue = [
            "core:rcv_requests": 3, "core:rcv_replies": 4, "load:load-proc-1": 100,
            "load:load-proc-2": 40, "load:load-proc-3": 99, "load:load1m-proc-2": 100,
        ]
        #expect(processes.sockets == ["udp:[::1]:5060"])
        var expected = WorkerLoad(saturated: ["TCP"], waitingBytes: 5, messages: 7)
        expected.working = ["udp:[::1]:5060"]
        #expect(WorkerLoad(statistics: statistics, of: processes, unplaced: 5) == expected)
    }
}

@Suite struct InformedRemedyTests {
    @Test(arguments: [Int32(1), 2], [false, true]) func `a new seed is chosen by what the nodes hold`(
        full: Int32, hasTable: Bool
    ) throws {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.isSynced = false
            pair.hosts[id]?.hasTable = hasTable
        }
        pair.hosts[full]?.holdings = .init(contacts: 8, dialogs: 3)
        let finding = try #require(pair.look(times: 3).first)
        #expect(finding.rule == "no-seed")
        if hasTable {
            #expect(
                finding.commands.first?.hasSuffix("node_id = \(full);") == true
                    && !finding.remedy.contains("restart it"))
        } else {
            #expect(finding.commands.first?.contains("192.0.2.\(3 - full):5555") == true)
            #expect(finding.remedy.contains("delete all their calls, 3 at present"))
        }
    }

    @Test(arguments: [false, true]) func `calls are synced only to a node that has none of its own`(hasOwn: Bool) {
        var pair = Pair()
        pair.look()
        pair.observer.lastingDifferences = (hasOwn ? [1, 2] : [1]).map {
            .init(
                node: $0, capability: CapabilityName.dialogs, time: .now, missing: ["of \(3 - $0)"], surplus: [],
                count: 1)
        }
        let commands: [String] = pair.look().flatMap(\.commands)
        #expect(commands.contains { $0.contains("dlg_cluster_sync") } == !hasOwn, "\(commands)")
    }

    @Test func `a restart says what it loses`() {
        var pair = Pair()
        #expect(pair.observer.cluster().restartLoss(of: 1).hasSuffix("their number is unknown."))
        pair.hosts[1]?.holdings = .init(contacts: 8, dialogs: 1)
        pair.look()
        #expect(pair.observer.cluster().restartLoss(of: 2).contains("because it holds none"))
        #expect(pair.observer.cluster().restartLoss(of: 1).contains("those of its 8 phones and 1 call"))
        for name in [CapabilityName.contacts, CapabilityName.dialogs] {
            pair.observer.note(compared: [1, 2], in: name)
        }
        #expect(pair.observer.cluster().restartLoss(of: 1).hasPrefix("Other nodes have the phones and calls"))
    }

    @Test(arguments: [false, true]) func `a disabled node is enabled where it was disabled`(isOwn: Bool) {
        var pair = Pair()
        pair.look()
        pair.hosts[2]?.links = isOwn ? [1: "Down", 9: "Down"] : [1: ServerReport.disabled, 9: "Up"]
        let findings = pair.look(times: 3)
        #expect(findings.names == ["critical disabled-node"] && findings.first?.place.node == 2)
        #expect(findings.first?.commands.first?.contains("cluster_id=1 \(isOwn ? "" : "node_id=1 ")status=1") == true)
    }

    @Test func `a node that is disabled and does not run is retired`() {
        var pair = Pair()
        pair.hosts[2] = nil
        pair.hosts[1]?.links[2] = ServerReport.disabled
        #expect(pair.look(times: 3).isEmpty)
    }
}
