import BINCapture
import BINHealing
import BINMessages
import BINReplica
import BINWire
import Testing

@testable import AgentProtocol
@testable import BINAgent
@testable import BINAnalysis

@Suite struct LeftoverWatchTests {
    private static let expiry: UInt64 = 4_000_000_000

    private func server(_ users: [String], expires: UInt64 = expiry) -> ClusterData.Node {
        var copy = ExactCopy(release: .newest)
        for user in users {
            var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: expires)
            contact.callID = "c1"
            copy.insert(.contact(contact))
        }
        return ClusterData.Node(id: 1, name: "1", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)
    }

    private func subjects(_ users: [String]) -> Set<Repair.Subject> {
        Set(
            users.map { user in
                var subject = Repair.Subject(.contact)
                (subject.aor, subject.contact, subject.callID) = (user, "sip:\(user)@192.0.2.1", "c1")
                return subject
            })
    }

    @Test func `a leftover outlasts the refusal, but not a sign of life`() {
        var watch = LeftoverWatch()
        let first = watch.update(refused: subjects(["ann", "gone"]), in: server(["ann", "bob"]))
        #expect(first[.contact]?.hashes.count == 1 && first[.contact]?.until == UInt32(Self.expiry))
        #expect(watch.update(refused: [], in: server(["ann", "bob"])) == first)
        for refused in [["ann"], ["ann"], []] {
            #expect(watch.update(refused: subjects(refused), in: server(["ann"], expires: Self.expiry + 60)) == [:])
        }
        #expect(watch.isEmpty)
    }

    @Test func `a permanent contact is no leftover, and a report has a limit`() throws {
        var watch = LeftoverWatch()
        #expect(watch.update(refused: subjects(["ann"]), in: server(["ann"], expires: 0))[.contact]?.hashes ?? [] == [])
        let users = (0..<1000).map { "user\($0)" }
        var report = HostReport()
        report.leftovers = watch.update(refused: subjects(users), in: server(users))
        #expect(report.leftovers[.contact]?.hashes.count == Leftovers.limit)
        let message = try AgentMessage(decoding: AgentMessage(.report(report), number: 1, node: 2).encoded())
        guard case .report(let received) = message.content else { throw AgentFault.malformed }
        #expect(received == report)
    }

    @Test(arguments: [1, 2] as [Int32])
    func `a live phone that the backup lacks stays a fault beside a leftover`(own: Int32) throws {
        let servers = [Int32(1): server(["ann", "bob"]), 2: server([])]
        let digests = servers.mapValues { RecordDigest($0.contacts, at: 1) }
        let (mine, other) = (try #require(digests[own]), try #require(digests[3 - own]))
        var walk = DigestWalk(mine)
        while !walk.questions.isEmpty { try walk.take(other.answers(to: walk.questions), comparing: mine) }
        var watch = LeftoverWatch()
        let kept = watch.update(refused: subjects(["ann"]), in: server(["ann", "bob"]))
        var (table, report) = (HostTable(absence: .noKey), HostReport())
        if own == 2 { report.leftovers = kept }
        table.note(report, of: .init(node: 3 - own, url: BINEndpoint(host: "sip", port: 1)), at: .zero)
        for second in [0, 10] {
            table.compare(.contact, with: 3 - own) { $0.note(walk.differences, at: .seconds(second)) }
        }
        let now = CaptureTime.now
        var cluster = ObservedCluster(period: now...now)
        for id in servers.keys { cluster.nodes[id] = ObservedCluster.Node(id: id) }
        cluster.live.differences = table.differences(
            of: .contact, from: (own, own == 1 ? 2 : 0), keeping: own == 1 ? kept[.contact] : nil, at: now)
        let findings = cluster.findings(by: [.differentData, .passingDifference])
        #expect(findings.map(\.severity) == [.critical, .notice])
        #expect(findings.map { $0.evidence.map(\.text) } == [["missing: bob"], ["kept: ann"]])
    }
}
