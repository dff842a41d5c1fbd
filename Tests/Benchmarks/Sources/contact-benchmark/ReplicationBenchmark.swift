import BINMessages
import BINWire
import Measuring

/// Contacts as programs use them: values with strings, made from packets and turned into packets.
struct ReplicationBenchmark {
    private let contact: Contact
    private let packet: [UInt8]
    private static let release = Release(4, 0, 1)
    private static let routing = Routing(cluster: 1, source: 1, destination: 2)

    init(_ packet: ContactPacket) throws {
        self.packet = packet.bytes
        var consumer = ReplicationConsumer(release: Self.release)
        let header = try PacketHeader(parsing: packet.bytes.span.bytes, framing: .v2_3)
        guard
            case .contactInserted(let contact)? = try consumer.events(of: packet.bytes.span.bytes, header).first?.change
        else { preconditionFailure("the packet inserts a contact") }
        self.contact = contact
    }

    func produce(_ rounds: Int) -> UInt64 {
        var contact = contact
        return produce(rounds) {
            contact.cseq &+= 1
            return contact
        }
    }

    /// Makes every contact from strings before it is sent.
    func compose(_ rounds: Int) -> UInt64 {
        let (aor, uri, id, callID) = (contact.aor, contact.uri, contact.id, contact.callID)
        let (userAgent, received, socket) = (contact.userAgent, contact.received, contact.socket)
        let (branchFlags, keyValues) = (contact.branchFlags, contact.keyValues)
        return produce(rounds) {
            var contact = Contact(aor, uri: uri, expires: 1_800_000_000)
            contact.id = id
            contact.callID = callID
            contact.userAgent = userAgent
            contact.received = received
            contact.q = 700
            contact.socket = socket
            contact.cseq = 17
            contact.branchFlags = branchFlags
            contact.lastModified = 1_799_996_400
            contact.keyValues = keyValues
            return contact
        }
    }

    @inline(__always)
    private func produce(_ rounds: Int, _ next: () -> Contact) -> UInt64 {
        guard var producer = try? ReplicationProducer(for: Self.release, routing: Self.routing) else { return 0 }
        var sum: UInt64 = 0
        for _ in 0..<rounds {
            do throws(ProductionFailure) { try producer.writeInsert(next()) } catch { return 0 }
            sum &+= UInt64(producer.packet.byteCount)
        }
        return sum
    }

    func consume(_ rounds: Int) -> UInt64 { consume(rounds) { $0.expires } }

    /// Reads every text of every contact as a string.
    func consumeStrings(_ rounds: Int) -> UInt64 {
        consume(rounds) { contact in
            var count = contact.aor.domain.utf8.count + contact.aor.name.utf8.count + contact.uri.utf8.count
            count += contact.callID.utf8.count + contact.userAgent.utf8.count + contact.path.utf8.count
            count += contact.attributes.utf8.count + contact.received.utf8.count + contact.instance.utf8.count
            count += contact.socket.utf8.count + contact.branchFlags.names.count
            return UInt64(count + (contact.sharingTag?.utf8.count ?? 0))
        }
    }

    @inline(__always)
    private func consume(_ rounds: Int, _ use: (Contact) -> UInt64) -> UInt64 {
        var consumer = ReplicationConsumer(release: Self.release)
        var sum: UInt64 = 0
        let span = packet.span.bytes
        for _ in 0..<rounds {
            guard let header = try? PacketHeader(parsing: span, framing: .v2_3),
                let events = try? consumer.events(of: span, header)
            else { return 0 }
            for event in events {
                if case .contactInserted(let contact) = event.change { sum &+= use(contact) }
            }
        }
        return sum
    }
}
