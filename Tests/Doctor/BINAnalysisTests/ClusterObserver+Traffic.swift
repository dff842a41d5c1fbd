import BINAnalysis
import BINCapture
import BINMessages
import BINWire

/// The host `n` has the address `192.0.2.n`. The sender 0 is an agent on loopback.
extension ClusterObserver {
    mutating func receive(_ packet: [UInt8], hosts: (UInt8, UInt8), port: UInt16 = 40000, at second: Int64) throws {
        let origin = PacketOrigin(
            time: CaptureTime(nanosecondsSinceEpoch: (1_800_000_000 + second) * 1_000_000_000), transport: .tcp,
            source: IPEndpoint(hosts.0 == 0 ? IPAddress(127, 0, 0, 1) : IPAddress(192, 0, 2, hosts.0), port: port),
            destination: IPEndpoint(IPAddress(192, 0, 2, hosts.1), port: 5555))
        try receive(packet.span.bytes, PacketHeader(datagram: packet.span.bytes, framing: .v2_3), from: origin)
    }

    /// Receives a new contact. By default, each node runs on the host with its id.
    mutating func register(
        _ user: String = "alice", from source: UInt8, to destination: UInt8, hosts: (UInt8, UInt8)? = nil,
        at second: Int64 = 0
    ) throws {
        var producer = try ReplicationProducer(
            for: .newest, routing: Routing(cluster: 1, source: Int32(source), destination: Int32(destination)))
        let contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.100", expires: 0)
        try receive(producer.insert(contact), hosts: hosts ?? (source, destination), at: second)
    }
}
