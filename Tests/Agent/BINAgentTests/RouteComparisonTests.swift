import BINCapture
import BINMessages
import BINReplica
import BINWire
import Testing

@testable import AgentProtocol
@testable import BINAgent
@testable import BINAnalysis

@Suite struct RouteComparisonTests {
    private func phone(_ user: String = "alice", port: Int = 4000) -> Contact {
        var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: 0)
        contact.callID = "c1"
        contact.received = "sip:192.0.2.9:\(port)"
        contact.methods = SIPMethods(rawValue: -1)
        return contact
    }

    private func digest(_ contacts: [Contact]) -> RecordDigest {
        var copy = ExactCopy(release: .newest)
        for contact in contacts { copy.insert(.contact(contact)) }
        return RecordDigest(copy.replica.contacts, at: 1)
    }

    /// Compares two nodes through encoded messages.
    private func compare(_ own: [Contact], _ other: [Contact]) throws
        -> [DigestWalk.Difference]
    {
        func pass(_ content: AgentMessage.Content) throws -> AgentMessage.Content {
            try AgentMessage(decoding: AgentMessage(content, number: 1, node: 2).encoded()).content
        }
        let own = digest(own)
        var walk = DigestWalk(own)
        while !walk.questions.isEmpty {
            guard case .compare(_, let asked) = try pass(.compare(.contact, walk.questions)),
                case .compared(let found) = try pass(
                    .compared(digest(other).answers(to: asked)))
            else { throw AgentFault.malformed }
            try walk.take(found, comparing: own)
        }
        return walk.differences
    }

    @Test func `the route is that of the specification`() {
        #expect(digest([phone()]).entries(in: .all).first?.hash == 0xF37E_2797_8EA6_ACF6)
        #expect(digest([phone()]).entries(in: .all).first?.route == 0x41E4_B98A_5479_D93A)
    }

    @Test func `source address, Path and methods are compared`() throws {
        var changed = [phone(port: 1), phone(), phone()]
        changed[1].path = "<sip:edge;lr>"
        changed[2].methods = SIPMethods(rawValue: 1)
        let rest = (0..<40).map { phone("user\($0)") }
        for contact in changed {
            let found = try compare(rest + [phone()], rest + [contact])
            #expect(found.map(\.isRoute) == [true, true])
        }
        #expect(try compare([phone(port: 1), phone("bob")], [phone(), phone("bob", port: 1)]).count == 4)
    }

    @Test func `a refresh and the fields of one server are no difference`() {
        var other = phone()
        other.cseq += 1
        other.expires = 4_000_000_000
        other.socket = "udp:192.0.2.2:5060"
        other.flags = .memoryOnly
        other.branchFlags = BranchFlags(names: ["NAT"])
        other.sharingTag = "vip"
        #expect(digest([phone()]).sum(of: .all) == digest([other]).sum(of: .all))
    }

    @Test func `a phone that keeps changing its port counts only if a node does not follow`() throws {
        func lasting(_ other: (Int) -> [Contact]) throws -> [Bool] {
            var comparison = PeerComparison()
            for step in 1...5 { comparison.note(try compare([phone(port: step)], other(step)), at: .seconds(3 * step)) }
            return comparison.lasting.map(\.isRoute)
        }
        #expect(try lasting { [phone(port: $0 - 1)] } == [])
        #expect(try lasting { _ in [phone()] } == [true])
        #expect(try lasting { _ in [] } == [false])
    }

    @Test(arguments: [1, 2, 3] as [Int32]) func `each agent names the node with the other route`(own: Int32) throws {
        func contacts(on node: Int32) -> [Contact] { [phone(port: node == 3 ? 1 : 2)] }
        var table = HostTable(absence: .noKey)
        for id in Int32(1)...3 where id != own {
            let found = try compare(contacts(on: own), contacts(on: id))
            table.note(HostReport(), of: .init(node: id, url: BINEndpoint(host: "sip", port: 1)), at: .zero)
            for second in [0, 10] { table.compare(.contact, with: id) { $0.note(found, at: .seconds(second)) } }
        }
        let now = CaptureTime.now
        var cluster = ObservedCluster(period: now...now)
        cluster.nodes[3] = ObservedCluster.Node(id: 3)
        cluster.live.differences = table.differences(of: .contact, from: (own, 1), at: now)
        let findings = cluster.findings(by: [.differentData])
        #expect(findings.map(\.summary) == ["Node 3 has a different route to 1 phone."])
        #expect(findings.first?.severity == .critical)
    }
}
