package import BINWire

/// Turns changes of contacts into the packets for one receiver, each AoR before its first contact (UL-21).
package struct ContactPublisher: ~Copyable, Sendable {
    package enum Action: String, CaseIterable, Sendable {
        case insert, update, delete
    }

    private var producer: ReplicationProducer
    private var lastAoR: AddressOfRecord?

    package init(_ producer: consuming ReplicationProducer) { self.producer = producer }

    package init(for release: Release, routing: Routing) throws(ProductionFailure) {
        self.init(try ReplicationProducer(for: release, routing: routing))
    }

    /// Throws the error that an insert of the contact would cause.
    package mutating func check(_ contact: Contact) throws(ProductionFailure) { try producer.writeInsert(contact) }

    /// Appends the packets of a change, or none if it throws.
    package mutating func append(
        _ action: Action, _ contact: Contact, to packets: inout [[UInt8]]
    ) throws(ProductionFailure) {
        switch action {
        case .update: packets.append(try producer.update(contact))
        case .delete: packets.append(try producer.delete(contact.key))
        case .insert:
            let (aor, packet) = (contact.aor, try producer.insert(contact))
            if aor != lastAoR { packets.append(try producer.insert(AoRRecord(aor, label: contact.sentID.recordLabel))) }
            lastAoR = aor
            packets.append(packet)
        }
    }
}
