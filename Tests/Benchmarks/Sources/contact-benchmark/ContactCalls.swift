import BINMessages
import BINWire

/// The calls for contacts that Guides/packets.md teaches. Each function repeats one, and returns 0 if it has failed.
struct ContactCalls {
    private let contact: Contact
    private let packet: [UInt8]
    private static let release = Release(4, 0, 1)

    init(_ packet: [UInt8]) throws {
        self.packet = packet
        var consumer = ReplicationConsumer(release: Self.release)
        guard case .contactInserted(let contact)? = try consumer.events(of: packet).first?.change else {
            preconditionFailure("the packet inserts a contact")
        }
        self.contact = contact
    }

    // MARK: Writing

    func produce(_ rounds: Int) -> UInt64 {
        var contact = maker()()
        return produce(rounds) { producer in
            contact.cseq &+= 1
            return try producer.insert(contact)
        }
    }

    func compose(_ rounds: Int) -> UInt64 {
        let make = maker()
        return produce(rounds) { try $0.insert(make()) }
    }

    /// Returns a function that makes the contact from strings. As in the guide, the contact has no id.
    @inline(__always)
    private func maker() -> () -> Contact {
        let (aor, uri, callID) = (contact.aor, contact.uri, contact.callID)
        let (userAgent, received, socket) = (contact.userAgent, contact.received, contact.socket)
        let (branchFlags, keyValues) = (contact.branchFlags, contact.keyValues)
        return {
            var contact = Contact(aor, uri: uri, expires: 1_800_000_000)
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
    private func produce(_ rounds: Int, _ next: (inout ReplicationProducer) throws -> [UInt8]) -> UInt64 {
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        var sum = 0
        do {
            var producer = try ReplicationProducer(for: Self.release, routing: routing)
            for _ in 0..<rounds { sum &+= try next(&producer).count }
        } catch {
            return 0
        }
        return UInt64(sum)
    }

    // MARK: Reading

    func borrow(_ rounds: Int) -> UInt64 {
        var consumer = ReplicationConsumer(release: Self.release)
        var sum: UInt64 = 0
        for _ in 0..<rounds {
            try? consumer.forEach(in: packet) { event in
                guard case .contactInserted(let contact) = event.change else { return }
                sum &+= touch(contact.domain) &+ touch(contact.aor) &+ touch(contact.uri) &+ touch(contact.callID)
                sum &+= touch(contact.userAgent) &+ touch(contact.path) &+ touch(contact.attributes)
                sum &+= touch(contact.received) &+ touch(contact.instance) &+ touch(contact.socket)
                sum &+= contact.expires &+ contact.lastModified &+ UInt64(truncatingIfNeeded: contact.q &+ contact.cseq)
            }
        }
        return sum
    }

    /// Reads the length and the first byte, as the C code does.
    @inline(__always)
    private func touch(_ text: BorrowedText) -> UInt64 {
        text.bytes.isEmpty
            ? 0 : UInt64(truncatingIfNeeded: text.bytes.byteCount) &+ UInt64(text.bytes.unsafeLoad(as: UInt8.self))
    }

    func consume(_ rounds: Int) -> UInt64 { consume(rounds) { $0.expires } }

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
        do {
            for _ in 0..<rounds {
                for event in try consumer.events(of: packet) {
                    if case .contactInserted(let contact) = event.change { sum &+= use(contact) }
                }
            }
        } catch {
            return 0
        }
        return sum
    }
}
