import BINCapture
import BINMessages
import BINWire

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// A capture in which phones register at node 1, and node 1 tells the other nodes.
struct LongCapture {
    let path: String
    private(set) var phones = 0
    private(set) var bytes = 0

    /// Writes the capture until it has enough phones or bytes.
    /// - Parameter refreshes: the number of registrations of known phones for each new phone.
    init(_ path: String, nodes: Int32, refreshes: Int, phones phoneLimit: Int = .max, bytes byteLimit: Int = .max)
        throws
    {
        self.path = path
        guard let file = fopen(path, "w") else { throw CancellationError() }
        defer { fclose(file) }
        var writer = CaptureFileWriter()
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 2))
        var time = CaptureTime(nanosecondsSinceEpoch: 1_700_000_000_000_000_000)
        while phones < phoneLimit, bytes < byteLimit {
            var contact = LongCapture.contact(phones)
            for receiver in 2...nodes {
                try producer.readdress(to: receiver)
                try producer.writeInsert(AoRRecord(contact.aor))
                try writer.append(producer.packet, from: origin(receiver, time))
                try producer.writeInsert(contact)
                try writer.append(producer.packet, from: origin(receiver, time))
            }
            for number in 0..<refreshes {
                // Multiplication by a large prime visits all parts of the table.
                contact = LongCapture.contact((phones + number) * 7_654_321 % (phones + 1))
                contact.cseq = Int32(2 + phones)
                for receiver in 2...nodes {
                    try producer.readdress(to: receiver)
                    try producer.writeUpdate(contact)
                    try writer.append(producer.packet, from: origin(receiver, time))
                }
            }
            phones += 1
            time.nanosecondsSinceEpoch += 1_000_000
            if phones % 1000 == 0 || phones == phoneLimit {
                let part = writer.takeBytes()
                bytes += part.count
                fwrite(part, 1, part.count, file)
            }
        }
    }

    private static func contact(_ number: Int) -> Contact {
        var contact = Contact(
            AddressOfRecord("user\(number)"), uri: "sip:user\(number)@192.0.2.17:5060;transport=udp",
            expires: 1_800_000_000)
        contact.callID = "7f3a9c52-\(number)@192.0.2.17"
        contact.userAgent = "Softphone/5.2"
        contact.cseq = 1
        return contact
    }

    private func origin(_ receiver: Int32, _ time: CaptureTime) -> PacketOrigin {
        PacketOrigin(
            time: time, transport: .tcp,
            source: IPEndpoint(IPAddress(10, 0, 0, 1), port: UInt16(40_000 + receiver)),
            destination: IPEndpoint(IPAddress(10, 0, 0, UInt8(receiver)), port: 5555))
    }
}
