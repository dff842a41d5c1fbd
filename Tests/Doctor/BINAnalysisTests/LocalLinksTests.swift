import BINCapture
import BINMessages
import BINWire
import ManagementProtocol
import Testing

@testable import BINAnalysis

@Suite struct LocalLinksTests {
    private func time(_ second: Int) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: Int64(1_800_000_000 + second) * 1_000_000_000)
    }

    private func contact(_ user: String, cseq: Int32 = 1, expires: UInt64 = 500) -> Contact {
        var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)", expires: expires)
        contact.cseq = cseq
        return contact
    }

    private func packet(_ from: Int32, _ to: Int32, user: String? = nil) throws -> ([UInt8], PacketHeader) {
        var producer = try ReplicationProducer(
            for: Release(3, 6, 8), routing: Routing(cluster: 1, source: from, destination: to))
        let counts = [ProfileCount(profile: "calls", count: 1)]
        let bytes = try user.map { try producer.insert(contact($0)) } ?? producer.profileCounts(counts)[0]
        let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
        return (bytes, header)
    }

    /// Returns the findings after half a minute on node 1, whose links are up.
    private func findings(
        senders: [Int32], refusing: Int32? = nil, _ step: (inout LocalLinks, CaptureTime) -> Void = { _, _ in }
    ) throws
        -> [String]
    {
        var observer = LiveClusterObserver(cluster: 1, node: 0, address: IPEndpoint(.unspecified, port: 0), at: time(0))
        observer.local = LocalLinks(of: 1)
        for now in (0..<30).map(time) {
            var report = ServerReport(at: now)
            (report.links, report.neighbours) = ([2: "Up", 3: "Up"], [1: [2, 3], 2: [1, 3], 3: [1, 2]])
            if let refusing { observer.noteRefusal(by: refusing, at: now) }
            observer.note(report, of: 1)
            for sender in senders {
                let (bytes, header) = try packet(sender, sender == 1 ? 2 : 1)
                observer.receive(bytes.span.bytes, header, from: IPAddress(10, 0, 0, UInt8(sender)), at: now)
            }
            var links = try #require(observer.local)
            step(&links, now)
            observer.local = links
        }
        return observer.cluster().findings().map { "\($0.rule) \($0.place.nodes.sorted())" }
    }

    @Test func `a silent peer is a stalled link, unless the capture is blind`() throws {
        #expect(try findings(senders: [1, 2, 3]) == [])
        #expect(try findings(senders: [1, 2]) == ["stalled-link [1, 3]"])
        #expect(try findings(senders: []) == [])
        #expect(try findings(senders: [1, 2]) { $0.noteGap(at: $1) } == [])
    }

    @Test func `a pause of the observer is not a silence of the peers`() {
        var (links, report) = (LocalLinks(of: 1), ServerReport(at: time(0)))
        report.links = [2: "Up"]
        links.note(report)
        for second in [0, 16] { links.notePacket(of: 1, at: time(second)) }
        #expect(links.stalls(at: time(16)).isEmpty)
        for second in 17...32 { links.notePacket(of: 1, at: time(second)) }
        #expect(links.stalls(at: time(32)).map(\.text) == ["no packet for 16 s"])
    }

    @Test func `a peer that refuses connections is down, although the server calls it up`() throws {
        #expect(try findings(senders: [1, 2], refusing: 3) == ["node-down [3]"])
    }

    @Test func `blocked bytes are a stalled link without any capture`() throws {
        var sockets = PeerSockets()
        sockets.blockedBytes = 900
        #expect(try findings(senders: []) { $0.note([2: sockets], at: $1) } == ["stalled-link [1, 2]"])
    }

    @Test func `the table of sockets tells blocked bytes`() {
        let table = SocketTable(
            Array(
                """
                  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
                   0: 0100000A:8F01 0200000A:15B3 01 00000100:00000000 01:00000C00 00000007     0        0 1 2
                   1: 0100000A:8F02 0300000A:15B3 01 00000100:00000000 01:00000014 00000000     0        0 1 2
                   0: 00000000000000000000000001000000:15B3 00000000000000000000000000000000:0000 0A 0:0 00:0 0 0
                """.utf8))
        #expect(
            table.sockets.map(\.blockedBytes) == [256, 0, 0]
                && table.sockets.map(\.isListening) == [false, false, true])
        #expect(table.sockets.first?.remote == IPEndpoint(IPAddress(10, 0, 0, 2), port: 5555))
        #expect(table.sockets.last?.local.address == IPAddress("::1"))
    }
}
