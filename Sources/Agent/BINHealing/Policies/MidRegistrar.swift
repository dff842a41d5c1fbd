import BINMessages
import BINWire

/// Writes the contacts of `mid_registrar` without a request to the main registrar (HE-26).
///
/// A server unregisters a contact or an AoR that goes, unless that has the key `noDR`. Two packets can reach different workers,
/// so one update sets the key and ends the contact.
struct MidRegistrar: Hashable, Sendable {
    /// The seconds for which the main registrar keeps a registration.
    private let outgoingExpiry: Int32

    /// The expiry that marks a contact as deleted. Servers no longer match it, and their timer frees it.
    private static let deleted: UInt64 = 10

    /// Returns nil for a contact of the ordinary registrar.
    init?(_ record: ContactRecord, in packet: [UInt8]) {
        guard RecordPackets.isOfMidRegistrar(record, in: packet) else { return nil }
        let values = KeyValues(received: packet.span.bytes.extracting(record.keyValues.range))
        outgoingExpiry = if case .integer(let seconds)? = values["expO"] { seconds } else { 0 }
    }

    init?(_ version: RecordVersion, _ packets: RecordPackets) {
        guard version.isOfMidRegistrar, let record = packets.contact(in: version.packet)?.record else { return nil }
        self.init(record, in: version.packet)
    }

    /// Returns the packet that ends a contact, unless the server has it with a higher CSeq.
    /// - Parameter isLast: whether its AoR ends, too.
    func packet(
        ending version: RecordVersion, upTo sequence: Int64, isLast: Bool, by match: RecordPackets.Match,
        _ packets: RecordPackets
    ) -> [UInt8]? {
        guard let record = packets.contact(in: version.packet)?.record else { return nil }
        // With these, a phone that returns before the timer is passed on to the main registrar.
        var values: KeyValues = ["noDR": 1, "expO": .integer(outgoingExpiry), "LRTs": 0, "Seq": 0]
        if isLast { values[KeyValues.recordKey] = .string(values.text) }
        let texts = version.packet + values.text.utf8
        var update = ContactUpdate()
        update.record.domain = record.domain
        update.record.aor = record.aor
        update.record.contact = record.contact
        update.record.callID = record.callID
        update.record.cseq = Int32(min(sequence, Int64(Int32.max - 1)))
        update.record.expires = Self.deleted
        update.record.keyValues = Text(version.packet.count..<texts.count)
        update.record.match = match == .names ? RecordPackets.exactMatch : record.match
        return packets.encode(update, packets.contacts, texts)
    }
}

/// Adds the key/values of a new AoR to its first contact. Servers send them in a packet of their own, which no entry keeps.
struct AoRValues: Sendable {
    private var waiting: [RecordVersion.Group: String] = [:]

    private static let limit = 1000

    /// Takes a packet that may insert an AoR.
    mutating func note(_ packet: [UInt8], _ packets: RecordPackets) {
        guard let (kind, body, _) = packets.message(in: packet), kind == .aorInsert,
            let insert = packets.decode(AoRInsert.self, packet, body, packets.contacts), insert.keyValues.length > 2
        else { return }
        if waiting.count >= Self.limit { waiting = [:] }
        let group = RecordPackets.group(insert.domain, insert.aor, in: packet)
        waiting[group] = String(wire: Array(packet[insert.keyValues.range]))
    }

    mutating func complete(_ version: RecordVersion, _ packets: RecordPackets) -> RecordVersion {
        guard !waiting.isEmpty, let text = waiting.removeValue(forKey: version.key.group), version.isOfMidRegistrar,
            let (record, kind, layout) = packets.contact(in: version.packet), kind == .contactInsert
        else { return version }
        var values = KeyValues(received: version.packet.span.bytes.extracting(record.keyValues.range))
        values[KeyValues.recordKey] = .string(text)
        let texts = version.packet + values.text.wireBytes
        var insert = ContactInsert()
        insert.record = record
        insert.record.keyValues = Text(version.packet.count..<texts.count)
        return packets.encode(insert, layout, texts).flatMap(packets.version) ?? version
    }
}
