import BINMessages
import BINWire

/// Inserts of different phones. Numbers, addresses, ports, Call-IDs and CSeqs are random, and there are eight models.
struct VariedContacts {
    /// The packets, one after the other.
    private(set) var bytes: [UInt8] = []
    /// The same packets in groups of fifty.
    private(set) var groups: [[UInt8]] = []

    static let count: UInt64 = 2000

    init() throws {
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 2))
        var state: UInt64 = 1
        func random(_ limit: UInt64) -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return (state >> 32) % limit
        }
        for number in 0..<Self.count {
            let (user, host) = ("\(4_930_000_000 + random(1_000_000))", "192.168.\(random(256)).\(random(256))")
            let (port, time, model) = (1024 + random(64000), 1_800_000_000 + number / 100, random(8))
            var contact = Contact(
                AddressOfRecord("\(user)@example.org"), uri: "sip:\(user)@\(host):\(port);transport=udp",
                expires: time + 3600)
            contact.callID = "\(String(random(1 << 32) << 32 | random(1 << 32), radix: 16))@\(host)"
            contact.userAgent = "\(model < 4 ? "Softphone" : "Desk phone")/\(model).2.\(model * 7) (Linux)"
            contact.received = "sip:198.18.\(random(256)).\(random(256)):\(port)"
            contact.socket = "udp:10.0.0.1:5060"
            (contact.cseq, contact.lastModified) = (Int32(random(1000)), time)
            contact.branchFlags = BranchFlags(names: ["NAT"])
            contact.sharingTag = "vip1"
            if number.isMultiple(of: 50) { groups.append([]) }
            groups[groups.count - 1] += try producer.insert(contact)
        }
        for group in groups { bytes += group }
    }
}
