import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWeb
import BINWire
import ManagementProtocol
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

@testable import BINAgent

@Suite(.timeLimit(.minutes(10))) struct AgentSourceTests {
    private static let users: [Int32: [String]] = [1: (0..<700).map { "u\($0)" }, 2: (1..<700).map { "u\($0)" }]

    /// Answers as the agents of nodes 1 and 2 do. Node 3 has a stale copy, and node 4 no agent.
    private static func answer(_ request: AgentMessage) throws -> AgentMessage.Content {
        guard request.node != 4 else { return .refusal("it has no agent") }
        guard case .search(let search) = request.content else {
            var (report, listing) = (HostReport(), ClusterListing())
            listing.capabilities = [ClusterRecord.Kind.contact.capability: true]
            listing.tags = ["vip": false]
            for (id, host) in [(Int32(1), "sip1"), (2, "sip2"), (9, "127.0.0.1")] where id != request.node {
                listing.peers[id] = .init(
                    url: BINEndpoint(host: host, port: 5555), link: .up, isEnabled: true, isReachable: true)
            }
            (report.listing, report.contacts) = (listing, users[request.node]?.count)
            return .report(report)
        }
        var copy = ExactCopy(release: .newest)
        for user in users[request.node] ?? [] {
            copy.insert(.contact(Contact(AddressOfRecord(user), uri: "sip:\(user)", expires: 0)))
        }
        let node = ClusterData.Node(
            id: request.node, name: "", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)
        return .found(try ClusterData([node], at: .now).page(search))
    }

    private func withSource(
        _ change: @escaping @Sendable (inout FoundRecords) -> Void = { _ in }, body: (AgentSource) async throws -> Void
    ) async throws {
        let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0))) { request in
            guard var message = try? AgentMessage(decoding: request.body), let content = try? Self.answer(message)
            else { return .text(.badRequest, "") }
            message.content = content
            if case .found(var found) = content {
                change(&found)
                message.content = .found(found)
            }
            return HTTPResponse(status: .ok, type: "", body: .bytes((try? message.encoded()) ?? []))
        }
        let task = Task { try await listener.run() }
        defer { task.cancel() }
        let call = HTTPCall(HostAndPort("127.0.0.1", listener.localAddress.port ?? 0), timeout: busyLimit)
        let view: JSONValue = ["node": 1, "cluster": 1, "others": [["node": 2], ["node": 3], ["node": 4]]]
        try await body(try #require(try await AgentSource(call, view: view)))
    }

    @Test(arguments: [Release(3, 4, 18), Release(3, 6, 8)])
    func `a page has all contacts, with the branch flags in the form of the server`(release: Release) throws {
        var (copy, bits) = (ExactCopy(release: release), BranchFlags())
        bits.bits = 6
        let names = BranchFlags(names: ["NAT"])
        for (user, flags) in ["bits": bits, "names": names] {
            var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)", expires: 0)
            contact.branchFlags = flags
            copy.insert(.contact(contact))
        }
        let node = ClusterData.Node(id: 1, name: "", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)
        let search = RecordSearch(.contact, text: "", limit: 9)
        let found = try ClusterData([node], at: .now).page(search, of: release)
        #expect(found.hasFlagBits == (release < Release(3, 6, 0)))
        let message = AgentMessage(.found(found), number: 1, node: 1)
        #expect(try AgentMessage(decoding: message.encoded()) == message)
        let store = try #require(found.replica(of: 1)).contacts
        let flags = store.registered(at: 0).compactMap(store.copy).map(\.branchFlags)
        #expect(found.isComplete && flags.count == 2 && flags.contains(found.hasFlagBits ? bits : names))
    }

    @Test func `only current copies are read, and the others are named`() async throws {
        try await withSource { source in
            let nodes = source.namedNodes(for: .contact)
            #expect(nodes.map(\.id) == [1, 2] && source.namedNodes(for: .dialog).isEmpty)
            #expect(
                source.omissions(of: .contact) == [
                    "the contacts of node 3, because its agent has no current copy",
                    "the contacts of node 4, because it has no agent",
                ])
            let survey = try await source.survey(.contact, on: nodes)
            #expect(survey.counts == [700, 699] && survey.differences.map(\.name) == ["u0"])
            let one = try await source.copy(RecordQuestion(.contact, .user(EnteredUser("sip:U7@x"))), of: nodes[1])
            #expect(one.replica.contacts.count == 1)
        }
    }

    @Test func `an agent that fails after its report is named and left out`() async throws {
        try await withSource { source in
            let (question, nodes) = (RecordQuestion(.contact), [SourceNode(4), SourceNode(2)])
            var (omitted, holders) = ([String](), [[String]]())
            try await source.forEachRecord(question, of: nodes, merges: true) {
                omitted.append("\($0)")
            } _: {
                holders.append($0.holders)
                return true
            }
            #expect(omitted == ["cannot read the contacts of node 4, because it has no agent"])
            #expect(holders == Array(repeating: ["2"], count: 699))
            await #expect(throws: (any Error).self) {
                try await source.forEachRecord(question, of: [nodes[0]], merges: true, omit: { _ in }, { _ in true })
            }
            await #expect(throws: (any Error).self) {
                try await source.forEachRecord(question, of: nodes, merges: true) { _ in true }
            }
        }
    }

    @Test func `the row of the agents is not a server that may have a tag`() async throws {
        try await withSource { source in
            let report = try await TopologyReport.read(
                from: source, watching: .zero, release: nil, needsReleases: false)
            #expect(report.unasked.isEmpty && report.tags.map(\.isUnplaced) == [false])
        }
    }

    @Test(arguments: ["stale", "endless", "damaged"]) func `a wrong page is an error`(fault: String) async throws {
        try await withSource { found in
            switch fault {
            case "stale": found.isComplete = false
            case "endless": found.next = 1
            default: found.packets.removeLast()
            }
        } body: { source in
            let node = source.namedNodes(for: .contact)[0]
            await #expect(throws: (any Error).self) { _ = try await source.copy(RecordQuestion(.contact), of: node) }
        }
    }
}
